// FloorKeeper: one node's part in the floor. It says which floor the node would agree to, and
// raises that of the engine when all members have agreed, or a peer has a higher one.
//
// The protocol path tells it what the members say; the work on the disk is done in Step, in the
// background. Rules: docs/internals/collection.md.

#ifndef SLIPSTREAM_NODE_STORE_FLOOR_KEEPER_H_
#define SLIPSTREAM_NODE_STORE_FLOOR_KEEPER_H_

#include <algorithm>
#include <atomic>
#include <deque>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "base/key_id.h"
#include "base/version.h"
#include "gossip/marks/floor.h"
#include "gossip/marks/ledger.h"
#include "gossip/marks/token.h"
#include "node/clock/clock_trust.h"
#include "node/clock/expiry_horizon.h"
#include "node/read/quarantine.h"
#include "node/store/discarder.h"
#include "node/store/feed.h"
#include "node/store/ledger_keeper.h"
#include "node/store/members_keeper.h"
#include "storage/engine.h"

namespace slipstream::node {

// Thread-safe.
class FloorKeeper {
 public:
  // All must outlive the keeper.
  struct Parts {
    storage::Engine* engine = nullptr;
    gossip::Ledger* ledger = nullptr;
    MembersKeeper* members = nullptr;
    const LedgerKeeper* marks = nullptr;
    Discarder* discarder = nullptr;
    const ClockTrust* clock = nullptr;
    const Quarantine* quarantine = nullptr;
  };
  // After the members were loaded. `grace` is longer than 0.
  FloorKeeper(const Parts& parts, absl::Duration grace);

  // One bounded step of background work. `steady` never goes back. Returns whether there is more to
  // do now. Errors as Engine::VisitEntries: what fails on a full disk is tried again.
  absl::StatusOr<bool> Step(absl::Duration steady, absl::Time wall)
      ABSL_LOCKS_EXCLUDED(step_mutex_);
  // Makes the stable mark and what peers have confirmed outlast this life. Errors as
  // MembersKeeper::Change and Engine::Flush.
  absl::Status Save() ABSL_LOCKS_EXCLUDED(step_mutex_);

  // A member has `floor`, so this node must have it too.
  void Hear(const gossip::Floor& floor) ABSL_LOCKS_EXCLUDED(mutex_);
  // All members would agree to `floor`. It is taken if that frees something.
  void Permit(const gossip::Floor& floor) ABSL_LOCKS_EXCLUDED(mutex_);
  // The first permitted floor that reaches `hlc` is taken even if it frees nothing.
  void Want(base::Hlc hlc) { wanted_hlc_ = hlc; }
  // Lets the node offer no floor above `hlc`. Of each `holder` the last call counts.
  void Hold(const std::string& holder, base::Hlc hlc) ABSL_LOCKS_EXCLUDED(mutex_);
  // The real time is `passed` or later, by a better clock than the node's. From the first call on,
  // the node forgets only what has expired by that time, and by the time that it has run since.
  void LimitExpiry(absl::Time passed) ABSL_LOCKS_EXCLUDED(mutex_);
  // Some peer has this node's writes up to `hlc`.
  void NoteConfirmed(base::Hlc hlc) { confirmed_ = std::max(confirmed_.load(), hlc); }
  // Runs `enter`, which takes the node into another cluster, and forgets what it had vouched for.
  void ChangeCluster(absl::FunctionRef<bool()> enter) ABSL_LOCKS_EXCLUDED(step_mutex_, mutex_);

  // That of the engine. Its `deletes` are true from before an entry is collectable.
  gossip::Floor floor() const ABSL_LOCKS_EXCLUDED(mutex_);
  // The stable mark that the node had a grace ago, and the least time that its clock has shown
  // since.
  gossip::Floor offer() const ABSL_LOCKS_EXCLUDED(mutex_);
  // The same without the wait for a grace. A non-voter offers this, as it may never run for so
  // long, and the voters' offers see to the grace.
  gossip::Floor prompt_offer() const ABSL_LOCKS_EXCLUDED(mutex_);
  // Whether `version` is of a write of this node that no voter is known to have.
  bool IsUnconfirmed(const base::Version& version) const {
    return version.hlc > confirmed_ && parts_.marks->IsOwn(version.actor);
  }
  // The greatest floor that the node has, or has heard of.
  base::Hlc heard_hlc() const { return heard_hlc_.load(); }
  // Whether the node may hold keys whose deletes the others have forgotten.
  bool is_stale() const { return heard_hlc_.load() > parts_.ledger->stable(); }
  // Whether a floor was heard that the engine does not have yet.
  bool is_behind() const ABSL_LOCKS_EXCLUDED(mutex_);
  // Whether the tree may still have entries that the floor has made collectable.
  bool is_sweeping() const { return is_sweeping_.load(); }
  // Whether the node has run for a grace, and has something that a floor could free.
  bool wants_floor() const { return wants_floor_.load(); }

  // While this is held shared, the engine's floor does not rise.
  absl::Mutex& rise_mutex() { return rise_mutex_; }

 private:
  // A look for what `floor` makes collectable.
  struct Survey {
    gossip::Floor floor;
    bool is_needed = false;  // Else the floor is not raised.
    absl::optional<base::KeyId> next = base::KeyId{};
    bool is_of_stale = false;
    std::vector<base::KeyId> unconfirmed = {};  // Own deletes that are yet to be set aside.
  };

  // Returns `wall`, or the limit for expiry if that is earlier.
  absl::Time Limited(absl::Duration steady, absl::Time wall) ABSL_LOCKS_EXCLUDED(mutex_);
  void TakeReading(absl::Duration steady, absl::Time wall)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(step_mutex_);
  absl::Status SaveLocked(const gossip::Token& deletes) ABSL_EXCLUSIVE_LOCKS_REQUIRED(step_mutex_);
  void BeginSurvey(absl::Duration steady) ABSL_EXCLUSIVE_LOCKS_REQUIRED(step_mutex_);
  void TakePermitted(Survey& survey) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  bool IsAllowed(const gossip::Floor& floor) const ABSL_LOCKS_EXCLUDED(mutex_);
  gossip::Floor Held(gossip::Floor offer) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  absl::Status Look(Survey& survey) const;
  absl::Status KeepDeletes(Survey& survey) const;
  absl::Status Raise(gossip::Floor floor) ABSL_EXCLUSIVE_LOCKS_REQUIRED(step_mutex_);

  const Parts parts_;
  const absl::Duration grace_;
  std::atomic<base::Hlc> heard_hlc_ = 0;  // That of `heard_`.
  std::atomic<base::Hlc> confirmed_ = 0;
  std::atomic<base::Hlc> wanted_hlc_ = 0;
  std::atomic<bool> wants_floor_ = false;
  std::atomic<bool> is_sweeping_ = false;
  absl::Mutex rise_mutex_;

  absl::Mutex step_mutex_;  // Held while the disk works.
  ExpiryHorizon horizon_ ABSL_GUARDED_BY(step_mutex_);
  absl::optional<absl::Time> last_horizon_ ABSL_GUARDED_BY(step_mutex_);
  // Stable marks that are on disk, by when they were saved.
  std::deque<std::pair<absl::Duration, base::Hlc>> stables_ ABSL_GUARDED_BY(step_mutex_);
  absl::optional<Survey> survey_ ABSL_GUARDED_BY(step_mutex_);
  absl::Duration next_survey_ ABSL_GUARDED_BY(step_mutex_) = -absl::InfiniteDuration();
  absl::Duration next_try_ ABSL_GUARDED_BY(step_mutex_) = -absl::InfiniteDuration();
  absl::Duration next_save_ ABSL_GUARDED_BY(step_mutex_) = -absl::InfiniteDuration();

  mutable absl::Mutex mutex_;
  gossip::Floor floor_ ABSL_GUARDED_BY(mutex_);
  gossip::Floor heard_ ABSL_GUARDED_BY(mutex_);  // Not below `floor_`.
  gossip::Floor permitted_ ABSL_GUARDED_BY(mutex_);
  gossip::Floor offer_ ABSL_GUARDED_BY(mutex_);
  gossip::Floor prompt_offer_ ABSL_GUARDED_BY(mutex_);
  absl::Time passed_ ABSL_GUARDED_BY(mutex_) = absl::InfinitePast();
  // The limit for expiry, less the steady time.
  absl::Time limit_origin_ ABSL_GUARDED_BY(mutex_) = absl::InfinitePast();
  std::map<std::string, base::Hlc> holds_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_STORE_FLOOR_KEEPER_H_
