// Plays each story, and holds what happens against what the story says.

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"
#include "tests/stories/stage.h"

namespace slipstream::stories {
namespace {

constexpr char kFolder[] = "tests/stories/";
constexpr char kIndent[] = "    ";

std::vector<std::string> StoryNames() {
  std::vector<std::string> names;
  for (const auto& file : std::filesystem::directory_iterator(kFolder)) {
    if (file.path().extension() == ".story") names.push_back(file.path().stem());
  }
  std::sort(names.begin(), names.end());
  return names;
}

using StoryTest = testing::TestWithParam<std::string>;

TEST_P(StoryTest, HappensAsItIsTold) {
  Stage stage;
  std::string told;
  std::string happened;
  std::ifstream story(absl::StrCat(kFolder, GetParam(), ".story"));
  for (std::string line; std::getline(story, line);) {
    if (line.empty() || line[0] == '#') continue;
    absl::StrAppend(&told, line, "\n");
    if (absl::StartsWith(line, kIndent)) continue;
    absl::StrAppend(&happened, line, "\n");
    for (const std::string& event : stage.Play(line))
      absl::StrAppend(&happened, kIndent, event, "\n");
  }
  EXPECT_TRUE(absl::StrContains(told, kIndent)) << "the story expects nothing";
  EXPECT_EQ(told, happened);
}

INSTANTIATE_TEST_SUITE_P(, StoryTest, testing::ValuesIn(StoryNames()),
                         [](const auto& story) { return story.param; });

}  // namespace
}  // namespace slipstream::stories
