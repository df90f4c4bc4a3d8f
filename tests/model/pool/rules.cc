#include "tests/model/pool/rules.h"

#include <vector>

#include "tests/model/pool/state.h"

namespace slipstream::model::pool {

namespace {

template <typename Predicate>
NodeSet Those(const State& state, Predicate predicate) {
  NodeSet set = 0;
  for (int node = 0; node < kNodeCount; ++node) {
    if (predicate(state.nodes[node])) set |= Only(node);
  }
  return set;
}

bool IsStale(const Node& node) { return node.is_stale; }
bool HasKey(const Node& node) { return node.copy == Copy::kSynced; }

// Lists the steps of one node. Not thread-safe; owned by StepsFrom.
class Stepper {
 public:
  Stepper(const State* state, const Scenario* scenario, int node, std::vector<Step>* steps)
      : state_(*state),
        scenario_(*scenario),
        node_(node),
        own_(state->nodes[node]),
        steps_(*steps) {}

  void AddAll() {
    BeginPooling();
    BeginUniting();
    for (int peer = 0; peer < kNodeCount; ++peer) {
      Fetch(peer);
      RepairFully(peer);
    }
    EndPass();
    Fail();
  }

 private:
  bool Has(Flaw flaw) const { return scenario_.flaw == flaw; }

  // Adds a step that leaves the node as `own`, and returns the state after it.
  State& Add(const char* verb, NodeSet peers, const Node& own) {
    steps_.push_back({.verb = verb, .node = node_, .peers = peers, .next = state_});
    State& next = steps_.back().next;
    next.nodes[node_] = own;
    if ((Those(next, HasKey) & kVoters) == 0) next.has_left_voters = true;
    return next;
  }

  // A pass may begin again at any time, as it does in a new epoch.
  void BeginPass(NodeSet sources) {
    Node own = own_;
    own.pass = {.has_begun = true, .unread = static_cast<NodeSet>(sources & ~Only(node_))};
    Add("begins a pass over", own.pass.unread, own);
  }

  void BeginPooling() {
    if (node_ != kNonVoter && (Those(state_, IsStale) & kVoters) == kVoters) BeginPass(kVoters);
  }

  void BeginUniting() {
    if (own_.is_stale || !own_.is_pooled) return;
    for (int peer = 0; peer < kNodeCount; ++peer) {
      const Node& theirs = state_.nodes[peer];
      const bool stands_for_all = (!theirs.is_stale || Has(Flaw::kFlagEndsByStaleMember)) &&
                                  (!theirs.is_pooled || Has(Flaw::kFlagEndsByFlaggedMember));
      if (peer == node_ || !stands_for_all) continue;
      BeginPass(Only(peer));
      // Two unread members show a pass over all, so the third has been read.
      const bool was_read = own_.pass.unread == (kMembers & ~Only(node_) & ~Only(peer));
      if (was_read && Has(Flaw::kFlagEndsByEarlierFetch)) BeginPass(0);
    }
    BeginPass(Has(Flaw::kFlagEndsWithoutNonVoter) ? kVoters : kMembers);
    if (Has(Flaw::kFlagEndsWithoutFetch) && Those(state_, IsStale) == 0) BeginPass(0);
  }

  void Fetch(int peer) {
    if ((own_.pass.unread & Only(peer)) == 0) return;
    const Node& theirs = state_.nodes[peer];
    if (theirs.is_stale && !own_.is_stale && !Has(Flaw::kFlagEndsByStaleMember)) return;
    Node own = own_;
    own.pass.unread &= ~Only(peer);
    if (own.copy == Copy::kNone && theirs.copy != Copy::kNone) {
      // A stale node that loses records stays stale, which the fault of damage covers.
      own.copy = own.is_stale ? Copy::kSynced : Copy::kUnsynced;
    }
    Add("fetches from", Only(peer), own);
  }

  void EndPass() {
    if (!own_.pass.has_begun || own_.pass.unread != 0) return;
    Node own{.copy = own_.copy, .is_stale = false};
    if (own_.is_stale) {
      own.is_pooled = !Has(Flaw::kPoolingSetsNoFlag);
      State& next = Add("ends pooling", 0, own);
      if (!HasKey(own) && !next.has_left_voters) next.violation = Violation::kPoolMissesKey;
    } else {
      if (own.copy == Copy::kUnsynced && !Has(Flaw::kFlagEndsBeforeSync)) own.copy = Copy::kSynced;
      Add("ends its flag", 0, own);
    }
  }

  void RepairFully(int peer) {
    const Node& theirs = state_.nodes[peer];
    if (!own_.is_stale || theirs.is_stale) return;
    const bool inherits = theirs.is_pooled && !Has(Flaw::kFlagNotInherited);
    const bool discards = !theirs.is_pooled || Has(Flaw::kDiscardsDespiteFlag);
    Node own{.copy = own_.copy, .is_stale = false, .is_pooled = own_.is_pooled || inherits};
    if (discards) own.copy = Copy::kNone;
    if (theirs.copy != Copy::kNone) own.copy = Copy::kSynced;
    State& next = Add("makes a full repair from", Only(peer), own);
    if (HasKey(own_) && !HasKey(own)) next.violation = Violation::kKeyDiscarded;
  }

  void Fail() {
    const Copy kept = HasKey(own_) ? Copy::kSynced : Copy::kNone;
    const bool is_pooled = own_.is_pooled && !Has(Flaw::kFlagNotOnDisk);
    Restart("crashes", {.copy = kept, .is_stale = own_.is_stale, .is_pooled = is_pooled});
    Lose("loses another key", {.copy = kept, .is_pooled = is_pooled});
    if (!own_.is_stale) {
      // A snapshot lacks the flag. That of a flagged node has no floor, so it makes a stale node.
      const bool is_stale = own_.is_pooled && !Has(Flaw::kSnapshotKeepsFloor);
      Lose("is restored from its snapshot", {.copy = kept, .is_stale = is_stale});
    }
    if (Those(state_, HasKey) == Only(node_)) return;
    Lose("loses the key", {.is_pooled = is_pooled});
    Lose("is wiped", {});
  }

  // Heartbeats may be late, so only a fetch that is yet to come is sure to show the new actor.
  State& Restart(const char* verb, const Node& own) {
    State& next = Add(verb, 0, own);
    for (Node& reader : next.nodes) {
      if (reader.is_stale && IsAwaitedBy(reader) && !Has(Flaw::kPoolingIgnoresActors))
        reader.pass = {};
    }
    return next;
  }

  // The node is ready again only in a new epoch, and a reader begins again when it enters that.
  void Lose(const char* verb, const Node& own) {
    for (Node& reader : Restart(verb, own).nodes) {
      if (!reader.is_stale && IsAwaitedBy(reader) && !Has(Flaw::kFlagEndsDespiteLoss))
        reader.pass = {};
    }
  }

  bool IsAwaitedBy(const Node& reader) const { return (reader.pass.unread & Only(node_)) != 0; }

  const State& state_;
  const Scenario& scenario_;
  const int node_;
  const Node& own_;
  std::vector<Step>& steps_;
};

}  // namespace

State FirstState(const Scenario& scenario) {
  State state{.has_left_voters = scenario.holder == kNonVoter};
  state.nodes[scenario.holder].copy = Copy::kSynced;
  return state;
}

std::vector<Step> StepsFrom(const State& state, const Scenario& scenario) {
  std::vector<Step> steps;
  for (int node = 0; node < kNodeCount; ++node) Stepper(&state, &scenario, node, &steps).AddAll();
  return steps;
}

}  // namespace slipstream::model::pool
