#include "cli/revert/change.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "base/coding.h"
#include "base/status_macros.h"
#include "gossip/marks/token.h"

namespace slipstream::cli {

bool IsSameExpiry(uint64_t a_ms, uint64_t b_ms) {
  if (a_ms == 0 || b_ms == 0) return a_ms == b_ms;
  return absl::Milliseconds(std::max(a_ms, b_ms) - std::min(a_ms, b_ms)) <= kExpiryTolerance;
}

absl::Status ChangeQueue::Push(const Change& change) {
  std::string payload;
  gossip::AppendLittle(static_cast<uint8_t>(change.kind), payload);
  gossip::AppendVersion(change.compared, payload);
  gossip::AppendLittle(change.expires_at_ms, payload);
  gossip::AppendLittle(static_cast<uint8_t>(change.joins_previous), payload);
  gossip::AppendLittle(static_cast<uint8_t>(change.is_kept), payload);
  gossip::AppendLittle(static_cast<uint32_t>(change.key.size()), payload);
  absl::StrAppend(&payload, change.key, change.value);
  // Rows with equal keys keep their order.
  return rows_.Add({.key = "", .payload = payload});
}

absl::StatusOr<std::optional<Change>> ChangeQueue::Pop() {
  SLIP_ASSIGN_OR_RETURN(const auto row, rows_.Next());
  if (!row.has_value()) return std::nullopt;
  base::ByteReader reader(row->payload);
  Change change;
  change.kind = static_cast<ChangeKind>(reader.ReadLittle<uint8_t>());
  change.compared = gossip::ReadVersion(reader);
  change.expires_at_ms = reader.ReadLittle<uint64_t>();
  change.joins_previous = reader.ReadLittle<uint8_t>() != 0;
  change.is_kept = reader.ReadLittle<uint8_t>() != 0;
  change.key = std::string(reader.ReadBytes(reader.ReadLittle<uint32_t>()));
  change.value = std::string(reader.ReadBytes(reader.remaining()));
  return change;
}

}  // namespace slipstream::cli
