// Follower: the work of a run that may write. A search and the watches fill the dirty set, while
// the copier empties it. The follower also finds out how far the copy is, and stores that.
#ifndef SLIPSTREAM_NODE_MIRROR_FOLLOWER_H_
#define SLIPSTREAM_NODE_MIRROR_FOLLOWER_H_

#include <cstdint>

#include "absl/time/time.h"
#include "node/mirror/copier.h"
#include "node/mirror/fence.h"
#include "node/mirror/mirror_state.h"
#include "node/mirror/search.h"

namespace slipstream::node {

// Not thread-safe; owned by the run.
class Follower {
 public:
  // `state` and `fence`, which has stored the pairing, must outlive it.
  Follower(MirrorState* state, const MirrorSides& sides, Fence* fence);

  // As Search::Compare.
  void Compare(const MirrorRoots& roots);
  // Begins whatever is due and not under way. Call it when a watch has had news.
  void Step();
  // Looks for what no watch tells of. Call it once in each MirrorOptions::tick.
  void Tick();

  // Whether it waits for no answer.
  bool is_at_rest() const { return !is_writing_ && search_.is_done(); }

 private:
  // The steps by which an upload makes sure that no earlier put can still show at the hub.
  enum class Proof { kUnfenced, kFenced, kAsking, kSearching };

  // Counts ticks, as the wall clock may jump. Each wait is twice the last, up to five minutes.
  class Backoff {
   public:
    bool Tick() { return ++waited_ >= length_; }
    void Double();

   private:
    uint64_t waited_ = 0;
    uint64_t length_ = 1;
  };

  void NoteProgress();
  void StepWriter();
  void CopyBatch();
  void Pace();
  bool IsSteady() const;
  bool IsPairingDue() const;
  void Prove();
  void AskAllVoters();
  void HashRoot();
  void CheckOwner();
  // Returns what ends the write that begins now.
  Executor::Task BeginWrite();

  MirrorState& state_;
  const MirroredPrefix& mirrored_;
  const MirrorSides sides_;
  Fence& fence_;
  Search search_;
  Copier copier_;
  uint64_t damage_stamp_ = sides_.edge.facts().damage_stamp;
  bool is_writing_ = false;    // A batch, a pairing or a proof is under way.
  bool is_pacing_ = false;     // An upload waits for its interval.
  bool is_hashing_ = false;    // The root is being worked out, or rests after that.
  bool has_uploaded_ = false;  // Since the pairing was stored at rest.
  Proof proof_ = Proof::kUnfenced;
  bool is_proof_due_ = false;

  uint64_t interval_count_ = 0;  // Those with a batch, since the last one without.
  uint64_t tick_count_ = 0;
  absl::Duration pairing_age_;
  absl::Duration root_age_;
  Backoff retry_;
  Backoff proof_retry_;
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_MIRROR_FOLLOWER_H_
