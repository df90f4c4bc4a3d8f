#include "node/redis/format/resp.h"

#include <charconv>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "node/redis/format/floats.h"

namespace slipstream::node::redis {

absl::optional<int64_t> ParseInteger(absl::string_view text) {
  int64_t number = 0;
  const auto [end, error] = std::from_chars(text.begin(), text.end(), number);
  if (error != std::errc() || end != text.end()) return absl::nullopt;
  if (text.size() > 1 && text[text[0] == '-' ? 1 : 0] == '0') return absl::nullopt;
  return number;
}

absl::optional<absl::string_view> ConsumeLine(absl::string_view& bytes) {
  const size_t end = bytes.find('\n');
  if (end == bytes.npos || end == 0 || bytes[end - 1] != '\r') return absl::nullopt;
  return std::exchange(bytes, bytes.substr(end + 1)).substr(0, end - 1);
}

void Reply::Score(double score) {
  is_resp3() ? Line(',', FormatScore(score)) : Bulk(FormatScore(score));
}

void Reply::Bulk(absl::string_view bytes) {
  if (is_too_large() || (room_ != nullptr && !room_->Allows(size() + bytes.size()))) return;
  Head('$', bytes.size());
  Append(bytes);
  Append("\r\n");
}

void Reply::Verbatim(absl::string_view lines) {
  if (!is_resp3()) return Bulk(lines);
  constexpr absl::string_view kKind = "txt:";
  absl::StrAppend(&text_, "=", kKind.size() + lines.size(), "\r\n", kKind, lines, "\r\n");
}

void Reply::Clear() {
  constexpr size_t kKeptBytesMax = 1 << 20;
  const bool gives_memory_back = size() > kKeptBytesMax;
  text_.resize(begin_);
  if (gives_memory_back) text_.shrink_to_fit();
}

void Reply::Line(char type, absl::string_view line) {
  text_ += type;
  for (const char each : line) text_ += each == '\r' || each == '\n' ? ' ' : each;
  Append("\r\n");
}

void Reply::Head(char type, int64_t number) {
  text_ += type;
  Append(absl::AlphaNum(number).Piece());
  Append("\r\n");
}

}  // namespace slipstream::node::redis
