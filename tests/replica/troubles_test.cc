// What a clock that differs from the others may not decide, what heals the values that it has
// dropped, and what the other members say of a machine in trouble.

#include <cstddef>
#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "base/digest.h"
#include "base/error_reason.h"
#include "base/key_id.h"
#include "base/testing/status_matchers.h"
#include "gmock/gmock.h"
#include "gossip/condition.h"
#include "gtest/gtest.h"
#include "node/replica/replica.h"
#include "storage/entry.h"
#include "tests/replica/grown_fixture.h"
#include "tests/replica/has_reason.h"

namespace slipstream::node {
namespace {

using testing::HasSubstr;
using testing::IsEmpty;
using testing::Not;

class TroublesTest : public GrownFixture {
 protected:
  TroublesTest() { Grow(); }

  uint64_t InAnHour() const {
    return static_cast<uint64_t>(absl::ToUnixMillis(cluster_.now() + absl::Hours(1)));
  }
  void RestartWithClock(size_t index, absl::Duration offset) {
    cluster_.Kill(index);
    cluster_.SetClock(index, offset);
    Boot(index, {});
  }
  // A record of "session" that has reached no node yet, with its value or as compaction leaves it.
  storage::Record Session() {
    return {.key = "session",
            .value = "cart",
            .version = {cluster_.at(0).engine().last_hlc() + 1, base::ActorId{7}},
            .sequence = 1,
            .expires_at_ms = InAnHour()};
  }
  static storage::Record Dropped(storage::Record record) {
    record.dropped_digest = base::DigestOfValue(record.value);
    record.value.clear();
    return record;
  }
  void Plant(size_t index, const storage::Record& record) {
    ASSERT_OK(
        cluster_.at(index).engine().Apply({record}, storage::Atomicity::kEach, cluster_.now()));
  }
};

TEST_F(TroublesTest, ADisputedClockRefusesOnlyTheReadsThatMeetAKeyThatExpires) {
  cluster_.Write(0, {{.key = "session", .value = "cart", .expires_at_ms = InAnHour()}});
  cluster_.Put(0, "setting", "on");
  Settle();
  for (const absl::Duration offset : {absl::Hours(2), -absl::Hours(2)}) {
    RestartWithClock(2, offset);
    Settle();
    Replica& replica = cluster_.at(2);
    const absl::Time now = cluster_.NowOf(2);
    const auto is_refused = HasReason(base::kReasonClockWrong);
    EXPECT_THAT(replica.Get("session", now).status(), is_refused);
    EXPECT_FALSE(replica.store().Read(now).GetInMemory("session").has_value());
    EXPECT_THAT(replica.store().Read(now).GetMany({"session"}, 1000)[0].status(), is_refused);
    EXPECT_THAT(replica.Scan({}, now).status(), is_refused);
    EXPECT_THAT(replica.Count({}).Step(1000, now).status(), is_refused);
    EXPECT_THAT(replica.List({.detail = ListDetail::kKeys}).Next({}, now).status(), is_refused);
    EXPECT_EQ(cluster_.Get(2, "setting"), "on");
    EXPECT_OK(replica.List({.range = {.first = "set", .end = "seu"}}).Next({}, now));
    EXPECT_THAT(ProblemsOf(0), HasSubstr("the clock of name2 is"));
    EXPECT_THAT(ProblemsOf(2), Not(HasSubstr("the clock of")));
  }
  RestartWithClock(2, absl::ZeroDuration());
  Settle();
  EXPECT_EQ(cluster_.Get(2, "session"), "cart");
  EXPECT_THAT(ProblemsOf(0), IsEmpty());
}

TEST_F(TroublesTest, AValueThatOneMemberStillHasIsHealedEverywhere) {
  const storage::Record session = Session();
  Plant(0, Dropped(session));
  Plant(1, Dropped(session));
  Plant(2, session);
  Pass(absl::Minutes(1));
  EXPECT_EQ(Everywhere("session"), "cart cart cart");
  EXPECT_EQ(cluster_.at(0).store().faults().report().count, 0);
}

TEST_F(TroublesTest, ALostValueThatComesBackBeforeItIsCountedIsNoFault) {
  const storage::Record session = Session();
  Plant(0, Dropped(session));
  ReplicaStore& store = cluster_.at(0).store();
  store.ledger().Raise(session.version);
  while (cluster_.at(0).engine().FindLostValues(cluster_.now()).value()) continue;
  ASSERT_EQ(store.VersionOf(base::KeyIdOf("session")), base::Version());
  ASSERT_OK(store.Apply({session}, storage::Atomicity::kEach, cluster_.now()));
  EXPECT_EQ(cluster_.Get(0, "session"), "cart");
  EXPECT_EQ(store.faults().report().count, 0);
}

TEST_F(TroublesTest, AValueIsGivenUpOnlyWhenEveryVoterWasAsked) {
  const storage::Record dropped = Dropped(Session());
  for (size_t index = 0; index < 3; ++index) Plant(index, dropped);
  cluster_.Isolate(2, true);
  Pass(absl::Minutes(1));
  EXPECT_THAT(cluster_.at(0).Get("session", cluster_.now()).status(),
              HasReason(base::kReasonRecordDamaged));
  EXPECT_THAT(ProblemsOf(1), HasSubstr("name0 has damaged keys"));
  cluster_.Isolate(2, false);
  Pass(absl::Minutes(5));
  for (size_t index = 0; index < 3; ++index) {
    EXPECT_EQ(cluster_.Get(index, "session"), absl::nullopt);
    EXPECT_EQ(cluster_.at(index).store().clock_trust().given_up_count(), 1);
    EXPECT_THAT(ProblemsOf(index), IsEmpty());
  }
  EXPECT_TRUE(cluster_.Converged());
}

TEST_F(TroublesTest, EachMemberNamesWhatIsWrongWithAnother) {
  cluster_.at(2).store().disk().NoteTroubles(
      {.is_disk_nearly_full = true, .certificate_ends_at_ms = InAnHour()},
      absl::UnavailableError("read 7.log: Input/output error"));
  Settle();
  EXPECT_THAT(ProblemsOf(0), HasSubstr("the disk of name2 reports errors"));
  EXPECT_THAT(ProblemsOf(0), HasSubstr("the disk of name2 is nearly full"));
  EXPECT_THAT(ProblemsOf(1), HasSubstr("the certificate of name2 ends on"));
  EXPECT_THAT(cluster_.at(2).FitnessAt(cluster_.now()).conditions,
              testing::Contains(testing::Field(&gossip::Condition::detail,
                                               HasSubstr("read 7.log: Input/output error"))));
}

TEST_F(TroublesTest, StartingOverIsAdvisedOnlyWhileAMajorityHasNoVersionsFromTheFuture) {
  const auto write_ahead = [this](size_t index) {
    ASSERT_OK(cluster_.at(index).engine().Write({{.key = absl::StrCat("ahead", index)}},
                                                storage::Atomicity::kEach,
                                                cluster_.now() + absl::Hours(2)));
    Settle();
  };
  const auto advice = [this] { return cluster_.ClockProblem(2); };
  write_ahead(2);
  EXPECT_THAT(advice(), HasSubstr("start-over"));
  EXPECT_THAT(ProblemsOf(0), HasSubstr("name2 takes no writes"));
  write_ahead(1);
  EXPECT_THAT(advice(), Not(HasSubstr("start-over")));
  EXPECT_THAT(advice(), HasSubstr("slipctl export"));
}

}  // namespace
}  // namespace slipstream::node
