// LedgerKeeper: carries a node's version vector over a restart, in the file `marks`.
//
// At the start it judges what the file says against the log, which may have lost records. After a
// crash the log also holds writes that the file does not name; the keeper finds them by a survey of
// all entries. While the node runs, it writes the file anew about once a second.
#ifndef SLIPSTREAM_NODE_STORE_LEDGER_KEEPER_H_
#define SLIPSTREAM_NODE_STORE_LEDGER_KEEPER_H_

#include <atomic>
#include <string>
#include <utility>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "base/key_id.h"
#include "base/version.h"
#include "gossip/marks/heartbeat.h"
#include "gossip/marks/ledger.h"
#include "gossip/marks/token.h"
#include "node/files/marks_file.h"
#include "node/store/change_index.h"
#include "node/store/write_order.h"
#include "storage/engine.h"
#include "storage/entry.h"
#include "storage/io/file_system.h"

namespace slipstream::node {

// Whether records may be gone that were durable. Damage that an earlier start accepted is no news.
bool HasLostDurable(const storage::RecoveryReport& report);

// Thread-safe but for Load.
class LedgerKeeper {
 public:
  // All must outlive the keeper.
  struct Parts {
    storage::FileSystem* fs = nullptr;
    std::string directory;
    storage::Engine* engine = nullptr;
    gossip::Ledger* ledger = nullptr;
    const WriteOrder* order = nullptr;
    ChangeIndex* changes = nullptr;
  };
  explicit LedgerKeeper(Parts parts) : parts_(std::move(parts)) {}

  // Fills the ledger, before any write. `last_actor` is what the identity said before the engine
  // was opened. A missing or damaged file is no error; others as the file system.
  absl::Status Load(base::ActorId last_actor);

  // One bounded step of background work: of the survey, a sample, the file. `steady` is a time that
  // never goes back. Returns whether there is more to do now. Errors as Engine::VisitEntries.
  absl::StatusOr<bool> Step(absl::Duration steady) ABSL_LOCKS_EXCLUDED(step_mutex_);
  // A step of the survey alone; returns whether more are needed.
  absl::StatusOr<bool> Survey() ABSL_LOCKS_EXCLUDED(step_mutex_);
  // Makes the log durable, and writes the file. A node can do without: see save_error.
  void Save() ABSL_LOCKS_EXCLUDED(step_mutex_);

  // Returns the bytes of a file `marks` that is true of every snapshot pinned after this call.
  std::string MarksForSnapshot() const;

  // Returns versions that cover all that is visible, once the survey is over. Waits for own writes
  // that are under way.
  gossip::Token Held() const;

  bool is_surveyed() const { return is_surveyed_.load(); }
  // Of this life's actor.
  const gossip::Token& base() const { return base_; }
  // Whether `actor` is known to have run on this directory.
  bool IsOwn(base::ActorId actor) const {
    return actor == parts_.engine->actor() || line_.Of(actor) != 0;
  }
  storage::Lsn opened_lsn() const { return opened_lsn_; }
  // What the file keeps of the other members.
  std::vector<gossip::Sighting> others() const ABSL_LOCKS_EXCLUDED(mutex_);
  void set_others(std::vector<gossip::Sighting> others) ABSL_LOCKS_EXCLUDED(mutex_);
  // Why the file could not be written the last time. It is tried again.
  absl::Status save_error() const ABSL_LOCKS_EXCLUDED(mutex_);

 private:
  void TakeOver(const MarksFile& file);
  MarksFile Capture() const;
  void WriteCaptured() ABSL_EXCLUSIVE_LOCKS_REQUIRED(step_mutex_);

  const Parts parts_;
  // Constant after Load.
  gossip::Token base_;
  gossip::Token line_;
  storage::Lsn opened_lsn_ = 0;
  std::atomic<bool> is_surveyed_ = false;

  absl::Mutex step_mutex_;  // Held while the disk works: only other steps wait for it.
  base::KeyId survey_from_ ABSL_GUARDED_BY(step_mutex_);
  absl::optional<storage::Lsn> sampled_lsn_ ABSL_GUARDED_BY(step_mutex_);
  absl::optional<MarksFile> captured_ ABSL_GUARDED_BY(step_mutex_);  // Waits for the log.
  bool captured_vote_ ABSL_GUARDED_BY(step_mutex_) = false;
  absl::Duration next_capture_ ABSL_GUARDED_BY(step_mutex_);
  std::string written_ ABSL_GUARDED_BY(step_mutex_);

  mutable absl::Mutex mutex_;
  std::vector<gossip::Sighting> others_ ABSL_GUARDED_BY(mutex_);
  absl::Status save_error_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_STORE_LEDGER_KEEPER_H_
