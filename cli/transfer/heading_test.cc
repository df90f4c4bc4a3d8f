#include "cli/transfer/heading.h"

#include "gtest/gtest.h"

namespace slipstream::cli {
namespace {

TEST(HeadingTest, IsSureOfNamesOfColumnsAboveOtherThings) {
  EXPECT_EQ(GuessHeading({{"Name", "Code"}, {"Chile", "CL"}}), HeadingGuess::kSure);
  EXPECT_EQ(GuessHeading({{"user_id", " Home address"}, {"7", "x"}}), HeadingGuess::kSure);
}

TEST(HeadingTest, DoubtsWordsThatMayBeData) {
  EXPECT_EQ(GuessHeading({{"name", "title"}, {"mail", "email"}}), HeadingGuess::kPossible);
  EXPECT_EQ(GuessHeading({{"Name", "Code"}}), HeadingGuess::kPossible);
  EXPECT_EQ(GuessHeading({{"Stadt", "Land"}, {"Bern", "Schweiz"}}), HeadingGuess::kPossible);
  EXPECT_EQ(GuessHeading({{"fruit", "kg"}, {"fig", "1"}, {"pear", "2"}}), HeadingGuess::kPossible);
}

TEST(HeadingTest, TakesOtherRowsForData) {
  EXPECT_EQ(GuessHeading({}), HeadingGuess::kNone);
  EXPECT_EQ(GuessHeading({{"name", "7"}, {"x", "y"}}), HeadingGuess::kNone);
  EXPECT_EQ(GuessHeading({{"alice", "admin"}, {"bob", "guest"}, {"eve", "7"}}),
            HeadingGuess::kNone);
  EXPECT_EQ(GuessHeading({{"name", "shop"}, {"port", "80"}}), HeadingGuess::kNone);
}

}  // namespace

}  // namespace slipstream::cli
