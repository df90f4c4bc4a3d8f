#include "cli/folder/manifest.h"

#include <cstddef>
#include <string>
#include <utility>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "base/testing/status_matchers.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace slipstream::cli {
namespace {

constexpr char kFormatOne[] =
    R"({"format":1,"number":7,"applied_by":"a@b","applied_at":"2027-01-31T12:00:00Z","message":"",)"
    R"("changed":["a"],"file_count":3,"digest":"00","file_mode":"644","folder_mode":"755",)"
    R"("other_modes":{"500":["tls/"],"600":["tls/key"]},"unknown":[]})";

TEST(ManifestTest, GivesEachPathItsMode) {
  const absl::StatusOr<Manifest> manifest = ParseManifest(kFormatOne);
  ASSERT_OK(manifest.status());
  const Files files = {{"a", Content("")}, {"tls/key", Content("")}, {"tls/crt", Content("")}};
  const FileModes modes = {
      {"./", 0755}, {"a", 0644}, {"tls/", 0700}, {"tls/crt", 0644}, {"tls/key", 0600}};
  EXPECT_EQ(manifest->modes.ApplyTo(files).modes, modes);
  EXPECT_EQ(ModeRules::Of(modes).ApplyTo(files).modes, modes);
  EXPECT_EQ(ModeRules::Of(modes).others.size(), 2);
}

TEST(ManifestTest, RefusesWrongTypesAndModes) {
  const std::pair<const char*, const char*> edits[] = {
      {"644", "4755"},     {"600", "1600"},           {"755", "788"}, {":7", ":-7"},
      {R"(["a"])", "[1]"}, {"other_modes", "others"}, {"[]}", ""}};
  for (const auto& [from, to] : edits) {
    EXPECT_TRUE(absl::IsFailedPrecondition(
        ParseManifest(absl::StrReplaceAll(kFormatOne, {{from, to}})).status()))
        << from;
  }
  EXPECT_TRUE(absl::IsUnimplemented(ParseManifest(R"({"format":3})").status()));
  EXPECT_FALSE(
      ParseManifest(R"({"changed":)" + std::string(100'000, '[') + std::string(100'000, ']') + "}")
          .ok());
}

// Returns what a host makes of the manifest of `folder`.
Folder AtHost(const Folder& folder, const char* format) {
  Manifest sent;
  sent.Describe(folder);
  const std::string text = ToString(sent);
  EXPECT_THAT(text, testing::StartsWith(absl::StrCat(R"({"format":)", format)));
  EXPECT_LT(text.size(), 1 << 20);
  Manifest got = ParseManifest(text).value_or(Manifest());
  EXPECT_OK(got.Unpack(folder.files));
  return got.FolderOf(folder.files);
}

TEST(ManifestTest, NeedsTheSecondFormatForLinksButNotForEmptyFolders) {
  Folder folder{.files = {{"a", Content("")}},
                .modes = {{"./", 0755}, {"a", 0644}, {"d/", 0755}, {"d/e/", 0700}}};
  EXPECT_EQ(AtHost(folder, "1").modes, folder.modes);
  folder.links = {{"d/link", "../a"}};
  EXPECT_EQ(AtHost(folder, "2").links, folder.links);
}

TEST(ManifestTest, HoldsAllFilesWithAnyModes) {
  Folder folder{.files = {}, .modes = {{"./", 0755}}};
  const Content content("");
  for (FileMode number = 0; number < kFolderFilesMax; ++number) {
    const std::string path = absl::StrCat("a file with a name of some length ", number);
    folder.files.emplace(path, content);
    folder.modes[path] = 0400 + number % 0400;
  }
  EXPECT_TRUE(AtHost(folder, "2").modes == folder.modes);
}

TEST(ManifestTest, LetsNoPathLeadThroughALinkOrAFile) {
  const Files files = {{"a", Content("")}, {"d/b", Content("")}};
  for (const char* more :
       {R"("links":{"d":"/etc"})", R"("links":{"a":"b"})", R"("links":{"l":"/","l/x":"y"})",
        R"("links":{"../l":"a"})", R"("links":{"a/l":"b"})", R"("links":{"l":""})",
        R"("links":{"l":"/"},"empty_folders":["l/x/"])", R"("empty_folders":["../x/"])",
        R"("empty_folders":["/x/"])", R"("empty_folders":["a/"])"}) {
    const absl::StatusOr<Manifest> manifest =
        ParseManifest(absl::StrReplaceAll(kFormatOne, {{R"("unknown":[])", more}}));
    ASSERT_OK(manifest.status());
    EXPECT_THAT(FaultsOfFolder(manifest->FolderOf(files)), testing::Not(testing::IsEmpty()))
        << more;
  }
}

TEST(ManifestTest, WhateverItTakesAfterOneWrongByteSurvivesBeingWritten) {
  for (size_t index = 0; index + 1 < sizeof(kFormatOne); ++index) {
    for (const char byte : "\"[{]},:09-e \xff") {
      std::string text = kFormatOne;
      text[index] = byte;
      const absl::StatusOr<Manifest> manifest = ParseManifest(text);
      if (!manifest.ok()) continue;
      EXPECT_EQ(ToString(ParseManifest(ToString(*manifest)).value_or(Manifest())),
                ToString(*manifest));
    }
  }
}

}  // namespace
}  // namespace slipstream::cli
