#include "cli/transfer/text/text_lines.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "base/status_macros.h"
#include "cli/terminal/text.h"

namespace slipstream::cli {
namespace {

constexpr size_t kHeadBytes = 64 << 10;

// Returns whether lines end with '\r' alone: outside of quotes there is no '\n'.
bool EndsWithCr(absl::string_view text) {
  bool is_quoted = false;
  bool has_cr = false;
  for (const char c : text) {
    if (c == '"') is_quoted = !is_quoted;
    if (is_quoted) continue;
    if (c == '\n') return false;
    has_cr = has_cr || c == '\r';
  }
  return has_cr;
}

}  // namespace

absl::StatusOr<std::unique_ptr<TextLines>> TextLines::Open(ByteInput& input,
                                                           std::optional<TextEncoding> encoding) {
  std::string head;
  while (head.size() < kHeadBytes) {
    SLIP_ASSIGN_OR_RETURN(const absl::string_view bytes, input.Read());
    if (bytes.empty()) break;
    absl::StrAppend(&head, bytes);
  }
  DetectedEncoding detected;
  if (encoding.has_value()) {
    detected = {*encoding, MarkBytes(*encoding, head)};
  } else {
    SLIP_ASSIGN_OR_RETURN(detected, DetectEncoding(absl::string_view(head).substr(0, kHeadBytes)));
  }
  auto lines = std::unique_ptr<TextLines>(new TextLines(input, detected.encoding));
  std::string& text = lines->text_;
  lines->decoded_ =
      lines->decoder_.Decode(absl::string_view(head).substr(detected.mark_bytes), text);
  if (detected.encoding == TextEncoding::kBytes) return lines;
  SLIP_ASSIGN_OR_RETURN(const TextHead first, lines->Peek());
  if (EndsWithCr(first.text)) {
    lines->ends_with_cr_ = true;
    std::replace(text.begin(), text.end(), '\r', '\n');
  }
  return lines;
}

absl::Status TextLines::Broken(const absl::Status& status) const {
  const absl::string_view text = rest();
  const auto number = line_count_ + 1 + std::count(text.begin(), text.end(), '\n');
  return absl::FailedPreconditionError(
      absl::StrCat("line ", FormatCount(number), " ", status.message()));
}

absl::StatusOr<bool> TextLines::Fill() {
  if (!decoded_.ok()) return Broken(decoded_);
  SLIP_ASSIGN_OR_RETURN(const absl::string_view bytes, input_.Read());
  if (bytes.empty()) {
    if (const absl::Status status = decoder_.Finish(); !status.ok()) return Broken(status);
    return false;
  }
  text_.erase(0, offset_);
  offset_ = 0;
  const size_t size = text_.size();
  decoded_ = decoder_.Decode(bytes, text_);
  if (ends_with_cr_) std::replace(text_.begin() + size, text_.end(), '\r', '\n');
  return true;
}

absl::StatusOr<TextHead> TextLines::Peek() {
  bool has_more = true;
  while (has_more && rest().size() < kHeadBytes) {
    SLIP_ASSIGN_OR_RETURN(has_more, Fill());
  }
  const absl::string_view text = rest().substr(0, kHeadBytes);
  return TextHead{.text = text,
                  .line_number = line_count_ + 1,
                  .is_all = !has_more && text.size() == rest().size()};
}

absl::StatusOr<bool> TextLines::Next(TextLine& line) {
  size_t searched_bytes = 0;
  bool has_more = true;
  size_t end = rest().find('\n');
  while (end == absl::string_view::npos && has_more) {
    searched_bytes = rest().size();
    if (searched_bytes > kLineBytesMax) {
      return absl::FailedPreconditionError(absl::StrCat(
          "line ", FormatCount(line_count_ + 1), " is longer than ", FormatBytes(kLineBytesMax)));
    }
    SLIP_ASSIGN_OR_RETURN(has_more, Fill());
    end = rest().find('\n', searched_bytes);
  }
  const absl::string_view text = rest();
  if (text.empty()) return false;
  const bool has_end = end != absl::string_view::npos;
  line = {.text = text.substr(0, end), .number = ++line_count_, .has_end = has_end};
  offset_ += line.text.size() + (has_end ? 1 : 0);
  return true;
}

absl::StatusOr<absl::string_view> TextLines::NextPiece() {
  bool has_more = true;
  while (has_more && rest().empty()) {
    SLIP_ASSIGN_OR_RETURN(has_more, Fill());
  }
  const absl::string_view piece = rest();
  offset_ = text_.size();
  line_count_ += std::count(piece.begin(), piece.end(), '\n');
  return piece;
}

}  // namespace slipstream::cli
