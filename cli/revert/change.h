// Change: what a revert is to do to one key; and ChangeQueue, which holds any number of them.
#ifndef SLIPSTREAM_CLI_REVERT_CHANGE_H_
#define SLIPSTREAM_CLI_REVERT_CHANGE_H_

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "base/version.h"
#include "cli/offline/external_sorter.h"

namespace slipstream::cli {

// A write carries a time to live, not a moment. So a key that was reverted expires later than the
// snapshot says by the time that its write was under way, and must not count as different for that.
inline constexpr absl::Duration kExpiryTolerance = absl::Seconds(5);

// Returns whether two times of expiry, each in Unix milliseconds or 0 for never, count as the same.
bool IsSameExpiry(uint64_t a_ms, uint64_t b_ms);

enum class ChangeKind : uint8_t {
  kPutBack,    // Only the snapshot has the key.
  kOverwrite,  // The node has another value or expiry.
  kDelete,     // Only the node has the key.
};

// Something for each ChangeKind.
template <typename T>
struct ByKind {
  T& operator[](ChangeKind kind) { return each[static_cast<size_t>(kind)]; }
  const T& operator[](ChangeKind kind) const { return each[static_cast<size_t>(kind)]; }

  std::array<T, 3> each = {};
};

struct Change {
  ChangeKind kind = ChangeKind::kPutBack;
  std::string key;
  base::Version compared;      // What the node had; nothing for kPutBack.
  std::string value;           // The snapshot's,
  uint64_t expires_at_ms = 0;  // and when it expires there; 0: never.
  // The records of a session are written together or not at all. Those that do not differ are only
  // checked, and saved for the undo.
  bool joins_previous = false;
  bool is_kept = false;
};

// Memory and errors are those of ExternalSorter. Not thread-safe.
class ChangeQueue {
 public:
  // Not after Pop.
  absl::Status Push(const Change& change);
  // Returns the changes in the order in which they came; then nothing.
  absl::StatusOr<std::optional<Change>> Pop();

 private:
  ExternalSorter rows_;
};

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_REVERT_CHANGE_H_
