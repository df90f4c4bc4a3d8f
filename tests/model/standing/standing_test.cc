// Takes gossip::ClockStanding through every history of a few events, and holds what it believes
// against the true error of the clock. The promises: docs/internals/conditions.md.
#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "gossip/clock_check.h"
#include "gossip/clock_standing.h"
#include "gtest/gtest.h"

namespace slipstream::gossip {
namespace {

using Trust = ClockStanding::Trust;

constexpr int kDepth = 6;
constexpr size_t kPeerCount = 2;

// Two of the other voters can be reached at times. The rest never answer.
struct Cluster {
  size_t voter_count = 2;  // Without the node.
  bool is_voter = true;
  std::array<int, kPeerCount> peer_error_hours = {};
  bool has_trusted_peers = false;  // Those whose clocks are right know that.
};

enum class Event {
  kStepAhead,
  kStepBack,
  kSuspend,
  kWakeAhead,  // A suspend, after which the clock is an hour further than it should be.
  kPause,      // The machine loses an hour on all its clocks.
  kSendToFirst,
  kFirstAnswers,
  kExchangeWithSecond,
  kFirstRefuses,
  kSecondIsSilent,
  kFirstShowsVersion,
  kTimePasses,
};
constexpr std::array kEventNames = {
    "step ahead", "step back",   "suspend",           "wake ahead",
    "pause",      "send to 0",   "0 answers",         "exchange with 1",
    "0 refuses",  "1 is silent", "0 shows a version", "2 s pass"};

// The node's belief, and the truth.
class World {
 public:
  World(const Cluster& cluster, int error_hours) : cluster_(cluster), error_hours_(error_hours) {
    Judge();
  }

  bool IsPossible(Event event) const {
    if (event == Event::kStepAhead || event == Event::kWakeAhead) return error_hours_ < 1;
    if (event == Event::kStepBack || event == Event::kPause) return error_hours_ > -1;
    if (event == Event::kSendToFirst) return !sent_.has_value();
    if (event == Event::kFirstAnswers) return sent_.has_value();
    if (event == Event::kFirstRefuses) return reachable_[0];
    if (event == Event::kSecondIsSilent) return reachable_[1];
    if (event == Event::kFirstShowsVersion) return reachable_[0] && error_hours_ < 0;
    return event == Event::kSuspend || event == Event::kExchangeWithSecond || clock_.is_awaited();
  }

  // Returns the promise that the event breaks; empty if there is none.
  std::string Take(Event event) {
    const World before = *this;
    is_fresh_witness_ = false;
    Apply(event);
    Judge();
    const bool is_step = event == Event::kStepAhead || event == Event::kStepBack;
    const bool was_wrong = before.clock_.trust() == Trust::kWrong;
    const bool is_wrong = clock_.trust() == Trust::kWrong;
    if (!is_blind_ && error_hours_ != 0 && clock_.trust() == Trust::kTrusted)
      return "a wrong clock is trusted";
    if (!is_blind_ && error_hours_ == 0 && is_wrong) return "a right clock is called wrong";
    const bool was_cut_off = is_unwitnessed_ && has_met_silence_ && !ReachesMajority();
    if (was_cut_off && is_wrong) return "a step is held against a clock whose peers were silent";
    if (was_wrong && !is_wrong && !is_step && !is_blind_ && !was_cut_off)
      return "a wrong clock is forgiven";
    if (was_wrong && !is_wrong && was_cut_off) NoteDoubt();
    is_unwitnessed_ = is_unwitnessed_ && is_wrong;
    if (is_step && !was_wrong && !before.ReachesMajority() && is_wrong)
      return "a step is held against a clock that nobody can judge";
    if (is_step && before.clock_.trust() == Trust::kTrusted && before.ReachesMajority() &&
        !is_wrong)
      return "a step of a trusted clock goes unpunished";
    const bool is_only_peer = reachable_[0] != reachable_[1];
    if (is_fresh_witness_ && is_only_peer && !is_wrong && !was_wrong &&
        (error_hours_ < 0 || !is_blind_))
      return "a wrong clock is used beside a trusted one";
    if (clock_.trust() == Trust::kUnproven && clock_.is_awaited() == (now_ > doubted_at_))
      return "calls do not wait exactly as long as they should";
    return HealedCopy().HasRightVerdict() ? "" : "a majority does not settle it";
  }

  // Returns the world in which all peers have answered.
  World HealedCopy() const {
    World healed = *this;
    healed.sent_.reset();
    for (size_t peer = 0; peer < kPeerCount; ++peer) healed.Answer(peer, healed.Send(peer));
    healed.Judge();
    healed.is_blind_ = healed.is_blind_ && !healed.HasVerdict();
    return healed;
  }

 private:
  struct Exchange {
    uint64_t era = 0;
    ClockStanding::Comparison comparison;
  };

  static std::string EndpointOf(size_t peer) { return peer == 0 ? "0" : "1"; }

  void Apply(Event event) {
    switch (event) {
      case Event::kStepAhead:
        return Step(1);
      case Event::kStepBack:
        return Step(-1);
      case Event::kWakeAhead:
        ++error_hours_;
        is_blind_ = is_blind_ || clock_.trust() == Trust::kWrong;
        [[fallthrough]];
      case Event::kSuspend:
        clock_.OnSuspend();
        return NoteDoubt();
      case Event::kPause:
        --error_hours_;
        is_blind_ = true;
        return;
      case Event::kSendToFirst:
        sent_ = Send(0);
        return;
      case Event::kFirstAnswers:
        return Answer(0, *std::exchange(sent_, absl::nullopt));
      case Event::kExchangeWithSecond:
        return Answer(1, Send(1));
      case Event::kFirstRefuses:
        return Fail(0);
      case Event::kSecondIsSilent:
        clock_.OnSilence();
        has_met_silence_ = true;
        return Fail(1);
      case Event::kFirstShowsVersion:
        return ShowVersion();
      case Event::kTimePasses:
        now_ += absl::Milliseconds(1500);
        return;
    }
  }

  void Step(int hours) {
    error_hours_ += hours;
    const bool was_wrong = clock_.trust() == Trust::kWrong;
    clock_.OnStep(absl::Hours(hours));
    has_met_silence_ = false;
    if (!was_wrong) is_unwitnessed_ = true;
    if (!was_wrong && clock_.trust() != Trust::kWrong) NoteDoubt();
  }

  // It is news if the peer's clock has agreed at the last comparison.
  void ShowVersion() {
    const bool is_news = clock_.AheadOf(EndpointOf(0)) <= absl::ZeroDuration() &&
                         clock_.AheadOf(EndpointOf(0)).has_value();
    clock_.OnFutureVersion(EndpointOf(0));
    if (is_news) NoteDoubt();
  }

  void NoteDoubt() {
    doubted_at_ = now_;
    has_met_silence_ = false;
    is_blind_ = is_blind_ && clock_.trust() == Trust::kWrong;
  }

  Exchange Send(size_t peer) const {
    const int ahead_hours = cluster_.peer_error_hours[peer] - error_hours_;
    return {clock_.era(),
            {absl::Hours(ahead_hours), ahead_hours > 0,
             cluster_.has_trusted_peers && cluster_.peer_error_hours[peer] == 0}};
  }

  void Answer(size_t peer, const Exchange& exchange) {
    reachable_[peer] = true;
    if (exchange.era == clock_.era() && exchange.comparison.ahead != absl::ZeroDuration())
      is_unwitnessed_ = false;
    const bool is_current = exchange.era == clock_.era();
    const uint64_t era = clock_.era();
    clock_.OnCompared(EndpointOf(peer), exchange.era, exchange.comparison);
    if (clock_.era() != era) NoteDoubt();
    // What it has missed since the exchange began is still unknown to it.
    is_fresh_witness_ = is_current && exchange.comparison.is_trusted && error_hours_ != 0 &&
                        exchange.comparison.ahead == absl::Hours(-error_hours_);
  }

  void Fail(size_t peer) {
    reachable_[peer] = false;
    clock_.Forget(EndpointOf(peer));
  }

  void Judge() {
    Jury jury{.voter_count = cluster_.voter_count, .is_voter = cluster_.is_voter};
    for (size_t peer = 0; peer < kPeerCount; ++peer) {
      if (reachable_[peer]) jury.reachable.push_back(EndpointOf(peer));
    }
    clock_.Judge(jury, now_);
  }

  bool ReachesMajority() const {
    const size_t count = 1 + (reachable_[0] ? 1 : 0) + (reachable_[1] ? 1 : 0);
    return cluster_.is_voter && 2 * count > cluster_.voter_count + 1;
  }

  // Beside a wrong peer, this node's clock may be the median, and then nobody can tell.
  bool HasVerdict() const {
    return cluster_.peer_error_hours[1] == 0 || error_hours_ < 0 ||
           (error_hours_ == 0 && cluster_.voter_count == 2);
  }
  bool HasRightVerdict() const {
    return !HasVerdict() || clock_.trust() == (error_hours_ == 0 ? Trust::kTrusted : Trust::kWrong);
  }

  Cluster cluster_;
  int error_hours_;
  ClockStanding clock_{kClockSkewMax};
  // The clock has changed without a sign, and the node has had no reason to doubt it since.
  bool is_blind_ = false;
  bool is_unwitnessed_ = false;  // No peer has disagreed since the step that made the clock wrong.
  bool has_met_silence_ = false;
  bool is_fresh_witness_ = false;  // A trusted peer has just shown the clock's error.
  std::array<bool, kPeerCount> reachable_ = {};
  absl::optional<Exchange> sent_;
  absl::Time now_ = absl::UnixEpoch();
  absl::Time doubted_at_ = now_;
};

// Returns the first history that breaks a promise; empty if there is none.
std::string Explore(const World& world, int depth) {
  for (size_t index = 0; depth > 0 && index < kEventNames.size(); ++index) {
    const auto event = static_cast<Event>(index);
    if (!world.IsPossible(event)) continue;
    World next = world;
    std::string broken = next.Take(event);
    if (broken.empty()) broken = Explore(next, depth - 1);
    if (!broken.empty()) return absl::StrCat(kEventNames[index], "; ", broken);
  }
  return "";
}

void ExpectPromisesKept(const Cluster& cluster) {
  for (const int error_hours : {0, 1}) {
    const World booted(cluster, error_hours);
    ASSERT_EQ(Explore(booted, kDepth), "") << "booted " << error_hours << " h ahead";
    ASSERT_EQ(Explore(booted.HealedCopy(), kDepth), "") << "judged " << error_hours << " h ahead";
  }
}

TEST(ClockStandingModelTest, HoldsAmongThreeVoters) { ExpectPromisesKept({}); }

TEST(ClockStandingModelTest, HoldsAmongFiveVotersOfWhichTwoAreAway) {
  ExpectPromisesKept({.voter_count = 4});
}

TEST(ClockStandingModelTest, HoldsBesideAVoterWhoseClockIsWrong) {
  ExpectPromisesKept({.peer_error_hours = {0, 9}});
}

TEST(ClockStandingModelTest, HoldsAmongFiveVotersOfWhichAnotherHasTheSameWrongTime) {
  ExpectPromisesKept({.voter_count = 4, .peer_error_hours = {0, 1}});
}

TEST(ClockStandingModelTest, HoldsBesideVotersThatTrustTheirClocks) {
  ExpectPromisesKept({.has_trusted_peers = true});
  ExpectPromisesKept({.peer_error_hours = {0, 9}, .has_trusted_peers = true});
}

TEST(ClockStandingModelTest, HoldsForANonVoter) { ExpectPromisesKept({.is_voter = false}); }

}  // namespace
}  // namespace slipstream::gossip
