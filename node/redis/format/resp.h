// What RESP, the protocol of Redis, is made of, and how replies are written in it.
#ifndef SLIPSTREAM_NODE_REDIS_FORMAT_RESP_H_
#define SLIPSTREAM_NODE_REDIS_FORMAT_RESP_H_

#include <cstddef>
#include <cstdint>
#include <string>

#include "absl/strings/ascii.h"
#include "absl/strings/string_view.h"
#include "absl/types/optional.h"
#include "absl/types/span.h"

namespace slipstream::node::redis {

// A request: the command's name, and its arguments.
using Words = absl::Span<const absl::string_view>;

enum class Protocol { kResp2, kResp3 };

inline constexpr size_t kReplyBytesMax = 64 << 20;

// Takes only the one way in which Redis writes a number: no plus, blank or leading zero.
absl::optional<int64_t> ParseInteger(absl::string_view text);

// The next two take a part off the front of `bytes`, or return nothing if it is not there.
absl::optional<absl::string_view> ConsumeLine(absl::string_view& bytes);
// This one is inline, as a command runs it for each element of a collection.
inline absl::optional<absl::string_view> ConsumeBulk(absl::string_view& bytes) {
  constexpr size_t kDigitsEndMax = 10;
  size_t end = 1;
  size_t size = 0;
  for (; end < bytes.size() && end < kDigitsEndMax && absl::ascii_isdigit(bytes[end]); ++end)
    size = 10 * size + (bytes[end] - '0');
  const auto ends_line = [&bytes](size_t index) {
    return bytes[index] == '\r' && bytes[index + 1] == '\n';
  };
  if (end == 1 || end + size + 4 > bytes.size() || bytes[0] != '$' ||
      (bytes[1] == '0' && end > 2) || !ends_line(end) || !ends_line(end + 2 + size)) {
    return absl::nullopt;
  }
  const absl::string_view word(bytes.data() + end + 2, size);
  bytes.remove_prefix(end + size + 4);
  return word;
}

// Decides how much memory a reply may take.
class ReplyRoom {
 public:
  virtual ~ReplyRoom() = default;
  // If it returns false, the reply lacks a part, and must be replaced by an error.
  virtual bool Allows(size_t reply_bytes) = 0;
};

// Appends one reply to a text. Thread-compatible.
class Reply {
 public:
  // `text` must outlive this object.
  Reply(std::string* text, Protocol protocol) : Reply(text, protocol, text->size()) {}
  // Goes on with the reply that begins at the index `begin`.
  Reply(std::string* text, Protocol protocol, size_t begin)
      : text_(*text), begin_(begin), protocol_(protocol) {}

  // In the next two, line ends become blanks, so that no text can forge a reply.
  void Simple(absl::string_view line) { Line('+', line); }
  void Error(absl::string_view line) { Line('-', line); }

  void Ok() { Simple("OK"); }
  void Integer(int64_t number) { Head(':', number); }
  void Score(double score);
  void Bulk(absl::string_view bytes);
  void BulkOrNull(absl::optional<absl::string_view> bytes) {
    bytes.has_value() ? Bulk(*bytes) : Null();
  }
  void Null() { text_ += is_resp3() ? "_\r\n" : "$-1\r\n"; }
  void NullArray() { text_ += is_resp3() ? "_\r\n" : "*-1\r\n"; }
  // Lines for people.
  void Verbatim(absl::string_view lines);

  // The elements follow these.
  void Array(size_t count) { Head('*', count); }
  void Set(size_t count) { Head(is_resp3() ? '~' : '*', count); }
  void Push(size_t count) { Head(is_resp3() ? '>' : '*', count); }
  void Map(size_t pair_count) { is_resp3() ? Head('%', pair_count) : Array(2 * pair_count); }
  // Appends what another Reply has written.
  void Append(absl::string_view written) { text_.append(written.data(), written.size()); }

  // Returns the writer of the next element, which can be cleared by itself.
  Reply Element() { return {&text_, protocol_}; }
  void Clear();
  absl::string_view text() const { return absl::string_view(text_).substr(begin_); }
  size_t size() const { return text_.size() - begin_; }
  // Then it has stopped growing, and must be replaced by an error.
  bool is_too_large() const { return size() > kReplyBytesMax; }
  void set_protocol(Protocol protocol) { protocol_ = protocol; }
  bool is_resp3() const { return protocol_ == Protocol::kResp3; }
  // `room` may be null.
  void set_room(ReplyRoom* room) { room_ = room; }

 private:
  void Line(char type, absl::string_view line);
  void Head(char type, int64_t number);

  std::string& text_;
  const size_t begin_;
  Protocol protocol_;
  ReplyRoom* room_ = nullptr;
};

}  // namespace slipstream::node::redis

#endif  // SLIPSTREAM_NODE_REDIS_FORMAT_RESP_H_
