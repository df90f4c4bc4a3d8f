// What replicas say to each other, as plain values. node/wire/wire.h turns them into Protobuf and
// back and checks every bound on the way in; nothing else knows both forms.
#ifndef SLIPSTREAM_NODE_MESSAGES_PEER_MESSAGES_H_
#define SLIPSTREAM_NODE_MESSAGES_PEER_MESSAGES_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <type_traits>
#include <variant>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "base/digest.h"
#include "base/key_id.h"
#include "base/version.h"
#include "gossip/groups/group_standing.h"
#include "gossip/marks/heartbeat.h"
#include "gossip/marks/marks.h"
#include "gossip/marks/token.h"
#include "gossip/members/epoch.h"
#include "gossip/members/paxos.h"
#include "gossip/node_summary.h"
#include "merkle/reconcile.h"
#include "node/files/quarantine_file.h"
#include "node/record/command.h"
#include "node/record/record_groups.h"
#include "node/store/change_index.h"
#include "node/store/scope.h"
#include "storage/entry.h"

namespace slipstream::node {

using gossip::NodeSummary;

// Who calls a peer: what a node's transport says with each call, whatever its kind.
struct PeerCaller {
  uint64_t node_id = 0;      // 0, which no member has, if the caller does not say.
  std::string cluster_name;  // Empty: its cluster has no name.
  // The call's scope; none if the caller only inspects.
  absl::optional<Scope> scope = {};
};

struct ExchangeRootsRequest {
  NodeSummary sender;
  // The next two fields are for a node that does not know the sender; empty or 0 if not sent.
  std::string sender_endpoint = {};
  absl::Duration interval = absl::ZeroDuration();          // How often the sender calls.
  absl::optional<gossip::EpochProgress> application = {};  // Set if the sender asks to join.
  bool is_unreached = false;                               // As in AddressBook::Call.
  std::string traceparent = {};  // The trace context of the client's call; sent as metadata.
};
struct ExchangeRootsResponse {
  NodeSummary responder;
  gossip::Heartbeat heartbeat = {};
};

struct FetchRecordsRequest {
  std::vector<base::KeyId> key_ids;
  uint64_t copy_id = 0;  // Not 0: asks for the next page of that bulk copy instead.
};
struct FetchRecordsResponse {
  std::vector<storage::Record> records;
  uint32_t handled_count = 0;  // How many of the key_ids were handled, from the front.
  bool has_more = false;       // The bulk copy goes on.
};

struct PushRecordsRequest {
  RecordGroups groups;
  gossip::Stretch stretch = {};
};
struct PushRecordsResponse {
  uint64_t applied_count = 0;
  uint64_t held_back_count = 0;
  base::ActorId actor = base::ActorId{0};  // The responder's actor.
  base::Hlc mark = 0;                      // Its mark for the actor of the stretch.
  storage::Lsn lsn = 0;                    // As Heartbeat::lsn.
  std::vector<gossip::Superseded> superseded = {};
  bool is_unsynced = false;       // As in Heartbeat, for `mark`.
  uint64_t trusted_clock_ms = 0;  // The responder's wall clock, if it trusts that.
};

struct AskStandingRequest {
  bool has_news = false;    // The caller's own heartbeat has changed.
  base::Version missed;     // The caller will not push some of its writes up to this one.
  bool wants_sync = false;  // The answer must wait for a sync, whatever the policy.
  // As GroupNews::List. If it is not empty, the response has the same of its node.
  std::vector<gossip::GroupStanding> groups = {};
};
struct AskStandingResponse {
  gossip::Heartbeat heartbeat;
  std::vector<gossip::GroupStanding> groups = {};
};

// The caller also covers what `known` implies.
using ListChangesRequest = ChangeQuery;
struct ListChangesResponse {
  base::ActorId actor = base::ActorId{0};  // The responder's actor.
  // The marks beyond `known`, read before any entry. Only the first page has them.
  gossip::Marks marks;
  ChangePage page;
  bool is_partial = false;  // Keys in quarantine may be missing.
  // The next three fields are likewise on the first page only.
  Stamp stamp = 0;
  base::Hlc closed = 0;  // Only a node that is ready tells it.
  base::Hlc stable = 0;
  base::Hlc floor = 0;  // After the page was listed: deletes up to here may be missing.
  QuarantinedKeys quarantined = {};  // On the first page only.
  // As in Quarantine::List; 0 also if it has changed during this page, or the node does not say.
  uint64_t quarantine_stamp = 0;
  // Covers all that the node held when it read `marks`; empty if it does not say.
  gossip::Token held = {};
};

// What a node has of one key.
struct KeyVersion {
  base::Version version;  // Zero if the node has no entry.
  uint64_t expires_at_ms = 0;
  bool tombstone = false;
  bool is_own = false;  // It was written on that node.
};
struct ReadVersionsRequest {
  std::vector<base::KeyId> key_ids;
};
struct ReadVersionsResponse {
  base::ActorId actor = base::ActorId{0};  // The responder's actor.
  bool votes = false;
  std::vector<KeyVersion> versions;  // One for each key_id.
  base::Hlc floor = 0;               // As in ListChangesResponse.
};

// A step of Paxos; without a ballot, only an exchange of epochs.
struct ChooseEpochRequest {
  gossip::Epoch epoch = {};  // The caller's, if the node is to enter it.
  gossip::Ballot ballot = {};
  gossip::Epoch proposed = {};
};

struct ChooseEpochResponse {
  gossip::Epoch epoch = {};  // The responder's epoch, unless it equals the caller's.
  gossip::Vote vote = {};
};

struct ForwardRequest {
  std::vector<Command> commands;
};
struct ForwardResponse {
  std::vector<absl::StatusOr<CommandResult>> outcomes;  // One for each command.
};

struct ConfirmRequest {
  base::Hlc window_end = 0;
  std::vector<base::KeyId> key_ids = {};
};
struct ConfirmResponse {
  base::ActorId actor = base::ActorId{0};  // The responder's actor.
  // One for each key_id; empty if the node cannot tell them all.
  std::vector<base::Version> versions = {};
};

using PeerRequest =
    std::variant<ExchangeRootsRequest, merkle::ReconcileRequest, FetchRecordsRequest,
                 PushRecordsRequest, AskStandingRequest, ListChangesRequest, ReadVersionsRequest,
                 ChooseEpochRequest, ForwardRequest, ConfirmRequest>;
// Each response has the same index as its request in PeerRequest.
using PeerResponse =
    std::variant<ExchangeRootsResponse, merkle::ReconcileResponse, FetchRecordsResponse,
                 PushRecordsResponse, AskStandingResponse, ListChangesResponse,
                 ReadVersionsResponse, ChooseEpochResponse, ForwardResponse, ConfirmResponse>;

// Returns the index of the alternative `Request`.
template <typename Request, size_t kKind = 0>
constexpr size_t KindOf() {
  if constexpr (std::is_same_v<Request, std::variant_alternative_t<kKind, PeerRequest>>) {
    return kKind;
  } else {
    return KindOf<Request, kKind + 1>();
  }
}
template <typename Request>
using ResponseTo = std::variant_alternative_t<KindOf<Request>(), PeerResponse>;

// The reason of UNAVAILABLE with which a transport says that a call has not left this node.
inline constexpr absl::string_view kReasonNotSent = "NOT_SENT";

// Bytes of an encoded request and response, as the transport moved them.
struct WireBytes {
  size_t request = 0;
  size_t response = 0;
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_MESSAGES_PEER_MESSAGES_H_
