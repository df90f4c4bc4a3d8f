#include "node/redis/commands/notices.h"

#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace slipstream::node::redis {
namespace {

using ::testing::ElementsAre;
using ::testing::Field;
using ::testing::FieldsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

constexpr absl::Time kStart = absl::UnixEpoch();

TEST(NoticesTest, CountsEqualTextsUntilAnHourAfterTheLast) {
  Notices notices;
  notices.Add("a", kStart);
  notices.Add("a", kStart + absl::Minutes(30));
  EXPECT_THAT(notices.List(kStart + absl::Minutes(90)),
              ElementsAre(FieldsAre("a", 2, absl::Hours(1))));
  EXPECT_THAT(notices.List(kStart + absl::Minutes(91)), IsEmpty());
}

TEST(NoticesTest, CountsFurtherKindsAsOne) {
  Notices notices;
  for (size_t index = 0; index < Notices::kKindsMax + 100; ++index)
    notices.Add(absl::StrCat(index), kStart);
  notices.Add("0", kStart);
  const std::vector<Notice> listed = notices.List(kStart);
  ASSERT_EQ(listed.size(), Notices::kKindsMax + 1);
  EXPECT_EQ(listed.front().count, 2u);
  EXPECT_EQ(listed.back().count, 100u);
}

TEST(NoticesTest, TellsOfAnotherWriterOnlyIfItGoesOn) {
  Notices notices;
  absl::Time now = kStart;
  for (int failover = 0; failover < 10; ++failover, now += absl::Minutes(2)) {
    for (int update = 0; update < 1000; ++update)
      notices.NoteOtherWriter(now += absl::Milliseconds(1));
  }
  EXPECT_THAT(notices.List(now), IsEmpty());
  for (int update = 0; update < 5; ++update) notices.NoteOtherWriter(now += absl::Seconds(30));
  EXPECT_THAT(notices.List(now), ElementsAre(Field(&Notice::text, HasSubstr("several nodes"))));
}

}  // namespace
}  // namespace slipstream::node::redis
