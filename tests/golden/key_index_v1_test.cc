// The format of the key index, version 1, byte for byte: a run, and a catalog that names it. Every
// later version must read these files.
//
// They are read twice: by the engine's code, and here by docs/internals/key_index.md alone. If a
// test of the writers fails on purpose, the file as it is now lies in TEST_UNDECLARED_OUTPUTS_DIR.

#include <cstdint>
#include <cstdlib>
#include <fstream>
#include <iterator>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "base/check.h"
#include "base/coding.h"
#include "base/crc32c.h"
#include "base/testing/status_matchers.h"
#include "gtest/gtest.h"
#include "storage/format/key_catalog.h"
#include "storage/io/file_system.h"
#include "storage/io/memory_file_system.h"
#include "storage/key_index/key_cursor.h"
#include "storage/key_index/key_run.h"
#include "storage/key_index/key_run_writer.h"
#include "storage/key_list.h"
#include "storage/key_state.h"

namespace slipstream::storage {
namespace {

using Said = std::pair<std::string, KeyState>;

constexpr absl::string_view kDirectory = "/data";
constexpr absl::string_view kRunName = "0000000000000001.keys";
constexpr KeyRunIdentity kIdentity{.node_id = 0x1234, .run_number = 1};

std::string ReadGolden(absl::string_view name) {
  std::ifstream file(absl::StrCat("tests/golden/key_index_v1/", name), std::ios::binary);
  SLIP_CHECK(file.good());
  return {std::istreambuf_iterator<char>(file), {}};
}

// Two blocks: long keys fill the first, the longest there can be opens the second.
std::vector<Said> GoldenKeys() {
  std::vector<Said> keys = {{"user:17:cart", KeyState::kLive},
                            {"user:17:session", KeyState::kLive},
                            {"user:17:token", KeyState::kMayExpire},
                            {"user:18:cart", KeyState::kGone}};
  for (int i = 10; i < 19; ++i) {
    keys.emplace_back(absl::StrCat("user:2:", i, ":", std::string(1000, 'x')), KeyState::kLive);
  }
  keys.emplace_back("user:3:" + std::string(4089, 'k'), KeyState::kLive);
  keys.emplace_back(std::string("\xff\0", 2), KeyState::kMayExpire);
  return keys;
}

KeyCatalog GoldenCatalog() {
  return {.node_id = kIdentity.node_id,
          .next_run_number = 2,
          .position = {.segment_number = 3, .offset = 0x2000},
          .has_holes = true,
          .run_numbers = {1}};
}

// Keeps the file as it is now for whoever changed the format on purpose.
void Keep(absl::string_view name, const std::string& bytes) {
  if (const char* const outputs = std::getenv("TEST_UNDECLARED_OUTPUTS_DIR"); outputs != nullptr) {
    std::ofstream(absl::StrCat(outputs, "/", name), std::ios::binary) << bytes;
  }
}

// Takes a number of `count` bytes, the lowest first, from the front of `bytes`.
uint64_t TakeNumber(absl::string_view& bytes, size_t count) {
  SLIP_CHECK(count <= bytes.size());
  uint64_t number = 0;
  for (size_t i = count; i-- > 0;) number = number << 8 | static_cast<uint8_t>(bytes[i]);
  bytes.remove_prefix(count);
  return number;
}

// Takes one of seven bits a byte.
uint64_t TakeShortNumber(absl::string_view& bytes) {
  uint64_t number = 0;
  for (int shift = 0;; shift += 7) {
    const uint64_t byte = TakeNumber(bytes, 1);
    number |= (byte & 0x7f) << shift;
    if (byte < 0x80) return number;
  }
}

std::string TakeBytes(absl::string_view& bytes, size_t count) {
  SLIP_CHECK(count <= bytes.size());
  std::string taken(bytes.substr(0, count));
  bytes.remove_prefix(count);
  return taken;
}

// Takes the checksum of all that follows it.
void ExpectChecksum(absl::string_view& bytes) {
  const uint64_t checksum = TakeNumber(bytes, 4);
  EXPECT_EQ(checksum, base::Crc32c(bytes));
}

// Appends the keys of `block` to `keys`.
void ReadBlock(absl::string_view block, std::vector<Said>& keys) {
  ExpectChecksum(block);
  std::string key;
  while (!block.empty()) {
    key.resize(TakeShortNumber(block));
    const uint64_t rest = TakeShortNumber(block);
    key += TakeBytes(block, rest / 4);
    keys.emplace_back(key, static_cast<KeyState>(rest % 4));
  }
}

TEST(KeyIndexV1Test, TheGoldenRunIsWhatItsPageSays) {
  const std::string file = ReadGolden(kRunName);
  absl::string_view header = absl::string_view(file).substr(0, 4096);
  EXPECT_EQ(TakeBytes(header, 8), "SLIPKEYS");
  ExpectChecksum(header);
  EXPECT_EQ(TakeNumber(header, 4), 1u) << "format_version";
  EXPECT_EQ(TakeNumber(header, 8), kIdentity.node_id);
  EXPECT_EQ(TakeNumber(header, 8), kIdentity.run_number);
  EXPECT_EQ(TakeNumber(header, 8), GoldenKeys().size());
  EXPECT_EQ(TakeNumber(header, 8), 2u) << "block_count";
  const uint64_t fences_offset = TakeNumber(header, 8);
  const uint64_t fences_bytes = TakeNumber(header, 8);
  EXPECT_EQ(TakeNumber(header, 8), file.size());
  absl::string_view fences = absl::string_view(file).substr(fences_offset, fences_bytes);
  EXPECT_EQ(TakeNumber(header, 4), base::Crc32c(fences));
  EXPECT_EQ(header, std::string(4020, '\0'));

  std::vector<Said> keys;
  uint64_t offset = 4096;
  for (const char* const separator : {"", "user:3"}) {
    const uint64_t block_bytes = TakeNumber(fences, 4);
    EXPECT_EQ(TakeBytes(fences, TakeNumber(fences, 4)), separator);
    ReadBlock(absl::string_view(file).substr(offset, block_bytes), keys);
    offset += block_bytes;
  }
  EXPECT_TRUE(fences.empty());
  EXPECT_EQ(offset, fences_offset);
  EXPECT_EQ(keys, GoldenKeys());
}

TEST(KeyIndexV1Test, TheGoldenCatalogIsWhatItsPageSays) {
  const std::string file = ReadGolden(kKeyCatalogFileName);
  absl::string_view rest = file;
  EXPECT_EQ(TakeBytes(rest, 8), "SLIPKCAT");
  ExpectChecksum(rest);
  EXPECT_EQ(TakeNumber(rest, 4), 1u) << "format_version";
  EXPECT_EQ(TakeNumber(rest, 8), kIdentity.node_id);
  EXPECT_EQ(TakeNumber(rest, 8), 2u) << "next_run_number";
  EXPECT_EQ(TakeNumber(rest, 4), 3u) << "segment_number";
  EXPECT_EQ(TakeNumber(rest, 4), 0x2000u) << "offset";
  EXPECT_EQ(TakeNumber(rest, 4), 1u) << "run_count";
  EXPECT_EQ(TakeNumber(rest, 4), 1u) << "flags";
  EXPECT_EQ(TakeNumber(rest, 8), kIdentity.run_number);
  EXPECT_TRUE(rest.empty());
}

TEST(KeyIndexV1Test, GoldenCatalogIsReadAndNamesTheGoldenRun) {
  MemoryFileSystem fs;
  fs.Install(JoinPath(kDirectory, kRunName), ReadGolden(kRunName));
  fs.Install(JoinPath(kDirectory, kKeyCatalogFileName), ReadGolden(kKeyCatalogFileName));
  ASSERT_OK_AND_ASSIGN(const KeyCatalog catalog, ReadKeyCatalog(&fs, kDirectory));
  EXPECT_EQ(catalog, GoldenCatalog());
  ASSERT_OK_AND_ASSIGN(
      std::shared_ptr<const KeyRun> run,
      KeyRun::Open(&fs, kDirectory,
                   {.node_id = catalog.node_id, .run_number = catalog.run_numbers.front()}));
  EXPECT_FALSE(run->has_all_bounds());
  const std::unique_ptr<KeyCursor> cursor =
      NewRunCursor(std::move(run), ListRange(), KeyOrder::kRising, KeyRunReads::kGrowing);
  std::vector<Said> keys;
  for (;;) {
    ASSERT_OK(cursor->Next());
    if (!cursor->valid()) break;
    keys.emplace_back(std::string(cursor->key()), cursor->state());
  }
  EXPECT_EQ(keys, GoldenKeys());
}

TEST(KeyIndexV1Test, WithoutBoundsTheWriterChangesOnlyTheHeader) {
  MemoryFileSystem fs;
  ASSERT_OK(fs.CreateDirectory(kDirectory));
  ASSERT_OK_AND_ASSIGN(const std::unique_ptr<KeyRunWriter> writer,
                       KeyRunWriter::Create(&fs, kDirectory, kIdentity));
  for (const auto& [key, state] : GoldenKeys()) ASSERT_OK(writer->Add(key, state));
  ASSERT_OK(writer->Finish());
  const std::string bytes = fs.Contents(JoinPath(kDirectory, kRunName));
  std::string expected = ReadGolden(kRunName);
  expected[12] = 2;  // format_version
  expected[80] = 2;  // unbounded_count
  base::StoreLittle(base::Crc32c(absl::string_view(expected).substr(12, 4084)), &expected[8]);
  EXPECT_TRUE(bytes == expected);
}

TEST(KeyIndexV2Test, BoundsStandAsThePageSays) {
  MemoryFileSystem fs;
  ASSERT_OK(fs.CreateDirectory(kDirectory));
  const std::vector<Said> keys = {{"a", KeyState{200}},
                                  {"b", KeyState::kLive},
                                  {"c", KeyState{197}},
                                  {"d", KeyState::kGreatestBound},
                                  {"e", KeyState::kLeastBound}};
  ASSERT_OK_AND_ASSIGN(const std::unique_ptr<KeyRunWriter> writer,
                       KeyRunWriter::Create(&fs, kDirectory, kIdentity));
  for (const auto& [key, state] : keys) ASSERT_OK(writer->Add(key, state));
  ASSERT_OK(writer->Finish());
  const std::string file = fs.Contents(JoinPath(kDirectory, kRunName));
  absl::string_view header = absl::string_view(file).substr(76);
  EXPECT_EQ(TakeNumber(header, 4), 197u) << "quarter_bound";
  EXPECT_EQ(TakeNumber(header, 8), 0u) << "unbounded_count";
  absl::string_view block = absl::string_view(file).substr(4096 + 4);
  const uint64_t greatest = UINT32_MAX;
  const std::vector<uint64_t> distances = {400, 0, 5, 2 * (greatest - 197), 2 * (greatest - 3) - 1};
  for (size_t i = 0; i < keys.size(); ++i) {
    EXPECT_EQ(TakeShortNumber(block), 0u);
    EXPECT_EQ(TakeShortNumber(block), i == 1 ? 4u + 1 : 4u + 3);
    if (i != 1) EXPECT_EQ(TakeShortNumber(block), distances[i]);
    EXPECT_EQ(TakeBytes(block, 1), keys[i].first);
  }
  ASSERT_OK_AND_ASSIGN(std::shared_ptr<const KeyRun> run, KeyRun::Open(&fs, kDirectory, kIdentity));
  EXPECT_TRUE(run->has_all_bounds());
  const std::unique_ptr<KeyCursor> cursor =
      NewRunCursor(std::move(run), ListRange(), KeyOrder::kRising, KeyRunReads::kGrowing);
  for (const auto& [key, state] : keys) {
    ASSERT_OK(cursor->Next());
    EXPECT_EQ(Said(cursor->key(), cursor->state()), Said(key, state));
  }
}

TEST(KeyIndexV1Test, WriterStillProducesTheGoldenCatalog) {
  const std::string bytes = EncodeKeyCatalog(GoldenCatalog());
  Keep(kKeyCatalogFileName, bytes);
  EXPECT_TRUE(bytes == ReadGolden(kKeyCatalogFileName));
}

}  // namespace
}  // namespace slipstream::storage
