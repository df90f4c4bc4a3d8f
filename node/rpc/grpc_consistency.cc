#include "node/rpc/grpc_consistency.h"

#include <cstdint>
#include <string>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/types/optional.h"
#include "base/error_reason.h"
#include "base/version.h"
#include "gossip/marks/token.h"
#include "node/rpc/caller_metadata.h"
#include "node/service/command_run.h"
#include "node/service/field_error.h"
#include "node/wire/wire_values.h"

namespace slipstream::node {
namespace {

// gRPC's clients refuse more than 8 KiB of metadata.
constexpr size_t kTrailerBytesMax = 6 << 10;
constexpr char kArriveByMetadata[] = "slipstream-arrive-by";
constexpr absl::string_view kReasonCallLate = "CALL_LATE";

}  // namespace

v1::Level ToProto(gossip::Level level) {
  if (level == gossip::Level::kOne) return v1::LEVEL_ONE;
  if (level == gossip::Level::kSerial) return v1::LEVEL_SERIAL;
  return level == gossip::Level::kQuorum ? v1::LEVEL_QUORUM : v1::LEVEL_ALL;
}

absl::Status GrpcConsistency::ReadLevel(v1::Level level, Use use, Keys keys) {
  if (!v1::Level_IsValid(level)) return InvalidField("level", absl::StrCat(level, " is no level"));
  if (level == v1::LEVEL_SERIAL && keys == Keys::kMany)
    return NotOneKey("this call is none of them");
  absl::optional<gossip::Level> named;
  for (const auto each :
       {gossip::Level::kOne, gossip::Level::kQuorum, gossip::Level::kAll, gossip::Level::kSerial}) {
    if (level == ToProto(each)) named = each;
  }
  SetLevel(named, use);
  return absl::OkStatus();
}

absl::Status GrpcConsistency::CheckArrival() const {
  const absl::string_view text = MetadataOf(call_.context(), kArriveByMetadata);
  if (text.empty()) return absl::OkStatus();
  int64_t unix_ms = 0;
  if (!absl::SimpleAtoi(text, &unix_ms))
    return InvalidField(kArriveByMetadata, "it is no number of milliseconds");
  if (service().host->Now() < absl::FromUnixMillis(unix_ms)) return absl::OkStatus();
  return base::WithReason(
      absl::UnavailableError("the write has arrived later than its client allows"),
      kReasonCallLate);
}

void GrpcConsistency::AddTrailers(const absl::Status& status) const {
  if (absl::IsNotFound(status)) {
    const std::string token = TokenText();
    if (token.size() <= kTrailerBytesMax)
      call_.context().AddTrailingMetadata(kTokenMetadata, token);
  } else if (!status.ok() && last_written().hlc != 0) {
    call_.context().AddTrailingMetadata(kVersionMetadata, base::ToString(last_written()));
  }
}

absl::Time GrpcConsistency::deadline() const {
  const auto deadline = call_.context().deadline();
  return deadline == deadline.max() ? absl::InfiniteFuture() : absl::FromChrono(deadline);
}

void GrpcConsistency::Describe(const gossip::Superseded& superseded,
                               v1::Superseded& message) const {
  *message.mutable_version() = ToProto(base::Version{superseded.hlc, last_written().actor});
  *message.mutable_by() = ToProto(superseded.by);
}

}  // namespace slipstream::node
