#include "node/redis/format/glob.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "absl/strings/strip.h"

namespace slipstream::node::redis {
namespace {

uint8_t ConsumeLiteral(absl::string_view& rest) {
  if (rest.size() > 1) absl::ConsumePrefix(&rest, "\\");
  return std::exchange(rest, rest.substr(1))[0];
}

// `rest` follows an opening bracket.
std::bitset<256> ConsumeClass(absl::string_view& rest) {
  const bool is_negated = absl::ConsumePrefix(&rest, "^");
  std::bitset<256> bytes;
  while (!rest.empty() && !absl::ConsumePrefix(&rest, "]")) {
    if (rest.size() < 3 || rest[0] == '\\' || rest[1] != '-') {
      bytes.set(ConsumeLiteral(rest));
      continue;
    }
    const uint8_t one = rest[0];
    const uint8_t other = rest[2];
    for (int each = std::min(one, other); each <= std::max(one, other); ++each) bytes.set(each);
    rest.remove_prefix(3);
  }
  return is_negated ? ~bytes : bytes;
}

}  // namespace

Glob::Glob(absl::string_view pattern) {
  while (!pattern.empty()) {
    if (absl::ConsumePrefix(&pattern, "*")) {
      parts_.push_back({.is_star = true});
    } else if (absl::ConsumePrefix(&pattern, "?")) {
      parts_.push_back({.bytes = std::bitset<256>().set()});
    } else if (absl::ConsumePrefix(&pattern, "[")) {
      parts_.push_back({.bytes = ConsumeClass(pattern)});
    } else if (parts_.empty()) {
      prefix_ += static_cast<char>(ConsumeLiteral(pattern));
    } else {
      parts_.push_back({.bytes = std::bitset<256>().set(ConsumeLiteral(pattern))});
    }
  }
}

// After a mismatch only the last star takes a byte more: it can take whatever an earlier one could.
bool Glob::Matches(absl::string_view text) const {
  if (!absl::ConsumePrefix(&text, prefix_)) return false;
  size_t part = 0;
  size_t part_behind_star = 0;  // 0 before the first star.
  size_t index_behind_star = 0;
  for (size_t index = 0; index < text.size() || part < parts_.size();) {
    if (part < parts_.size() && parts_[part].is_star) {
      part_behind_star = ++part;
      index_behind_star = index;
      if (part == parts_.size()) return true;
    } else if (index == text.size()) {
      return false;
    } else if (part < parts_.size() && parts_[part].bytes[static_cast<uint8_t>(text[index])]) {
      ++part;
      ++index;
    } else if (part_behind_star == 0) {
      return false;
    } else {
      part = part_behind_star;
      index = ++index_behind_star;
    }
  }
  return true;
}

}  // namespace slipstream::node::redis
