#include "cli/client/consistency.h"

#include <filesystem>
#include <string>

#include "base/testing/status_matchers.h"
#include "base/version.h"
#include "cli/client/token_file.h"
#include "cli/terminal/output_file.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace slipstream::cli {
namespace {

using base::testing::IsOkAndHolds;
using base::testing::StatusIs;

constexpr base::Version kFirst{7, base::ActorId{1}};
constexpr base::Version kSecond{9, base::ActorId{2}};

std::string TextOf(const gossip::Token& token) { return gossip::ToString(token); }

class ConsistencyTest : public ::testing::Test {
 protected:
  ~ConsistencyTest() override { std::filesystem::remove(path_); }

  const std::string path_ = ::testing::TempDir() + "/token";
};

TEST_F(ConsistencyTest, SavesWhatAllAnswersName) {
  ASSERT_OK_AND_ASSIGN(Consistency consistency, Consistency::Open(v1::LEVEL_ONE, path_));
  ASSERT_OK(consistency.Note(TextOf({kFirst})));
  ASSERT_OK(consistency.Note(TextOf({kSecond})));
  ASSERT_OK(consistency.Save());
  EXPECT_THAT(OpenTokenFile(path_), IsOkAndHolds(TextOf({kFirst, kSecond})));
}

TEST_F(ConsistencyTest, KeepsTheTokenUntilAnAnswerReplacesIt) {
  ASSERT_OK(WriteTokenFile(path_, TextOf({kFirst})));
  ASSERT_OK_AND_ASSIGN(Consistency consistency, Consistency::Open(v1::LEVEL_ONE, path_));
  ASSERT_OK(consistency.Note(""));
  ASSERT_OK(consistency.Save());
  EXPECT_THAT(OpenTokenFile(path_), IsOkAndHolds(TextOf({kFirst})));
  ASSERT_OK(consistency.Note(TextOf({kSecond})));
  ASSERT_OK(consistency.Save());
  EXPECT_THAT(OpenTokenFile(path_), IsOkAndHolds(TextOf({kSecond})));
}

TEST_F(ConsistencyTest, ReadsWhatEditorsMakeOfTheFile) {
  const std::string token = TextOf({kFirst});
  std::string utf16 = "\xff\xfe";
  for (const char c : token + "\r\n") utf16 += {c, '\0'};
  for (const std::string& bytes : {token, "\xef\xbb\xbf \t" + token + "\r\n\r\n", utf16}) {
    ASSERT_OK(WriteFile(path_, bytes, OnExisting::kReplace));
    ASSERT_OK_AND_ASSIGN(const Consistency consistency, Consistency::Open(v1::LEVEL_ONE, path_));
    EXPECT_EQ(consistency.Attach(v1::CountRequest()).token(), token);
  }
}

TEST_F(ConsistencyTest, TakesAMissingOrBlankFileForNoToken) {
  EXPECT_THAT(OpenTokenFile(path_), IsOkAndHolds(""));
  for (const char* bytes : {"", " \r\n"}) {
    ASSERT_OK(WriteFile(path_, bytes, OnExisting::kReplace));
    EXPECT_THAT(OpenTokenFile(path_), IsOkAndHolds(""));
  }
}

TEST_F(ConsistencyTest, RefusesATokenThatIsCutShort) {
  ASSERT_OK(WriteTokenFile(path_, TextOf({kFirst}).substr(0, 20)));
  EXPECT_THAT(OpenTokenFile(path_), StatusIs(absl::StatusCode::kFailedPrecondition));
}

}  // namespace
}  // namespace slipstream::cli
