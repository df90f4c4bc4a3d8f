// The inspectors of the key index on its golden files: what they show, and that no damage passes.
#include "cli/inspect/inspect_key_run.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <fstream>
#include <iterator>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "base/check.h"
#include "base/crc32c.h"
#include "base/testing/status_matchers.h"
#include "cli/inspect/inspect_file.h"
#include "cli/inspect/inspect_report.h"
#include "cli/inspect/inspect_source.h"
#include "cli/terminal/json.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "storage/format/frame.h"
#include "storage/format/key_catalog.h"
#include "storage/format/key_run_format.h"

namespace slipstream::cli {
namespace {

using base::testing::StatusIs;
using storage::KeyRunHeader;
using storage::kPageBytes;
using ::testing::HasSubstr;

constexpr absl::string_view kRunName = "0000000000000001.keys";
constexpr absl::string_view kCatalogName = "keys";
constexpr size_t kKeyCount = 15;

std::string ReadGolden(absl::string_view name) {
  std::ifstream file(absl::StrCat("tests/golden/key_index_v1/", name), std::ios::binary);
  SLIP_CHECK(file.good());
  return {std::istreambuf_iterator<char>(file), {}};
}

absl::StatusOr<InspectReport> Inspect(std::string bytes, absl::string_view name,
                                      uint64_t limit = kInspectLimitDefault) {
  return InspectFile(MemorySource(std::move(bytes)),
                     {.name = std::string(name), .records = true, .limit = limit});
}

// As JSON, for the ease of naming what is in it.
Json Shown(const InspectReport& report) { return InspectJson("file", report); }

KeyRunHeader HeaderOf(absl::string_view file) {
  const absl::StatusOr<KeyRunHeader> header =
      storage::DecodeKeyRunHeader(file.substr(0, kPageBytes));
  SLIP_CHECK(header.ok());
  return *header;
}

// Returns where the second block of the golden run begins: its fences start with the first one's
// length.
uint64_t SecondBlock() {
  const std::string file = ReadGolden(kRunName);
  const KeyRunHeader header = HeaderOf(file);
  storage::KeyFences fences(kPageBytes);
  SLIP_CHECK_OK(
      fences.Decode(absl::string_view(file).substr(header.fences_offset, header.fences_bytes), 2));
  return fences.offset(1);
}

TEST(InspectKeyRunTest, ShowsARun) {
  ASSERT_OK_AND_ASSIGN(const InspectReport report, Inspect(ReadGolden(kRunName), kRunName));
  EXPECT_TRUE(report.passes) << InspectText(kRunName, report);
  const Json json = Shown(report);
  EXPECT_EQ(json["kind"], "key run");
  EXPECT_EQ(json["header"]["node_id"], "0000000000001234");
  EXPECT_EQ(json["header"]["run_number"], 1);
  EXPECT_EQ(json["header"]["key_count"], kKeyCount);
  EXPECT_EQ(json["header"]["block_count"], 2);
  EXPECT_EQ(json["summary"]["good_block_count"], 2);
  EXPECT_EQ(json["summary"]["key_count"], kKeyCount);
  EXPECT_EQ(json["summary"]["gone_count"], 1);
  EXPECT_EQ(json["summary"]["may_expire_count"], 2);
  EXPECT_EQ(json["summary"]["first_key"], "user:17:cart");
  EXPECT_EQ(json["summary"]["last_key"], "/wA=");
  EXPECT_EQ(json["summary"]["last_key_encoding"], "base64");
  const Json& records = json["records"];
  ASSERT_EQ(records.size(), kKeyCount);
  EXPECT_EQ(records[1]["offset"], kPageBytes);
  EXPECT_EQ(records[1]["key"], "user:17:session");
  EXPECT_EQ(records[1]["state"], "live");
  EXPECT_EQ(records[2]["state"], "may expire");
  EXPECT_EQ(records[3]["state"], "gone");
  EXPECT_EQ(records[14]["offset"], SecondBlock());
  EXPECT_THAT(InspectText(kRunName, report), HasSubstr("  \\xff\\x00\n"));
}

TEST(InspectKeyRunTest, StopsAtTheLimitAndCountsTheRest) {
  ASSERT_OK_AND_ASSIGN(const InspectReport report, Inspect(ReadGolden(kRunName), kRunName, 2));
  EXPECT_EQ(Shown(report)["records"].size(), 2u);
  EXPECT_EQ(Shown(report)["records_left_out"], kKeyCount - 2);
}

TEST(InspectKeyRunTest, ShowsACatalog) {
  ASSERT_OK_AND_ASSIGN(const InspectReport report, Inspect(ReadGolden(kCatalogName), kCatalogName));
  EXPECT_TRUE(report.passes) << InspectText(kCatalogName, report);
  const Json json = Shown(report);
  EXPECT_EQ(json["kind"], "key catalog");
  EXPECT_EQ(json["header"]["next_run_number"], 2);
  EXPECT_EQ(json["header"]["segment_number"], 3);
  EXPECT_EQ(json["header"]["offset"], 8192);
  EXPECT_EQ(json["header"]["has_holes"], true);
  ASSERT_EQ(json["runs"].size(), 1u);
  EXPECT_EQ(json["runs"][0]["name"], std::string(kRunName));
}

TEST(InspectKeyRunTest, NoBitFlipPassesAndEachIsToldWhereItIs) {
  const std::string good = ReadGolden(kRunName);
  const KeyRunHeader header = HeaderOf(good);
  const uint64_t fences_end = header.fences_offset + header.fences_bytes;
  const std::vector<uint64_t> parts = {0, kPageBytes, SecondBlock(), header.fences_offset};
  for (size_t offset = 0; offset < good.size(); ++offset) {
    std::string bad = good;
    bad[offset] = static_cast<char>(bad[offset] ^ (1 << offset % 8));
    ASSERT_OK_AND_ASSIGN(const InspectReport report, Inspect(bad, kRunName));
    ASSERT_FALSE(report.passes) << offset;
    // Zeros behind the fences have no checksum that would speak for all of them.
    const uint64_t part = offset >= fences_end
                              ? offset
                              : *std::prev(std::upper_bound(parts.begin(), parts.end(), offset));
    ASSERT_EQ(report.damage.front().offset, part) << offset;
  }
}

TEST(InspectKeyRunTest, NoBitFlipInACatalogPasses) {
  const std::string good = ReadGolden(kCatalogName);
  for (size_t bit = 0; bit < 8 * good.size(); ++bit) {
    std::string bad = good;
    bad[bit / 8] = static_cast<char>(bad[bit / 8] ^ (1 << bit % 8));
    ASSERT_OK_AND_ASSIGN(const InspectReport report, Inspect(bad, kCatalogName));
    ASSERT_FALSE(report.passes) << bit;
  }
}

TEST(InspectKeyRunTest, NoFileCutShortPasses) {
  for (const absl::string_view name : {kRunName, kCatalogName}) {
    const std::string good = ReadGolden(name);
    for (size_t bytes = 0; bytes < good.size(); bytes += 11) {
      ASSERT_OK_AND_ASSIGN(const InspectReport report, Inspect(good.substr(0, bytes), name));
      ASSERT_FALSE(report.passes) << bytes;
    }
    ASSERT_OK_AND_ASSIGN(const InspectReport longer, Inspect(good + '\0', name));
    EXPECT_FALSE(longer.passes);
  }
}

TEST(InspectKeyRunTest, ReadsOnBehindDamage) {
  std::string block = ReadGolden(kRunName);
  block[kPageBytes + 5] ^= 1;
  ASSERT_OK_AND_ASSIGN(const InspectReport other, Inspect(block, kRunName));
  EXPECT_EQ(other.damage.size(), 1u);
  EXPECT_EQ(Shown(other)["records"].size(), 2u);
  EXPECT_EQ(Shown(other)["summary"]["good_block_count"], 1);
  // What the header says of the fences is held against their checksum.
  std::string header = ReadGolden(kRunName);
  header[100] ^= 1;
  ASSERT_OK_AND_ASSIGN(const InspectReport all, Inspect(header, kRunName));
  EXPECT_EQ(all.damage.size(), 1u);
  EXPECT_EQ(Shown(all)["records"].size(), kKeyCount);
}

// Returns the golden run with another separator before its second block, or another count of keys,
// and all its checksums right.
std::string RunWith(char separator_end, uint64_t key_count) {
  std::string file = ReadGolden(kRunName);
  KeyRunHeader header = HeaderOf(file);
  file[header.fences_offset + header.fences_bytes - 1] = separator_end;
  header.fences_crc32c =
      base::Crc32c(absl::string_view(file).substr(header.fences_offset, header.fences_bytes));
  header.key_count = key_count;
  return file.replace(0, kPageBytes, storage::EncodeKeyRunHeader(header));
}

TEST(InspectKeyRunTest, HoldsTheBlocksOfARunAgainstTheRestOfIt) {
  ASSERT_OK_AND_ASSIGN(const InspectReport same, Inspect(RunWith('3', kKeyCount), kRunName));
  EXPECT_TRUE(same.passes) << InspectText(kRunName, same);
  // "user:2" is not above the last key of the first block, "user:4" is above the second block's
  // first.
  ASSERT_OK_AND_ASSIGN(const InspectReport low, Inspect(RunWith('2', kKeyCount), kRunName));
  ASSERT_EQ(low.damage.size(), 1u);
  EXPECT_EQ(low.damage[0].offset, kPageBytes);
  ASSERT_OK_AND_ASSIGN(const InspectReport high, Inspect(RunWith('4', kKeyCount), kRunName));
  ASSERT_EQ(high.damage.size(), 1u);
  EXPECT_EQ(high.damage[0].offset, SecondBlock());
  ASSERT_OK_AND_ASSIGN(const InspectReport count, Inspect(RunWith('3', 16), kRunName));
  ASSERT_EQ(count.damage.size(), 1u);
  EXPECT_EQ(count.damage[0].what, "holds 15 keys, its header says 16");
}

TEST(InspectKeyRunTest, HoldsTheNameAgainstTheFile) {
  ASSERT_OK_AND_ASSIGN(const InspectReport renamed, Inspect(ReadGolden(kRunName), "backup"));
  EXPECT_TRUE(renamed.passes);
  ASSERT_OK_AND_ASSIGN(const InspectReport number,
                       Inspect(ReadGolden(kRunName), "0000000000000002.keys"));
  ASSERT_EQ(number.damage.size(), 1u);
  EXPECT_EQ(number.damage[0].what, "is key run 1 by its header, 2 by its name");
  ASSERT_OK_AND_ASSIGN(const InspectReport kind, Inspect(ReadGolden(kRunName), kCatalogName));
  EXPECT_FALSE(kind.passes);
}

TEST(InspectKeyRunTest, SaysOfARunWithoutAHeaderThatItIsUnfinished) {
  std::string bytes = ReadGolden(kRunName);
  bytes.replace(0, kPageBytes, kPageBytes, '\0');
  ASSERT_OK_AND_ASSIGN(const InspectReport report, Inspect(bytes, kRunName));
  EXPECT_EQ(report.kind, "key run");
  ASSERT_EQ(report.damage.size(), 1u);
  EXPECT_THAT(report.damage[0].what, HasSubstr("left unfinished"));
}

TEST(InspectKeyRunTest, RefusesNewerFormats) {
  std::string catalog = ReadGolden(kCatalogName);
  catalog[offsetof(storage::KeyCatalogHeader, format_version)] = 3;
  const uint32_t crc = base::Crc32c(
      absl::string_view(catalog).substr(offsetof(storage::KeyCatalogHeader, format_version)));
  catalog.replace(offsetof(storage::KeyCatalogHeader, crc32c), sizeof(crc),
                  reinterpret_cast<const char*>(&crc), sizeof(crc));
  for (const std::string& bytes : {storage::EncodeKeyRunHeader({.format_version = 3}), catalog}) {
    EXPECT_THAT(Inspect(bytes, ""),
                StatusIs(absl::StatusCode::kFailedPrecondition, HasSubstr("version 3")));
  }
}

}  // namespace
}  // namespace slipstream::cli
