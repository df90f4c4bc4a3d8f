// TextDecoder: the encodings that people's files have, as UTF-8. Pure: bytes in, text out.
#ifndef SLIPSTREAM_CLI_TRANSFER_TEXT_TEXT_DECODER_H_
#define SLIPSTREAM_CLI_TRANSFER_TEXT_TEXT_DECODER_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace slipstream::cli {

enum class TextEncoding {
  kUtf8,   // Taken as it is; whether it is well-formed is for the reader to check.
  kBytes,  // Taken as it is, whatever it is: no byte order mark, no CR has a meaning.
  kUtf16Le,
  kUtf16Be,
  kWindows1252,  // ISO 8859-1 too, but for its control characters.
};

struct DetectedEncoding {
  TextEncoding encoding = TextEncoding::kUtf8;
  size_t mark_bytes = 0;  // Length of the byte order mark.
};

// Tells by `head`, the first bytes of a text, how it is encoded: by its byte order mark, or as
// UTF-16 without one if most of it is ASCII then; else it is taken for UTF-8. INVALID_ARGUMENT if
// it is UTF-32, which no program of today saves.
absl::StatusOr<DetectedEncoding> DetectEncoding(absl::string_view head);

// Returns the length of the byte order mark of `encoding` that `head` begins with; 0 if it has
// none.
size_t MarkBytes(TextEncoding encoding, absl::string_view head);

// Not thread-safe.
class TextDecoder {
 public:
  explicit TextDecoder(TextEncoding encoding) : encoding_(encoding) {}

  // Appends the characters of `bytes`, the next ones of the text, to `text`. A character that is
  // cut waits for the next call. INVALID_ARGUMENT, saying what was found, at the first one that is
  // malformed; those before it are in `text`.
  absl::Status Decode(absl::string_view bytes, std::string& text);

  // INVALID_ARGUMENT if the text has ended within a character.
  absl::Status Finish() const;

 private:
  absl::Status DecodeUtf16(absl::string_view bytes, std::string& text);
  absl::Status TakeUnit(uint16_t unit, std::string& text);

  TextEncoding encoding_;
  // Of UTF-16: the first byte of a unit, and the first unit of a pair.
  std::optional<uint8_t> first_byte_;
  std::optional<uint16_t> high_surrogate_;
};

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_TRANSFER_TEXT_TEXT_DECODER_H_
