#include "cli/folder/folder.h"

#include <string>
#include <vector>

#include "base/testing/status_matchers.h"
#include "cli/terminal/text.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace slipstream::cli {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

Files Named(const std::vector<std::string>& paths) {
  Files files;
  for (const std::string& path : paths) files.emplace(path, "");
  return files;
}

TEST(FolderTest, NamesWhatIsNoPathWithinIt) {
  for (const std::string& path :
       std::vector<std::string>{"",
                                "..",
                                "../a",
                                "a/../b",
                                "./a",
                                "/a",
                                "a//b",
                                "a/",
                                {'a', '\0'},
                                "\xff",
                                "a/.slipstream/b",
                                std::string(kPathPartBytesMax + 1, 'a')}) {
    EXPECT_THAT(FaultsOfPaths(Named({path})), ElementsAre(HasSubstr(Escape(path))));
  }
  EXPECT_THAT(
      FaultsOfPaths(Named({"..a", "a..", "-\n*", "ä/.b", std::string(kPathPartBytesMax, 'a')})),
      IsEmpty());
}

TEST(FolderTest, FindsAFileThatIsAFolderAlsoIfOtherNamesSortBetween) {
  EXPECT_THAT(FaultsOfPaths(Named({"a", "a.conf", "a/b/c", "ab"})),
              ElementsAre(HasSubstr(R"("a" is a file, and also the folder of "a/b/c")")));
}

TEST(FolderTest, HasBounds) {
  EXPECT_OK(CheckFolderSize("a", kFolderFilesMax, kFolderBytesMax));
  EXPECT_TRUE(absl::IsResourceExhausted(CheckFolderSize("a", kFolderFilesMax + 1, 0)));
  EXPECT_TRUE(absl::IsResourceExhausted(CheckFolderSize("a", 1, kFolderBytesMax + 1)));
  std::string path = "ab";
  while (path.size() < kPathBytesMax) path += "/a";
  EXPECT_THAT(FaultsOfPaths(Named({path, path + "a"})), ElementsAre(HasSubstr("aa\" has over")));
}

}  // namespace
}  // namespace slipstream::cli
