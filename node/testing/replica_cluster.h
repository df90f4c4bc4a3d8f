// ReplicaCluster: some replicas in one thread, joined by function calls, on disks in memory.
//
// The least that makes replicas work together: time moves only when told, calls arrive at once and
// in order, everything is flushed before it leaves. For faults there are closed links, and the
// simulator (tests/sim).
#ifndef SLIPSTREAM_NODE_TESTING_REPLICA_CLUSTER_H_
#define SLIPSTREAM_NODE_TESTING_REPLICA_CLUSTER_H_

#include <cstddef>
#include <deque>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "base/digest.h"
#include "base/random.h"
#include "gossip/contact.h"
#include "gossip/marks/level.h"
#include "gossip/members/order.h"
#include "node/messages/peer_messages.h"
#include "node/replica/replica.h"
#include "node/replica/replica_types.h"
#include "node/service/host.h"
#include "node/service/service.h"
#include "node/store/scope.h"
#include "storage/entry.h"
#include "storage/io/memory_file_system.h"

namespace slipstream::node {

// These do at once what the threads of a server do. RunTasks also runs the tasks that follow.
void RunTasks(Replica& replica, absl::Time now, Outbox& outbox);
void HashInBackground(Replica& replica);

// Returns `response`, but an exchange of roots with a heartbeat that names no node and asks for
// repair. Who gets only such makes no catch-up and founds no epoch: audits mend all differences.
PeerResponse WithoutMarks(PeerResponse response);

// An interceptor under which no epoch is chosen, not even the first.
absl::optional<absl::StatusOr<PeerResponse>> HoldUpEpochs(size_t from, size_t to,
                                                          const PeerRequest& request);

// Not thread-safe.
class ReplicaCluster {
 public:
  // Starts `replica_count` replicas, each with the endpoints "node0", "node1", ... of all.
  explicit ReplicaCluster(size_t replica_count, ReplicaOptions options = DefaultOptions());

  // With small segments, so that a disk in memory stays small.
  static ReplicaOptions DefaultOptions();

  // Returns which replica an endpoint leads to.
  static size_t IndexOf(absl::string_view endpoint);

  Replica& at(size_t index) { return *nodes_[index].replica; }
  // For the calls of clients. Its disk takes no time.
  const Service& service(size_t index) const { return *nodes_[index].service; }
  bool is_up(size_t index) const { return nodes_[index].replica != nullptr; }
  // What the node says is wrong with its clock; empty: nothing.
  std::string ClockProblem(size_t index);
  storage::MemoryFileSystem& disk(size_t index) { return *nodes_[index].disk; }
  absl::Time now() const { return now_; }
  // What the clock of a replica shows: `now`, but for an offset. Set it while the replica is down.
  absl::Time NowOf(size_t index) const { return now_ + nodes_[index].clock_offset; }
  void SetClock(size_t index, absl::Duration offset) { nodes_[index].clock_offset = offset; }

  // Ends a replica without a word, its disk intact; and opens it again.
  void Kill(size_t index);
  void Start(size_t index);
  // Starts a replica that was killed as a member of a cluster of that name.
  void StartIn(size_t index, absl::string_view cluster_name);
  // Starts it with options that `change` has changed.
  void StartWith(size_t index, absl::FunctionRef<void(ReplicaOptions&)> change);
  // Returns the index of one more machine. It is down, and among nobody's peers.
  size_t AddNode();
  // Has a replica carry `order` out, and lets time pass until it answers.
  absl::StatusOr<gossip::ChangePlan> Change(size_t index, gossip::Order order);
  // Gives a replica that was killed another disk, such as an old copy of its own.
  void PutBack(size_t index, std::unique_ptr<storage::MemoryFileSystem> disk);
  // Moves the disks of two replicas that are down to each other's index, and so to its address.
  void SwapAddresses(size_t one, size_t other);

  // Stops, or lets go on, what a replica does on workers: its tasks and its hashing.
  void HoldWorkers(size_t index, bool are_held);

  // Whether calls from `from` reach `to`; the answers take the way of the call. They also do
  // by a back channel that `to` keeps open.
  void SetLink(size_t from, size_t to, bool up);
  void Isolate(size_t index, bool isolated);

  // Writes as a client does, all-or-none if there are several.
  storage::WriteResult Put(size_t index, absl::string_view key, absl::string_view value);
  storage::WriteResult Delete(size_t index, absl::string_view key);
  storage::WriteResult Write(size_t index, const std::vector<storage::Mutation>& mutations);
  // What a client reads; none if there is nothing.
  absl::optional<std::string> Get(size_t index, absl::string_view key);
  // What a client reads at `level`, above ONE.
  absl::StatusOr<storage::ReadResult> Read(size_t index, absl::string_view key,
                                           gossip::Level level);
  base::Digest Root(size_t index);
  bool Converged();
  // How a replica sees `other`, which it calls.
  MemberState Seen(size_t index, size_t other);

  // Has `to` answer a call of `from` at once.
  absl::StatusOr<PeerResponse> Answer(size_t from, size_t to, const PeerRequest& request,
                                      const absl::optional<Scope>& scope = {});
  // Does what is due now, and all that follows from it at this moment.
  void Step();
  // Lets `duration` pass in steps, from one due moment to the next.
  void Run(absl::Duration duration);

  // Replaces `to`'s answer if it returns one.
  using Interceptor = std::function<absl::optional<absl::StatusOr<PeerResponse>>(
      size_t from, size_t to, const PeerRequest& request)>;
  Interceptor interceptor;
  // Sees each answer that a replica gives, and may change it. It sees forwarded calls when they
  // arrive, with an empty answer.
  std::function<void(size_t from, size_t to, const PeerRequest&, PeerResponse&)> observer;

  // Whether the trees are settled before each exchange of roots, as on nodes with little load.
  bool hashes = true;

  // Calls delivered up to now: {from, to, index of the request's alternative}.
  struct Delivery {
    size_t from = 0;
    size_t to = 0;
    size_t kind = 0;
  };
  std::vector<Delivery> deliveries;

  // What the transport is said to move. At first: the keys and values in a message, and
  // kMessageOverheadBytes.
  std::function<size_t(const PeerRequest&)> request_bytes;
  std::function<size_t(const PeerResponse&)> response_bytes;
  static constexpr size_t kMessageOverheadBytes = 1000;

 private:
  struct Node {
    std::unique_ptr<storage::MemoryFileSystem> disk;
    std::unique_ptr<base::Random> rng;
    std::unique_ptr<Replica> replica;
    std::unique_ptr<Host> host;
    std::unique_ptr<Service> service;
    absl::Duration clock_offset;
    std::vector<gossip::Contact> contacts = {};
    bool are_workers_held = false;
    std::vector<Task> held_tasks = {};
  };
  struct Sent {
    size_t from = 0;
    PeerCall call;
  };

  void Deliver(Sent sent);
  void Reopen(size_t index);
  // Returns whom a call of `from` to `endpoint` is for; the count of replicas if it is for none.
  size_t Resolve(size_t from, const std::string& endpoint) const;
  void DeliverForward(size_t from, size_t to, const PeerCall& call);
  bool Reaches(size_t from, size_t to) const;
  bool HasBackChannel(size_t opener, size_t to) const;
  void Hash(size_t index);
  void Enqueue(size_t from, Outbox outbox);

  ReplicaOptions options_;
  absl::Time now_ = absl::FromUnixSeconds(1'700'000'000);
  std::vector<Node> nodes_;
  std::set<std::pair<size_t, size_t>> closed_;  // Links from, to.
  std::deque<Sent> under_way_;
  std::deque<std::function<void()>> replies_;  // To forwarded calls.
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_TESTING_REPLICA_CLUSTER_H_
