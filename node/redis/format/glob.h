// Glob: a pattern of keys as Redis has them, with *, ?, [a-z], [^a] and the backslash.
#ifndef SLIPSTREAM_NODE_REDIS_FORMAT_GLOB_H_
#define SLIPSTREAM_NODE_REDIS_FORMAT_GLOB_H_

#include <bitset>
#include <cstddef>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"

namespace slipstream::node::redis {

inline constexpr size_t kGlobBytesMax = 8192;

// Immutable.
class Glob {
 public:
  // Every text is a pattern.
  explicit Glob(absl::string_view pattern);

  // Takes at most as many steps as the product of the two lengths.
  bool Matches(absl::string_view text) const;

  // What each match begins with.
  const std::string& prefix() const { return prefix_; }
  // How many steps Matches may take for each byte of a text.
  size_t cost() const { return parts_.size(); }

 private:
  struct Part {
    bool is_star = false;
    std::bitset<256> bytes = {};
  };

  std::string prefix_;
  std::vector<Part> parts_;  // Behind the prefix.
};

}  // namespace slipstream::node::redis

#endif  // SLIPSTREAM_NODE_REDIS_FORMAT_GLOB_H_
