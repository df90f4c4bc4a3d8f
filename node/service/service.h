// Service: a replica on its host, as the calls of clients use it. Start reading node/service here.
//
// Each call takes the same steps, whatever protocol has brought it: check the client's grants, wait
// until the node has the writes of its session token, read or write, wait for the disk, wait for
// the consistency level. consistency.h has the waits, and key_calls.h the calls with one answer.
// The others are in group_run.h, transaction_run.h, update_run.h and the folder ranges.
// serial_call.h has the way of a call at level SERIAL. A protocol turns requests into their
// arguments, and their results into answers; the Redis port also keeps its own rules for sessions.
#ifndef SLIPSTREAM_NODE_SERVICE_SERVICE_H_
#define SLIPSTREAM_NODE_SERVICE_SERVICE_H_

#include <cstddef>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "absl/types/span.h"
#include "gossip/marks/level.h"
#include "gossip/marks/waits.h"
#include "node/read/gaps.h"
#include "node/read/read_view.h"
#include "node/replica/replica.h"
#include "node/service/host.h"
#include "storage/engine_results.h"
#include "storage/entry.h"
#include "storage/io/caller.h"
#include "storage/options.h"
#include "storage/precondition.h"

namespace slipstream::node {

// An answer's values take no more than this together, unless the first of them does: below the
// 4 MiB that gRPC clients take unless they are told otherwise.
inline constexpr size_t kAnswerBytesMax = 3 << 20;

inline constexpr absl::string_view kReasonKeyMirrored = "KEY_MIRRORED";

// Thread-safe. The replica and the host must outlive all calls.
struct Service {
  const storage::Limits& limits() const { return replica->options().storage.limits; }

  // FAILED_PRECONDITION (KEY_MIRRORED) if one of these keys is in `mirrored`. Each write checks
  // that.
  absl::Status CheckWritable(absl::string_view key) const;
  absl::Status CheckWritable(const storage::ListRange& range) const;

  // Returns the gate through which a call reads. It never waits.
  ReadView Read(Behind behind = Behind::kRefused, Reading reading = Reading::kForAnswer) const;

  // Whether a client that has closed its sending half counts as gone, when its request has `waited`
  // so long at this node. At a sound node it does not, so that tools like nc work.
  bool DistrustsHalfClose(absl::Duration waited) const;

  // The next four are the replica's. They also see to it that what was written gets to the disk
  // and to the peers. They write nothing once `caller` has gone, which is null for the node itself.
  absl::StatusOr<storage::WriteResult> Write(const storage::Caller* caller,
                                             absl::Span<const storage::Mutation> mutations,
                                             storage::Atomicity atomicity) const;
  absl::StatusOr<storage::WriteResult> Transact(
      const storage::Caller* caller, absl::Span<const storage::Precondition> preconditions,
      absl::Span<const storage::Mutation> mutations, absl::Time now, storage::Lsn* lsn,
      const storage::HlcRange& within = {}) const;
  absl::StatusOr<storage::WriteResult> CommitStream(
      const storage::Caller* caller, absl::Span<const storage::Precondition> preconditions,
      storage::WriteStream& stream, storage::Lsn* lsn) const;
  // `wait` ends on the protocol path, where it must be short.
  void Await(gossip::Wait wait) const;

  Replica* replica = nullptr;
  Host* host = nullptr;
  gossip::Level write_level = gossip::Level::kOne;     // Of a write that names none.
  absl::Span<const storage::ListRange> mirrored = {};  // The keys that only a mirror may write.
  const Gaps* gaps = nullptr;                          // Null unless the node is an edge.
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_SERVICE_SERVICE_H_
