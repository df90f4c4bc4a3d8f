// Host: what the service needs of the process that it runs in. The server gives it threads, the
// real clock and gRPC; the simulator gives it events.
#ifndef SLIPSTREAM_NODE_SERVICE_HOST_H_
#define SLIPSTREAM_NODE_SERVICE_HOST_H_

#include <cstdint>
#include <utility>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "absl/types/span.h"
#include "node/messages/peer_messages.h"
#include "node/replica/replica_types.h"
#include "storage/engine_results.h"
#include "storage/entry.h"

namespace slipstream::node {

// The next step of a call. It is run once: with OK, or with why the call cannot go on.
using Then = absl::AnyInvocable<void(const absl::Status&)>;

// The end of a call, likewise.
template <typename Result>
using Done = absl::AnyInvocable<void(absl::StatusOr<Result>)>;

// Thread-safe.
class Host {
 public:
  virtual ~Host() = default;

  // The wall clock.
  virtual absl::Time Now() = 0;
  // Runs `then`, which must be short, when the log is durable up to `lsn`; at once if it is.
  virtual void RunWhenDurable(storage::Lsn lsn, Then then) = 0;
  // Runs `then` where it may wait for the disk to read.
  virtual void RunOnReader(Then then) = 0;
  // Likewise for a write, which may wait much longer: for memory, or for room in the log. A host
  // with threads keeps the two apart.
  virtual void RunOnWriter(Then then) { RunOnReader(std::move(then)); }
  // Makes `call` at once, and runs `on_reply`, which must be short, with its outcome.
  virtual void CallPeer(PeerCall call,
                        absl::AnyInvocable<void(absl::StatusOr<PeerResponse>)> on_reply) = 0;
  // The replica has written `mutations`, which are now to reach the disk.
  virtual void OnWritten(absl::Span<const storage::Mutation> mutations,
                         storage::Atomicity atomicity, const storage::WriteResult& result) = 0;
  // The same for a transaction of `bytes` that was too large to be kept in memory.
  virtual void OnStreamed(uint64_t bytes) = 0;
  // Has the replica's protocol path tick soon.
  virtual void WakeProtocol() = 0;

  // A process that has not run for so long has stood still, and clients may have given up.
  static constexpr absl::Duration kStallMin = node::kStallMin;
  // For so long after the process has stood still, it may not know yet which clients have gone.
  static constexpr absl::Duration kWakingTime = absl::Milliseconds(400);
  // How long ago the process has last stood still.
  virtual absl::Duration TimeAwake() { return absl::InfiniteDuration(); }
  bool IsWaking() { return TimeAwake() < kWakingTime; }
  // Runs `then`, which must be short, when it is no longer waking.
  virtual void RunWhenAwake(Then then) { then(absl::OkStatus()); }
  // Notes what `connection` has written while the node outruns a peer. Returns whether it is among
  // those that write most.
  virtual bool WritesMuch(absl::string_view /*connection*/, uint64_t /*bytes*/) { return true; }
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_SERVICE_HOST_H_
