#include "node/rpc/scan_stream.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/types/optional.h"
#include "base/coding.h"
#include "base/key_id.h"
#include "base/status_macros.h"
#include "gossip/marks/token.h"
#include "node/calls/method.h"
#include "node/replica/replica.h"
#include "node/rpc/operations.h"
#include "node/rpc/paged_stream.h"
#include "node/service/range_cursors.h"
#include "node/service/range_mark.h"
#include "node/service/ranges/list_request.h"
#include "node/threads/real_clock.h"
#include "node/wire/wire_values.h"
#include "storage/key_list.h"

namespace slipstream::node {
namespace {

// A page token is one of these bytes and the last key_id. After the second byte, the range mark of
// the prefix stands before the key_id. Clients do not look into it.
constexpr char kScanTokenVersion = 1;
constexpr char kMarkedScanTokenVersion = 3;

std::string PageTokenOf(const base::KeyId& last, uint64_t range_mark) {
  std::string token(1, kMarkedScanTokenVersion);
  gossip::AppendLittle(range_mark, token);
  return absl::StrCat(token, last.view());
}

absl::StatusOr<base::KeyId> ParsePageToken(absl::string_view token, absl::string_view prefix) {
  base::ByteReader reader(token.substr(1));
  const bool is_marked = token[0] == kMarkedScanTokenVersion;
  const uint64_t range_mark = is_marked ? reader.ReadLittle<uint64_t>() : 0;
  if (!reader.ok() || (!is_marked && token[0] != kScanTokenVersion)) {
    return InvalidField("page_token", "is none that a scan has returned");
  }
  if (!RangeMarkCovers(range_mark, storage::RangeOfPrefix(prefix))) {
    return InvalidField("page_token",
                        "is of another scan; send it with the prefix of the call that returned it");
  }
  return KeyIdFromBytes("page_token", reader.ReadBytes(reader.remaining()));
}

class ScanStream final : public PagedStream<v1::ScanRequest, v1::ScanResponse> {
 public:
  using PagedStream::PagedStream;

 private:
  absl::Status Prepare(const v1::ScanRequest& request) override {
    SLIP_RETURN_IF_ERROR(CheckBoundSize("prefix", request.prefix(), limits()));
    prefix_ = request.prefix();
    scan_.emplace(serving().service, storage::RangeOfPrefix(prefix_), consistency().behind());
    keys_only_ = request.keys_only();
    if (!request.page_token().empty()) {
      SLIP_ASSIGN_OR_RETURN(after_, ParsePageToken(request.page_token(), prefix_));
    }
    range_mark_ = RangeMarkOf(storage::RangeOfPrefix(prefix_));
    if (request.page_size() != 0) items_left_ = request.page_size();
    return absl::OkStatus();
  }

  absl::StatusOr<CallStep> Make(size_t visited_max, v1::ScanResponse& response) override {
    ScanOptions options;
    options.key_prefix = prefix_;
    options.after = after_;
    options.keys_only = keys_only_;
    options.items_max = std::min<uint64_t>(items_left_, options.items_max);
    options.visited_max = visited_max;
    SLIP_ASSIGN_OR_RETURN(absl::optional<ScanPage> scanned_page, scan_->Next(options));
    // An empty token would end the scan. No key has the least id.
    ScanPage page =
        std::move(scanned_page).value_or(ScanPage{.last_key_id = after_.value_or(base::KeyId{})});
    TellShortfall(scan_->shortfall(), response);
    for (ScanItem& scanned : page.items) {
      v1::ScanResponse::Item& item = *response.add_items();
      item.set_key(std::move(scanned.record.key));
      item.set_value(std::move(scanned.record.value));
      *item.mutable_version() = ToProto(scanned.record.version);
      item.set_expires_at_ms(scanned.record.expires_at_ms);
      item.set_value_digest(std::string(scanned.value_digest.view()));
    }
    items_left_ -= page.items.size();
    after_ = page.last_key_id;
    if (after_.has_value()) response.set_next_page_token(PageTokenOf(*after_, range_mark_));
    return CallStep{.lsn = page.lsn, .is_last = !after_.has_value() || items_left_ == 0};
  }

  absl::optional<ScanCursor> scan_;
  std::string prefix_;
  uint64_t range_mark_ = 0;
  bool keys_only_ = false;
  absl::optional<base::KeyId> after_;
  uint64_t items_left_ = std::numeric_limits<uint64_t>::max();
};

}  // namespace

grpc::ServerWriteReactor<v1::ScanResponse>* StartScan(const Serving* serving,
                                                      grpc::CallbackServerContext* context,
                                                      const v1::ScanRequest& request) {
  auto* const stream = new ScanStream(serving, context, Method::kScan);
  stream->Start(request);
  return stream;
}

}  // namespace slipstream::node
