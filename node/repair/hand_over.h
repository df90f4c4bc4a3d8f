// HandOver: sends the peer the records that an audit has found to be newer here. A peer that cannot
// call this node gets them in no other way. It has no transport: its owner sends the requests and
// brings the answers, one at a time.
#ifndef SLIPSTREAM_NODE_REPAIR_HAND_OVER_H_
#define SLIPSTREAM_NODE_REPAIR_HAND_OVER_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <vector>

#include "absl/status/status.h"
#include "absl/types/optional.h"
#include "absl/types/span.h"
#include "base/key_id.h"
#include "node/messages/peer_messages.h"
#include "node/repair/fetcher.h"
#include "node/store/replica_store.h"

namespace slipstream::node {

// Not thread-safe; owned by a Repair.
class HandOver {
 public:
  // What became of the records that were offered.
  struct Handed {
    uint64_t record_count = 0;  // The records sent.
    uint64_t record_bytes = 0;  // The size of their keys and values.
    uint64_t applied_count = 0;
    bool left_some = false;  // Some record is damaged here, or the peer holds it back.
  };

  // `store` must outlive this object.
  HandOver(ReplicaStore* store, size_t message_bytes_max)
      : store_(*store), message_bytes_max_(message_bytes_max) {}

  void Offer(absl::Span<const base::KeyId> key_ids);
  // As Fetcher::Next.
  absl::optional<PushRecordsRequest> Next(Gather gather);
  // INVALID_ARGUMENT (MESSAGE_INVALID) if the answer does not fit the request.
  absl::Status OnPushed(const PushRecordsResponse& response);
  // The call has timed out. Later batches are smaller.
  void OnLate();

  // Records that are offered or under way.
  size_t size() const { return offered_.size() + sent_.size(); }
  const Handed& handed() const { return handed_; }

 private:
  ReplicaStore& store_;
  const size_t message_bytes_max_;
  std::deque<base::KeyId> offered_;
  std::vector<base::KeyId> sent_;  // Under way.
  size_t batch_size_ = 1024;
  Handed handed_;
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_REPAIR_HAND_OVER_H_
