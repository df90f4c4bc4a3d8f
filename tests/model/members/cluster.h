// Cluster: all state of a run, and the words that the rules are written in. The rules themselves
// are in record.h, epoch.h, floor.h, gossip.h and repair.h.
#ifndef SLIPSTREAM_TESTS_MODEL_MEMBERS_CLUSTER_H_
#define SLIPSTREAM_TESTS_MODEL_MEMBERS_CLUSTER_H_

#include <array>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/str_format.h"
#include "tests/model/members/flaw.h"
#include "tests/model/members/state.h"

namespace slipstream::model::members {

// Thread-compatible.
struct Cluster {
  bool IsStale(Host host) const { return nodes[host].stable_mark < nodes[host].floor; }
  // Returns whether it has doubt, and its epoch does not name its present actor.
  bool IsRecovering(Host host) const;
  // Returns whether its epoch names its directory.
  bool IsNamed(Host host) const;
  bool IsAdmitted(Host host) const { return IsNamed(host) && !IsRecovering(host); }
  bool IsReady(Host host) const;
  bool Votes(Host host) const;
  Hlc WallClock(Host host) const { return time + nodes[host].clock_skew; }
  Standing StandingOf(Host host) const;

  // Returns whether the version of `a` is below that of `b`.
  bool IsOlder(WriteId a, WriteId b) const;
  bool Covers(const Node& node, WriteId id) const;
  bool IsCollectable(const Node& node, const Record& record) const;
  // Returns whether the node's entry gives way to the write: it is older, or collectable.
  bool Yields(const Node& node, WriteId id) const;

  // Ghost. Returns whether at most a minority of `voters`, or one of two, is not settled.
  bool Bears(HostSet voters, std::optional<Host> also_lost = std::nullopt) const;

  bool Breaks(Flaw rule) const { return flaw == rule; }
  const Epoch& latest() const { return chosen.back(); }
  // Keeps the first violation of a run.
  void Report(Violation found);
  template <typename... Arguments>
  void Trace(const absl::FormatSpec<Arguments...>& format, const Arguments&... arguments) {
    if (trace != nullptr) *trace += absl::StrFormat(format, arguments...) + "\n";
  }

  Flaw flaw = Flaw::kNone;
  std::string* trace = nullptr;  // If not null, it gets a line for all that happens.

  int host_count = 0;
  std::array<Node, kHostsMax> nodes;
  std::array<std::optional<Directory>, kHostsMax> copies;
  std::array<std::optional<Directory>, kHostsMax> snapshots;
  std::vector<Message> messages;
  std::vector<Write> writes = {{.deletes = true}};
  Watcher watcher;
  HostSet away;  // These reach each other, and none of the rest.
  Hlc time = 20;
  int actor_count = 0;
  int node_id_count = 0;
  int ballot_count = 0;

  // Ghost.
  std::vector<Epoch> chosen;       // By number.
  bool has_lost_too_much = false;  // Nothing is promised any more but to come to rest.
  std::optional<Violation> violation;
};

HostSet Voters(const Epoch& epoch);
bool IsMajority(HostSet some, HostSet all);

// Who has answered a phase of Paxos, or served a state transfer.
struct Answers {
  // Returns whether they are a majority that has lost nothing, or everybody.
  bool AreEnoughOf(HostSet voters) const;

  HostSet ready;
  HostSet others;
};

}  // namespace slipstream::model::members

#endif  // SLIPSTREAM_TESTS_MODEL_MEMBERS_CLUSTER_H_
