// Reconciliation: finds the entries in which two replicas differ by a descent of their trees, as
// pure message handling.
//
// The initiator owns a Reconciler and drives it: NextRequest -> transport -> HandleResponse, until
// it is done. The answering side calls Respond, keeps nothing, pins nothing. All differing subtrees
// advance in parallel, four bits a half-trip, and where they are too many for one message, the
// deepest first; both sides compare child digests shortened to 8 bytes under a salt of the descent;
// subtrees of a few entries are sent as lists of (key_id, version), tombstones included. Transport,
// records and applying them are the caller's. Protocol: docs/internals/merkle.md.
#ifndef SLIPSTREAM_MERKLE_RECONCILE_H_
#define SLIPSTREAM_MERKLE_RECONCILE_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "base/key_id.h"
#include "base/random.h"
#include "merkle/reconcile_message.h"
#include "merkle/reconcile_view.h"

namespace slipstream::merkle {

struct ReconcileLimits {
  // Subtrees of no more entries than this are sent as lists; 0 counts as 1.
  size_t list_entries_max = 4;
  // Bound of a message, in bytes of its fields; well below what the transport takes. A message
  // holds at least one item, whatever that takes: some 2.5 KiB at the default list_entries_max.
  size_t message_bytes_max = 256 << 10;
  // Bound of what making a message takes, as ReconcileView::work counts it: it ends after the item
  // that reaches this. Under a second, with entries in memory or on an ordinary disk.
  uint64_t message_work_max = 2'000'000;
  // Differences a descent hands out before it ends (the next one finds the rest), and subtrees that
  // it remembers to ask about; 0 counts as 1.
  size_t differences_max = 100'000;
  // Requests before a descent fails: a hostile answer cannot keep it going.
  size_t requests_max = 10'000;
};

// Answers `request` from `view`. INVALID_ARGUMENT (reason MESSAGE_INVALID) if it breaks the
// protocol. Thread-safe if the view is.
absl::StatusOr<ReconcileResponse> Respond(ReconcileView& view, const ReconcileRequest& request,
                                          const ReconcileLimits& limits);

// One descent of the side that starts. Not thread-safe; owned by whoever drives it.
class Reconciler {
 public:
  // `view` must outlive the descent. `rng` is used here only, for the salt. It compares what lies
  // under `top`, whose length is a multiple of kChildBits.
  Reconciler(ReconcileView* view, const ReconcileLimits& limits, base::Random* rng,
             const base::KeyPrefix& top = {});

  // True when nothing is left to ask. The descent is then over.
  bool done() const { return !awaiting_response_ && pending_.empty(); }

  // Returns the next request. Not done(), and the last request has been answered.
  ReconcileRequest NextRequest();

  // The last request got no answer in time: asks for the same again, a few things at a time.
  // That number doubles again after a row of answers in time, which is twice as long each time.
  void HandleNoResponse();

  // Takes the answer to the last request. INVALID_ARGUMENT (reason MESSAGE_INVALID) if it does not
  // fit it: the descent is then over; what was found so far stays valid.
  absl::Status HandleResponse(const ReconcileResponse& response);

  // The next request has at most `factor` times as many items as the last, and at least one. For a
  // caller that times the answers.
  void Pace(double factor);

  // Takes out what was found since the last call: entries that the peer has and this side lacks or
  // has older...
  std::vector<EntrySummary> TakeNeeded();
  // ... and entries that this side has and the peer lacks or has older.
  std::vector<base::KeyId> TakeOffered();

  // Requests sent so far.
  size_t request_count() const { return request_count_; }

  // The part of all key_ids that lies in subtrees which are known to differ, and which the descent
  // has yet to look into.
  double UnseenShare() const;

  // Whether a bound may have kept the descent from handing out all differences that there were.
  bool was_cut() const { return was_cut_; }

 private:
  // Ends the descent with nothing left to ask.
  void End();
  // Asks about `prefixes` next; about what is then too much for one descent, not at all.
  void AskNext(const std::vector<base::KeyPrefix>& prefixes);
  // Note a difference; true if the descent has found as many as it may.
  void AddNeeded(const EntrySummary& entry);
  void AddOffered(const base::KeyId& key_id);
  size_t differences_left() const { return limits_.differences_max - found_count_; }
  // Returns how many items of `depth` bits to ask about at once.
  size_t& ItemsMaxAt(int depth);
  size_t asked_count() const { return asked_.subtrees.size() + asked_.lists.size(); }
  // Puts what the peer did not handle of the last request back in front.
  void PutBackAfter(size_t handled_count);
  void HandleList(const EntryList& list);

  ReconcileView* const view_;
  const ReconcileLimits limits_;
  Salt salt_;
  // Disjoint subtrees to ask about. How to is decided when the request is made.
  std::deque<base::KeyPrefix> pending_;
  // The last request, while its answer is awaited, and how many bits the prefixes in it have.
  ReconcileRequest asked_;
  int asked_depth_ = 0;
  bool awaiting_response_ = false;
  // How many items a request may have; of one depth, as the peer had room for no more answers to
  // such: the deeper, the shorter they are.
  size_t items_max_ = kRequestItemsMax;
  std::map<int, size_t> items_max_at_depth_;
  size_t paced_items_max_ = kRequestItemsMax;
  size_t answer_count_ = 0;  // In a row.
  size_t answers_per_doubling_ = 8;
  size_t request_count_ = 0;
  // Differences found in the whole descent.
  size_t found_count_ = 0;
  bool was_cut_ = false;
  std::vector<EntrySummary> needed_;
  std::vector<base::KeyId> offered_;
};

}  // namespace slipstream::merkle

#endif  // SLIPSTREAM_MERKLE_RECONCILE_H_
