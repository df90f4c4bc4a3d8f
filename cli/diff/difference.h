// Difference: a key of which two copies of the data, A and B, have different states.
#ifndef SLIPSTREAM_CLI_DIFF_DIFFERENCE_H_
#define SLIPSTREAM_CLI_DIFF_DIFFERENCE_H_

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "base/key_id.h"
#include "base/version.h"
#include "cli/terminal/json.h"

namespace slipstream::cli {

// All that a root covers of a live key.
struct KeyState {
  base::Version version;
  uint64_t expires_at_ms = 0;
  std::string value_digest;
  friend bool operator==(const KeyState&, const KeyState&) = default;
};

struct Difference {
  base::KeyId key_id;
  std::string key;
  std::optional<KeyState> a;
  std::optional<KeyState> b;
};

// An error ends the comparison and is returned by it.
using TakeDifference = std::function<absl::Status(Difference)>;

// Takes out the states that have expired at `now`: a node that is asked later hides them. Returns
// whether a difference is left.
bool DropExpired(absl::Time now, Difference& difference);

// Returns "newer in A<TAB>KEY" as a line.
std::string DifferenceLine(const Difference& difference);
Json DifferenceJson(const Difference& difference);

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_DIFF_DIFFERENCE_H_
