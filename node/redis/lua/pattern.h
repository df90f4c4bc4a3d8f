// The patterns of Lua 5.1 (section 5.4.1 of its manual), with a search that can be interrupted.
//
// A pattern has no alternatives and repeats only single bytes. So it compiles to a row of items,
// each of which holds its own choice, and a search walks back and forth in it without recursion.
#ifndef SLIPSTREAM_NODE_REDIS_LUA_PATTERN_H_
#define SLIPSTREAM_NODE_REDIS_LUA_PATTERN_H_

#include <array>
#include <cstddef>
#include <cstdint>

#include "absl/functional/function_ref.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"

namespace slipstream::node::redis {

// Has no destructor, and allocates nothing. Texts have less than 2 GiB. Thread-compatible.
class Pattern {
 public:
  // What a ^ in front means.
  enum class Caret { kAnchor, kLiteral };
  // As in Lua, a malformed part counts only if a search gets as far.
  enum class Outcome { kMatch, kNoMatch, kMalformed };

  struct Range {
    int size() const { return end - begin; }
    absl::string_view In(absl::string_view text) const { return text.substr(begin, size()); }

    int begin = 0;
    int end = 0;
  };

  struct Capture {
    enum class Kind { kText, kPosition, kUnfinished };

    Kind kind = Kind::kText;
    Range range;
  };

  // Returns how much room Compile needs.
  static size_t BytesFor(absl::string_view source);
  // Builds the pattern at the start of `room`, which is aligned for a pointer.
  static Pattern& Compile(absl::string_view source, Caret caret, void* room);

  // Looks for the first match that begins at `from` or later. Calls `pause` at short intervals,
  // which may leave by longjmp.
  Outcome Search(absl::string_view text, int from, absl::FunctionRef<void()> pause);

  bool is_anchored() const { return is_anchored_; }
  // These two are valid after kMatch.
  Range match() const { return match_; }
  absl::Span<const Capture> captures() const { return {captures_.data(), capture_count_}; }
  // Says why it is malformed, in Lua's words.
  const char* fault() const { return fault_; }

 private:
  struct Item;

  explicit Pattern(Item* items) : items_(items) {}

  // The first two take an item off the front of `source`.
  Item ConsumeItem(absl::string_view& source);
  Item ConsumeBytes(absl::string_view& source);
  Item OpenCapture(Capture::Kind kind);
  Item CloseCapture();
  Item Malformed(const char* fault);

  Outcome MatchAt(absl::string_view text, int place, absl::FunctionRef<void()> pause);
  // These return where the item ends by its first or its next choice, or -1 if there is none.
  int ChooseFirst(Item& item, absl::string_view text, int place);
  static int ChooseNext(Item& item, absl::string_view text);
  int SkipBalanced(const Item& item, absl::string_view text, int place);

  Item* const items_;
  int item_count_ = 0;
  bool is_anchored_ = false;
  const char* fault_ = nullptr;  // It follows the last item.
  std::array<Capture, 32> captures_;
  size_t capture_count_ = 0;
  Range match_;
  int64_t work_ = 0;  // Items and bytes that were looked at since the last pause.
};

}  // namespace slipstream::node::redis

#endif  // SLIPSTREAM_NODE_REDIS_LUA_PATTERN_H_
