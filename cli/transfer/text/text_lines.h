// TextLines: the lines of an input, decoded to UTF-8, one at a time.
//
// What a line means is for the parsers (cli/transfer/pair_parser.h). Memory grows with the longest
// line, not with the input.
#ifndef SLIPSTREAM_CLI_TRANSFER_TEXT_TEXT_LINES_H_
#define SLIPSTREAM_CLI_TRANSFER_TEXT_TEXT_LINES_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "cli/transfer/text/byte_input.h"
#include "cli/transfer/text/text_decoder.h"

namespace slipstream::cli {

// Enough for the greatest value as JSON, where one byte can take six.
inline constexpr size_t kLineBytesMax = 64 << 20;

struct TextLine {
  absl::string_view text;  // Without its '\n', but with a '\r' before that.
  uint64_t number = 0;     // From 1.
  bool has_end = true;     // Only the last line may lack its '\n'.
};

// The text that comes next.
struct TextHead {
  absl::string_view text;
  uint64_t line_number = 1;  // Of its first line.
  bool is_all = false;       // Nothing comes after it.
};

// Lines end with '\n'. If the first 64 KiB have none outside of quotes, but a '\r', those end them:
// old Macintosh programs write so. Errors are FAILED_PRECONDITION, naming the line and what is
// wrong, or `input`'s; nothing can be read after one. Not thread-safe.
class TextLines {
 public:
  // Tells the encoding by the first bytes unless it is given. `input` must outlive the lines.
  static absl::StatusOr<std::unique_ptr<TextLines>> Open(ByteInput& input,
                                                         std::optional<TextEncoding> encoding);

  // Returns the 64 KiB that come next, or all that is left. They stay until Next is called.
  absl::StatusOr<TextHead> Peek();

  // Reads the next line, which stays until the next call. Returns false at the end.
  absl::StatusOr<bool> Next(TextLine& line);

  // For text in which lines mean nothing: reads what comes next, which stays until the next call.
  // Returns nothing at the end.
  absl::StatusOr<absl::string_view> NextPiece();

  TextEncoding encoding() const { return encoding_; }
  uint64_t line_count() const { return line_count_; }  // Of lines read.

 private:
  TextLines(ByteInput& input, TextEncoding encoding)
      : input_(input), encoding_(encoding), decoder_(encoding) {}

  absl::string_view rest() const { return absl::string_view(text_).substr(offset_); }
  // Decodes more of the input; returns false at its end.
  absl::StatusOr<bool> Fill();
  absl::Status Broken(const absl::Status& status) const;

  ByteInput& input_;
  TextEncoding encoding_;
  TextDecoder decoder_;
  absl::Status decoded_;  // Of what stands behind text_.
  bool ends_with_cr_ = false;
  std::string text_;
  size_t offset_ = 0;  // Where the next line begins in text_.
  uint64_t line_count_ = 0;
};

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_TRANSFER_TEXT_TEXT_LINES_H_
