#include "cli/import_reader.h"

#include <cstdint>
#include <memory>
#include <sstream>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "base/check.h"
#include "base/testing/status_matchers.h"
#include "cli/transfer/pair_reader.h"
#include "cli/transfer/text/byte_input.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "slipstream/v1/kv.pb.h"

namespace slipstream::cli {
namespace {

using base::testing::IsOkAndHolds;
using base::testing::StatusIs;
using ::testing::ElementsAre;
using ::testing::HasSubstr;

constexpr absl::Time kNow = absl::FromUnixMillis(10'000);

// An ImportReader over a text.
class TextImport {
 public:
  explicit TextImport(const std::string& text, ImportMode mode = ImportMode::kPut,
                      ImportReader::LeaveOut leave_out = nullptr)
      : stream_(text), input_(stream_) {
    auto pairs = PairReader::Open(input_, {.dialect = {.mode = mode}});
    SLIP_CHECK_OK(pairs.status());
    pairs_ = *std::move(pairs);
    reader_ = std::make_unique<ImportReader>(*pairs_, mode, std::move(leave_out));
  }

  // Makes the next group, and its lines.
  absl::StatusOr<bool> Next(absl::Time now = kNow) {
    group.Clear();
    lines.clear();
    return reader_->Next(now, group, lines);
  }
  const ImportReader& reader() const { return *reader_; }

  v1::PipelineRequest group;
  std::vector<uint64_t> lines;

 private:
  std::istringstream stream_;
  ByteInput input_;
  std::unique_ptr<PairReader> pairs_;
  std::unique_ptr<ImportReader> reader_;
};

TEST(ImportReaderTest, MakesPutsAndKnowsTheirLines) {
  TextImport import("a\t1\n\nb\t2");
  ASSERT_THAT(import.Next(), IsOkAndHolds(true));
  ASSERT_EQ(import.group.operations_size(), 2);
  EXPECT_EQ(import.group.operations(1).kind(), v1::OPERATION_KIND_PUT);
  EXPECT_EQ(import.group.operations(1).key(), "b");
  EXPECT_EQ(import.group.operations(1).value(), "2");
  EXPECT_EQ(import.group.operations(1).expires_at_ms(), 0u);
  EXPECT_THAT(import.lines, ElementsAre(1, 3));
  EXPECT_EQ(import.reader().next_place(), 4u);
  EXPECT_THAT(import.Next(), IsOkAndHolds(false));
}

TEST(ImportReaderTest, LeavesOutAPairThatExpiresWhileItWaitsForTheNextGroup) {
  const std::string value(kGroupBytesMax / 2 + 1, 'v');
  const std::string line = R"({"key":"k","value":")" + value +
                           R"(","expires_at_ms":11000})"
                           "\n";
  TextImport import(line + line + R"({"key":"last","value":"1"})");
  ASSERT_THAT(import.Next(), IsOkAndHolds(true));
  EXPECT_THAT(import.lines, ElementsAre(1));
  ASSERT_THAT(import.Next(kNow + absl::Seconds(2)), IsOkAndHolds(true));
  EXPECT_THAT(import.lines, ElementsAre(3));
}

TEST(ImportReaderTest, MakesDeletes) {
  TextImport import("a\tb\n\nc", ImportMode::kDelete);
  ASSERT_THAT(import.Next(), IsOkAndHolds(true));
  ASSERT_EQ(import.group.operations_size(), 2);
  EXPECT_EQ(import.group.operations(0).kind(), v1::OPERATION_KIND_DELETE);
  EXPECT_EQ(import.group.operations(0).key(), "a\tb");
  EXPECT_EQ(import.group.operations(1).key(), "c");
}

TEST(ImportReaderTest, MakesDeletesAmongPuts) {
  TextImport import("{\"key\":\"a\",\"delete\":true}\n{\"key\":\"b\",\"value\":\"\"}\n");
  ASSERT_THAT(import.Next(), IsOkAndHolds(true));
  ASSERT_EQ(import.group.operations_size(), 2);
  EXPECT_EQ(import.group.operations(0).kind(), v1::OPERATION_KIND_DELETE);
  EXPECT_EQ(import.group.operations(1).kind(), v1::OPERATION_KIND_PUT);
}

TEST(ImportReaderTest, KeepsEachExpiry) {
  TextImport import(
      "{\"key\":\"gone\",\"value\":\"\",\"expires_at_ms\":10000}\n"
      "{\"key\":\"a\",\"value\":\"\",\"expires_at_ms\":12500}\n");
  ASSERT_THAT(import.Next(), IsOkAndHolds(true));
  ASSERT_EQ(import.group.operations_size(), 1);
  EXPECT_EQ(import.group.operations(0).expires_at_ms(), 12500u);
  EXPECT_EQ(import.reader().expired_count(), 1u);
}

TEST(ImportReaderTest, FillsGroupsToTheirBound) {
  std::string text;
  for (int i = 0; i <= kGroupOperationsMax; ++i) absl::StrAppend(&text, "k", i, "\tv\n");
  TextImport import(text);
  ASSERT_THAT(import.Next(), IsOkAndHolds(true));
  EXPECT_EQ(import.group.operations_size(), kGroupOperationsMax);
  EXPECT_EQ(import.reader().next_place(), kGroupOperationsMax + 1);
  ASSERT_THAT(import.Next(), IsOkAndHolds(true));
  EXPECT_THAT(import.lines, ElementsAre(kGroupOperationsMax + 1));
}

TEST(ImportReaderTest, PutsALargeValueIntoAGroupOfItsOwn) {
  const std::string large(kGroupBytesMax, 'v');
  TextImport import(absl::StrCat("a\t1\nb\t", large, "\nc\t3\n"));
  ASSERT_THAT(import.Next(), IsOkAndHolds(true));
  EXPECT_THAT(import.lines, ElementsAre(1));
  EXPECT_EQ(import.reader().next_place(), 2u);
  ASSERT_THAT(import.Next(), IsOkAndHolds(true));
  EXPECT_THAT(import.lines, ElementsAre(2));
  EXPECT_EQ(import.group.operations(0).value(), large);
  ASSERT_THAT(import.Next(), IsOkAndHolds(true));
  EXPECT_THAT(import.lines, ElementsAre(3));
}

TEST(ImportReaderTest, HandsOverAllLinesBeforeTheOneThatIsWrong) {
  TextImport import("a\t1\nb\t2\nno tab\nc\t3\n");
  ASSERT_THAT(import.Next(), IsOkAndHolds(true));
  EXPECT_THAT(import.lines, ElementsAre(1, 2));
  EXPECT_THAT(import.Next(), StatusIs(absl::StatusCode::kInvalidArgument,
                                      "line 3 has no TAB between key and value: \"no tab\""));
  EXPECT_EQ(import.reader().next_place(), 3u);
}

TEST(ImportReaderTest, LeavesOutWrongLinesIfItMay) {
  std::vector<std::string> faults;
  TextImport import("a\t1\nno tab\nc\t3\n", ImportMode::kPut,
                    [&](const absl::Status& fault) { faults.emplace_back(fault.message()); });
  ASSERT_THAT(import.Next(), IsOkAndHolds(true));
  EXPECT_THAT(import.lines, ElementsAre(1, 3));
  EXPECT_THAT(faults, ElementsAre(HasSubstr("line 2 has no TAB")));
}

}  // namespace
}  // namespace slipstream::cli
