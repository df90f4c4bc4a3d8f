#include "cli/terminal/output_file.h"

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <string>

#include "absl/status/status.h"
#include "base/testing/status_matchers.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace slipstream::cli {
namespace {

using base::testing::StatusIs;
using ::testing::HasSubstr;

class OutputFileTest : public ::testing::Test {
 protected:
  OutputFileTest() { std::filesystem::create_directories(directory_); }
  ~OutputFileTest() override { std::filesystem::remove_all(directory_); }

  std::string Contents() const {
    std::ifstream file(path_, std::ios::binary);
    return {std::istreambuf_iterator<char>(file), {}};
  }
  void Write(const std::string& bytes) const { std::ofstream(path_, std::ios::binary) << bytes; }
  auto FileCount() const {
    return std::distance(std::filesystem::directory_iterator(directory_), {});
  }

  const std::string directory_ = std::string(std::getenv("TEST_TMPDIR")) + "/output";
  const std::string path_ = directory_ + "/file";
};

TEST_F(OutputFileTest, HasItsNameOnlyOnceItIsWhole) {
  ASSERT_OK_AND_ASSIGN(const auto file, OutputFile::Create(path_, OnExisting::kRefuse));
  ASSERT_OK(file->Append("one "));
  ASSERT_OK(file->Append("two"));
  EXPECT_FALSE(std::filesystem::exists(path_));
  ASSERT_OK(file->Commit());
  EXPECT_EQ(Contents(), "one two");
  EXPECT_EQ(FileCount(), 1);
}

TEST_F(OutputFileTest, PassesByTheFileOfAnotherRunWithTheSamePid) {
  ASSERT_OK_AND_ASSIGN(const auto other, OutputFile::Create(path_, OnExisting::kReplace));
  ASSERT_OK(WriteFile(path_, "new", OnExisting::kReplace));
  EXPECT_EQ(Contents(), "new");
  EXPECT_EQ(FileCount(), 2);
}

TEST_F(OutputFileTest, LeavesNothingBehindWithoutCommit) {
  Write("old");
  {
    ASSERT_OK_AND_ASSIGN(const auto file, OutputFile::Create(path_, OnExisting::kReplace));
    ASSERT_OK(file->Append("new"));
  }
  EXPECT_EQ(Contents(), "old");
  EXPECT_EQ(FileCount(), 1);
}

TEST_F(OutputFileTest, ReplacesOnlyWhatItMay) {
  Write("old");
  EXPECT_THAT(OutputFile::Create(path_, OnExisting::kRefuse),
              StatusIs(absl::StatusCode::kAlreadyExists));
  ASSERT_OK_AND_ASSIGN(const auto file, OutputFile::Create(path_, OnExisting::kReplace));
  ASSERT_OK(file->Append("new"));
  ASSERT_OK(file->Commit());
  EXPECT_EQ(Contents(), "new");
}

TEST_F(OutputFileTest, LeavesAloneWhatSomebodyElseHasWrittenMeanwhile) {
  ASSERT_OK_AND_ASSIGN(const auto file, OutputFile::Create(path_, OnExisting::kRefuse));
  Write("theirs");
  EXPECT_THAT(file->Commit(), StatusIs(absl::StatusCode::kAlreadyExists));
  EXPECT_EQ(Contents(), "theirs");
}

TEST_F(OutputFileTest, RefusesWhatIsNoFileAndNamesWhatCannotBeWritten) {
  EXPECT_THAT(OutputFile::Create("/dev/null", OnExisting::kReplace),
              StatusIs(absl::StatusCode::kFailedPrecondition, HasSubstr("not a regular file")));
  EXPECT_THAT(OutputFile::Create(directory_ + "/none/file", OnExisting::kRefuse),
              StatusIs(absl::StatusCode::kUnknown, HasSubstr("No such file or directory")));
}

}  // namespace
}  // namespace slipstream::cli
