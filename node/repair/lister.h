// Lister: has a peer list the entries that this node's marks do not cover, page by page, and finds
// those among them that the node lacks. It has no transport: its owner sends the requests and
// brings the answers, one at a time.
//
// Key ids are hashes, so the first entries of the list are a fair sample of it. They tell how long
// the list is, and how much of it the node holds already. If it holds nearly all of a long list, a
// descent of the Merkle trees finds the rest for less. After a descent the list goes on with only
// those entries that the descent cannot have seen. Why that is enough:
// docs/internals/replication.md.
#ifndef SLIPSTREAM_NODE_REPAIR_LISTER_H_
#define SLIPSTREAM_NODE_REPAIR_LISTER_H_

#include <cstddef>
#include <cstdint>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "absl/types/span.h"
#include "base/key_id.h"
#include "base/version.h"
#include "gossip/marks/marks.h"
#include "gossip/marks/token.h"
#include "merkle/reconcile_message.h"
#include "node/messages/peer_messages.h"
#include "node/store/change_index.h"
#include "node/store/replica_store.h"

namespace slipstream::node {

// About how long a list, or a part of it, is.
struct ListEstimate {
  double entry_count = 0;
  double lacking_count = 0;  // How many of the entries this node lacks.
};

struct ListerOptions {
  base::ActorId peer_actor = base::ActorId{0};
  // The peer's heads. None: this node has lost entries that its marks cover, so it asks for all.
  absl::optional<gossip::Token> peer_heads;
  size_t sample_count = 0;   // 0: it takes no sample.
  absl::Duration page_time;  // How long the peer should work on one page.
  bool is_full = false;      // True for a stale node, which takes the peer's state below the floor.
  // Stands in for the sample: Lister::sampled() of the catch-up that this one begins again.
  absl::optional<ListEstimate> sampled = {};
};

// Not thread-safe; owned by a Repair.
class Lister {
 public:
  // `store` must outlive the lister.
  Lister(ReplicaStore* store, ListerOptions options)
      : store_(*store), options_(std::move(options)) {}

  // Returns the request for the next page. Requires !is_done().
  ListChangesRequest Next() const;
  // Takes the answer, which came after `took`, and returns the entries that this node lacks.
  // ABORTED if the peer has restarted, or has forgotten deletes that this node may lack;
  // INVALID_ARGUMENT (MESSAGE_INVALID).
  absl::StatusOr<std::vector<merkle::EntrySummary>> OnPage(ListChangesResponse response,
                                                           absl::Duration took);
  // The call has timed out. The next request asks the peer for less work.
  void OnLate();
  // A descent that began after the first page has found all that it can.
  void OnDescended() { has_descended_ = true; }
  // This node's marks have come to cover held(), so the rest of the list has only later writes.
  void OnCovered() { next_.reset(); }

  bool is_done() const { return !next_.has_value(); }
  bool has_descended() const { return has_descended_; }
  bool is_sampling() const { return !is_done() && listed_count_ < sample_count(); }
  // Whether a descent can shorten the list: the first page has named its stamp.
  bool takes_descent() const { return stamp_ != 0; }
  // Whether the sample shows that a descent is possible and cheaper than the list.
  bool PrefersDescent() const;
  // About how many bytes the rest of the list takes without a descent.
  double EstimateRestBytes() const;
  // About how many entries that the node lacks are yet to be listed.
  uint64_t EstimateUnlisted() const;
  // What the sample says of the whole list, if a descent is cheaper than listing it anew.
  const absl::optional<ListEstimate>& sampled() const { return sampled_; }

  // The peer's marks from before it looked at any entry.
  const gossip::Marks& noted() const { return noted_; }
  // The peer's closed timestamp and stable mark, from the same moment.
  base::Hlc closed() const { return closed_; }
  base::Hlc stable() const { return stable_; }
  // Covers all that the peer held at that moment; empty if it has not said.
  const gossip::Token& held() const { return held_; }
  // Whether the peer had keys in quarantine, which are missing from the list.
  bool is_partial() const { return is_partial_; }
  // The peer's keys in quarantine; none unless they have been the same for all pages so far.
  const absl::optional<QuarantinedKeys>& quarantined() const { return quarantined_; }

 private:
  std::vector<merkle::EntrySummary> Lacking(absl::Span<const merkle::EntrySummary> entries) const;
  ListEstimate EstimateRest() const;
  bool IsDescentCheaper(const ListEstimate& list) const;
  // The peer notes its marks with the first page, and a page cannot be asked to be empty.
  size_t sample_count() const { return options_.sampled.has_value() ? 1 : options_.sample_count; }

  ReplicaStore& store_;
  const ListerOptions options_;
  absl::optional<ListEstimate> sampled_ = options_.sampled;
  absl::optional<base::KeyId> next_ = base::KeyId{};  // None: all is listed.
  gossip::Marks noted_;
  gossip::Token held_;
  base::Hlc closed_ = 0;
  base::Hlc stable_ = 0;
  Stamp stamp_ = 0;
  bool is_partial_ = false;
  uint64_t quarantine_stamp_ = 0;
  absl::optional<QuarantinedKeys> quarantined_;
  bool has_descended_ = false;
  uint32_t effort_ = 1;
  uint64_t listed_count_ = 0;
  uint64_t lacking_count_ = 0;  // How many of the listed entries this node lacked.
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_REPAIR_LISTER_H_
