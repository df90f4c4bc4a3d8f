// ReadSnapshotSorted, held against ReadSnapshot. snapshot_test.cc has all else of the reader.

#include "storage/snapshot/snapshot_reader.h"

#include <cstdint>
#include <map>
#include <string>
#include <tuple>

#include "absl/strings/str_cat.h"
#include "base/testing/status_matchers.h"
#include "gtest/gtest.h"
#include "storage/engine/snapshot_source.h"
#include "storage/io/memory_file_system.h"
#include "storage/snapshot/snapshot.h"
#include "storage/testing/chain_hasher.h"
#include "storage/testing/engine_fixture.h"
#include "storage/testing/small_store.h"

namespace slipstream::storage {
namespace {

class MemorySorter final : public RowSorter {
 public:
  absl::Status Add(const Row& row) override {
    rows_.emplace(std::string(row.key), std::string(row.payload));
    return added;
  }
  absl::StatusOr<absl::optional<Row>> Next() override {
    if (rows_.empty()) return absl::nullopt;
    last_ = rows_.extract(rows_.begin());
    return Row{last_.key(), last_.mapped()};
  }

  absl::Status added;

 private:
  std::multimap<std::string, std::string> rows_;
  std::multimap<std::string, std::string>::node_type last_;
};

using Records = std::map<std::string, std::tuple<RecordType, base::Version, std::string>>;

Wanted WantedOf(absl::string_view key) { return static_cast<Wanted>(key.back() % 3u); }

using SnapshotReaderTest = testing::EngineFixture;

TEST_F(SnapshotReaderTest, SortedReadingFindsTheSameRootAndRecords) {
  for (uint64_t seed = 1; seed <= 30; ++seed) {
    SCOPED_TRACE(absl::StrCat("seed ", seed));
    MemoryFileSystem fs;
    testing::Script script(&fs, options_, seed);
    script.set_maintenance_per_step(2);
    script.set_collecting();
    script.set_filling();
    script.set_streams();
    ASSERT_OK(script.Run(150, testing::Script::OnError::kStop));
    ASSERT_OK_AND_ASSIGN(const SnapshotSource source, script.engine()->PinSnapshot());
    testing::ChainHasher hasher;
    ASSERT_OK_AND_ASSIGN(const SavedSnapshot saved,
                         SaveSnapshot(&fs, source, "/backup", {.now = testing::Noon()}, hasher));
    Records expected;
    ASSERT_OK(ReadSnapshot(&fs, saved.path, {}, hasher, [&](const RecordView& record) {
      const Wanted wanted = WantedOf(record.key);
      if (wanted == Wanted::kNothing) return absl::OkStatus();
      expected[std::string(record.key)] = {record.header.type, record.version(),
                                           std::string(wanted == Wanted::kKey ? "" : record.value)};
      return absl::OkStatus();
    }));

    Records found;
    const auto note = [&](const RecordView& record) {
      found[std::string(record.key)] = {record.header.type, record.version(),
                                        std::string(record.value)};
      return absl::OkStatus();
    };
    MemorySorter sorter;
    ASSERT_OK_AND_ASSIGN(const SnapshotContent content,
                         ReadSnapshotSorted(&fs, saved.path, sorter, hasher, WantedOf, note));
    SnapshotFile file = saved.file;
    EXPECT_OK(CheckSnapshotContent(saved.path, file, content));
    EXPECT_EQ(found, expected);

    sorter.added = absl::UnknownError("no room");
    EXPECT_EQ(ReadSnapshotSorted(&fs, saved.path, sorter, hasher, WantedOf, note).status(),
              sorter.added)
        << "it is no damage of the snapshot";
  }
}

}  // namespace
}  // namespace slipstream::storage
