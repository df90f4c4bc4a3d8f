// What SerialChecker excuses, and what no mutant of tests/sim/mutants shows.
#include "tests/sim/checkers/serial_checker.h"

#include <cstdint>
#include <string>

#include "absl/strings/string_view.h"
#include "gtest/gtest.h"
#include "node/messages/peer_messages.h"
#include "tests/linearizability/call.h"
#include "tests/sim/checkers/checker.h"
#include "tests/sim/checkers/tolerance.h"
#include "tests/sim/failure.h"

namespace slipstream::sim {
namespace {

class SerialCheckerTest : public testing::Test {
 protected:
  SerialCall Begin(absl::string_view line) {
    const SerialCall call{
        .id = ++last_id_, .key = "k", .seen = linearizability::ParseHistory(line).value()[0]};
    checker_.OnSerialBegun(call);
    return call;
  }
  void Call(absl::string_view line) { checker_.OnSerialEnded(Begin(line)); }

  // The name of the promise that was broken; empty if none was.
  std::string Verdict() {
    checker_.OnQuiesced({});
    return failures_.first().has_value() ? failures_.first()->invariant : "";
  }

  FailureLog failures_;
  Tolerance tolerance_{3};
  SerialChecker checker_{&tolerance_, &failures_};
  uint64_t last_id_ = 0;
};

TEST_F(SerialCheckerTest, ExcusesNoWriteThatIsLostWithOneDiskAfterTheOther) {
  Call("a 1 2 put 1 -> ok");
  tolerance_.OnReplaced(0, Replacement::kEmpty);
  tolerance_.OnReady(0, 2);
  tolerance_.OnReplaced(1, Replacement::kEmpty);
  tolerance_.OnCrashed(2);
  Call("a 3 4 get -> ok absent");
  EXPECT_EQ(Verdict(), "P11 linearizability");
}

TEST_F(SerialCheckerTest, ExcusesWhatFollowsTheLossOfAMajority) {
  Call("a 1 2 put 1 -> ok");
  tolerance_.OnReplaced(0, Replacement::kEmpty);
  tolerance_.OnReplaced(1, Replacement::kEmpty);
  Call("a 3 4 get -> ok absent");
  EXPECT_EQ(Verdict(), "");
}

TEST_F(SerialCheckerTest, JudgesWhatCameBeforeAnOldCopy) {
  Call("a 1 2 put 1 -> ok");
  Call("a 3 4 get -> ok absent");
  tolerance_.OnReplaced(0, Replacement::kOldCopy);
  EXPECT_TRUE(tolerance_.is_exceeded());
  EXPECT_EQ(Verdict(), "P11 linearizability");
}

TEST_F(SerialCheckerTest, TakesACallThatHasNotEndedForOneOfUnknownOutcome) {
  Begin("a 1 1 put 1 -> unknown");
  Call("b 3 4 get -> ok 1");
  EXPECT_EQ(Verdict(), "");
}

TEST_F(SerialCheckerTest, SeesAConfirmationBeforeTheFirstCall) {
  checker_.OnPeerCalled(0, node::AskStandingRequest());
  EXPECT_EQ(Verdict(), "");
  checker_.OnPeerCalled(0, node::ConfirmRequest());
  EXPECT_EQ(Verdict(), "P11 idle");
}

}  // namespace
}  // namespace slipstream::sim
