#include "cli/folder/manifest.h"

#include <cstddef>
#include <string>
#include <utility>

#include "absl/status/statusor.h"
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
  EXPECT_TRUE(absl::IsUnimplemented(ParseManifest(R"({"format":2})").status()));
  EXPECT_FALSE(
      ParseManifest(R"({"changed":)" + std::string(100'000, '[') + std::string(100'000, ']') + "}")
          .ok());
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
