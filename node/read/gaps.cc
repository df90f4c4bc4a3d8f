#include "node/read/gaps.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "base/error_reason.h"

namespace slipstream::node {

void Gaps::Set(const std::string& prefix, std::vector<storage::ListRange> ranges, GapCause cause) {
  absl::MutexLock lock(&mutex_);
  if (ranges.empty()) {
    ranges_.erase(prefix);
  } else {
    ranges_[prefix] = {std::move(ranges), cause};
  }
  has_any_ = !ranges_.empty();
}

absl::Status Gaps::Check(absl::string_view key) const {
  if (!has_any_) return absl::OkStatus();
  return Check(storage::ListRange{.first = std::string(key), .end = std::string(key) + '\0'});
}

absl::Status Gaps::Check(const storage::ListRange& range) const {
  if (!has_any_) return absl::OkStatus();
  absl::ReaderMutexLock lock(&mutex_);
  for (const auto& [prefix, gaps] : ranges_) {
    for (const storage::ListRange& gap : gaps.ranges) {
      if (storage::Intersect(gap, range).is_empty()) continue;
      // It names no prefix, as the caller may have no grant for all of it.
      const absl::string_view why =
          gaps.cause == GapCause::kLostRecords
              ? kLostRecordsExplanation
              : "this node is an edge, and has yet to get such keys from its hub";
      return base::WithReason(
          absl::UnavailableError(absl::StrCat(why, "; slipctl status says what it waits for")),
          base::kReasonMirrorIncomplete);
    }
  }
  return absl::OkStatus();
}

}  // namespace slipstream::node
