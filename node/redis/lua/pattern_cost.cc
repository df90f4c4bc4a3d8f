#include "node/redis/lua/pattern_cost.h"

#include <algorithm>
#include <array>
#include <bitset>
#include <cstdint>
#include <limits>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/strip.h"

namespace slipstream::node::redis {
namespace {

constexpr size_t kPatternItemsMax = 1000;

using ByteSet = std::bitset<256>;

struct PatternItem {
  ByteSet bytes = ~ByteSet();  // It matches no others.
  char quantifier = '\0';
  size_t steps_per_byte = 1;  // Lua reads a bracket anew for each.
};

uint8_t TakeByte(absl::string_view& rest) {
  return rest.empty() ? 0 : std::exchange(rest, rest.substr(1))[0];
}

// What `letter` stands for behind a percent sign.
ByteSet ClassOf(uint8_t letter) {
  constexpr std::array kTests = {absl::ascii_isalpha, absl::ascii_iscntrl, absl::ascii_isdigit,
                                 absl::ascii_islower, absl::ascii_ispunct, absl::ascii_isspace,
                                 absl::ascii_isupper, absl::ascii_isalnum, absl::ascii_isxdigit};
  const size_t index = absl::string_view("acdlpsuwxz").find(absl::ascii_tolower(letter));
  if (index == absl::string_view::npos) return ByteSet().set(letter);
  ByteSet bytes;
  for (size_t byte = 0; byte < bytes.size(); ++byte)
    bytes[byte] = index < kTests.size() ? kTests[index](byte) : byte == 0;
  return absl::ascii_isupper(letter) ? ~bytes : bytes;
}

ByteSet TakeBracket(absl::string_view& rest) {
  const bool is_negated = absl::ConsumePrefix(&rest, "^");
  ByteSet bytes;
  do {
    if (absl::ConsumePrefix(&rest, "%")) {
      bytes |= ClassOf(TakeByte(rest));
      continue;
    }
    const int first = TakeByte(rest);
    const int last =
        !absl::StartsWith(rest, "-]") && absl::ConsumePrefix(&rest, "-") ? TakeByte(rest) : first;
    for (int byte = first; byte <= last; ++byte) bytes.set(byte);
  } while (!rest.empty() && !absl::ConsumePrefix(&rest, "]"));
  return is_negated ? ~bytes : bytes;
}

PatternItem TakeItem(absl::string_view& rest) {
  // A balance, a frontier and a capture's copy cost no more than a repeat of anything.
  if (rest.size() > 1 && rest[0] == '%' &&
      (rest[1] == 'b' || rest[1] == 'f' || absl::ascii_isdigit(rest[1]))) {
    rest = absl::ClippedSubstr(rest, rest[1] == 'b' ? 4 : 2);
    return {.quantifier = '%'};
  }
  PatternItem item;
  const size_t bytes_before = rest.size();
  const uint8_t first = TakeByte(rest);
  if (first != '.')
    item.bytes = first == '['   ? TakeBracket(rest)
                 : first == '%' ? ClassOf(TakeByte(rest))
                                : ByteSet().set(first);
  if (first == '[') item.steps_per_byte = bytes_before - rest.size();
  if (!rest.empty() && absl::StrContains("*+-?", rest[0])) item.quantifier = TakeByte(rest);
  return item;
}

}  // namespace

double MatchStepsBound(absl::string_view pattern, size_t text_bytes, bool may_anchor) {
  const double places = text_bytes + 1;
  const bool is_anchored = may_anchor && absl::ConsumePrefix(&pattern, "^");
  double ways = is_anchored ? 1 : places;  // To begin, and to share the text out among the repeats.
  int choice_count = is_anchored ? 0 : 1;
  double steps_per_way = pattern.size();
  const double steps_of_last_repeat = places * pattern.size();
  std::vector<PatternItem> items;
  while (!pattern.empty() && items.size() <= kPatternItemsMax) {
    if (!absl::ConsumePrefix(&pattern, "(") && !absl::ConsumePrefix(&pattern, ")"))
      items.push_back(TakeItem(pattern));
  }
  if (items.size() > kPatternItemsMax) return std::numeric_limits<double>::infinity();
  for (size_t index = 0; index < items.size(); ++index) {
    const PatternItem& item = items[index];
    // Nothing fails behind the last repeat, so that is not tried again.
    if (item.quantifier == '\0' || (index + 1 == items.size() && item.quantifier != '%')) continue;
    const PatternItem& next = items[std::min(index + 1, items.size() - 1)];
    const bool has_one_end =
        (next.quantifier == '\0' || next.quantifier == '+') && (item.bytes & next.bytes).none();
    if (has_one_end) {
      steps_per_way = std::max(steps_per_way, places * item.steps_per_byte);
    } else {
      ways *= item.quantifier == '?' ? 2 : 1 + places / ++choice_count;
    }
  }
  return ways * steps_per_way + steps_of_last_repeat;
}

}  // namespace slipstream::node::redis
