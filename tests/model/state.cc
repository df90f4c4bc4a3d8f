#include "tests/model/state.h"

#include <algorithm>
#include <cstring>
#include <type_traits>

namespace slipstream::model {
namespace {

// The finalizer of SplitMix64.
uint64_t Mix(uint64_t hash, uint64_t word) {
  hash = (hash ^ word) + 0x9e3779b97f4a7c15;
  hash = (hash ^ hash >> 30) * 0xbf58476d1ce4e5b9;
  hash = (hash ^ hash >> 27) * 0x94d049bb133111eb;
  return hash ^ hash >> 31;
}

template <typename T>
uint64_t Hash(uint64_t hash, const T& value) {
  static_assert(std::has_unique_object_representations_v<T>);
  std::array<uint64_t, (sizeof(T) + 7) / 8> words{};
  std::memcpy(words.data(), &value, sizeof(T));
  for (const uint64_t word : words) hash = Mix(hash, word);
  return hash;
}

}  // namespace

bool Token::Covers(const Token& other) const {
  for (Actor actor = 1; actor <= kWritesMax; ++actor) {
    if (of[actor] < other.of[actor]) return false;
  }
  return true;
}

void Token::Add(const Token& other) {
  for (Actor actor = 1; actor <= kWritesMax; ++actor) Raise(actor, other.of[actor]);
}

void Token::Raise(Actor actor, Hlc hlc) { of[actor] = std::max(of[actor], hlc); }

void Token::RemoveCovered(const Token& other) {
  for (Actor actor = 1; actor <= kWritesMax; ++actor) {
    if (of[actor] <= other.of[actor]) of[actor] = 0;
  }
}

bool State::Holds(int node, Hlc write) const {
  return entries(node)[world.writes[write].key] >= write;
}

bool State::Covers(int node, Hlc write) const {
  return ledger(node).marks.all.of[world.writes[write].actor] >= write;
}

Token State::BasesOf(int node, const Token& token) const {
  Token bases;
  Token before;
  do {
    before = bases;
    for (Actor actor = 1; actor <= kWritesMax; ++actor) {
      if (token.of[actor] == 0 && bases.of[actor] == 0) continue;
      if (ledger(node).marks.known_bases.Has(actor)) bases.Add(world.bases[actor]);
    }
  } while (bases != before);
  return bases;
}

Token State::Heads(int node) const {
  Token heads = ledger(node).marks.all;
  heads.RemoveCovered(BasesOf(node, heads));
  return heads;
}

bool State::Runs(Actor actor) const {
  return std::any_of(nodes.begin(), nodes.end(),
                     [actor](const Node& node) { return node.directory.actor == actor; });
}

Token State::Orphans(int node) const {
  Token orphans = ledger(node).ahead;
  for (const Node& each : nodes) orphans.of[each.directory.actor] = 0;
  return orphans;
}

bool State::IsInCatchUp(int node) const {
  return std::any_of(links[node].begin(), links[node].end(),
                     [](const Link& link) { return link.is_source; });
}

bool State::IsInRound(int node) const {
  return std::any_of(links[node].begin(), links[node].end(),
                     [](const Link& link) { return link.owes_catch_up; });
}

uint64_t State::Fingerprint() const {
  std::array<uint64_t, kNodeCount> hashes;
  for (int node = 0; node < kNodeCount; ++node) hashes[node] = Hash(0, nodes[node]);
  // The nodes as a ring, each with its links forth and back. A sum does not tell where the ring
  // begins, and the lesser of two not which way it is read: that makes all six orders.
  static_assert(kNodeCount == 3);
  const auto hash_of = [&](int node, int next, int last) {
    return Mix(Hash(Hash(hashes[node], links[node][next]), links[node][last]), hashes[next]);
  };
  return Hash(std::min(hash_of(0, 1, 2) + hash_of(1, 2, 0) + hash_of(2, 0, 1),
                       hash_of(0, 2, 1) + hash_of(2, 1, 0) + hash_of(1, 0, 2)),
              world);
}

std::array<int, kNodeCount - 1> PeersOf(int node) {
  return {(node + 1) % kNodeCount, (node + 2) % kNodeCount};
}

}  // namespace slipstream::model
