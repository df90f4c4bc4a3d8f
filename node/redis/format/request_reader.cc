#include "node/redis/format/request_reader.h"

#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "base/status_macros.h"

namespace slipstream::node::redis {
namespace {

constexpr size_t kHeadBytesMax = 32;
constexpr size_t kKeptBufferBytesMax = 4 << 10;

// `rest` follows a backslash between double quotes, and is not empty.
char ConsumeEscape(absl::string_view& rest) {
  const char letter = rest[0];
  rest.remove_prefix(1);
  if (letter == 'x' && rest.size() >= 2 && absl::ascii_isxdigit(rest[0]) &&
      absl::ascii_isxdigit(rest[1])) {
    return absl::HexStringToBytes(std::exchange(rest, rest.substr(2)).substr(0, 2))[0];
  }
  const size_t index = absl::string_view("nrtba").find(letter);
  return index == rest.npos ? letter : "\n\r\t\b\a"[index];
}

// Takes a word off the front of an inline command; nothing if its quotes are wrong.
absl::optional<std::string> ConsumeInlineWord(absl::string_view& rest) {
  std::string word;
  const auto is_at_end = [&rest] { return rest.empty() || absl::ascii_isspace(rest[0]); };
  const auto take = [&rest] { return std::exchange(rest, rest.substr(1))[0]; };
  while (!is_at_end() && rest[0] != '"' && rest[0] != '\'') word += take();
  if (is_at_end()) return word;
  for (const char quote = take(); !rest.empty();) {
    const char next = take();
    if (next == quote) return is_at_end() ? absl::make_optional(word) : absl::nullopt;
    const bool escapes = next == '\\' && !rest.empty() && (quote == '"' || rest[0] == quote);
    word += escapes ? ConsumeEscape(rest) : next;
  }
  return absl::nullopt;
}

// A web page can make a browser send such a line to loopback, with commands in the body.
bool LooksLikeHttp(absl::string_view line) {
  return absl::StartsWithIgnoreCase(line, "POST ") || absl::StartsWithIgnoreCase(line, "Host:") ||
         absl::EndsWith(line, " HTTP/1.1") || absl::EndsWith(line, " HTTP/1.0");
}

}  // namespace

void RequestReader::Append(absl::string_view bytes) { buffer_.append(bytes.data(), bytes.size()); }

void RequestReader::Trim() {
  const size_t kept_bytes = is_skipped_ ? 0 : passed_bytes_;
  buffer_.erase(0, position_ - kept_bytes);
  position_ = kept_bytes;
  if (buffer_.capacity() > std::max(kKeptBufferBytesMax, 4 * buffer_.size()))
    buffer_.shrink_to_fit();
}

absl::StatusOr<bool> RequestReader::Next(const RequestLimits& limits,
                                         std::vector<absl::string_view>& words) {
  const size_t first_index = words.size();
  while (words_left_ == 0) {
    if (unread().empty()) return false;
    if (unread()[0] != '*') {
      SLIP_ASSIGN_OR_RETURN(const bool has_line, ReadInline(limits, words));
      if (!has_line || words.size() > first_index) return has_line;
      continue;
    }
    SLIP_ASSIGN_OR_RETURN(const absl::optional<int64_t> count, ReadHead('*', limits.words_max));
    if (!count.has_value()) return false;
    words_left_ = std::max<int64_t>(*count, 0);
  }
  SLIP_ASSIGN_OR_RETURN(const bool is_whole, PassWords(limits));
  if (!is_whole) return false;
  const size_t bytes = std::exchange(passed_bytes_, 0);
  if (std::exchange(is_skipped_, false)) return true;
  for (absl::string_view rest(buffer_.data() + position_ - bytes, bytes); !rest.empty();) {
    const absl::optional<absl::string_view> word = ConsumeBulk(rest);
    if (!word.has_value())
      return absl::InvalidArgumentError("a bulk string is longer than it says");
    words.push_back(*word);
  }
  return true;
}

absl::StatusOr<absl::optional<int64_t>> RequestReader::ReadHead(char type, size_t number_max) {
  const absl::string_view front = unread().substr(0, kHeadBytesMax);
  if (front.empty()) return absl::nullopt;
  if (front[0] != type)
    return absl::InvalidArgumentError(absl::StrCat("expected '$', got '", front.substr(0, 1), "'"));
  absl::string_view rest = front.substr(1);
  const absl::optional<absl::string_view> line = ConsumeLine(rest);
  if (!line.has_value() && front.size() < kHeadBytesMax && !absl::StrContains(front, '\n'))
    return absl::nullopt;
  const absl::optional<int64_t> number = ParseInteger(line.value_or(""));
  if (!number.has_value() || *number > static_cast<int64_t>(number_max) ||
      (type == '$' && *number < 0)) {
    return absl::InvalidArgumentError(type == '$' ? "invalid bulk length"
                                                  : "invalid multibulk length");
  }
  position_ += front.size() - rest.size();
  return number;
}

absl::StatusOr<bool> RequestReader::PassWords(const RequestLimits& limits) {
  for (; words_left_ > 0; --words_left_) {
    const size_t begin = position_;
    if (word_bytes_left_ == 0) {
      const size_t room =
          limits.skipped_bytes_max - std::min(passed_bytes_, limits.skipped_bytes_max);
      SLIP_ASSIGN_OR_RETURN(const absl::optional<int64_t> size, ReadHead('$', room));
      if (!size.has_value()) return false;
      word_bytes_left_ = *size + 2;
      is_skipped_ = is_skipped_ || passed_bytes_ + *size > limits.bytes_max;
    }
    const size_t arrived_bytes = std::min(word_bytes_left_, unread().size());
    position_ += arrived_bytes;
    passed_bytes_ += position_ - begin;
    if ((word_bytes_left_ -= arrived_bytes) > 0) return false;
  }
  return true;
}

absl::StatusOr<bool> RequestReader::ReadInline(const RequestLimits& limits,
                                               std::vector<absl::string_view>& words) {
  const size_t end = unread().find('\n');
  if (std::min(end, unread().size()) > limits.line_bytes_max)
    return absl::InvalidArgumentError("too big inline request");
  if (end == absl::string_view::npos) return false;
  absl::string_view rest = absl::StripAsciiWhitespace(unread().substr(0, end));
  if (LooksLikeHttp(rest)) return absl::InvalidArgumentError("this port does not speak HTTP");
  // A word is never longer than its spelling, so it can take that one's place.
  for (char* place = &buffer_[position_]; !rest.empty(); rest = absl::StripAsciiWhitespace(rest)) {
    const absl::optional<std::string> word = ConsumeInlineWord(rest);
    if (!word.has_value()) return absl::InvalidArgumentError("unbalanced quotes in request");
    words.emplace_back(place, word->size());
    place = std::copy(word->begin(), word->end(), place);
  }
  position_ += end + 1;
  return true;
}

}  // namespace slipstream::node::redis
