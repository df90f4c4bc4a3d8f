// Checker: one who watches a run from outside the replicas and judges.
//
// Everything a checker sees is what a client or a peer could see, or the state at a moment of rest.
// Each reports the first thing that breaks its promise to a FailureLog.
#ifndef SLIPSTREAM_TESTS_SIM_CHECKERS_CHECKER_H_
#define SLIPSTREAM_TESTS_SIM_CHECKERS_CHECKER_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "base/version.h"
#include "gossip/marks/level.h"
#include "gossip/members/epoch.h"
#include "node/messages/peer_messages.h"
#include "node/replica/replica.h"
#include "storage/engine.h"
#include "storage/entry.h"
#include "storage/io/memory_file_system.h"
#include "storage/key_list.h"
#include "tests/linearizability/call.h"

namespace slipstream::sim {

// Whether a crash may cost what was acknowledged: not under SyncPolicy::kAlways.
enum class CrashesCost { kNothing, kUnsynced };

// What takes the place of a node's disk.
enum class Replacement { kEmpty, kOldCopy, kClone };

// A read or write of one key at a level above ONE.
struct LevelCall {
  uint64_t id = 0;  // Later calls have greater ones.
  std::string key;
  gossip::Level level = gossip::Level::kQuorum;
  bool is_read = false;
};

// A write as its coordinator carried it out.
struct ExecutedWrite {
  storage::Atomicity atomicity = storage::Atomicity::kAll;
  std::vector<uint64_t> operation_ids;
  std::vector<storage::Record> records;  // One for each operation.
  storage::Lsn lsn = 0;                  // Of the last of them.
  // Not 0: the leader of this term has signed it, at level SERIAL. It has one record and no
  // operation then, as it may only write again what the key holds.
  uint64_t term = 0;
  bool may_rewrite = false;  // That leader was not the first, and knew of two unsure terms.
};

// The key on which the serial clients mix levels. Each put has a value of its own.
inline constexpr absl::string_view kMixedKey = "key-mixed";

// A call at level SERIAL, as its client sees it.
struct SerialCall {
  uint64_t id = 0;
  std::string key;
  linearizability::Call seen;  // In microseconds since the start of the run.
  base::Version version;       // That it was told.
};

// By how much a node has fallen behind a cluster that is at rest, and has no other fault.
struct Lag {
  uint64_t key_count = 0;
  uint64_t tombstone_count = 0;  // Of the cluster, if the node may have lost its marks for them.
};

// A node at rest.
struct RestingNode {
  node::Replica* replica = nullptr;
  storage::MemoryFileSystem* disk = nullptr;
  absl::string_view directory;
};

// Not thread-safe; owned by the simulation.
class Checker {
 public:
  virtual ~Checker() = default;

  // A node carried out a write, and later let go of it: it has reached ONE.
  virtual void OnExecuted(size_t, const ExecutedWrite&) {}
  virtual void OnAcknowledged(size_t, const ExecutedWrite&) {}
  // A node read a key at ONE; it let go of the result of a read at any level.
  virtual void OnRead(size_t, absl::string_view, const storage::ReadResult&) {}
  virtual void OnReadReleased(size_t, absl::string_view, const storage::ReadResult&) {}
  // A call was admitted; and later its node let go of the version that it read or wrote.
  virtual void OnLevelAsked(const LevelCall&) {}
  virtual void OnLevelReached(const LevelCall&, const base::Version&) {}
  // A client makes a call at level SERIAL; it has the answer, or gives up.
  virtual void OnSerialBegun(const SerialCall&) {}
  virtual void OnSerialEnded(const SerialCall&) {}
  // A client was told the version of a key that it read or wrote; it threw its token away.
  virtual void OnTold(size_t, absl::string_view, const base::Version&) {}
  virtual void OnTokenDropped(size_t) {}
  // A client that watches a range opened a stream; a record came on it.
  virtual void OnWatchOpened(size_t, const storage::ListRange&) {}
  virtual void OnWatched(size_t, const storage::Record&) {}
  // It has dropped all keys, and is sent the present state.
  virtual void OnWatchStartedOver(size_t) {}

  // A node has entered an epoch; it has got ready in the one of that number.
  virtual void OnEntered(size_t, const gossip::Epoch&) {}
  virtual void OnReady(size_t, uint64_t) {}
  // A node that has got ready in an epoch has this end of a window on its disk.
  virtual void OnWindowKept(uint64_t, base::Hlc) {}
  // A node has begun to lead; it signs above this.
  virtual void OnLeading(size_t, base::Hlc) {}
  // A node calls a peer.
  virtual void OnPeerCalled(size_t, const node::PeerRequest&) {}

  // A record leaves a node for a peer; a node has dealt with one that came.
  virtual void OnRecordSent(size_t, const storage::Record&) {}
  virtual void OnRecordReceived(size_t, const storage::Record&) {}
  // A node ends, and its replica is about to go; it is back, before it has heard from anyone.
  virtual void OnCrashed(size_t) {}
  virtual void OnStarted(size_t, node::Replica&) {}
  // A node's disk has been damaged: it is excused for what it has lost.
  virtual void OnDamaged(size_t) {}
  // A node that is down got another disk: likewise.
  virtual void OnReplaced(size_t node, Replacement) { OnDamaged(node); }
  // A node is about to return; a call of a node has looked for differences, with so many bytes.
  virtual void OnFallenBehind(const Lag&) {}
  virtual void OnSearched(size_t, size_t, size_t) {}
  // A node at any moment of a run.
  virtual void OnGlance(size_t, node::Replica&) {}
  // All faults have ended, no client writes any more; and later, perhaps again after a disk was
  // damaged: the nodes have had their time to converge.
  virtual void OnHealed(const std::vector<RestingNode>&) {}
  virtual void OnQuiesced(const std::vector<RestingNode>&) {}
};

}  // namespace slipstream::sim

#endif  // SLIPSTREAM_TESTS_SIM_CHECKERS_CHECKER_H_
