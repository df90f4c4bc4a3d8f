#include "gossip/marks/ledger.h"

#include "base/version.h"
#include "gmock/gmock.h"
#include "gossip/marks/heartbeat.h"
#include "gossip/marks/marks.h"
#include "gossip/marks/token.h"
#include "gtest/gtest.h"

namespace slipstream::gossip {
namespace {

constexpr base::ActorId kA{1};
constexpr base::ActorId kB{2};

TEST(LedgerTest, AStretchWaitsForTheOneBefore) {
  Ledger ledger;
  ledger.NoteHeld({9, kA});
  ledger.Add(Stretch{.actor = kA, .after = 5, .through = 9});
  EXPECT_EQ(ledger.Of(kA), 0);
  EXPECT_EQ(ledger.ahead(), (Token{{9, kA}}));
  ledger.Add(Stretch{.actor = kA, .after = 0, .through = 4});
  EXPECT_EQ(ledger.Of(kA), 4);
  ledger.Add(Stretch{.actor = kA, .after = 4, .through = 5});
  EXPECT_EQ(ledger.Of(kA), 9);
  EXPECT_TRUE(ledger.ahead().empty());
}

TEST(LedgerTest, TheFirstStretchWaitsForItsBase) {
  Ledger ledger;
  ledger.Add(Stretch{.actor = kB, .through = 9, .base = {{3, kA}}});
  EXPECT_TRUE(ledger.heads().empty());
  ledger.Add(Stretch{.actor = kA, .through = 3});
  EXPECT_EQ(ledger.heads(), (Token{{9, kB}}));
}

TEST(LedgerTest, PushesDuringALongPassCountWhenItEnds) {
  Ledger ledger;
  const base::Hlc last = 4 * Ledger::kWaitingStretchesMax;
  for (base::Hlc hlc = 10; hlc < last; ++hlc)
    ledger.Add(Stretch{.actor = kA, .after = hlc, .through = hlc + 1});
  Marks passed;
  passed.Raise({10, kA});
  ledger.Add(passed);
  EXPECT_EQ(ledger.Of(kA), last);
}

}  // namespace
}  // namespace slipstream::gossip
