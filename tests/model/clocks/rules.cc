#include "tests/model/clocks/rules.h"

#include <algorithm>
#include <cstdint>
#include <vector>

#include "base/floor.h"
#include "tests/model/clocks/state.h"

namespace slipstream::model::clocks {
namespace {

// What the nodes of one state know and decide. Not thread-safe.
class Rules {
 public:
  Rules(const State* state, Flaw flaw) : state_(*state), flaw_(flaw) {}

  std::vector<Step> Steps() {
    if (state_.now < kLastTick) ++Add("time passes", kNobody).now;
    if (state_.cut_off != kNobody) Add("is back", state_.cut_off).cut_off = kNobody;
    Write();
    RaiseFloor();
    for (int node = 0; node < kNodeCount; ++node) {
      if (state_.cut_off == kNobody) Add("is cut off", node).cut_off = node;
      Add("gets an unset clock", node).nodes[node].clock = Clock::kUnset;
      Add("gets the right clock", node).nodes[node].clock = Clock::kRight;
      Add("gets a clock that is ahead", node).nodes[node].clock = Clock::kAhead;
      Drop(node);
      Heal(node);
    }
    return steps_;
  }

  Violation Judge() const {
    const bool is_live = state_.now < state_.expiry;
    const bool is_owed = is_live && !state_.is_excused;
    if (is_owed && (IsCollected(state_.floor) || CountValues() == 0)) return Violation::kValueLost;
    for (int node = 0; node < kNodeCount; ++node) {
      if (!is_live && IsDamaged(node)) return Violation::kRemnantCalledDamage;
      if (is_owed && IsAllWell() && !HasValue(node) && !IsDamaged(node))
        return Violation::kNotHealed;
    }
    for (int node = 0; node < kNodeCount; ++node) {
      if (is_owed && ReachesRightMajority(node) && AnswersAbsent(node))
        return Violation::kWrongAnswer;
    }
    const bool may_collect = IsAllWell() && state_.floor.earlier_hlc == 0;
    if (!is_live && may_collect && !IsCollected(NextFloor())) return Violation::kNotCollected;
    return Violation::kNone;
  }

 private:
  State& Add(const char* verb, int node) {
    return steps_.emplace_back(Step{.verb = verb, .node = node, .next = state_}).next;
  }

  uint64_t TimeOf(int node) const {
    const Clock clock = state_.nodes[node].clock;
    return clock == Clock::kUnset ? 0 : state_.now + (clock == Clock::kAhead ? kLastTick : 0);
  }
  bool Reaches(int node, int peer) const {
    return node == peer || (state_.cut_off != node && state_.cut_off != peer);
  }
  int CountInReach(int node, Clock clock) const {
    int count = 0;
    for (int peer = 0; peer < kNodeCount; ++peer)
      count += Reaches(node, peer) && state_.nodes[peer].clock == clock;
    return count;
  }
  bool ReachesRightMajority(int node) const { return CountInReach(node, Clock::kRight) >= 2; }
  bool IsAllWell() const { return CountInReach(0, Clock::kRight) == kNodeCount; }

  // Of two clocks either may be right, so it takes both peers to dispute one.
  bool IsDisputed(int node) const {
    if (state_.cut_off != kNobody) return false;
    const Clock own = state_.nodes[node].clock;
    const Clock first = state_.nodes[(node + 1) % kNodeCount].clock;
    const Clock second = state_.nodes[(node + 2) % kNodeCount].clock;
    return own < std::min(first, second) || own > std::max(first, second);
  }

  bool HasValue(int node) const { return state_.nodes[node].copy == Copy::kValue; }
  int CountValues() const { return HasValue(0) + HasValue(1) + HasValue(2); }
  bool HasExpiredAt(int node) const { return state_.expiry <= TimeOf(node); }
  bool IsCollected(const base::Floor& floor) const {
    return floor.Forgets(state_.written, state_.expiry);
  }

  bool IsDamaged(int node) const {
    if (flaw_ == Flaw::kLostValueIsNoDamage || IsDisputed(node)) return false;
    if (state_.nodes[node].clock == Clock::kUnset && flaw_ != Flaw::kUnsetClockFindsDamage)
      return false;
    return state_.nodes[node].copy == Copy::kDropped && !HasExpiredAt(node) &&
           !IsCollected(state_.floor);
  }

  bool AnswersAbsent(int node) const {
    if ((IsDisputed(node) && flaw_ != Flaw::kDisputedClockReads) || IsDamaged(node)) return false;
    return !HasValue(node) || HasExpiredAt(node);
  }

  void Write() {
    if (!IsAllWell() || state_.last_hlc == kLastHlc) return;
    State& next = Add("the key is written", kNobody);
    next.nodes = {};
    next.written = ++next.last_hlc;
    next.expiry = state_.now + 1;
    next.is_excused = false;
  }

  void Drop(int node) {
    if (!HasValue(node) || !HasExpiredAt(node)) return;
    if (IsDisputed(node) && flaw_ != Flaw::kDisputedClockDrops) return;
    State& next = Add("drops the value", node);
    next.nodes[node].copy = Copy::kDropped;
    if (CountValues() == 1 && !ReachesRightMajority(node)) next.is_excused = true;
  }

  void Heal(int node) {
    if (!IsDamaged(node)) return;
    for (int peer = 0; peer < kNodeCount; ++peer) {
      if (!Reaches(node, peer) || !HasValue(peer)) continue;
      Add("fetches the value", node).nodes[node].copy = Copy::kValue;
      return;
    }
    if (state_.cut_off == kNobody || flaw_ == Flaw::kGivesUpUnasked)
      Add("gives the value up", node).nodes[node].copy = Copy::kGivenUp;
  }

  // As FloorKeeper::TakePermitted.
  base::Floor NextFloor() const {
    const auto [least, greatest] = std::minmax({TimeOf(0), TimeOf(1), TimeOf(2)});
    const base::Floor permitted{
        .hlc = state_.last_hlc + 1,
        .expiry_horizon_ms = flaw_ == Flaw::kHorizonOfOneClock ? greatest : least};
    base::Floor floor = state_.floor;
    if (floor.expiry_horizon_ms <= permitted.expiry_horizon_ms ||
        flaw_ == Flaw::kHorizonNeverFalls) {
      floor.Add(permitted);
    } else if (floor.earlier_hlc == 0 && flaw_ != Flaw::kFloorWaitsForItsHorizon) {
      floor.Restart(permitted);
    }
    return floor;
  }

  void RaiseFloor() {
    if (state_.cut_off != kNobody || state_.last_hlc == kLastHlc) return;
    State& next = Add("the floor rises", kNobody);
    next.floor = NextFloor();
    ++next.last_hlc;
    if (CountInReach(0, Clock::kAhead) == kNodeCount) next.is_excused = true;
  }

  const State& state_;
  const Flaw flaw_;
  std::vector<Step> steps_;
};

}  // namespace

std::vector<Step> StepsFrom(const State& state, Flaw flaw) { return Rules(&state, flaw).Steps(); }

Violation Judge(const State& state, Flaw flaw) { return Rules(&state, flaw).Judge(); }

}  // namespace slipstream::model::clocks
