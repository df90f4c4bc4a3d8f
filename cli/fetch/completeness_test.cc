#include "cli/fetch/completeness.h"

#include <cstddef>
#include <sstream>
#include <string>
#include <vector>

#include "base/error_reason.h"
#include "base/testing/status_matchers.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace slipstream::cli {
namespace {

using Cause = v1::Incomplete::Cause;
using testing::HasSubstr;

constexpr Cause kComplete = v1::Incomplete::CAUSE_UNSPECIFIED;
constexpr Cause kHeldBack = v1::Incomplete::CAUSE_HELD_BACK;
constexpr Cause kCatchingUp = v1::Incomplete::CAUSE_CATCHING_UP;
constexpr Cause kDamage = v1::Incomplete::CAUSE_DAMAGE;

v1::Incomplete IncompleteOf(Cause cause) {
  v1::Incomplete incomplete;
  incomplete.set_cause(cause);
  incomplete.set_keys_missing(cause == kDamage);
  return incomplete;
}

// Asks the endpoints "0", "1" and so on in turn, and returns whose answer is used.
size_t Choose(const std::vector<Cause>& answers, Completeness& completeness) {
  for (size_t index = 0;;) {
    const std::string endpoint = std::to_string(index);
    const absl::Status status = completeness.Admit(endpoint, IncompleteOf(answers[index]));
    const auto move_on = [&] {
      index = (index + 1) % answers.size();
      return absl::OkStatus();
    };
    if (!completeness.MovesOn(move_on)) return index;
  }
}

TEST(CompletenessTest, ACompleteAnswerIsPreferredAndLeavesNoTrace) {
  Completeness completeness;
  EXPECT_EQ(Choose({kDamage, kHeldBack, kComplete}, completeness), 2);
  std::ostringstream error;
  EXPECT_OK(completeness.Conclude(node::IfBehind::kRefuse, error));
  EXPECT_EQ(error.str(), "");
}

TEST(CompletenessTest, HeldBackRecordsArePreferredToDamageAndOnlyWarnedOf) {
  Completeness completeness;
  EXPECT_EQ(Choose({kDamage, kHeldBack, kDamage}, completeness), 1);
  std::ostringstream error;
  EXPECT_OK(completeness.Conclude(node::IfBehind::kRefuse, error));
  EXPECT_THAT(error.str(), HasSubstr("warning: writes may be missing; 1 says"));
}

TEST(CompletenessTest, MissingKeysAreAnErrorUnlessTheyAreAllowed) {
  Completeness completeness;
  EXPECT_EQ(Choose({kCatchingUp, kDamage}, completeness), 1);
  std::ostringstream error;
  EXPECT_TRUE(absl::IsDataLoss(completeness.Conclude(node::IfBehind::kRefuse, error)));
  EXPECT_OK(completeness.Conclude(node::IfBehind::kAllow, error));
  EXPECT_THAT(error.str(), HasSubstr("warning: keys are missing; 1 says"));
}

TEST(CompletenessTest, ABetterEndpointThatHasGoneIsNotSoughtForEver) {
  Completeness completeness;
  ASSERT_FALSE(completeness.Admit("gone", IncompleteOf(kHeldBack)).ok());
  EXPECT_EQ(Choose({kDamage}, completeness), 0);
  EXPECT_TRUE(absl::IsDataLoss(completeness.Check()));
}

}  // namespace
}  // namespace slipstream::cli
