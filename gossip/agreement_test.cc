#include "gossip/agreement.h"

#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "gtest/gtest.h"

namespace slipstream::gossip {
namespace {

constexpr absl::Time kStart = absl::FromUnixSeconds(1'700'000'000);

absl::Time At(int seconds) { return kStart + absl::Seconds(seconds); }

TEST(AgreementTest, TellsHowLongADifferenceLastedFromItsFirstSight) {
  Agreement agreement;
  EXPECT_EQ(agreement.last_agreed_at(), absl::nullopt);
  EXPECT_EQ(agreement.OnCompared(false, At(1)), absl::nullopt);
  EXPECT_EQ(agreement.OnCompared(false, At(2)), absl::nullopt);
  EXPECT_EQ(agreement.differs_since(), At(1));
  EXPECT_EQ(agreement.OnCompared(true, At(5)), absl::Seconds(4));
  EXPECT_EQ(agreement.last_agreed_at(), At(5));
  EXPECT_EQ(agreement.differs_since(), absl::nullopt);
}

TEST(AgreementTest, CopiesThatAgreeHaveNoDifferenceToEnd) {
  Agreement agreement;
  EXPECT_EQ(agreement.OnCompared(true, At(1)), absl::nullopt);
  EXPECT_EQ(agreement.OnCompared(true, At(2)), absl::nullopt);
  EXPECT_EQ(agreement.last_agreed_at(), At(2));
}

TEST(AgreementTest, ARepairMakesCopiesAgreeAsOfItsBegin) {
  Agreement agreement;
  agreement.OnCompared(false, At(1));
  EXPECT_EQ(agreement.OnRepaired(At(3), At(9)), absl::Seconds(8));
  EXPECT_EQ(agreement.last_agreed_at(), At(3));
  EXPECT_EQ(agreement.differs_since(), absl::nullopt);
}

TEST(AgreementTest, ARepairDoesNotEndWhatBeganAfterIt) {
  Agreement agreement;
  agreement.OnCompared(false, At(1));
  agreement.OnCompared(true, At(4));
  agreement.OnCompared(false, At(5));
  EXPECT_EQ(agreement.OnRepaired(At(3), At(9)), absl::nullopt);
  EXPECT_EQ(agreement.last_agreed_at(), At(4)) << "it does not go back";
  EXPECT_EQ(agreement.differs_since(), At(5));
}

}  // namespace
}  // namespace slipstream::gossip
