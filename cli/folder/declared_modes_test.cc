#include "cli/folder/declared_modes.h"

#include <string>

#include "absl/strings/str_replace.h"
#include "base/random.h"
#include "base/testing/status_matchers.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace slipstream::cli {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

constexpr char kLines[] = "# Keys\n\n*.key 600\ntls 640  # Its folder\n\"tls/a b.key\" 0400\n";

// As git makes it.
Folder Checkout(const std::string& lines, FileMode umask = 0022) {
  Folder folder;
  for (const char* path : {"a.conf", "run", "tls/a b.key", "tls/site.key"})
    folder.files.emplace(path, "");
  if (!lines.empty()) folder.files.emplace(kModesPath, lines);
  for (const std::string& path : PathsOf(folder.files))
    folder.modes[path] = (IsFolderPath(path) || path == "run" ? 0777 : 0666) & ~umask;
  return folder;
}

FileModes Declared() {
  return {{"./", 0755},   {"a.conf", 0644},      {"run", 0755},
          {"tls/", 0750}, {"tls/a b.key", 0400}, {"tls/site.key", 0600}};
}

std::string ErrorOf(const Folder& checkout) {
  return std::string(SettleModes(checkout).status().message());
}

TEST(DeclaredModesTest, NoUmaskHasASay) {
  for (const FileMode umask : {0000, 0002, 0022, 0027, 0077}) {
    const absl::StatusOr<Source> source = SettleModes(Checkout(kLines, umask));
    ASSERT_OK(source.status());
    EXPECT_EQ(source->folder.modes, Declared()) << umask;
    EXPECT_THAT(source->notes, IsEmpty());
    EXPECT_EQ(source->maybe_private.size(), umask > 0022 ? 2 : 0) << umask;
  }
}

TEST(DeclaredModesTest, ReadsTheFileAsEditorsSaveIt) {
  std::string wide = "\xff\xfe";
  for (const char each : std::string(kLines)) wide += {each, '\0'};
  for (const std::string& text :
       {absl::StrReplaceAll(kLines, {{"\n", "\r\n"}}), absl::StrReplaceAll(kLines, {{"\n", "\r"}}),
        absl::StrReplaceAll(kLines, {{" 6", "\t\t6"}, {"\n", " \n  "}}),
        absl::StrReplaceAll(kLines, {{"# Keys\n\n", "\xef\xbb\xbf"}}), wide}) {
    EXPECT_EQ(SettleModes(Checkout(text)).value_or(Source()).folder.modes, Declared()) << text;
  }
}

TEST(DeclaredModesTest, NamesAWrongLine) {
  for (const char* line : {"*.key", "600 *.key", "*.key 4755", "*.key 200", "!a 600",
                           "*.key *.pem 600", "*.key = 600", "*.{key,pem} 600", "\xff 600"})
    EXPECT_THAT(ErrorOf(Checkout(std::string("run 700\r\n") + line)), HasSubstr("line 2,")) << line;
}

TEST(DeclaredModesTest, RefusesWhatOnlyLooksLikeTheFile) {
  for (const char* path : {"tls/.slipstream-modes", ".slipstream-modes.txt", "slipstream_modes"}) {
    Folder checkout = Checkout("");
    checkout.files.emplace(path, kLines);
    EXPECT_THAT(ErrorOf(checkout), HasSubstr(path));
  }
  Folder linked = Checkout("");
  linked.links[kModesPath] = "../modes";
  EXPECT_THAT(ErrorOf(linked), HasSubstr("is a link"));
}

TEST(DeclaredModesTest, TellsOfALineThatNamesNothing) {
  EXPECT_THAT(SettleModes(Checkout("./ 750\n*.kye 600")).value_or(Source()).notes,
              ElementsAre(HasSubstr("line 2 ")));
}

TEST(DeclaredModesTest, RefusesAPrivatePathWithoutALine) {
  Folder checkout = Checkout("#", 0027);
  checkout.modes["a.conf"] = 0600;
  checkout.modes["tls/"] = 0700;
  EXPECT_THAT(ErrorOf(checkout), testing::EndsWith("\n  a.conf 600\n  tls/ 700"));
}

TEST(DeclaredModesTest, WithoutTheFileOnlyDropsTheWritingOfOthers) {
  const absl::StatusOr<Source> open = SettleModes(Checkout("", 0));
  ASSERT_OK(open.status());
  EXPECT_EQ(open->folder.modes, Checkout("").modes);
  EXPECT_THAT(open->notes, ElementsAre(HasSubstr("only the owner")));
  for (const FileMode umask : {0002, 0077})
    EXPECT_EQ(SettleModes(Checkout("", umask)).value().folder.modes, Checkout("", umask).modes);
}

TEST(DeclaredModesTest, AnyBytesGiveModesThatTheOwnerCanReadOrARefusal) {
  base::Random rng(1);
  for (int round = 0; round < 5000; ++round) {
    std::string text = kLines;
    for (size_t left = 1 + rng.Below(4); left > 0; --left)
      text[rng.Below(text.size())] = static_cast<char>(rng.Below(256));
    const absl::StatusOr<Source> source = SettleModes(Checkout(text));
    ASSERT_TRUE(source.ok() || absl::IsFailedPrecondition(source.status())) << text;
    if (!source.ok()) continue;
    for (const auto& [path, mode] : source->folder.modes) ASSERT_EQ(mode & ~0377U, 0400) << text;
  }
}

}  // namespace
}  // namespace slipstream::cli
