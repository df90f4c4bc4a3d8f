// State: a cluster of up to five hosts and two keys at one moment. Start here; cluster.h says what
// a node can tell of itself. The nodes never read what is marked "ghost": it serves the checks of
// property.h. All types are thread-compatible.
#ifndef SLIPSTREAM_TESTS_MODEL_MEMBERS_STATE_H_
#define SLIPSTREAM_TESTS_MODEL_MEMBERS_STATE_H_

#include <array>
#include <bitset>
#include <optional>
#include <vector>

namespace slipstream::model::members {

inline constexpr int kHostsMax = 5;
inline constexpr int kKeyCount = 2;
inline constexpr int kActorsMax = 32;
inline constexpr int kWritesMax = 128;

using Host = int;     // An address, whatever directory and process are behind it.
using Actor = int;    // One life of a process. 0 is none.
using Hlc = int;      // Also a time of a wall clock.
using WriteId = int;  // An index into Cluster::writes. 0 is none, and older than all others.
using HostSet = std::bitset<kHostsMax>;
using WriteSet = std::bitset<kWritesMax>;
using Marks = std::array<Hlc, kActorsMax>;

// `host` calls `peer`.
struct Link {
  Host host = 0;
  Host peer = 0;
};

struct Write {
  bool is_lasting() const { return !deletes && expiry == 0; }

  int key = 0;
  bool deletes = false;
  Hlc expiry = 0;  // 0 is never.
  Hlc hlc = 0;
  Actor actor = 0;

  // Ghost. A stray reaches the members only from a directory that is recovering, or that is
  // admitted with data. It may be lost; no other write may.
  bool is_stray = false;
  bool is_collected = false;
  std::optional<int> acknowledged_in;  // The epoch in which it reached QUORUM.
};

// Each record is a segment of its own.
struct Record {
  bool operator==(const Record&) const = default;

  WriteId id = 0;
  bool is_discarded = false;  // A tombstone with the version of the write.
};

enum class Role { kNone, kNonVoter, kVoter };

// Number 0 stands for the list of `--peers`, before the founding.
struct Epoch {
  struct Member {
    bool operator==(const Member&) const = default;

    Role role = Role::kNone;
    int node_id = 0;
    Actor admitted_actor = 0;
  };

  bool Has(Host host) const { return members[host].role != Role::kNone; }
  bool operator==(const Epoch&) const = default;

  int number = 0;
  std::array<Member, kHostsMax> members;
  HostSet earlier_voters;
};

// What outlives a process.
struct Directory {
  int node_id = 0;
  std::vector<Record> log;
  std::array<Record, kKeyCount> entries;
  Hlc last_hlc = 0;
  Marks marks{};
  Hlc stable_mark = 0;
  Hlc floor = 0;
  Hlc horizon = 0;

  Epoch epoch;
  bool has_doubt = true;   // It is new or has lost data, and has not been ready since.
  int transferred_in = 0;  // The last epoch whose state transfer it has made.
  int promised_ballot = 0;
  int accepted_ballot = 0;
  Epoch accepted;

  // Ghost.
  WriteSet held;            // All that it has had since it was admitted.
  bool is_settled = false;  // It has made a state transfer since then.
};

// What a node tells of itself.
struct Standing {
  int epoch = 0;
  int node_id = 0;
  Actor actor = 0;
  bool is_recovering = false;
  bool is_stale = false;
  bool is_ready = false;
  bool votes = false;
  Marks marks{};
  Hlc stable_mark = 0;
  Hlc horizon = 0;
};

// A repair under way. It goes key by key: a page of the list, a fetch, and the write.
struct Repair {
  enum class Kind { kCatchUp, kFull, kPooling };
  enum class Step { kList, kFetch, kTake };

  Kind kind = Kind::kCatchUp;
  Host peer = 0;
  Hlc floor = 0;  // The node's own, at the start.

  // Noted by the peer before it looks at any entry.
  Standing standing;
  bool was_ready = false;  // In the epoch before the node's.
  Hlc closed_timestamp = 0;

  int key = 0;
  Step step = Step::kList;
  WriteId listed = 0;
  WriteId fetched = 0;
};

struct Proposal {
  int ballot = 0;
  Epoch value;
  int greatest_accepted_ballot = 0;
  bool is_prepared = false;
  // Who has answered in this phase.
  HostSet ready;
  HostSet recovering;
};

// What a process forgets when it enters an epoch.
struct Progress {
  std::optional<Repair> repair;
  std::optional<Proposal> proposal;
  std::array<Hlc, kHostsMax> closed_timestamps{};  // Each from a repair that has ended.
  HostSet repaired_from;
  HostSet repaired_from_ready;  // Those of them that were ready in the epoch before.
  HostSet pooled_from;          // Under the present floor.
};

// What ends with a process.
struct Process {
  Actor actor = 0;
  int clock_skew = 0;
  Hlc last_own_hlc = 0;
  std::array<Standing, kHostsMax> heard;
  std::vector<WriteId> waits;  // For QUORUM.
  Progress progress;
};

struct Node : Directory, Process {};

// A record on its way. It may arrive late, twice or never.
struct Message {
  Host to = 0;
  int epoch = 0;
  WriteId id = 0;
  Hlc after = 0;      // Of a push: the write of its actor before it.
  Actor auditor = 0;  // Who has fetched it in an audit. 0 for a push.
  Hlc floor = 0;      // The auditor's, when it asked.
};

// A client that follows all keys, and moves from node to node with its token.
struct Watcher {
  Marks marks{};
  Hlc stable_mark = 0;
  std::array<WriteId, kKeyCount> seen{};
};

}  // namespace slipstream::model::members

#endif  // SLIPSTREAM_TESTS_MODEL_MEMBERS_STATE_H_
