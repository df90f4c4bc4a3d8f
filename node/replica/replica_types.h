// What a replica is told at its start and what it tells: options, calls, figures. Behaviour:
// replica.h, through which all of this is meant to be included.
#ifndef SLIPSTREAM_NODE_REPLICA_REPLICA_TYPES_H_
#define SLIPSTREAM_NODE_REPLICA_REPLICA_TYPES_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "gossip/clock_check.h"
#include "gossip/condition.h"
#include "gossip/contact.h"
#include "gossip/marks/waits.h"
#include "gossip/members/order.h"
#include "gossip/newcomers.h"
#include "node/messages/peer_answer.h"
#include "node/messages/peer_messages.h"
#include "node/messages/reply.h"
#include "node/repair/repair_stats.h"
#include "node/replica/epoch_view.h"
#include "node/store/scope.h"
#include "storage/entry.h"
#include "storage/options.h"
#include "storage/scrub_progress.h"

namespace slipstream::node {

using gossip::Newcomer;

// A process that has not run for so long has stood still.
inline constexpr absl::Duration kStallMin = absl::Milliseconds(750);

// A request to a peer. Every call is answered once with OnReply, by the peer's response or by an
// error (DEADLINE_EXCEEDED after `timeout`, UNAVAILABLE).
struct PeerCall {
  CallId call_id = 0;
  std::string endpoint;  // Of the peer.
  PeerRequest request;
  storage::Lsn release_lsn = 0;  // Send when durable_lsn() has reached this.
  absl::Duration timeout;
  absl::optional<Scope> scope = {};  // As PeerCaller::scope.
  // It moves records for a push or a repair. The transport may give it more time on a slow link.
  bool is_bulk = false;
  // The peer's connection may be dead. The call makes a new one, which stays if it is answered.
  bool dials_anew = false;
};

// Work that may wait for the disk, which the protocol path must not. The owner runs it on another
// thread, and then calls OnTaskEnded. The tasks of one lane run one at a time, in their order.
struct Task {
  enum class Lane { kRepair, kWindow };
  CallId call_id = 0;
  Lane lane = Lane::kRepair;
  std::function<void()> run;
};

struct Outbox {
  // Whom the node calls from now on, if that has changed. The transport is told before the calls.
  absl::optional<std::vector<gossip::Contact>> contacts;
  std::vector<PeerCall> calls;
  std::vector<Task> tasks;
  // To be run when the calls are sent; they may set Replica::has_outgoing.
  gossip::Answers answers;
  // Whether a call or a queue waits for answers to pushes. If not, they may be handed in a little
  // late.
  bool awaits_pushes = true;
};

struct ReplicaOptions {
  std::string name;              // For people; need not be unique.
  gossip::MachineNames machine;  // Its `node` is `name`, or empty.
  uint32_t redis_rules_crc = 0;  // For NodeSummary.
  // The list of --peers at the start, each endpoint once; Replica::SetPeers changes it. This node's
  // own may be among them. What follows from the list: docs/members.md.
  std::vector<std::string> peers;
  bool is_in_peers = false;  // The flag --peers named this node too, even if `peers` does not.
  // The list of --join: where this node looks for its cluster, and asks to be added.
  std::vector<std::string> join;
  bool is_non_voter = false;  // The node joins as a non-voter.
  // How long a non-voter may be away before this node asks for its removal.
  absl::Duration non_voter_absence_max = absl::InfiniteDuration();
  // The minimum time for which deleted and expired keys are kept: docs/internals/collection.md.
  absl::Duration expired_grace = absl::Hours(1);
  absl::Duration gossip_interval = absl::Seconds(1);
  absl::Duration call_timeout = absl::Seconds(5);  // gossip::TimeoutOver adds the network's time.
  // Records from further ahead of the wall clock than this are held back; and a node with peers
  // whose clock is further off, or behind what it has signed, takes no writes.
  absl::Duration clock_skew_max = gossip::kClockSkewMax;
  size_t audits_max = 2;     // The limit on concurrent audits; at most one with each peer.
  size_t sample_count = 64;  // How many listed changes are sampled to decide on a descent.
  uint64_t bulk_copy_keys_min = 1 << 16;  // A peer with fewer keys is not worth a bulk copy.
  uint64_t audit_entries_max = 1 << 17;   // With more to hash, a regular audit is partial.
  // The size limit of a response or push; a single record may exceed it.
  size_t message_bytes_max = 1 << 20;
  size_t push_queue_bytes_max = 8 << 20;  // For each peer; beyond, records are left to repair.
  size_t push_calls_max = 2;              // The messages in flight to each peer; see Pusher.
  storage::Options storage;
};

inline PeerAnswerLimits LimitsOf(const ReplicaOptions& options) {
  return {.clock_skew_max = options.clock_skew_max, .message_bytes_max = options.message_bytes_max};
}

// An operator's request.
struct MemberChange {
  gossip::Order order;
  bool is_dry_run = false;
  absl::Duration timeout;
  // Errors as gossip::Plan; DEADLINE_EXCEEDED if the change may still take effect.
  absl::AnyInvocable<void(absl::StatusOr<gossip::ChangePlan>)> done;
};

struct PushStats {
  uint64_t pushed_record_count = 0;     // Acknowledged by the peer.
  uint64_t dropped_record_count = 0;    // Given up; repair brings them over.
  uint64_t received_record_count = 0;   // Applied.
  uint64_t held_back_record_count = 0;  // Received with a version too far in the future.
};

// What a step of Replica::Scrub did, and found.
struct ScrubStep {
  storage::ScrubProgress store;
  size_t tree_difference_count = 0;  // Buckets of the tree that were not what the entries give.
  bool has_peers = false;            // The node has peers, which may have what was lost.
};

// A peer as this replica sees it.
struct MemberState {
  std::string endpoint;
  bool self = false;                    // The endpoint led back to this node.
  bool reachable = false;               // Answered the last exchange of roots.
  absl::optional<NodeSummary> summary;  // The last one heard.
  absl::optional<absl::Time> last_seen;
  absl::Status error;         // Why it is not reachable, or why nothing is exchanged with it.
  absl::Status repair_error;  // Why the last repair with it failed, if it did.
  // How far its clock is ahead of this node's at least; negative: behind; none: not known.
  absl::optional<absl::Duration> clock_ahead;
  // A lower bound on the peer's records that this node holds back, as their versions are too far in
  // the future; and when it can apply the last of them.
  uint64_t held_back_record_count = 0;
  absl::Time held_back_until = absl::InfinitePast();
  // As in gossip::Agreement, but by the wall clock.
  absl::optional<absl::Time> last_agreed_at;
  absl::optional<absl::Time> differs_since;
  // About how many keys differ still, while this node repairs: Repair::EstimateUnmoved.
  uint64_t differing_key_count = 0;
  // Its place in the epoch, if there is one.
  gossip::MemberRole role = gossip::MemberRole::kVoter;
  std::string member_name = {};
  MemberPhase phase = MemberPhase::kUnknown;

  std::vector<gossip::Condition> conditions = {};  // As gossip::ConditionsOf.
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_REPLICA_REPLICA_TYPES_H_
