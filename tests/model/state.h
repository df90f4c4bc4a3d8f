// State: a cluster of three nodes and two keys at one moment. Start here; what changes a state is
// in protocol.h. The words are those of docs/internals/replication.md. All types are
// thread-compatible.
#ifndef SLIPSTREAM_TESTS_MODEL_STATE_H_
#define SLIPSTREAM_TESTS_MODEL_STATE_H_

#include <array>
#include <cstdint>

namespace slipstream::model {

inline constexpr int kNodeCount = 3;
inline constexpr int kKeyCount = 2;
inline constexpr int kWritesMax = 3;

// No two writes have one HLC, so it is their version and their name. 0 is no write.
using Hlc = uint8_t;
// Named by the HLC of its first write, which keeps nodes interchangeable. 0 has not written yet.
using Actor = uint8_t;

// A set of writes, actors or keys.
struct Set {
  bool Has(int member) const { return (bits >> member & 1) != 0; }
  void Add(int member) { bits |= 1 << member; }
  void Remove(int member) { bits &= ~(1 << member); }
  bool empty() const { return bits == 0; }

  uint8_t bits = 0;
};

// An HLC for each actor.
struct Token {
  bool Covers(const Token& other) const;
  void Add(const Token& other);
  void Raise(Actor actor, Hlc hlc);
  // Takes out the actors for which `other` goes at least as far.
  void RemoveCovered(const Token& other);
  bool empty() const { return *this == Token{}; }
  bool operator==(const Token&) const = default;

  std::array<Hlc, kWritesMax + 1> of{};
};

struct Marks {
  Token all;
  Set known_bases;  // Of which actors. The mark for an orphan comes without its base.
};

// The version of each key.
using Entries = std::array<Hlc, kKeyCount>;

struct Write {
  Actor actor = 0;  // 0 while this HLC is free.
  uint8_t key = 0;
  bool is_delete = false;
  Hlc after = 0;  // Where the stretch of its push begins.
};

// What a node has in memory, and from time to time saves as the file `marks`.
struct Ledger {
  Marks marks;
  Token ahead;
  bool votes = true;
};

struct Directory {
  Entries entries{};
  uint8_t log_length = 0;  // Records since the copy was made; 0 without one.
  Actor actor = 0;         // Of the last life, with its base.
  Token base;
  Ledger file;
};

// A repair that gives marks. It lists all keys, or it lists a sample, descends the trees, and then
// gets the closing list for the other keys.
struct CatchUp {
  Marks noted;
  Set changed_keys;  // On the peer, since the stamp that it noted with its marks.
  Set unlisted_keys;
  Set uncompared_keys;  // By the descent.
  Entries wanted{};
  bool descends = false;
  bool is_of_round = false;
  bool has_lost_peer = false;  // The next page will tell of a restart.
  Entries due{};               // History: what the peer held at the beginning.
};

struct Snapshot {
  Marks marks;
  Entries entries{};
  bool is_complete = false;
};

// What ends with the process.
struct Life {
  Ledger ledger;
  Set under_way;   // Own writes that have an HLC, and are not in the log.
  Set unreleased;  // Own writes in the log that wait for one under way.
  Set stretches;   // Pushes that wait for the mark to reach them.
  CatchUp catch_up;
  Token orphans;  // What the present round will cover.
  uint8_t opened_log_length = 0;
  bool was_rolled_back = false;
  bool takes_snapshot = false;
  Entries stale_digests{};  // With that flaw only: each entry before its last change.
};

struct Node {
  Directory directory;
  Life life;
  // The rest is history, which the node does not know.
  bool is_copied = false;
  Set written;
  Set confirmed;  // Writes that it has ever covered while it voted.
};

// What a node remembers of a peer's log.
struct Sighting {
  uint8_t log_length = 0;
  bool is_of_present_life = false;
  bool is_rolled_back = false;
};

// All that a node knows of one peer. No other type names a node.
struct Link {
  bool is_source = false;      // Of the present catch-up.
  bool owes_catch_up = false;  // In the present round.
  Sighting sighting;
};

// How often each of these may still happen. Other events have no limit.
struct Budget {
  uint8_t writes = 0;
  uint8_t deletes = 0;         // Of the writes.
  uint8_t slow_writes = 0;     // Of the writes: those that take two steps.
  uint8_t slow_catch_ups = 0;  // Those that take a step for each call.
  uint8_t descents = 0;        // Of the slow catch-ups.
  uint8_t reads = 0;
  uint8_t saves = 0;
  uint8_t restarts = 0;
  uint8_t wipes = 0;
  uint8_t old_copies = 0;  // At most 1.
  uint8_t restores = 0;    // All from one snapshot.
};

// What is no node's: the network, the client, and the history that properties are judged by.
struct World {
  Budget budget;
  std::array<Write, kWritesMax + 1> writes{};  // By HLC.
  std::array<Token, kWritesMax + 1> bases{};   // By actor.
  // Each may arrive at any peer at any time, twice, or never.
  Set pushes;
  Directory copy;
  Snapshot snapshot;
  Token token;  // The client's, and what it saw when it got it.
  Entries seen{};
  Set acknowledged;  // At QUORUM.
  Set given_up;      // Never reached a log, or taken for lost by a round.
  bool has_lost_disk = false;
  bool has_unseen_copy = false;     // An old copy runs, and some peer cannot tell.
  bool has_fault = false;           // The audit has counted one.
  bool has_short_catch_up = false;  // One has ended without all that was due.
};

struct State {
  // Whether `node` has the write, or a newer one of its key.
  bool Holds(int node, Hlc write) const;
  // False for an HLC that is free.
  bool Covers(int node, Hlc write) const;
  // Returns the version that digests see: 0 for a tombstone.
  Hlc Live(Hlc write) const { return world.writes[write].is_delete ? 0 : write; }
  // Returns what `token` implies by the bases that `node` knows.
  Token BasesOf(int node, const Token& token) const;
  Token Heads(int node) const;
  // Whether it is the actor of some node's present life.
  bool Runs(Actor actor) const;
  Token Orphans(int node) const;
  bool IsInCatchUp(int node) const;
  bool IsInRound(int node) const;
  // The same for states that differ only in the names of their nodes.
  uint64_t Fingerprint() const;

  Ledger& ledger(int node) { return nodes[node].life.ledger; }
  const Ledger& ledger(int node) const { return nodes[node].life.ledger; }
  const Entries& entries(int node) const { return nodes[node].directory.entries; }

  std::array<Node, kNodeCount> nodes{};
  std::array<std::array<Link, kNodeCount>, kNodeCount> links{};  // By node, then peer.
  World world;
};

std::array<int, kNodeCount - 1> PeersOf(int node);

}  // namespace slipstream::model

#endif  // SLIPSTREAM_TESTS_MODEL_STATE_H_
