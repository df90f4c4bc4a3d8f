#include "cli/transfer/text/text_decoder.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/match.h"
#include "absl/strings/str_format.h"
#include "absl/strings/string_view.h"
#include "base/status_macros.h"

namespace slipstream::cli {
namespace {

constexpr absl::string_view kUtf8Mark = "\xef\xbb\xbf";
constexpr absl::string_view kUtf16LeMark = "\xff\xfe";
constexpr absl::string_view kUtf16BeMark = "\xfe\xff";
constexpr absl::string_view kUtf32LeMark("\xff\xfe\0\0", 4);
constexpr absl::string_view kUtf32BeMark("\0\0\xfe\xff", 4);

// What windows-1252 has at 0x80 to 0x9f (https://encoding.spec.whatwg.org/index-windows-1252.txt).
constexpr std::array<uint16_t, 32> kWindows1252Characters = {
    0x20ac, 0x0081, 0x201a, 0x0192, 0x201e, 0x2026, 0x2020, 0x2021, 0x02c6, 0x2030, 0x0160,
    0x2039, 0x0152, 0x008d, 0x017d, 0x008f, 0x0090, 0x2018, 0x2019, 0x201c, 0x201d, 0x2022,
    0x2013, 0x2014, 0x02dc, 0x2122, 0x0161, 0x203a, 0x0153, 0x009d, 0x017e, 0x0178};

void AppendUtf8(uint32_t code_point, std::string& text) {
  const auto continuation = [code_point](int shift) {
    return static_cast<char>(0x80 | ((code_point >> shift) & 0x3f));
  };
  if (code_point < 0x80) {
    text.push_back(static_cast<char>(code_point));
  } else if (code_point < 0x800) {
    text.push_back(static_cast<char>(0xc0 | (code_point >> 6)));
    text.push_back(continuation(0));
  } else if (code_point < 0x10000) {
    text.push_back(static_cast<char>(0xe0 | (code_point >> 12)));
    text.push_back(continuation(6));
    text.push_back(continuation(0));
  } else {
    text.push_back(static_cast<char>(0xf0 | (code_point >> 18)));
    text.push_back(continuation(12));
    text.push_back(continuation(6));
    text.push_back(continuation(0));
  }
}

// Returns whether `head` reads as text in this order of bytes: well-formed, without NULs, and more
// than half of it ASCII, which it cannot be in both orders.
bool IsUtf16Text(absl::string_view head, TextEncoding encoding) {
  const size_t unit_count = head.size() / 2;
  std::string text;
  TextDecoder decoder(encoding);
  if (!decoder.Decode(head.substr(0, 2 * unit_count), text).ok()) return false;
  const auto ascii_count = static_cast<size_t>(std::count_if(
      text.begin(), text.end(), [](char c) { return static_cast<uint8_t>(c) < 0x80; }));
  return !absl::StrContains(text, '\0') && 2 * ascii_count > unit_count;
}

}  // namespace

absl::StatusOr<DetectedEncoding> DetectEncoding(absl::string_view head) {
  // The mark of UTF-32 begins with that of UTF-16.
  if (absl::StartsWith(head, kUtf32LeMark) || absl::StartsWith(head, kUtf32BeMark)) {
    return absl::InvalidArgumentError("the text is UTF-32; save it as UTF-8");
  }
  for (const TextEncoding encoding :
       {TextEncoding::kUtf8, TextEncoding::kUtf16Le, TextEncoding::kUtf16Be}) {
    if (const size_t count = MarkBytes(encoding, head); count > 0) {
      return DetectedEncoding{encoding, count};
    }
  }
  if (absl::StrContains(head, '\0')) {
    for (const TextEncoding encoding : {TextEncoding::kUtf16Le, TextEncoding::kUtf16Be}) {
      if (IsUtf16Text(head, encoding)) return DetectedEncoding{encoding, 0};
    }
  }
  return DetectedEncoding{};
}

size_t MarkBytes(TextEncoding encoding, absl::string_view head) {
  absl::string_view mark;
  if (encoding == TextEncoding::kUtf8) mark = kUtf8Mark;
  if (encoding == TextEncoding::kUtf16Le) mark = kUtf16LeMark;
  if (encoding == TextEncoding::kUtf16Be) mark = kUtf16BeMark;
  return absl::StartsWith(head, mark) ? mark.size() : 0;
}

absl::Status TextDecoder::Decode(absl::string_view bytes, std::string& text) {
  switch (encoding_) {
    case TextEncoding::kUtf8:
    case TextEncoding::kBytes:
      text.append(bytes.data(), bytes.size());
      break;
    case TextEncoding::kUtf16Le:
    case TextEncoding::kUtf16Be:
      return DecodeUtf16(bytes, text);
    case TextEncoding::kWindows1252:
      for (const char c : bytes) {
        const auto byte = static_cast<uint8_t>(c);
        AppendUtf8(byte >= 0x80 && byte < 0xa0 ? kWindows1252Characters[byte - 0x80] : byte, text);
      }
      break;
  }
  return absl::OkStatus();
}

absl::Status TextDecoder::DecodeUtf16(absl::string_view bytes, std::string& text) {
  for (const char c : bytes) {
    const auto byte = static_cast<uint8_t>(c);
    if (!first_byte_.has_value()) {
      first_byte_ = byte;
      continue;
    }
    const int unit =
        encoding_ == TextEncoding::kUtf16Le ? *first_byte_ | byte << 8 : *first_byte_ << 8 | byte;
    first_byte_.reset();
    SLIP_RETURN_IF_ERROR(TakeUnit(static_cast<uint16_t>(unit), text));
  }
  return absl::OkStatus();
}

absl::Status TextDecoder::TakeUnit(uint16_t unit, std::string& text) {
  const bool is_high = unit >= 0xd800 && unit < 0xdc00;
  const bool is_low = unit >= 0xdc00 && unit < 0xe000;
  if (is_low != high_surrogate_.has_value()) {
    return absl::InvalidArgumentError(
        absl::StrFormat("is not UTF-16: half a character at U+%04X", unit));
  }
  if (is_high) {
    high_surrogate_ = unit;
  } else if (is_low) {
    AppendUtf8(0x10000 + ((*high_surrogate_ - 0xd800u) << 10) + (unit - 0xdc00u), text);
    high_surrogate_.reset();
  } else {
    AppendUtf8(unit, text);
  }
  return absl::OkStatus();
}

absl::Status TextDecoder::Finish() const {
  if (!first_byte_.has_value() && !high_surrogate_.has_value()) return absl::OkStatus();
  return absl::InvalidArgumentError("is not UTF-16: the text ends within a character");
}

}  // namespace slipstream::cli
