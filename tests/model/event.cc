#include "tests/model/event.h"

#include <algorithm>
#include <utility>

namespace slipstream::model {
namespace {

using enum Action;

// A write takes any free HLC above all that its node has seen, so clocks are as skewed as can be.
void AddWrites(const State& state, int node, std::vector<Event>& events) {
  const World& world = state.world;
  const Node& own = state.nodes[node];
  Hlc clock = std::max(own.directory.entries[0], own.directory.entries[1]);
  Hlc hlc_max = world.budget.writes;
  for (Hlc write = 1; write <= kWritesMax; ++write) {
    if (own.life.under_way.Has(write))
      events.push_back({.action = kEndWrite, .node = node, .write = write});
    if (world.writes[write].actor == 0) continue;
    ++hlc_max;
    if (world.writes[write].actor == own.directory.actor) clock = std::max(clock, write);
  }
  for (Hlc write = clock + 1; write <= hlc_max; ++write) {
    if (world.writes[write].actor != 0) continue;
    // Keys are interchangeable, so that of w1 is called x.
    for (int key = 0; key < (write == 1 ? 1 : kKeyCount); ++key) {
      for (const Action action : {kWrite, kBeginWrite}) {
        if (action == kBeginWrite && world.budget.slow_writes == 0) continue;
        Event event{.action = action, .node = node, .key = key, .write = write};
        events.push_back(event);
        event.is_delete = true;
        if (world.budget.deletes > 0) events.push_back(event);
      }
    }
  }
}

void AddPushes(const State& state, Flaw flaw, int node, std::vector<Event>& events) {
  for (Hlc write = 1; write <= kWritesMax; ++write) {
    if (!state.world.pushes.Has(write) || state.nodes[node].written.Has(write)) continue;
    events.push_back({.action = kPush, .node = node, .write = write});
    // By the rules, a push that is held back is as good as lost.
    if (flaw == Flaw::kMarkBeforeRecords)
      events.push_back({.action = kHoldBack, .node = node, .write = write});
  }
}

// Catch-ups and audits begin at any time, which includes the times at which real ones do.
void AddCalls(const State& state, int node, int peer, std::vector<Event>& events) {
  const auto add = [&](Action action, int key = 0) {
    events.push_back({.action = action, .node = node, .peer = peer, .key = key});
  };
  if (state.nodes[node].is_copied || state.nodes[peer].is_copied) add(kHear);
  for (int key = 0; key < kKeyCount; ++key) {
    const Hlc own = state.entries(node)[key];
    const Hlc theirs = state.entries(peer)[key];
    if (own < theirs && state.Live(own) != state.Live(theirs)) add(kHandOver, key);
  }
  if (!state.IsInCatchUp(node)) {
    add(kCatchUp);
    if (state.world.budget.slow_catch_ups > 0) add(kBeginCatchUp);
  }
}

// Keys are listed in any order, so the sample is any set of them.
void AddCatchUpSteps(const State& state, Flaw flaw, int node, int peer,
                     std::vector<Event>& events) {
  if (!state.links[node][peer].is_source) return;
  const auto add = [&](Action action, int key = 0) {
    events.push_back({.action = action, .node = node, .peer = peer, .key = key});
  };
  const CatchUp& catch_up = state.nodes[node].life.catch_up;
  const bool may_list = catch_up.uncompared_keys.empty() || flaw == Flaw::kClosingBeforeDescent;
  for (int key = 0; key < kKeyCount; ++key) {
    if (catch_up.unlisted_keys.Has(key) && may_list) add(kList, key);
    if (catch_up.uncompared_keys.Has(key)) add(kCompare, key);
    if (catch_up.wanted[key] != 0) add(kFetch, key);
  }
  if (state.world.budget.descents > 0 && !catch_up.descends) add(kDescend);
  add(kAbandonCatchUp);
}

void AddSnapshots(const State& state, int node, std::vector<Event>& events) {
  if (state.world.budget.restores == 0 || state.world.snapshot.is_complete) return;
  for (const int peer : PeersOf(node)) {
    if (state.nodes[peer].life.takes_snapshot) return;
  }
  const bool has_begun = state.nodes[node].life.takes_snapshot;
  events.push_back({.action = has_begun ? kEndSnapshot : kBeginSnapshot, .node = node});
}

bool MayRestore(const World& world, Flaw flaw) {
  for (const Hlc entry : world.snapshot.entries) {
    if (world.given_up.Has(entry) && flaw != Flaw::kSnapshotOfLostWrite) return false;
  }
  return world.snapshot.is_complete;
}

void AddLocalEvents(const State& state, Flaw flaw, int node, std::vector<Event>& events) {
  const auto add = [&](Action action, int key = 0) {
    events.push_back({.action = action, .node = node, .key = key});
  };
  const Budget& budget = state.world.budget;
  const Node& own = state.nodes[node];
  const auto [left, right] = PeersOf(node);
  const bool is_idle = own.life.under_way.empty();
  if (budget.reads > 0) add(kRead);
  if (!own.life.ledger.votes || !state.Orphans(node).empty()) add(kBeginRound);
  if (budget.saves > 0) add(kSave);
  if (budget.restarts > 0 && is_idle) add(kRestart);
  if (budget.restarts > 0) add(kCrash);
  for (int key = 0; key < kKeyCount && flaw == Flaw::kTombstonesExpire; ++key) {
    if (state.world.writes[state.entries(node)[key]].is_delete) add(kExpire, key);
  }
  // One disk is lost at a time.
  if (!state.ledger(left).votes || !state.ledger(right).votes) return;
  if (budget.wipes > 0) add(kWipe);
  if (MayRestore(state.world, flaw)) add(kRestore);
  if (budget.old_copies == 0 || state.nodes[left].is_copied || state.nodes[right].is_copied) return;
  if (own.is_copied) {
    add(kPutCopyBack);
  } else if (is_idle || flaw == Flaw::kCopyDuringWrite) {
    add(kCopy);
  }
}

}  // namespace

std::vector<Event> PossibleEvents(const State& state, Flaw flaw) {
  std::vector<Event> events;
  for (int node = 0; node < kNodeCount; ++node) {
    AddWrites(state, node, events);
    AddPushes(state, flaw, node, events);
    for (const int peer : PeersOf(node)) {
      AddCalls(state, node, peer, events);
      AddCatchUpSteps(state, flaw, node, peer, events);
    }
    AddSnapshots(state, node, events);
    AddLocalEvents(state, flaw, node, events);
  }
  return events;
}

std::string InWords(const Event& event) {
  const std::string node = NodeName(event.node);
  const std::string peer = NodeName(event.peer);
  const std::string key = KeyName(event.key);
  const std::string write = WriteName(event.write);
  const std::string what = write + (event.is_delete ? ", a delete of " : ", a put of ") + key;
  switch (event.action) {
    case kWrite:
      return node + " writes " + what;
    case kBeginWrite:
      return node + " begins " + what;
    case kEndWrite:
      return node + " ends " + write;
    case kRead:
      return "the client reads both keys at " + node + " and keeps the token";
    case kPush:
      return node + " gets the push of " + write;
    case kHoldBack:
      return node + " gets the push of " + write + " and holds the record back";
    case kCatchUp:
      return node + " makes a catch-up from " + peer;
    case kBeginCatchUp:
      return node + " begins a catch-up from " + peer;
    case kList:
      return node + " gets the page for " + key + " from " + peer;
    case kDescend:
      return node + " stops listing and descends the trees";
    case kCompare:
      return node + " compares " + key + " with " + peer;
    case kFetch:
      return node + " fetches " + key + " from " + peer;
    case kAbandonCatchUp:
      return node + " abandons its catch-up";
    case kHandOver:
      return peer + " hands " + key + " over to " + node;
    case kExpire:
      return node + " drops the tombstone of " + key;
    case kBeginRound:
      return node + " begins a round";
    case kHear:
      return node + " hears the standing of " + peer;
    case kSave:
      return node + " saves its marks";
    case kRestart:
      return node + " stops and starts again";
    case kCrash:
      return node + " crashes and starts again";
    case kWipe:
      return node + " loses its disk and starts empty";
    case kCopy:
      return "the directory of " + node + " is copied";
    case kPutCopyBack:
      return node + " starts from the old copy";
    case kBeginSnapshot:
      return node + " begins a snapshot";
    case kEndSnapshot:
      return node + " ends the snapshot";
    case kRestore:
      return node + " is restored from the snapshot";
  }
  std::unreachable();
}

std::string NodeName(int node) { return {"ABC"[node]}; }
std::string KeyName(int key) { return {"xy"[key]}; }
std::string WriteName(Hlc write) { return write == 0 ? "nothing" : "w" + std::to_string(write); }

}  // namespace slipstream::model
