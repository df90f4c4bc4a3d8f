// KeyIndexer: the engine's index of keys, if it has one, and what keeps it up with the log.
//
// Recent keys move to the disk when there are many, or a checkpoint is due. Where the index is
// missing it is built of what the log has: docs/internals/key_index.md, "Building".
#ifndef SLIPSTREAM_STORAGE_BACKGROUND_KEY_INDEXER_H_
#define SLIPSTREAM_STORAGE_BACKGROUND_KEY_INDEXER_H_

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/types/optional.h"
#include "base/key_id.h"
#include "storage/io/file_system.h"
#include "storage/key_index/key_index.h"
#include "storage/key_list.h"
#include "storage/key_state.h"
#include "storage/location.h"
#include "storage/log/log.h"
#include "storage/log/log_segment.h"
#include "storage/log/segment_reader.h"
#include "storage/memory/keydir.h"
#include "storage/options.h"

namespace slipstream::storage {

// Thread-safe but for the steps, which one owner takes. Without an index nothing is ever to do.
class KeyIndexer {
 public:
  // What the engine does for a build.
  struct Records {
    // Tells the index, under the lock of the shard, what has become of `key` by now.
    absl::FunctionRef<absl::Status(absl::string_view key)> settle;
    // Does so for the key of an entry, unless it is in quarantine. Errors as Engine::GetRecord.
    absl::FunctionRef<absl::Status(const base::KeyId& key_id)> settle_entry;
    // As Scrubber::Records::VisitFrom.
    absl::FunctionRef<absl::StatusOr<absl::optional<base::KeyId>>(
        const base::KeyId& first, absl::FunctionRef<bool(const LocatedEntry&)> visit)>
        visit_from;
  };

  // `fs` and `keydir` must outlive this.
  KeyIndexer(FileSystem* fs, absl::string_view directory, const Options& options, KeyDir* keydir);

  // At a start: takes up the files in the directory of `node_id` if they tell of every record
  // before `needed`; what comes behind that will be read. Forgets what it had. Without an index,
  // removes them.
  absl::Status Open(uint64_t node_id, const Location& needed);
  // The log must reach as far; else the files tell of what is gone.
  Location position() const { return index_ == nullptr ? Location{} : index_->position(); }
  // Moves recent keys to the disk while a start reads the log, if there are many. What goes wrong
  // with that is no reason not to start.
  absl::Status Unload();
  // Goes on with `log`, which must outlive this.
  void Start(Log* log);

  // Says that `key`, which is of `shard`, was `before` and is `after` now; nullopt: it is not known
  // what it was. The lock of the shard is held.
  void Note(uint8_t shard, absl::string_view key, absl::optional<KeyState> before, KeyState after) {
    if (index_ == nullptr || is_given_up_) return;
    if (before == after && !index_->wants_every_write()) return;
    index_->Add(shard, key, after);
  }

  // Whether keys leave the index by themselves once their bounds have lapsed, as of the last step.
  // Otherwise it has to be told of each.
  bool forgets_lapsed() const { return forgets_lapsed_; }

  // Returns what is known of the keys of `range`; nullopt if that is not all.
  using Cut = KeyIndex::Cut;
  absl::optional<Cut> CutOf(const ListRange& range, KeyOrder order) const;
  // Returns the runs in force.
  KeyRuns runs() const { return index_ == nullptr ? KeyRuns() : index_->runs(); }
  uint64_t build_number() const { return index_ == nullptr ? 0 : index_->build_number(); }
  // The index of that build was found damaged: if it is still in use, it is to be built anew.
  void Distrust(uint64_t build_number);
  // What the store holds, at most.
  struct Store {
    uint64_t entry_count = 0;
    uint64_t record_bytes = 0;
    uint64_t log_state = 0;  // Changes with the log, as the same log would give the same index.
  };
  // Has the index built anew if it has no room to go on, or none to be merged and far more keys
  // than the store. Unlike a merge, that frees space before it takes any.
  void RenewIfOutOfRoom(absl::FunctionRef<Store()> describe);

  // Whether writers have to take steps before they go on.
  bool is_full() const { return index_ != nullptr && index_->is_full(); }
  // How much of the index is built, from 0 to 1; 0 without one.
  double built_share() const { return built_share_.load(std::memory_order_relaxed); }

  // The owner's.

  // Takes a step of about `bytes` bytes; `at_rest`: nobody else wants the device. Returns whether
  // there is more to do. RESOURCE_EXHAUSTED; after others the disk must not be trusted.
  absl::StatusOr<bool> Step(size_t bytes, bool at_rest, const Floor& floor, const Records& records);
  // Takes a step so that the next start will find every record before `position` in the files.
  // Returns whether there is more to do. Without room it leaves that to a later Step, and a start
  // before then builds the index anew.
  absl::StatusOr<bool> Cover(const Location& position, size_t bytes);
  uint64_t file_bytes() const { return index_ == nullptr ? 0 : index_->file_bytes(); }
  // Leaves so much of the disk to the work that frees the log.
  void set_kept_bytes(uint64_t bytes) {
    if (index_ != nullptr) index_->set_kept_bytes(bytes);
  }
  // On a full disk: gives back what a merge has written so far.
  void AbandonMerge() {
    if (index_ != nullptr) index_->AbandonMerge();
  }
  uint64_t memory_bytes() const { return index_ == nullptr ? 0 : index_->memory_bytes(); }

 private:
  bool TryToSpill();
  absl::Status StartAnew();
  absl::Status TakeSegments();
  absl::StatusOr<bool> StepBuild(size_t bytes, const Records& records);
  absl::Status ReadSome(size_t bytes, const Records& records);
  absl::Status PassOver(const absl::Status& cause);
  absl::StatusOr<bool> SettleHoles(const Records& records);
  absl::Status Take(const LocatedRecord& located, const Records& records);
  absl::Status SyncLog() { return log_->Flush(Log::Mode::kSync).status(); }

  FileSystem* const fs_;
  const std::string directory_;
  const bool is_on_;
  const uint64_t recent_bytes_max_;
  KeyDir* const keydir_;
  Log* log_ = nullptr;
  std::unique_ptr<KeyIndex> index_;  // Constant once the log was read; null: there is none.
  bool cannot_unload_ = false;       // In this start.
  std::atomic<bool> is_distrusted_{false};
  uint64_t renewal_count_ = 0;
  absl::optional<uint64_t> renewed_log_state_;
  Location owed_position_;  // The next start needs the files to tell of every record before this.
  std::atomic<bool> is_given_up_{false};  // For this life: there is no index.
  std::atomic<double> built_share_{0};
  std::atomic<bool> forgets_lapsed_{false};

  // Of a build.
  bool has_segments_ = false;            // The next ones are known.
  std::vector<SealedSegment> segments_;  // To be read, in order.
  size_t next_segment_ = 0;
  absl::optional<SegmentReader> reader_;  // Of the segment before that; none: it was read.
  uint64_t read_bytes_ = 0;               // Of the segments that were taken up.
  uint64_t all_bytes_ = 0;
  int failed_read_count_ = 0;  // Since the last record.
  // What was passed over, and where the walk over the entries goes on that looks for its keys.
  struct Hole {
    Location begin;
    Location end;
  };
  std::vector<Hole> holes_;
  absl::optional<base::KeyId> next_key_id_;
  std::vector<base::KeyId> unsettled_;  // Found by that walk.
};

}  // namespace slipstream::storage

#endif  // SLIPSTREAM_STORAGE_BACKGROUND_KEY_INDEXER_H_
