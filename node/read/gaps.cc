#include "node/read/gaps.h"

#include <algorithm>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "base/error_reason.h"

namespace slipstream::node {

absl::string_view Describe(GapCause cause) {
  switch (cause) {
    case GapCause::kNotCopied:
      break;
    case GapCause::kNotFetched:
      return "this edge's disk is new, restored or damaged, and has yet to fetch its upload from "
             "the hub; --allow-behind accepts its own copy";
    case GapCause::kLostRecords:
      return "this edge has lost records to damage, so it refuses lists and calls no key absent "
             "until it has compared the prefix with its hub";
  }
  return "this node is an edge, and has yet to get such keys from its hub";
}

void Gaps::Set(const std::string& prefix, PrefixGaps gaps) {
  absl::MutexLock lock(&mutex_);
  if (gaps.ranges.empty()) {
    ranges_.erase(prefix);
  } else {
    ranges_[prefix] = std::move(gaps);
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
      return base::WithReason(absl::UnavailableError(absl::StrCat(
                                  Describe(gaps.cause), "; slipctl status says what it waits for")),
                              base::kReasonMirrorIncomplete);
    }
  }
  return absl::OkStatus();
}

bool Gaps::IsOwn(absl::string_view key, const base::Version& version) const {
  absl::ReaderMutexLock lock(&mutex_);
  return std::ranges::any_of(ranges_, [&](const auto& each) {
    return absl::StartsWith(key, each.first) && version.hlc > each.second.own_after;
  });
}

bool Gaps::AnswersForLoss(const storage::ListRange& range) const {
  return std::ranges::any_of(
      answered_, [&range](const auto& each) { return storage::Intersect(each, range) == range; });
}

}  // namespace slipstream::node
