#include "cli/diff/recheck.h"

#include "base/status_macros.h"

namespace slipstream::cli {

absl::Status Recheck::Add(Difference candidate) {
  candidates_.push_back({.last = std::move(candidate)});
  return candidates_.size() < kCandidatesMax ? absl::OkStatus() : Flush();
}

absl::Status Recheck::Flush() {
  while (!candidates_.empty()) {
    std::vector<Candidate> open = std::exchange(candidates_, {});
    std::vector<Difference> seen;
    for (const Candidate& candidate : open) seen.push_back(candidate.last);
    SLIP_ASSIGN_OR_RETURN(is_caught_up_, look_(seen));
    for (size_t i = 0; i < open.size(); ++i) {
      SLIP_RETURN_IF_ERROR(Judge(std::move(open[i]), std::move(seen[i])));
    }
  }
  return absl::OkStatus();
}

absl::Status Recheck::Judge(Candidate candidate, Difference seen) {
  if (seen.a == seen.b) return absl::OkStatus();
  const bool is_a_new = seen.a != candidate.last.a;
  const bool is_b_new = seen.b != candidate.last.b;
  candidate.has_a_changed |= is_a_new;
  candidate.has_b_changed |= is_b_new;
  if (is_caught_up_ && candidate.has_a_changed && candidate.has_b_changed) {
    ++changing_count_;
    return absl::OkStatus();
  }
  candidate.still_count = is_a_new || is_b_new ? 0 : candidate.still_count + 1;
  if (candidate.still_count == kStillLookCount || ++candidate.look_count == kLookCountMax) {
    return take_(std::move(seen));
  }
  candidate.last = std::move(seen);
  candidates_.push_back(std::move(candidate));
  return absl::OkStatus();
}

}  // namespace slipstream::cli
