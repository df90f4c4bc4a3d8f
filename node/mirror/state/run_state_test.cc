#include "node/mirror/state/run_state.h"

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/types/optional.h"
#include "gtest/gtest.h"
#include "node/mirror/state/anchor.h"
#include "node/mirror/state/prefixes.h"

namespace slipstream::node {
namespace {

using Kind = Coverage::Kind;
using Ranges = std::vector<storage::ListRange>;

storage::ListRange Whole() { return storage::RangeOfPrefix("p/"); }

// A mirror after some events.
struct After {
  After(Kind kind, const std::vector<RunEvent>& events) : coverage{kind} {
    for (const RunEvent& event : events) {
      run = Next(run, event);
      coverage = Next(coverage, event);
    }
  }

  Ranges gaps() const { return GapsOf(coverage, Whole()); }

  RunState run;
  Coverage coverage;
};

TEST(RunStateTest, AFollowerHasCaughtUpOnlyWhileItsLastPassHasEnded) {
  EXPECT_EQ(PhaseOf(After(Kind::kFilled, {FollowBegan()}).run), MirrorPhase::kCatchingUp);
  EXPECT_EQ(PhaseOf(After(Kind::kFilled, {FollowBegan(), PassEnded()}).run),
            MirrorPhase::kFollowing);
  EXPECT_EQ(PhaseOf(After(Kind::kFilled, {FollowBegan(), PassEnded(), FellBehind()}).run),
            MirrorPhase::kCatchingUp);
}

TEST(RunStateTest, TheEndOfAFillIsNoAgreement) {
  const After filled(Kind::kBlank, {FillBegan(), PassEnded()});
  EXPECT_EQ(PhaseOf(filled.run), MirrorPhase::kCatchingUp);
  EXPECT_EQ(filled.gaps(), Ranges());
}

TEST(RunStateTest, AnErrorEndsAllButAStop) {
  const absl::Status error = absl::UnavailableError("no link");
  for (const RunEvent& begin : std::vector<RunEvent>{FillBegan(), MergeBegan(), FollowBegan()}) {
    const After failed(Kind::kFilled, {begin, RunEnded{error}});
    EXPECT_EQ(PhaseOf(failed.run), MirrorPhase::kConnecting);
    EXPECT_EQ(ProblemOf(failed.run), error);
  }
  const absl::Status why = absl::FailedPreconditionError("a clone");
  const After stopped(Kind::kFilled, {StopFound{why, 7}, RunEnded{error}});
  EXPECT_EQ(PhaseOf(stopped.run), MirrorPhase::kStopped);
  EXPECT_EQ(ProblemOf(stopped.run), why);
}

TEST(RunStateTest, AnOrderOrANewVerdictEndsAStop) {
  const StopFound stop{absl::FailedPreconditionError("a clone")};
  for (const RunEvent& end : std::vector<RunEvent>{OrderTaken(), FollowBegan(), FillBegan()}) {
    const After resumed(Kind::kFilled, {stop, end});
    EXPECT_NE(PhaseOf(resumed.run), MirrorPhase::kStopped);
    EXPECT_TRUE(ProblemOf(resumed.run).ok());
  }
}

TEST(RunStateTest, APrefixIsBlankUntilItIsFetchedOrTheHubHasNothingToFetch) {
  const std::vector<RunEvent> meetings = {RunEnded(),   StopFound(),   OrderTaken(),
                                          MergeBegan(), FollowBegan(), FellBehind()};
  EXPECT_EQ(After(Kind::kBlank, meetings).gaps(), Ranges{Whole()});
  EXPECT_EQ(After(Kind::kBlank, {FoundNothingToFetch()}).gaps(), Ranges());
  EXPECT_EQ(After(Kind::kBlank, {PassEnded()}).gaps(), Ranges());
}

TEST(RunStateTest, APassThatHasMissedDamageClosesNoGap) {
  const PassEnded missed{.gaps = {{"p/c", "p/d"}}, .has_missed_damage = true};
  for (const Kind kind : {Kind::kBlank, Kind::kUnfilled, Kind::kLost})
    EXPECT_EQ(After(kind, {missed}).gaps(), Ranges{Whole()});
  const PassEnded whole{.gaps = {{"p/a", "p/b"}}};
  EXPECT_EQ(After(Kind::kBlank, {whole, missed, missed}).gaps(),
            (Ranges{whole.gaps[0], missed.gaps[0]}));
}

TEST(RunStateTest, GapsThatNoPassClosesBecomeOneBeforeTheyOutgrowMemory) {
  std::vector<RunEvent> passes;
  for (std::string key = "p/"; passes.size() < 1000; key += 'a')
    passes.push_back(PassEnded{.gaps = {{key, key + '\0'}}, .has_missed_damage = true});
  EXPECT_EQ(After(Kind::kFilled, passes).gaps(), Ranges{Whole()});
}

TEST(RunStateTest, AFillIsAGapUntilAPassHasEnded) {
  EXPECT_EQ(After(Kind::kFilled, {FillBegan(), RunEnded(), StopFound()}).gaps(), Ranges{Whole()});
  const Ranges skipped = {{"p/a", "p/b"}};
  EXPECT_EQ(
      After(Kind::kUnfilled, {FollowBegan(), PassEnded{skipped}, FellBehind(), RunEnded()}).gaps(),
      skipped);
}

TEST(RunStateTest, AProcessBeginsWithWhatItsPairingSays) {
  using enum MirrorDirection;
  const auto kind_of = [](MirrorDirection direction, absl::optional<Pairing> pairing) {
    return CoverageOf(direction, pairing).kind;
  };
  EXPECT_EQ(kind_of(kDownload, absl::nullopt), Kind::kBlank);
  EXPECT_EQ(kind_of(kDownload, Pairing{.anchor = {}, .agreed_at_ms = 1}), Kind::kFilled);
  EXPECT_EQ(kind_of(kDownload, Pairing{.anchor = {}, .stage = MirrorStage::kFilling}), Kind::kLost);
  EXPECT_EQ(CoverageOf(kDownload, absl::DataLossError("damaged")).kind, Kind::kLost);
  const Anchor upload{.direction = kUpload};
  EXPECT_EQ(kind_of(kUpload, absl::nullopt), Kind::kBlank);
  EXPECT_EQ(kind_of(kUpload, Pairing{.anchor = {.direction = kDownload}}), Kind::kBlank);
  EXPECT_EQ(CoverageOf(kUpload, absl::DataLossError("damaged")).kind, Kind::kLost);
  EXPECT_EQ(kind_of(kUpload, Pairing{.anchor = upload}), Kind::kFilled);
  EXPECT_EQ(kind_of(kUpload, Pairing{.anchor = upload, .stage = MirrorStage::kFetching}),
            Kind::kUnfilled);
  EXPECT_EQ(kind_of(kUpload, Pairing{.anchor = upload, .stage = MirrorStage::kFetched}),
            Kind::kFilled);
}

}  // namespace
}  // namespace slipstream::node
