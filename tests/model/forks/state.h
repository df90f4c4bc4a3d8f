// Cluster: five hosts with their data directories and two keys, and every epoch that was chosen.
//
// The *true line* of epochs is the one that host 0 founds, and the *tip* is its last epoch. Old
// copies may choose other epochs, which are *forks*. No rule reads a field that is for the checker.
#ifndef SLIPSTREAM_TESTS_MODEL_FORKS_STATE_H_
#define SLIPSTREAM_TESTS_MODEL_FORKS_STATE_H_

#include <array>
#include <bitset>
#include <optional>
#include <vector>

#include "tests/model/forks/scenario.h"

namespace slipstream::model::forks {

using Host = int;
inline constexpr int kHostCount = 5;
inline constexpr std::array<Host, kHostCount> kHosts = {0, 1, 2, 3, 4};
using HostSet = std::bitset<kHostCount>;
inline constexpr int kKeyCount = 2;

using EpochIndex = int;  // This is an index of Cluster::epochs, where 0 stands for no epoch.

enum class Role { kNone, kJoining, kVoter, kNonVoter };

struct Seat {
  Role role = Role::kNone;
  int id = 0;  // The id is the time at which the seat was made.
  int node_id = 0;
  int actor = 0;
  bool may_merge = false;
  int invited = 0;  // For the checker, this is the node id that was added, until it has joined.

  friend bool operator==(const Seat&, const Seat&) = default;
};

struct Epoch {
  int cluster_id = 0;
  int number = 0;
  int tag = 0;
  EpochIndex parent = 0;  // The chain of parents stands for the list of ancestors.
  std::array<Seat, kHostCount> seats = {};
  int true_tag = 0;  // For the checker, each change of a seat draws this tag in every scenario.
};

struct Record {
  int version = 0;  // The version is 0 if the key is absent.
  bool is_tombstone = false;
  int written_at = 0;       // For the checker, this time outlasts the rewrite of a merge.
  bool is_foreign = false;  // For the checker, the write was made outside the true line.
};

struct Node {
  int node_id = 0;
  int actor = 0;
  EpochIndex epoch = 0;
  EpochIndex ready_in = 0;
  int stable = 0;
  int floor = 0;
  bool is_pristine = true;       // The directory has never had a seat beside another.
  bool expects_cluster = false;  // The directory was made under --join, or by starting over.
  bool has_written = false;
  bool is_merging = false;
  bool is_sound = true;
  std::array<Record, kKeyCount> records = {};
  bool has_lost = false;  // For the checker, the node lacks data, whether it knows that or not.
};

// Counts what has happened, so that a test can tell an idle search.
struct Coverage {
  int loss_count = 0;
  int fork_count = 0;
  int merge_count = 0;
  int start_over_count = 0;
};

struct Cluster {
  bool Has(Flaw flaw) const { return scenario.flaw == flaw; }
  const Epoch& EpochOf(Host host) const { return epochs[nodes[host].epoch]; }
  const Seat& SeatOf(Host host) const { return EpochOf(host).seats[host]; }
  // Returns a number above all earlier ones, for use as a time, an id or a tag.
  int Draw() { return ++clock; }

  Scenario scenario;
  int clock = 0;
  bool knows_tags = false;
  HostSet cut_off = {};  // These hosts reach only each other.
  std::vector<Epoch> epochs = {Epoch()};
  std::array<Node, kHostCount> nodes = {};
  std::array<Node, kHostCount> copies = {};

  // The rest is for the checker.
  EpochIndex tip = 0;
  std::array<Record, kKeyCount> acknowledged = {};
  std::optional<Violation> violation = {};  // Only the first is kept.
  Coverage coverage = {};
};

}  // namespace slipstream::model::forks

#endif  // SLIPSTREAM_TESTS_MODEL_FORKS_STATE_H_
