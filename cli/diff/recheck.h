// Recheck: tells the differences that last from those that are writes under way.
//
// Two nodes are never read at one moment, and a key that is written all the time may never be
// caught equal. So a key passes when it is equal at a later look, or has changed on two nodes that
// get each other's writes.
#ifndef SLIPSTREAM_CLI_DIFF_RECHECK_H_
#define SLIPSTREAM_CLI_DIFF_RECHECK_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "cli/diff/difference.h"

namespace slipstream::cli {

// So many candidates are looked at together.
inline constexpr size_t kCandidatesMax = 10'000;
// A difference lasts when neither node has changed the key for so many looks in a row,
inline constexpr int kStillLookCount = 2;
// or one of them has not for so many.
inline constexpr int kLookCountMax = 8;

// Errors are those of the two functions. Not thread-safe.
class Recheck {
 public:
  // Gives writes time to arrive, and then sets `a` and `b` of each to what the nodes have. Returns
  // whether each node has confirmed that it has caught up with the other.
  using Look = std::function<absl::StatusOr<bool>(std::vector<Difference>&)>;

  Recheck(Look look, TakeDifference take) : look_(std::move(look)), take_(std::move(take)) {}

  absl::Status Add(Difference candidate);
  // Decides on all that were added.
  absl::Status Flush();

  // The keys that passed although they were never seen equal.
  uint64_t changing_count() const { return changing_count_; }

 private:
  struct Candidate {
    Difference last;
    bool has_a_changed = false;
    bool has_b_changed = false;
    int still_count = 0;
    int look_count = 0;
  };

  // Keeps `candidate` for the next look, unless `seen` decides on it.
  absl::Status Judge(Candidate candidate, Difference seen);

  Look look_;
  TakeDifference take_;
  std::vector<Candidate> candidates_;
  bool is_caught_up_ = false;  // At the last look.
  uint64_t changing_count_ = 0;
};

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_DIFF_RECHECK_H_
