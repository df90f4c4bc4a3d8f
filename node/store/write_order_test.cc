#include "node/store/write_order.h"

#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "base/version.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace slipstream::node {
namespace {

PushBatch BatchOf(const std::vector<base::Hlc>& hlcs) {
  PushBatch batch{.bytes = 10, .after = hlcs.front() - 1, .through = hlcs.back()};
  for (const base::Hlc hlc : hlcs) batch.groups.Add({RecordRef{.version = {.hlc = hlc}}});
  return batch;
}

class WriteOrderTest : public testing::Test {
 protected:
  // Returns what is released, as "(after,through]" and the HLCs of the records.
  std::string End(base::Hlc floor, PushBatch batch) {
    std::string text;
    order_.End(floor, std::move(batch), [&text](const PushBatch& released) {
      absl::StrAppend(&text, "(", released.after, ",", released.through, "]");
      for (size_t index = 0; index < released.groups.size(); ++index) {
        absl::StrAppend(&text, released.groups.Unpack(index)[0].version.hlc);
      }
    });
    return text;
  }

  WriteOrder order_{15};
};

TEST_F(WriteOrderTest, AWriteWaitsForOneThatMayBeEarlier) {
  order_.Begin(0);
  order_.Begin(3);
  EXPECT_EQ(End(3, BatchOf({7})), "");
  EXPECT_EQ(End(0, BatchOf({3})), "(0,3]3(3,7]7");
}

TEST_F(WriteOrderTest, AWriteDoesNotWaitForALaterOne) {
  order_.Begin(0);
  order_.Begin(3);
  EXPECT_EQ(End(0, BatchOf({3})), "(0,3]3");
}

TEST_F(WriteOrderTest, InterleavedBatchesBecomeOne) {
  order_.Begin(0);
  order_.Begin(0);
  EXPECT_EQ(End(0, BatchOf({2, 3})), "");
  EXPECT_EQ(End(0, BatchOf({1, 5})), "(0,5]1235");
}

TEST_F(WriteOrderTest, RecordsBeyondTheBoundAreLeftToCatchUp) {
  order_.Begin(0);
  for (base::Hlc hlc = 1; hlc <= 3; ++hlc) {
    order_.Begin(hlc - 1);
    EXPECT_EQ(End(hlc - 1, BatchOf({hlc})), "");
  }
  EXPECT_EQ(End(0, {}), "(0,1]1(1,2]2(2,3]");
}

}  // namespace
}  // namespace slipstream::node
