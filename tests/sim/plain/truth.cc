#include "tests/sim/plain/truth.h"

namespace slipstream::sim::plain {
namespace {

// With the default interval, a silent member counts as reachable for about 8 s. A node that knows
// itself behind waits 5 s more for a call from it.
constexpr absl::Duration kSilenceTime = absl::Seconds(15);

}  // namespace

Truth::Truth(const Scheduler* scheduler, size_t node_count, size_t voter_count)
    : scheduler_(*scheduler),
      all_((1U << node_count) - 1),
      voters_((1U << voter_count) - 1),
      struck_(all_),
      machines_(node_count) {}

void Truth::Strike(size_t node, Harm harm) {
  struck_.set(node);
  machines_[node].harm = harm;
  for (size_t other = 0; other < machines_.size(); ++other)
    machines_[other].links[node].is_soft = !struck_[other] && IsMajority(unstruck());
}

void Truth::NoteCut(Nodes side) {
  for (size_t node = 0; node < machines_.size(); ++node) machines_[node].side = side[node] ? 1 : 0;
  Review(absl::nullopt);
}

void Truth::NoteAllCut() {
  for (size_t node = 0; node < machines_.size(); ++node) machines_[node].side = node;
  Review(absl::nullopt);
}

void Truth::NoteRunning(size_t node, bool runs) {
  machines_[node].runs_since = runs ? scheduler_.now() : absl::InfiniteFuture();
  Review(node);
}

void Truth::NoteRest() {
  struck_.reset();
  for (Machine& machine : machines_) {
    machine.harm = Harm::kNone;
    machine.may_be_behind = false;
    for (Link& link : machine.links) link.is_soft = false;
  }
}

void Truth::Review(absl::optional<size_t> returned) {
  const absl::Time now = scheduler_.now();
  for (size_t node = 0; node < machines_.size(); ++node) {
    Machine& machine = machines_[node];
    const Nodes before = machine.reached;
    for (size_t other = 0; other < machines_.size(); ++other) {
      machine.reached[other] = runs(node) && runs(other) && machine.side == machines_[other].side;
      if (machine.reached[other] == before[other]) continue;
      if (!machine.reached[other]) {
        machine.links[other] = {};
      } else if (node == returned) {
        // It knows that it has been away, so it has to ask before it answers.
        machine.links[other] = {.known_since = absl::InfinitePast()};
        machine.may_be_behind = true;
      } else {
        machine.links[other] = {.known_since = now + kNewsTime, .is_soft = IsMajority(before)};
        machine.may_be_behind = true;
      }
    }
    if (machine.reached.count() != 1) {
      machine.alone_since = absl::InfiniteFuture();
    } else if (before.count() != 1) {
      machine.alone_since = machine.may_be_behind ? now + kSilenceTime : now;
    }
  }
}

bool Truth::MustSee(const Visit& visit, Nodes holders) const {
  // A node that has lost its copy knows that, and must not answer without one.
  if (holders[visit.node]) return true;
  for (size_t holder = 0; holder < machines_.size(); ++holder) {
    if (holders[holder] && MustAsk(visit, holder)) return true;
  }
  return false;
}

bool Truth::MustAsk(const Visit& visit, size_t holder) const {
  const Link& link = machines_[visit.node].links[holder];
  // A node that is cut off misses what was written since the cut.
  if (link.known_since > visit.begin) return false;
  // What only a non-voter has is on its way. A node that has lost records does not vote.
  const Harm harm = machines_[holder].harm;
  if (!voters_[holder] || harm == Harm::kBadDisk || harm == Harm::kLostDisk) return false;
  // No backlog of these runs is fetched in the time for which a soft debt waits.
  return !link.is_soft || (!visit.is_range && harm != Harm::kSlow);
}

bool Truth::MustPut(const Visit& visit) const {
  const Machine& machine = machines_[visit.node];
  return machine.runs_since <= visit.begin && machine.harm != Harm::kBadDisk;
}

bool Truth::MustServeAlone(const Visit& visit) const {
  const Machine& machine = machines_[visit.node];
  return machine.alone_since <= visit.begin && machine.harm == Harm::kNone;
}

bool Truth::MustServeInMajority(const Visit& visit) const {
  return !struck_[visit.node] && IsMajority(unstruck());
}

}  // namespace slipstream::sim::plain
