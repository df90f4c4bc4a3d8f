// NodeHost: a replica with all that the server gives it, but false: time, a disk, peers.
//
// It keeps the output rule as the server does: what depends on a record leaves when the record is
// durable. It can crash, with or without losing power, pause, and start again on the same disk.
// What it says to its peers leaves when the reads are done that it took, one after the other.
#ifndef SLIPSTREAM_TESTS_SIM_NODE_HOST_H_
#define SLIPSTREAM_TESTS_SIM_NODE_HOST_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "base/key_id.h"
#include "base/random.h"
#include "base/version.h"
#include "gossip/contact.h"
#include "gossip/groups/group_news.h"
#include "gossip/marks/level.h"
#include "gossip/marks/token.h"
#include "node/replica/replica.h"
#include "node/replica/replica_types.h"
#include "node/service/ranges/watch_run.h"
#include "storage/entry.h"
#include "storage/io/memory_file_system.h"
#include "storage/options.h"
#include "tests/sim/checkers/checker.h"
#include "tests/sim/disk_hang.h"
#include "tests/sim/early_dropping.h"
#include "tests/sim/network.h"
#include "tests/sim/node_clock.h"
#include "tests/sim/world.h"

namespace slipstream::sim {

struct NodeConfig {
  node::ReplicaOptions replica;
  absl::Duration clock_offset;
  double clock_drift = 0;
  absl::Duration flush_delay_max = absl::Milliseconds(5);  // Of each of its two halves.
  bool scrubs = false;                                     // Searches for damage all the time.
  absl::Duration read_time;                                // Of one read of the disk.
  // Of the processor, for a call that it answers and for a step of its protocol path.
  absl::Duration step_time = {};
};

enum class Death {
  kStop,       // The replica is closed first.
  kKill,       // The disk keeps what was written to it.
  kPowerLoss,  // It loses or tears what was not synced.
};

// Not thread-safe; owned by the simulation, which must outlive all that was scheduled.
class NodeHost {
 public:
  using Action = std::function<void()>;
  using OnReply =
      std::function<void(const absl::StatusOr<node::PeerResponse>&, const node::WireBytes&)>;

  // `world` must outlive the host.
  NodeHost(size_t index, const NodeConfig& config, World* world, base::Random rng);

  // The hosts of all nodes, in the order of their indexes.
  void Connect(const std::vector<NodeHost*>& hosts) { hosts_ = hosts; }

  // Does nothing if it is up. A directory that does not open is a failure.
  void Start();
  // Does nothing if it is down.
  void Crash(Death death);
  // Gives a node that is down another disk.
  void ReplaceDisk(std::unique_ptr<storage::MemoryFileSystem> disk, Replacement replacement);
  // Nothing reaches the node and it does nothing until then.
  void PauseUntil(absl::Time time) { paused_until_ = time; }
  // Since the last pause of this life; infinite if there was none.
  absl::Duration TimeAwake() const { return world_->scheduler.now() - paused_until_; }
  // No sync ends from now on, until ResumeDisk or the end of this life.
  void HangDisk() {
    if (is_up()) hang_.Begin();
  }
  void ResumeDisk();

  // Start does nothing unless it is; at first it is.
  void set_is_plugged_in(bool is_plugged_in) { is_plugged_in_ = is_plugged_in; }
  // Else it is behind NAT: only calls down its back channels reach it.
  bool is_callable() const { return is_callable_; }
  void set_is_callable(bool is_callable) { is_callable_ = is_callable; }

  // Of its next starts.
  node::ReplicaOptions& options() { return options_; }
  std::string endpoint() const { return absl::StrCat("node", index_); }
  // Its peers at every start.
  const std::vector<std::string>& endpoints() const { return options_.peers; }
  // Gives it other peers for the rest of this life. Does nothing if it is down.
  void SetPeers(const std::vector<std::string>& endpoints);

  // What its next starts do about a damaged log.
  void set_on_damage(storage::OnDamage on_damage) { options_.storage.on_damage = on_damage; }

  size_t index() const { return index_; }
  // Changes with every start and every end.
  uint64_t life() const { return life_; }
  bool is_up() const { return replica_ != nullptr; }
  // In which it believes to lead; else 0.
  uint64_t term() const { return term_; }
  // What its own clock shows.
  absl::Time Now() const { return clock_.Read(world_->scheduler.now()); }
  NodeClock& clock() { return clock_; }
  storage::MemoryFileSystem& disk() { return *disk_; }
  // Opens a copy of the disk without all that is not synced. Zero if it lacks the key, or does not
  // open.
  base::Version VersionAfterPowerLoss(const base::KeyId& key_id) const;
  RestingNode resting() {
    return {.replica = replica_.get(), .disk = disk_.get(), .directory = "data"};
  }

  // Lets the checkers have a look.
  void Glance();

  bool scrubs() const { return scrubs_; }
  // Searches all there is for damage, if it is up.
  void ScrubAll();

  // The rest is for those who serve clients, while it is up.

  node::Replica& replica() { return *replica_; }
  gossip::GroupNews& group_news() { return *group_news_; }
  // The time of that; it counts through a pause.
  absl::Duration Uptime() const { return world_->scheduler.now() - absl::UnixEpoch(); }
  // By client. They end with this life.
  std::map<Endpoint, node::WatchRun>& watchers() { return watchers_; }
  // Runs `action` after `delay`, if this life still lasts; when it is paused then, after the pause.
  void Later(absl::Duration delay, Action action);
  // Runs `action` in a moment, as another thread of the server would.
  void Soon(Action action);
  // Runs `action` once `lsn` is durable.
  void WhenDurable(storage::Lsn lsn, Action action);
  // Runs `then` when Replica::Admit has decided.
  void Admit(const gossip::Token& token, gossip::Level level, absl::Duration timeout,
             std::function<void(const absl::Status&)> then);
  // Sees to it that a tick comes soon, if the replica asks for one.
  void Wake();
  // Calls a peer. `on_reply` runs once, if this life lasts.
  void Call(node::PeerCall call, OnReply on_reply);
  // Adds to the trace.
  void Record(absl::string_view what, uint64_t a, uint64_t b, absl::string_view text = "");

 private:
  // A call of this node under way.
  struct PendingCall {
    size_t peer = 0;
    size_t kind = 0;
    size_t request_bytes = 0;
    OnReply on_reply;
  };

  // The time of the protocol path.
  absl::Time ForwardNow() const { return Now() + clock_.lead(); }
  void RunUnpaused(uint64_t life, Action action);
  // Runs `work` and returns how long it takes until the processor and the disk have done all up to
  // now.
  absl::Duration TimeToDo(absl::FunctionRef<void()> work);

  // Runs `work`, and returns whether it has met a disk that hangs.
  bool HangsIn(absl::FunctionRef<void()> work);
  void WatchDisk();
  void ScheduleFlush();
  void Flush(storage::Engine::FlushMode mode);
  // What the server does from time to time: sync, and a step of background work.
  void RunBackground();
  // Takes a step of the search for damage.
  absl::StatusOr<node::ScrubStep> Scrub();
  // The engine has failed: the process leaves and is started anew.
  void Fail(const absl::Status& status);
  // As the daemon does when the store asks for it.
  void Reopen();

  // Ticks if something is due, and sees to it that the next tick comes.
  void Pump();
  // Runs `step` on the protocol path, and does what it puts in the outbox.
  void RunProtocol(absl::FunctionRef<void(node::Outbox&)> step);
  // Other events come between the beginning and the end of the first task of a lane.
  void RunTask(node::Task::Lane lane);
  void EndTask(node::Task::Lane lane);
  // Returns the node that a call to `endpoint` reaches; null if it reaches none.
  NodeHost* Reach(const std::string& endpoint) const;
  void TellOfEpoch();
  void CallForProtocol(node::PeerCall call);
  void OnRequest(size_t from, const node::PeerCaller& caller, uint64_t life, node::CallId call_id,
                 size_t kind, const std::string& bytes);
  void SendResponse(size_t to, uint64_t life, node::CallId call_id,
                    const absl::StatusOr<node::PeerResponse>& response);
  void OnResponse(node::CallId call_id, const absl::StatusOr<std::string>& bytes);
  void EndCall(node::CallId call_id, absl::StatusOr<node::PeerResponse> response,
               size_t response_bytes);

  const size_t index_;
  node::ReplicaOptions options_;
  const absl::Duration flush_delay_max_;
  const bool scrubs_;
  const absl::Duration read_time_;
  const absl::Duration step_time_;
  World* const world_;
  base::Random rng_;  // Of the host: delays and crashes.
  base::Random replica_rng_;
  NodeClock clock_;
  // Calls of an earlier life may still hold their files.
  std::vector<std::unique_ptr<storage::MemoryFileSystem>> former_disks_;
  std::unique_ptr<storage::MemoryFileSystem> disk_;
  std::vector<NodeHost*> hosts_;
  std::unique_ptr<node::Replica> replica_;  // Null while it is down.
  bool is_plugged_in_ = true;
  bool is_callable_ = true;
  uint64_t life_ = 0;
  absl::Time paused_until_ = absl::InfinitePast();

  // Of this life.
  absl::Time busy_until_ = absl::InfinitePast();
  DiskHang hang_;
  std::unique_ptr<gossip::GroupNews> group_news_;
  EarlyDropping early_dropping_;
  std::vector<gossip::Contact> contacts_;
  uint64_t epoch_ = 0;
  uint64_t ready_in_ = 0;
  uint64_t term_ = 0;
  std::map<Endpoint, node::WatchRun> watchers_;
  node::CallId last_call_id_ = 0;  // The protocol and each read count by themselves.
  std::map<node::CallId, PendingCall> calls_;
  std::map<node::Task::Lane, std::deque<node::Task>> lanes_;
  std::vector<storage::Record> fetched_;         // Those that a task may have yet to apply.
  std::multimap<storage::Lsn, Action> waiting_;  // By what must be durable.
  bool flush_is_scheduled_ = false;
  bool is_woken_ = false;
  absl::Time timer_ = absl::InfiniteFuture();  // Only the earliest counts.
};

}  // namespace slipstream::sim

#endif  // SLIPSTREAM_TESTS_SIM_NODE_HOST_H_
