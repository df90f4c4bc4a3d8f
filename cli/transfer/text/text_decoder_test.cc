#include "cli/transfer/text/text_decoder.h"

#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "base/testing/status_matchers.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace slipstream::cli {
namespace {

using base::testing::StatusIs;
using ::testing::HasSubstr;

// One character each of one, two, three and four bytes of UTF-8.
constexpr absl::string_view kText = "aß€😀";
constexpr absl::string_view kUtf16Le("a\0\xdf\0\xac\x20\x3d\xd8\x00\xde", 10);
constexpr absl::string_view kUtf16Be("\0a\0\xdf\x20\xac\xd8\x3d\xde\x00", 10);

// Decodes byte by byte, so that every character is cut everywhere.
std::string Decode(TextEncoding encoding, absl::string_view bytes) {
  TextDecoder decoder(encoding);
  std::string text;
  for (size_t i = 0; i < bytes.size(); ++i) {
    EXPECT_OK(decoder.Decode(bytes.substr(i, 1), text));
  }
  EXPECT_OK(decoder.Finish());
  return text;
}

TEST(TextDecoderTest, DecodesCharactersThatAreCutAnywhere) {
  EXPECT_EQ(Decode(TextEncoding::kUtf16Le, kUtf16Le), kText);
  EXPECT_EQ(Decode(TextEncoding::kUtf16Be, kUtf16Be), kText);
  EXPECT_EQ(Decode(TextEncoding::kWindows1252, "a\xdf\x80"), "aß€");
  EXPECT_EQ(Decode(TextEncoding::kUtf8, kText), kText);
}

TEST(TextDecoderTest, RefusesHalfACharacter) {
  TextDecoder decoder(TextEncoding::kUtf16Le);
  std::string text;
  // The second half first, behind a whole character.
  EXPECT_THAT(decoder.Decode(absl::string_view("a\0\x00\xde", 4), text),
              StatusIs(absl::StatusCode::kInvalidArgument, HasSubstr("U+DE00")));
  EXPECT_EQ(text, "a");
  for (const size_t size : {size_t{1}, size_t{7}, size_t{8}}) {
    TextDecoder cut(TextEncoding::kUtf16Le);
    ASSERT_OK(cut.Decode(kUtf16Le.substr(0, size), text));
    EXPECT_THAT(cut.Finish(), StatusIs(absl::StatusCode::kInvalidArgument)) << size;
  }
}

TEST(DetectEncodingTest, GoesByTheByteOrderMark) {
  const auto utf8 = DetectEncoding(
      "\xef\xbb\xbf"
      "a");
  ASSERT_OK(utf8);
  EXPECT_EQ(utf8->encoding, TextEncoding::kUtf8);
  EXPECT_EQ(utf8->mark_bytes, 3u);
  const auto little = DetectEncoding(absl::string_view("\xff\xfe\x2d\x4e", 4));
  ASSERT_OK(little);
  EXPECT_EQ(little->encoding, TextEncoding::kUtf16Le);
  EXPECT_EQ(little->mark_bytes, 2u);
  const auto big = DetectEncoding(absl::string_view("\xfe\xff\x4e\x2d", 4));
  ASSERT_OK(big);
  EXPECT_EQ(big->encoding, TextEncoding::kUtf16Be);
  EXPECT_THAT(DetectEncoding(absl::string_view("\xff\xfe\0\0a\0\0\0", 8)),
              StatusIs(absl::StatusCode::kInvalidArgument, HasSubstr("UTF-32")));
}

TEST(DetectEncodingTest, FindsUtf16WithoutAMarkOnlyWhereItIsCertain) {
  const auto encoding_of = [](absl::string_view head) {
    const auto detected = DetectEncoding(head);
    EXPECT_OK(detected);
    return detected.ok() ? detected->encoding : TextEncoding::kBytes;
  };
  EXPECT_EQ(encoding_of(absl::string_view("a\0\t\0b\0\n\0", 8)), TextEncoding::kUtf16Le);
  EXPECT_EQ(encoding_of(absl::string_view("\0a\0\t\0b\0\n", 8)), TextEncoding::kUtf16Be);
  // A NUL in a value, and a value that is mostly Chinese.
  EXPECT_EQ(encoding_of(absl::string_view("ab\t\0x\n", 6)), TextEncoding::kUtf8);
  EXPECT_EQ(encoding_of(absl::string_view("a\0\t\0\x2d\x4e\x2d\x4e\x2d\x4e", 10)),
            TextEncoding::kUtf8);
  EXPECT_EQ(encoding_of(""), TextEncoding::kUtf8);
}

}  // namespace
}  // namespace slipstream::cli
