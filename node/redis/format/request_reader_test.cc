#include "node/redis/format/request_reader.h"

#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace slipstream::node::redis {
namespace {

TEST(RequestReaderTest, ReadsTheQuotesOfAnInlineCommand) {
  RequestReader reader;
  reader.Append(
      "\r\n"
      R"( set "a\x41\n\"" 'b \'\n' "")"
      "\r\n");
  std::vector<absl::string_view> words;
  EXPECT_TRUE(reader.Next({}, words).value());
  EXPECT_THAT(words, ::testing::ElementsAre("set", "aA\n\"", "b '\\n", ""));
}

TEST(RequestReaderTest, HoldsNothingForALengthAloneOrForWhatItSkips) {
  for (const std::string& bytes :
       {std::string("*99999\r\n$9999999\r\n"), "*1\r\n$99999999\r\n" + std::string(1 << 20, 'x')}) {
    RequestReader reader;
    reader.Append(bytes);
    std::vector<absl::string_view> words;
    EXPECT_FALSE(reader.Next({}, words).value());
    reader.Trim();
    EXPECT_LT(reader.memory_bytes() + words.capacity(), 100U);
  }
}

}  // namespace
}  // namespace slipstream::node::redis
