#include "merkle/audit_parts.h"

#include <cmath>

#include "gtest/gtest.h"

namespace slipstream::merkle {
namespace {

constexpr uint64_t kEntriesMax = 1024;

class AuditPartsTest : public ::testing::Test {
 protected:
  // Returns how many entries the audit compares. Each part must be small, and leave no gap.
  double Audit(const AuditParts::Situation& situation) {
    double sum = 0;
    for (bool has_part = parts_.Begin(situation); has_part; has_part = parts_.Advance()) {
      EXPECT_TRUE(base::HasPrefix(next_, parts_.current()));
      next_ = base::RangeOf(parts_.current()).last;
      for (auto byte = next_.bytes.rbegin(); byte != next_.bytes.rend() && ++*byte == 0;) ++byte;
      const double count = std::ldexp(situation.entry_count, -parts_.current().bit_count);
      EXPECT_LE(count, kEntriesMax / 8);
      sum += count;
    }
    return sum;
  }

  base::KeyId next_ = base::KeyIdOf("anywhere");
  AuditParts parts_{kEntriesMax, next_};
};

TEST_F(AuditPartsTest, AnAuditIsWholeIfLittleIsToBeHashed) {
  EXPECT_FALSE(parts_.Begin({}));
  EXPECT_FALSE(parts_.Begin({.entry_count = kEntriesMax, .unsettled_share = 1}));
  EXPECT_FALSE(parts_.Begin({.entry_count = 64 * kEntriesMax, .unsettled_share = 0.01}));
  EXPECT_TRUE(parts_.Begin({.entry_count = kEntriesMax + 1, .unsettled_share = 1}));
}

TEST_F(AuditPartsTest, CostsTheSameWhileTheStoreGrowsAndShrinks) {
  for (const uint64_t count : {1500u, 1'000'000'000u, 20'000u, 300'000u, 1200u, 5000u}) {
    EXPECT_NEAR(Audit({.entry_count = count, .unsettled_share = 1}), kEntriesMax,
                kEntriesMax / 8.0);
  }
}

TEST_F(AuditPartsTest, ComparesTheLeastShareButNothingTwice) {
  EXPECT_EQ(Audit({.entry_count = 8000, .unsettled_share = 1, .share_min = 0.5}), 4000);
  EXPECT_EQ(Audit({.entry_count = 8000, .unsettled_share = 1, .share_min = 3}), 8000);
}

TEST_F(AuditPartsTest, ComparesAllOnceAfterAFaultEvenIfAnAuditFails) {
  const AuditParts::Situation faulty{.entry_count = 8192, .unsettled_share = 1, .fault_count = 1};
  ASSERT_TRUE(parts_.Begin(faulty));
  EXPECT_EQ(Audit(faulty), 8192);
  EXPECT_EQ(Audit(faulty), kEntriesMax);
}

}  // namespace
}  // namespace slipstream::merkle
