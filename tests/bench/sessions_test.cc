#include "tests/bench/sessions.h"

#include "gtest/gtest.h"

namespace slipstream::bench {
namespace {

class SessionsTest : public ::testing::Test {
 protected:
  using Verdict = Sessions::Verdict;

  void Acknowledge(const SessionRequest& save) {
    EXPECT_EQ(sessions_.Judge(save, {RespReply::Kind::kSimple, "OK"}), Verdict::kRight);
  }
  Verdict Answer(const SessionRequest& get, uint32_t generation) {
    return sessions_.Judge(get, {RespReply::Kind::kBulk, sessions_.ValueOf(0, generation)});
  }

  Sessions sessions_{10};
};

TEST_F(SessionsTest, AValueIsStaleOnlyIfItWasReplacedBeforeTheGetBegan) {
  Acknowledge(sessions_.Save(0));
  const SessionRequest early = sessions_.Get(0);
  Acknowledge(sessions_.Save(0));
  EXPECT_EQ(Answer(early, 0), Verdict::kRight);
  EXPECT_EQ(Answer(early, 1), Verdict::kRight);
  EXPECT_EQ(Answer(sessions_.Get(0), 0), Verdict::kStale);
}

TEST_F(SessionsTest, EitherOfTwoOverlappingSavesMayWin) {
  for (const SessionRequest& save : {sessions_.Save(0), sessions_.Save(0)}) Acknowledge(save);
  EXPECT_EQ(Answer(sessions_.Get(0), 0), Verdict::kRight);
  EXPECT_EQ(Answer(sessions_.Get(0), 1), Verdict::kRight);
}

TEST_F(SessionsTest, ALostSessionAndAValueThatNobodySavedAreWrong) {
  Acknowledge(sessions_.Save(0));
  EXPECT_EQ(sessions_.Judge(sessions_.Get(0), {RespReply::Kind::kNull, ""}), Verdict::kWrong);
  EXPECT_EQ(Answer(sessions_.Get(0), 1), Verdict::kWrong);
}

TEST_F(SessionsTest, AnErrorIsNeverRight) {
  for (int i = 0; i < 1000; ++i) {
    EXPECT_EQ(sessions_.Judge(sessions_.Draw(), {RespReply::Kind::kError, "OK"}), Verdict::kWrong);
  }
}

}  // namespace
}  // namespace slipstream::bench
