#include "cli/sessions/session_sorter.h"

#include <utility>

#include "base/digest.h"
#include "base/status_macros.h"
#include "node/redis/format/stored_value.h"

namespace slipstream::cli {

std::optional<absl::string_view> SessionValueOf(const SessionItems& items) {
  if (items[kSavedValue].has_value()) return items[kSavedValue]->value();
  if (!items[kKeepAliveRecord].has_value()) return std::nullopt;
  const absl::string_view copy = items[kKeepAliveRecord]->value();
  if (copy.empty()) return std::nullopt;
  return copy == node::redis::kEmptyCopy ? absl::string_view() : copy;
}

bool HasUnhiddenValue(const SessionItems& items) {
  const std::optional<absl::string_view> value = SessionValueOf(items);
  const auto& marker = items[kMarkerRecord];
  return value.has_value() &&
         (!marker.has_value() || marker->value() == base::Sha256(*value).view());
}

absl::Status SessionSorter::Add(Side side, const v1::ScanResponse::Item& item) {
  const std::string payload = static_cast<char>(side) + item.SerializeAsString();
  return rows_.Add({.key = SplitRecordKey(item.key()).key, .payload = payload});
}

absl::Status SessionSorter::Add(Side side, const Client::Items& items) {
  for (const v1::ScanResponse::Item& item : items) SLIP_RETURN_IF_ERROR(Add(side, item));
  return absl::OkStatus();
}

absl::StatusOr<std::optional<SortedSession>> SessionSorter::Next() {
  if (!row_.has_value()) {
    SLIP_ASSIGN_OR_RETURN(row_, rows_.Next());
  }
  if (!row_.has_value()) return std::nullopt;
  SortedSession sorted{std::string(row_->key)};
  while (row_.has_value() && row_->key == sorted.key) {
    const auto side = static_cast<Side>(row_->payload[0]);
    v1::ScanResponse::Item item;
    if (!item.ParseFromArray(row_->payload.data() + 1, static_cast<int>(row_->payload.size() - 1)))
      return absl::DataLossError("a temporary file is damaged");
    const SessionRecord record = SplitRecordKey(item.key()).record;
    if (side == Side::kHeld) {
      sorted.held[record] = std::move(item);
    } else {
      sorted.wanted[record] = sorted.unwanted[record] = std::nullopt;
      (side == Side::kWanted ? sorted.wanted : sorted.unwanted)[record] = std::move(item);
    }
    SLIP_ASSIGN_OR_RETURN(row_, rows_.Next());
  }
  return sorted;
}

}  // namespace slipstream::cli
