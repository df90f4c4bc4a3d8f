#include "storage/background/evacuator.h"

#include <cstdint>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "absl/types/optional.h"
#include "base/key_id.h"
#include "base/testing/status_matchers.h"
#include "gtest/gtest.h"
#include "storage/background/found_damage.h"

namespace slipstream::storage {
namespace {

// A log without entries, of which only the number of the open segment counts.
class EvacuatorTest : public ::testing::Test, public Evacuator::Records {
 protected:
  using MaybeEntry = absl::optional<LocatedEntry>;

  absl::StatusOr<absl::optional<base::KeyId>> VisitFrom(
      const base::KeyId&, absl::FunctionRef<bool(const LocatedEntry&)>) override {
    return absl::nullopt;
  }
  absl::StatusOr<MaybeEntry> FindEntry(const base::KeyId&) override { return absl::nullopt; }
  absl::StatusOr<MaybeEntry> MoveAway(const LocatedEntry&) override { return absl::nullopt; }
  absl::StatusOr<uint64_t> Seal(uint64_t number) override {
    return number == open_ ? ++open_ : open_;
  }

  void Step(int count) {
    for (; count > 0; --count) ASSERT_OK(evacuator_.Step(1, *this));
  }

  // Each segment turns out to be unreadable as soon as it is begun.
  void FailFor(int step_count) {
    for (; step_count > 0; --step_count) {
      evacuator_.Want(open_);
      Step(1);
    }
  }

  FoundDamage damage_;
  Evacuator evacuator_{&damage_};
  uint64_t open_ = 10;
};

TEST_F(EvacuatorTest, ADeviceThatFailsEachCopyTakesFewSegmentsAndAllAreEvacuatedAfterwards) {
  FailFor(10'000);
  EXPECT_LT(open_, 30);
  const uint64_t last = open_;
  evacuator_.Want(last);
  Step(10'000);
  EXPECT_TRUE(evacuator_.IsEmptied(last));
}

TEST_F(EvacuatorTest, AnOlderSegmentDoesNotWaitMeanwhile) {
  FailFor(10'000);
  evacuator_.Want(1);
  Step(3);
  EXPECT_TRUE(evacuator_.IsEmptied(1));
}

TEST_F(EvacuatorTest, AccidentsThatLieApartNeverWait) {
  for (int accident = 0; accident < 20; ++accident) {
    const uint64_t number = open_;
    evacuator_.Want(number);
    Step(3);
    EXPECT_TRUE(evacuator_.IsEmptied(number));
    Step(300);
  }
}

}  // namespace
}  // namespace slipstream::storage
