#include "cli/watch/shown_keys.h"

#include <filesystem>
#include <fstream>
#include <initializer_list>
#include <string>
#include <vector>

#include "absl/strings/escaping.h"
#include "base/testing/status_matchers.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace slipstream::cli {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

// Each event is a key behind "+" or "-".
void Show(ShownKeys& shown, std::initializer_list<std::string> events) {
  v1::WatchResponse response;
  for (const std::string& text : events) {
    auto& event = *response.add_events();
    event.set_key(text.substr(1));
    event.set_deleted(text[0] == '-');
  }
  ASSERT_OK(shown.NotePuts(response));
  ASSERT_OK(shown.NoteDeletes(response));
}

std::vector<std::string> Missed(ShownKeys& shown) {
  const v1::WatchResponse response = shown.TakeMissedDeletes();
  std::vector<std::string> keys;
  for (const auto& event : response.events()) keys.push_back(event.key());
  return keys;
}

TEST(ShownKeysTest, MissesWhatDoesNotComeAgainAfterTheLastStart) {
  ShownKeys shown("");
  Show(shown, {"+a", "+b", "-b", "-c", "+c", "+d"});
  EXPECT_THAT(Missed(shown), IsEmpty());
  shown.StartOver();
  Show(shown, {"+a"});
  shown.StartOver();
  Show(shown, {"+d"});
  EXPECT_THAT(Missed(shown), ElementsAre("a", "c"));
}

TEST(ShownKeysTest, LoadsTheKeysOfItsRangeButNoCutLine) {
  const std::string path = ::testing::TempDir() + "/cut.keys";
  ShownKeys before(path);
  Show(before, {"+a\n1", "+a2", "+b"});
  Show(before, {"-a2", "+a3"});
  std::ofstream(path, std::ios::app) << "+" << absl::Base64Escape("abc");
  v1::WatchRequest request;
  request.mutable_range()->set_prefix("a");
  ShownKeys after(path);
  ASSERT_OK(after.Load(request));
  after.StartOver();
  EXPECT_THAT(Missed(after), ElementsAre("a\n1", "a3"));
}

TEST(ShownKeysTest, ItsFileDoesNotGrowWithKeysThatAreGone) {
  const std::string path = ::testing::TempDir() + "/short.keys";
  const std::string key(4000, 'k');
  ShownKeys shown(path);
  for (int round = 0; round < 40; ++round) Show(shown, {"+" + key, "-" + key});
  EXPECT_LT(std::filesystem::file_size(path), 20 * key.size());
}

TEST(ShownKeysTest, OverflowsBeyondItsBound) {
  ShownKeys shown("");
  Show(shown, {"+" + std::string(kShownKeysBytesMax - kShownKeyOverheadBytes, 'k')});
  EXPECT_FALSE(shown.has_overflowed());
  Show(shown, {"+a"});
  EXPECT_TRUE(shown.has_overflowed());
}

}  // namespace
}  // namespace slipstream::cli
