// KeyMerge: finds the differences of two listings in key_id order, holding one key of each.
#ifndef SLIPSTREAM_CLI_DIFF_KEY_MERGE_H_
#define SLIPSTREAM_CLI_DIFF_KEY_MERGE_H_

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "base/key_id.h"
#include "cli/diff/difference.h"

namespace slipstream::cli {

struct ListedKey {
  base::KeyId key_id;
  std::string key;
  KeyState state;
};

// Returns the next key of a listing; nothing at its end, however often it is asked.
using NextKey = std::function<absl::StatusOr<std::optional<ListedKey>>()>;

// Is handed the keys of A, and fetches those of B. Errors are
// those of the two functions. Not thread-safe.
class KeyMerge {
 public:
  KeyMerge(NextKey next_of_b, TakeDifference take)
      : next_of_b_(std::move(next_of_b)), take_(std::move(take)) {}

  absl::Status Add(ListedKey of_a);
  // Follows the last key of A.
  absl::Status Finish() { return PassUntil(std::nullopt); }

  // The keys of either, so far.
  uint64_t key_count() const { return key_count_; }

 private:
  // Hands on the keys of B that are below `end`, as A lacks them.
  absl::Status PassUntil(const std::optional<base::KeyId>& end);

  NextKey next_of_b_;
  TakeDifference take_;
  std::optional<ListedKey> of_b_;  // Fetched, and not compared yet.
  uint64_t key_count_ = 0;
};

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_DIFF_KEY_MERGE_H_
