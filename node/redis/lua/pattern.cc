#include "node/redis/lua/pattern.h"

#include <bitset>
#include <new>
#include <type_traits>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/strip.h"
#include "absl/types/optional.h"

namespace slipstream::node::redis {
namespace {

using ByteSet = std::bitset<256>;

constexpr int kNoChoice = -1;
constexpr int kWorkPerPause = 1 << 14;

bool IsInClass(unsigned char name, unsigned char byte) {
  const bool wanted = absl::ascii_islower(name);
  switch (absl::ascii_tolower(name)) {
    case 'a':
      return absl::ascii_isalpha(byte) == wanted;
    case 'c':
      return absl::ascii_iscntrl(byte) == wanted;
    case 'd':
      return absl::ascii_isdigit(byte) == wanted;
    case 'l':
      return absl::ascii_islower(byte) == wanted;
    case 'p':
      return absl::ascii_ispunct(byte) == wanted;
    case 's':
      return absl::ascii_isspace(byte) == wanted;
    case 'u':
      return absl::ascii_isupper(byte) == wanted;
    case 'w':
      return absl::ascii_isalnum(byte) == wanted;
    case 'x':
      return absl::ascii_isxdigit(byte) == wanted;
    case 'z':
      return (byte == 0) == wanted;
    default:
      return byte == name;
  }
}

// Returns what `name` stands for after a %.
const ByteSet& ClassOf(unsigned char name) {
  static const std::array<ByteSet, 256> kClasses = [] {
    std::array<ByteSet, 256> classes;
    for (int each = 0; each < 256; ++each) {
      for (int byte = 0; byte < 256; ++byte) classes[each][byte] = IsInClass(each, byte);
    }
    return classes;
  }();
  return kClasses[name];
}

ByteSet BytesBetween(unsigned char first, unsigned char last) {
  return (~ByteSet() << first) & (~ByteSet() >> (255 - last));
}

unsigned char ConsumeByte(absl::string_view& source) {
  const unsigned char byte = source.front();
  source.remove_prefix(1);
  return byte;
}

// Takes what follows a [ off `source`. Returns nothing if it is not closed.
absl::optional<ByteSet> ConsumeSet(absl::string_view& source) {
  const bool is_complement = absl::ConsumePrefix(&source, "^");
  size_t end = 0;
  while (end < source.size() && (end == 0 || source[end] != ']')) end += source[end] == '%' ? 2 : 1;
  if (end >= source.size()) return absl::nullopt;
  ByteSet bytes;
  for (absl::string_view rest = source.substr(0, end + 1); rest.size() > 1;) {
    const unsigned char first = ConsumeByte(rest);
    if (first == '%') {
      bytes |= ClassOf(ConsumeByte(rest));
    } else if (rest.size() > 2 && absl::ConsumePrefix(&rest, "-")) {
      bytes |= BytesBetween(first, ConsumeByte(rest));
    } else {
      bytes.set(first);
    }
  }
  source.remove_prefix(end + 1);
  return is_complement ? ~bytes : bytes;
}

}  // namespace

struct Pattern::Item {
  enum class Kind : uint8_t {
    kOne,        // x
    kOptional,   // x?
    kAny,        // x*
    kSome,       // x+
    kFewest,     // x-
    kOpen,       // ( and ()
    kClose,      // )
    kReference,  // %1
    kBalanced,   // %bxy
    kFrontier,   // %f[x]
    kEnd,        // $
  };

  bool Has(char byte) const { return bytes[static_cast<unsigned char>(byte)]; }
  bool Takes(absl::string_view text, int place) const {
    return place < std::ssize(text) && Has(text[place]);
  }

  Kind kind = Kind::kOne;
  uint8_t capture_index = 0;
  unsigned char opener = 0;
  unsigned char closer = 0;
  // While a repeating item is tried: from its earliest end to its present one.
  Range choice = {};
  ByteSet bytes = {};
};

size_t Pattern::BytesFor(absl::string_view source) {
  return sizeof(Pattern) + source.size() * sizeof(Item);
}

Pattern& Pattern::Compile(absl::string_view source, Caret caret, void* room) {
  static_assert(std::is_trivially_destructible_v<Pattern>);
  static_assert(alignof(Item) <= alignof(Pattern));
  Pattern& pattern = *new (room) Pattern(reinterpret_cast<Item*>(static_cast<Pattern*>(room) + 1));
  source = source.substr(0, source.find('\0'));
  pattern.is_anchored_ = caret == Caret::kAnchor && absl::ConsumePrefix(&source, "^");
  while (!source.empty()) {
    const Item item = pattern.ConsumeItem(source);
    if (pattern.fault_ != nullptr) break;
    new (&pattern.items_[pattern.item_count_++]) Item(item);
  }
  return pattern;
}

Pattern::Item Pattern::ConsumeItem(absl::string_view& source) {
  if (absl::ConsumePrefix(&source, "()")) return OpenCapture(Capture::Kind::kPosition);
  if (absl::ConsumePrefix(&source, "(")) return OpenCapture(Capture::Kind::kUnfinished);
  if (absl::ConsumePrefix(&source, ")")) return CloseCapture();
  if (source.size() == 1 && absl::ConsumePrefix(&source, "$")) return {.kind = Item::Kind::kEnd};
  if (absl::ConsumePrefix(&source, "%b")) {
    if (source.size() < 2) return Malformed("unbalanced pattern");
    return {.kind = Item::Kind::kBalanced,
            .opener = ConsumeByte(source),
            .closer = ConsumeByte(source)};
  }
  if (absl::ConsumePrefix(&source, "%f")) {
    if (!absl::StartsWith(source, "[")) return Malformed("missing '[' after '%f' in pattern");
    return {.kind = Item::Kind::kFrontier, .bytes = ConsumeBytes(source).bytes};
  }
  if (source.size() > 1 && absl::ascii_isdigit(source[1]) && absl::ConsumePrefix(&source, "%")) {
    const uint8_t index = ConsumeByte(source) - '1';
    if (index >= capture_count_ || captures_[index].kind == Capture::Kind::kUnfinished)
      return Malformed("invalid capture index");
    return {.kind = Item::Kind::kReference, .capture_index = index};
  }
  Item item = ConsumeBytes(source);
  item.kind = absl::ConsumePrefix(&source, "?")   ? Item::Kind::kOptional
              : absl::ConsumePrefix(&source, "*") ? Item::Kind::kAny
              : absl::ConsumePrefix(&source, "+") ? Item::Kind::kSome
              : absl::ConsumePrefix(&source, "-") ? Item::Kind::kFewest
                                                  : Item::Kind::kOne;
  return item;
}

Pattern::Item Pattern::ConsumeBytes(absl::string_view& source) {
  const unsigned char first = ConsumeByte(source);
  if (first == '%') {
    if (source.empty()) return Malformed("malformed pattern (ends with '%')");
    return {.bytes = ClassOf(ConsumeByte(source))};
  }
  if (first == '[') {
    const absl::optional<ByteSet> bytes = ConsumeSet(source);
    if (!bytes.has_value()) return Malformed("malformed pattern (missing ']')");
    return {.bytes = *bytes};
  }
  return {.bytes = first == '.' ? ~ByteSet() : ByteSet().set(first)};
}

Pattern::Item Pattern::OpenCapture(Capture::Kind kind) {
  if (capture_count_ == captures_.size()) return Malformed("too many captures");
  const uint8_t index = capture_count_++;
  captures_[index].kind = kind;
  return {.kind = Item::Kind::kOpen, .capture_index = index};
}

Pattern::Item Pattern::CloseCapture() {
  for (uint8_t index = capture_count_; index-- > 0;) {
    if (captures_[index].kind != Capture::Kind::kUnfinished) continue;
    captures_[index].kind = Capture::Kind::kText;
    return {.kind = Item::Kind::kClose, .capture_index = index};
  }
  return Malformed("invalid pattern capture");
}

Pattern::Item Pattern::Malformed(const char* fault) {
  fault_ = fault;
  return {};
}

int Pattern::SkipBalanced(const Item& item, absl::string_view text, int place) {
  absl::string_view rest = text.substr(place);
  if (rest.empty() || ConsumeByte(rest) != item.opener) return kNoChoice;
  for (int depth = 1; depth > 0; ++work_) {
    if (rest.empty()) return kNoChoice;
    const unsigned char byte = ConsumeByte(rest);
    depth += byte == item.closer ? -1 : byte == item.opener ? 1 : 0;
  }
  return text.size() - rest.size();
}

inline int Pattern::ChooseFirst(Item& item, absl::string_view text, int place) {
  Capture& capture = captures_[item.capture_index];
  switch (item.kind) {
    case Item::Kind::kOne:
      return item.Takes(text, place) ? place + 1 : kNoChoice;
    case Item::Kind::kOptional:
      item.choice = {place, item.Takes(text, place) ? place + 1 : place};
      return item.choice.end;
    case Item::Kind::kSome:
      if (!item.Takes(text, place++)) return kNoChoice;
      [[fallthrough]];
    case Item::Kind::kAny:
      item.choice.begin = place;
      while (item.Takes(text, place)) ++place;
      work_ += place - item.choice.begin;
      return item.choice.end = place;
    case Item::Kind::kFewest:
      item.choice = {place, place};
      return place;
    case Item::Kind::kOpen:
      return capture.range.begin = place;
    case Item::Kind::kClose:
      return capture.range.end = place;
    case Item::Kind::kReference:
      if (capture.kind == Capture::Kind::kPosition) return kNoChoice;
      work_ += capture.range.size();
      if (!absl::StartsWith(text.substr(place), capture.range.In(text))) return kNoChoice;
      return place + capture.range.size();
    case Item::Kind::kBalanced:
      return SkipBalanced(item, text, place);
    case Item::Kind::kFrontier:
      // A zero stands before and after the text.
      if (item.Has(place > 0 ? text[place - 1] : '\0')) return kNoChoice;
      return item.Has(place < std::ssize(text) ? text[place] : '\0') ? place : kNoChoice;
    case Item::Kind::kEnd:
      return place == std::ssize(text) ? place : kNoChoice;
  }
  return kNoChoice;
}

int Pattern::ChooseNext(Item& item, absl::string_view text) {
  if (item.kind == Item::Kind::kFewest)
    return item.Takes(text, item.choice.end) ? ++item.choice.end : kNoChoice;
  return item.choice.size() > 0 ? --item.choice.end : kNoChoice;
}

Pattern::Outcome Pattern::MatchAt(absl::string_view text, int place,
                                  absl::FunctionRef<void()> pause) {
  match_.begin = place;
  for (int index = 0; index < item_count_; ++index) {
    if (++work_ > kWorkPerPause) {
      work_ = 0;
      pause();
    }
    place = ChooseFirst(items_[index], text, place);
    while (place == kNoChoice) {
      if (--index < 0) return Outcome::kNoMatch;
      place = ChooseNext(items_[index], text);
    }
  }
  match_.end = place;
  return fault_ == nullptr ? Outcome::kMatch : Outcome::kMalformed;
}

Pattern::Outcome Pattern::Search(absl::string_view text, int from,
                                 absl::FunctionRef<void()> pause) {
  for (int place = from; place <= std::ssize(text); ++place) {
    const Outcome outcome = MatchAt(text, place, pause);
    if (outcome != Outcome::kNoMatch || is_anchored_) return outcome;
  }
  return Outcome::kNoMatch;
}

}  // namespace slipstream::node::redis
