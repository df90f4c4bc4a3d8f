#include "cli/transfer/text/byte_input.h"

#include <istream>
#include <sstream>
#include <string>

#include "absl/strings/str_cat.h"
#include "base/testing/status_matchers.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace slipstream::cli {
namespace {

using base::testing::IsOkAndHolds;

// Knows no positions, as a pipe.
class PipeBuffer : public std::stringbuf {
 public:
  using std::stringbuf::stringbuf;

 protected:
  pos_type seekoff(off_type, std::ios_base::seekdir, std::ios_base::openmode) override {
    return pos_type(off_type(-1));
  }
};

std::string ReadAll(ByteInput& input) {
  std::string all;
  while (true) {
    const auto bytes = input.Read();
    EXPECT_OK(bytes);
    if (!bytes.ok() || bytes->empty()) return all;
    absl::StrAppend(&all, *bytes);
  }
}

TEST(ByteInputTest, ReadsAFileAgainFromWhereItStood) {
  std::istringstream stream("skipped and read");
  stream.seekg(12);
  ByteInput input(stream);
  EXPECT_THAT(input.ReadAhead(0), IsOkAndHolds(true));
  EXPECT_EQ(input.total_bytes(), 4u);
  EXPECT_EQ(ReadAll(input), "read");
  EXPECT_EQ(input.read_bytes(), 4u);
  ASSERT_OK(input.Rewind());
  EXPECT_EQ(ReadAll(input), "read");
}

TEST(ByteInputTest, ReadsAShortPipeAgain) {
  const std::string text(1 << 20, 'x');
  PipeBuffer buffer(text);
  std::istream stream(&buffer);
  ByteInput input(stream);
  EXPECT_EQ(input.total_bytes(), std::nullopt);
  EXPECT_THAT(input.ReadAhead(text.size()), IsOkAndHolds(true));
  EXPECT_EQ(input.total_bytes(), text.size());
  EXPECT_EQ(ReadAll(input), text);
  ASSERT_OK(input.Rewind());
  EXPECT_EQ(ReadAll(input), text);
}

TEST(ByteInputTest, LosesNothingOfALongPipe) {
  const std::string text = std::string(1 << 20, 'x') + "end";
  PipeBuffer buffer(text);
  std::istream stream(&buffer);
  ByteInput input(stream);
  EXPECT_THAT(input.ReadAhead(100), IsOkAndHolds(false));
  EXPECT_EQ(ReadAll(input), text);
  EXPECT_EQ(input.read_bytes(), text.size());
}

}  // namespace
}  // namespace slipstream::cli
