// Follower: the work of a run that may write. A search and the watches fill the dirty set, while
// the copier empties it. The follower also finds out how far the copy is, and stores that. What
// depends on the direction is in download_follower.h and upload_follower.h.

#ifndef SLIPSTREAM_NODE_MIRROR_FOLLOWER_H_
#define SLIPSTREAM_NODE_MIRROR_FOLLOWER_H_

#include <cstdint>

#include "absl/time/time.h"
#include "base/version.h"
#include "node/mirror/callbacks.h"
#include "node/mirror/comparison.h"
#include "node/mirror/copier.h"
#include "node/mirror/edge_side.h"
#include "node/mirror/fence.h"
#include "node/mirror/key_plan.h"
#include "node/mirror/mirror_state.h"
#include "node/mirror/search.h"

namespace slipstream::node {

// Not thread-safe; owned by the run.
class Follower {
 public:
  virtual ~Follower() = default;
  Follower(const Follower&) = delete;
  Follower& operator=(const Follower&) = delete;

  // As Search::Compare.
  void Compare(const MirrorRoots& roots);
  // Begins whatever is due and not under way. Call it when a watch has had news.
  void Step();
  // Looks for what no watch tells of. Call it once in each MirrorOptions::tick.
  void Tick();
  // Compares again if damage at the hub has hidden keys.
  void LookForMissedKeys();

  // Whether it waits for no answer.
  bool is_at_rest() const { return !is_writing_ && search_.is_done(); }

 protected:
  // Counts ticks, as the wall clock may jump. Each wait is twice the last, up to five minutes.
  class Backoff {
   public:
    bool Tick() { return ++waited_ >= length_; }
    void Double();

   private:
    uint64_t waited_ = 0;
    uint64_t length_ = 1;
  };

  // `state` and `fence`, which has stored the pairing, must outlive it.
  Follower(Way way, MirrorState* state, const MirrorSides& sides, Fence* fence);

  virtual void OnTick(const EdgeSide::Facts&) {}
  // The copy has all changes up to the owner's moment `reached`, which is 0 if it names none.
  virtual void OnAgreed(base::Hlc reached) = 0;
  // Begins the next batch or other write. None is under way.
  virtual void StepWriter() = 0;
  // Fails the run unless the owner's node keeps up with its cluster. It is called every five
  // minutes.
  virtual void CheckOwner() = 0;

  // Sets the time up to which the copy has all changes.
  void NoteAgreement();
  bool IsPairingDue() const;
  void StorePairing();
  void CopyBatch();
  // Works the root out if that is due, and then rests for `rest_min` at least.
  void HashRoot(absl::Duration rest_min);
  void AskWhetherItKeepsUp(MirrorSide& owner);
  // Returns what ends the write that begins now.
  Executor::Task BeginWrite();
  bool is_idle() const { return state_.dirty.size() == 0 && search_.is_done(); }

  MirrorState& state_;
  const MirrorSides sides_;
  Fence& fence_;
  Search search_;
  Copier copier_;
  bool is_writing_ = false;  // A batch, a pairing or a proof is under way.
  absl::Duration pairing_age_;

 private:
  // Returns why the copy may differ although nothing waits.
  absl::Status Problem() const;
  void NoteProgress();

  uint64_t damage_stamp_ = sides_.edge.facts().damage_stamp;
  bool is_hashing_ = false;  // The root is being worked out, or rests after that.
  uint64_t tick_count_ = 0;
  absl::Duration root_age_;
  Backoff retry_;
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_MIRROR_FOLLOWER_H_
