#include "tests/model/property.h"

#include <algorithm>
#include <utility>

#include "tests/model/protocol.h"

namespace slipstream::model {
namespace {

using Violation = std::optional<std::string>;

// A cluster that is still busy after so many turns of each node counts as never healing.
constexpr int kHealTurnsMax = 8;

std::string EntryInWords(const State& state, int node, int key) {
  return NodeName(node) + " has " + WriteName(state.entries(node)[key]) + " for " + KeyName(key);
}

Violation CheckMarks(const State& state) {
  for (int node = 0; node < kNodeCount; ++node) {
    for (Hlc write = 1; write <= kWritesMax; ++write) {
      if (!state.Covers(node, write) || state.Holds(node, write)) continue;
      if (state.world.given_up.Has(write)) continue;
      return EntryInWords(state, node, state.world.writes[write].key) + ", yet covers " +
             WriteName(write);
    }
  }
  return std::nullopt;
}

Violation CheckCatchUp(const State& state) {
  if (!state.world.has_short_catch_up) return std::nullopt;
  return "a catch-up has ended without a write that the peer held when it began";
}

Violation CheckToken(const State& state, Flaw flaw) {
  for (int node = 0; node < kNodeCount; ++node) {
    if (!state.ledger(node).marks.all.Covers(state.world.token)) continue;
    for (int key = 0; key < kKeyCount; ++key) {
      const Hlc seen = state.world.seen[key];
      if (state.Holds(node, seen)) continue;
      if (state.world.given_up.Has(seen) && flaw != Flaw::kTokenOfLostWrite) continue;
      return EntryInWords(state, node, key) + ", yet covers the token of a client that saw " +
             WriteName(seen);
    }
  }
  return std::nullopt;
}

Violation CheckAudit(const State& state) {
  if (state.world.has_fault) return "the audit counts a fault, though no record was damaged";
  for (int node = 0; node < kNodeCount; ++node) {
    const int peer = PeersOf(node).front();
    if (!state.ledger(node).ahead.empty() || !state.ledger(peer).ahead.empty()) continue;
    if (state.entries(node) == state.entries(peer) || state.Heads(node) != state.Heads(peer))
      continue;
    return NodeName(node) + " and " + NodeName(peer) +
           " differ, with the same heads and nothing ahead";
  }
  return std::nullopt;
}

// A node counts a peer only after it has heard its standing.
bool WouldServe(const State& state, int node, int peer, Flaw flaw) {
  const State heard = After(state, {.action = Action::kHear, .node = node, .peer = peer}, flaw);
  return heard.ledger(node).votes && heard.ledger(peer).votes &&
         !heard.links[node][peer].sighting.is_rolled_back;
}

Violation CheckQuorum(const State& state, Flaw flaw) {
  if (state.world.has_unseen_copy) return std::nullopt;
  for (Hlc write = 1; write <= kWritesMax; ++write) {
    if (!state.world.acknowledged.Has(write)) continue;
    for (int node = 0; node < kNodeCount; ++node) {
      if (state.Holds(node, write)) continue;
      for (const int peer : PeersOf(node)) {
        if (state.Holds(peer, write) || !WouldServe(state, node, peer, flaw)) continue;
        return NodeName(node) + " and " + NodeName(peer) + " both vote and lack " +
               WriteName(write) + ", which had reached QUORUM";
      }
    }
  }
  return std::nullopt;
}

// Lets `node` make the round and the catch-ups that it needs. Returns whether it needed any.
bool TakeTurn(State& state, int node, Flaw flaw) {
  bool is_busy = false;
  for (const int peer : PeersOf(node)) {
    if (!state.nodes[node].is_copied) break;
    state = After(state, {.action = Action::kHear, .node = node, .peer = peer}, flaw);
  }
  if (!state.ledger(node).votes || !state.Orphans(node).empty()) {
    state = After(state, {.action = Action::kBeginRound, .node = node}, flaw);
  }
  for (const int peer : PeersOf(node)) {
    const bool lacks = !state.ledger(node).marks.all.Covers(state.Heads(peer));
    if (!lacks && !state.links[node][peer].owes_catch_up) continue;
    state = After(state, {.action = Action::kCatchUp, .node = node, .peer = peer}, flaw);
    is_busy = true;
  }
  return is_busy;
}

// Returns the state in which the cluster comes to rest, if it does. No push or audit helps.
std::optional<State> Heal(State state, Flaw flaw) {
  for (int node = 0; node < kNodeCount; ++node) {
    if (state.IsInCatchUp(node))
      state = After(state, {.action = Action::kAbandonCatchUp, .node = node}, flaw);
    for (Hlc write = 1; write <= kWritesMax; ++write) {
      if (!state.nodes[node].life.under_way.Has(write)) continue;
      state = After(state, {.action = Action::kEndWrite, .node = node, .write = write}, flaw);
    }
  }
  for (int turn = 0; turn < kHealTurnsMax; ++turn) {
    bool is_busy = false;
    for (int node = 0; node < kNodeCount; ++node) is_busy |= TakeTurn(state, node, flaw);
    if (!is_busy) return state;
  }
  return std::nullopt;
}

// Returns the newest write of `key` that must last. Only a lost disk excuses the loss of one that
// was in a log, and nothing that of one which had reached QUORUM.
Hlc NewestOf(const State& state, int key) {
  const World& world = state.world;
  Hlc newest = 0;
  for (Hlc write = 1; write <= kWritesMax; ++write) {
    if (world.writes[write].actor == 0 || world.writes[write].key != key) continue;
    const bool is_excused = world.has_lost_disk || world.given_up.Has(write);
    if (!is_excused || world.acknowledged.Has(write)) newest = write;
  }
  for (int node = 0; node < kNodeCount; ++node) newest = std::max(newest, state.entries(node)[key]);
  return newest;
}

// Nodes that do not know the same bases are excused: README.md, "Limits".
Violation CheckSameMarks(const State& state, Flaw flaw) {
  for (int node = 0; node < kNodeCount; ++node) {
    const int peer = PeersOf(node).front();
    const Marks& own = state.ledger(node).marks;
    const Marks& theirs = state.ledger(peer).marks;
    const bool know_same_bases = own.known_bases.bits == theirs.known_bases.bits;
    if (own.all != theirs.all && (know_same_bases || flaw == Flaw::kMarksWithoutBase)) {
      return "after healing, the marks differ";
    }
    if (flaw == Flaw::kHeadsWithoutBase && state.Heads(node) != state.Heads(peer)) {
      return "after healing, the heads differ";
    }
  }
  return std::nullopt;
}

Violation CheckHeal(const State& before, Flaw flaw) {
  const std::optional<State> state = Heal(before, flaw);
  if (!state.has_value()) return "left alone, the nodes never stop making catch-ups";
  for (int node = 0; node < kNodeCount; ++node) {
    for (int key = 0; key < kKeyCount; ++key) {
      const Hlc newest = NewestOf(*state, key);
      if (state->Live(state->entries(node)[key]) == state->Live(newest)) continue;
      return "after healing, " + EntryInWords(*state, node, key) + ", not " + WriteName(newest);
    }
    if (!state->ledger(node).ahead.empty()) return "after healing, a write is still ahead";
  }
  return CheckSameMarks(*state, flaw);
}

}  // namespace

std::optional<std::string> FindViolation(const State& state, Property property, Flaw flaw) {
  switch (property) {
    case Property::kMarks:
      return CheckMarks(state);
    case Property::kCatchUp:
      return CheckCatchUp(state);
    case Property::kToken:
      return CheckToken(state, flaw);
    case Property::kAudit:
      return CheckAudit(state);
    case Property::kQuorum:
      return CheckQuorum(state, flaw);
    case Property::kHeal:
      return CheckHeal(state, flaw);
  }
  std::unreachable();
}

}  // namespace slipstream::model
