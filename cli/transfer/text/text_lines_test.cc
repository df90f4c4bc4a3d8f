#include "cli/transfer/text/text_lines.h"

#include <optional>
#include <sstream>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "base/testing/status_matchers.h"
#include "cli/transfer/text/byte_input.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace slipstream::cli {
namespace {

using base::testing::IsOkAndHolds;
using base::testing::StatusIs;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

std::vector<std::string> LinesOf(absl::string_view bytes,
                                 std::optional<TextEncoding> encoding = std::nullopt) {
  std::istringstream stream{std::string(bytes)};
  ByteInput input(stream);
  const auto lines = TextLines::Open(input, encoding);
  EXPECT_OK(lines);
  std::vector<std::string> texts;
  TextLine line;
  while (lines.ok()) {
    const auto more = (*lines)->Next(line);
    EXPECT_OK(more);
    if (!more.ok() || !*more) break;
    texts.emplace_back(line.text);
    EXPECT_EQ(line.number, texts.size());
  }
  return texts;
}

TEST(TextLinesTest, EndsLinesWithLfAndTheLastWithNothing) {
  EXPECT_THAT(LinesOf("a\n\nb\r\nc"), ElementsAre("a", "", "b\r", "c"));
  EXPECT_THAT(LinesOf("a\n"), ElementsAre("a"));
  EXPECT_THAT(LinesOf(""), IsEmpty());
}

TEST(TextLinesTest, EndsLinesWithCrIfNoneHasAnLf) {
  EXPECT_THAT(LinesOf("a\rb\r"), ElementsAre("a", "b"));
  EXPECT_THAT(LinesOf("a,\"x\ny\"\rb\r"), ElementsAre("a,\"x", "y\"", "b"));
  EXPECT_THAT(LinesOf("a,\"x\ry\"\nb\r"), ElementsAre("a,\"x\ry\"", "b\r"));
  EXPECT_THAT(LinesOf("a\rb\r", TextEncoding::kBytes), ElementsAre("a\rb\r"));
}

TEST(TextLinesTest, LeavesOutTheByteOrderMark) {
  EXPECT_THAT(LinesOf("\xef\xbb\xbf"
                      "a\nb"),
              ElementsAre("a", "b"));
  EXPECT_THAT(LinesOf(absl::string_view("\xff\xfe"
                                        "a\0\n\0b\0",
                                        8)),
              ElementsAre("a", "b"));
  EXPECT_THAT(LinesOf(absl::string_view("\xff\xfe"
                                        "a\0\n\0b\0",
                                        8),
                      TextEncoding::kUtf16Le),
              ElementsAre("a", "b"));
  EXPECT_THAT(LinesOf("\xef\xbb\xbf"
                      "a",
                      TextEncoding::kBytes),
              ElementsAre("\xef\xbb\xbf"
                          "a"));
}

TEST(TextLinesTest, JoinsALineThatComesInManyPieces) {
  const std::string longest(3 << 20, 'x');
  EXPECT_THAT(LinesOf("a\n" + longest + "\nb\n"), ElementsAre("a", longest, "b"));
}

TEST(TextLinesTest, ShowsWhatComesNextWithoutTakingIt) {
  std::istringstream stream("a\nb\n");
  ByteInput input(stream);
  ASSERT_OK_AND_ASSIGN(const auto lines, TextLines::Open(input, std::nullopt));
  TextLine line;
  ASSERT_THAT(lines->Next(line), IsOkAndHolds(true));
  ASSERT_OK_AND_ASSIGN(const TextHead head, lines->Peek());
  EXPECT_EQ(head.text, "b\n");
  EXPECT_EQ(head.line_number, 2u);
  EXPECT_TRUE(head.is_all);
  ASSERT_THAT(lines->Next(line), IsOkAndHolds(true));
  EXPECT_EQ(line.text, "b");
}

TEST(TextLinesTest, HandsOutTheLinesBeforeAMalformedCharacterAndNamesItsLine) {
  constexpr int kLineCount = 40'000;
  std::string text = "\xff\xfe";
  for (int i = 0; i < kLineCount; ++i) text.append("a\0\n\0", 4);
  text.append("b\0\x00\xdc", 4);
  std::istringstream stream(text);
  ByteInput input(stream);
  ASSERT_OK_AND_ASSIGN(const auto lines, TextLines::Open(input, std::nullopt));
  TextLine line;
  for (int i = 0; i < kLineCount; ++i) ASSERT_THAT(lines->Next(line), IsOkAndHolds(true));
  EXPECT_EQ(line.text, "a");
  EXPECT_THAT(lines->Next(line), StatusIs(absl::StatusCode::kFailedPrecondition,
                                          "line 40,001 is not UTF-16: half a character at U+DC00"));
}

TEST(TextLinesTest, RefusesATextThatBeginsWithAMalformedCharacter) {
  std::istringstream stream(std::string("\xff\xfe\x00\xdc", 4));
  ByteInput input(stream);
  EXPECT_THAT(TextLines::Open(input, std::nullopt),
              StatusIs(absl::StatusCode::kFailedPrecondition, HasSubstr("line 1 is not UTF-16")));
}

TEST(TextLinesTest, RefusesALineBeyondTheBound) {
  std::istringstream stream(std::string(kLineBytesMax + (1 << 20), 'x'));
  ByteInput input(stream);
  ASSERT_OK_AND_ASSIGN(const auto lines, TextLines::Open(input, std::nullopt));
  TextLine line;
  EXPECT_THAT(lines->Next(line),
              StatusIs(absl::StatusCode::kFailedPrecondition, "line 1 is longer than 64 MiB"));
}

}  // namespace
}  // namespace slipstream::cli
