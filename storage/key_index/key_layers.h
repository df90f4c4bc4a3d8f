// KeyLayers: what became of the keys of some stretch of the log: lately, in memory; before that, in
// key runs. Of what two layers say of a key the newer one counts.
//
// Writers add; readers walk; one owner takes the steps that move keys to the disk and merge runs.
#ifndef SLIPSTREAM_STORAGE_KEY_INDEX_KEY_LAYERS_H_
#define SLIPSTREAM_STORAGE_KEY_INDEX_KEY_LAYERS_H_

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/synchronization/mutex.h"
#include "storage/io/file_system.h"
#include "storage/key_index/key_chunk.h"
#include "storage/key_index/key_merge.h"
#include "storage/key_index/key_run.h"
#include "storage/key_index/key_run_maker.h"
#include "storage/key_list.h"
#include "storage/key_state.h"

namespace slipstream::storage {

// Thread-safe, but for the steps. Its locks are leaves.
class KeyLayers {
 public:
  struct Options {
    FileSystem* fs = nullptr;  // Must outlive this.
    std::string directory;
    uint64_t node_id = 0;
    uint64_t recent_bytes_max = 0;                     // As Options::recent_keys_bytes.
    std::atomic<uint64_t>* next_run_number = nullptr;  // Shared by all that make runs there.
  };
  explicit KeyLayers(Options options) : options_(std::move(options)) {}
  KeyLayers(const KeyLayers&) = delete;
  KeyLayers& operator=(const KeyLayers&) = delete;

  // Says what became of `key`, which is of `shard`. Two calls for one key must not run at the same
  // time.
  void Add(uint8_t shard, absl::string_view key, KeyState state) ABSL_LOCKS_EXCLUDED(mutex_);

  // Returns cursors over all that was added before the call, newest first.
  KeyCursors Cursors(const ListRange& range, KeyOrder order) const ABSL_LOCKS_EXCLUDED(mutex_);

  KeyRuns runs() const ABSL_LOCKS_EXCLUDED(mutex_);
  // Of the keys in memory, with all that they take there.
  uint64_t recent_bytes() const { return recent_bytes_.load(std::memory_order_relaxed); }
  // Whether it is time to spill, and whether writers have to wait for that.
  bool wants_spill() const { return recent_bytes() > options_.recent_bytes_max; }
  bool is_full() const { return recent_bytes() / 2 > options_.recent_bytes_max; }
  // Of recent keys, fences, and steps under way.
  uint64_t memory_bytes() const ABSL_LOCKS_EXCLUDED(mutex_);

  // The owner's.

  // Starts to move all that was added so far to a run. Only if there is no spill, and while nobody
  // adds.
  void StartSpill() ABSL_LOCKS_EXCLUDED(mutex_);
  bool is_spilling() const { return spill_chunk_count_ != 0; }
  // Sorts about `bytes` bytes of what lists would have to sort; returns whether there was any.
  bool SortSome(size_t bytes) ABSL_LOCKS_EXCLUDED(mutex_);
  // Each takes a step of about `bytes` bytes; returns whether there is more to do. After an error
  // nothing is under way, and all is as it was. Errors as KeyRunMaker.
  absl::StatusOr<bool> StepSpill(size_t bytes) ABSL_LOCKS_EXCLUDED(mutex_);
  absl::StatusOr<bool> StepMerge(size_t bytes) ABSL_LOCKS_EXCLUDED(mutex_);
  // Starts to make one run of the `run_count` newest. Only if there is no merge.
  void StartMerge(size_t run_count) ABSL_LOCKS_EXCLUDED(mutex_);
  bool is_merging() const { return merge_ != nullptr; }
  // What the merge under way has written.
  uint64_t merged_bytes() const { return merge_->written_bytes(); }
  void AbandonMerge();
  // Returns the runs that were merged since the last call: nothing here needs their files.
  KeyRuns TakeReplaced();

  // Puts `older` below all that is here.
  void AppendOlder(const KeyRuns& older) ABSL_LOCKS_EXCLUDED(mutex_);
  // Whether there is, or will be, something older than all of this: then it has to be said of keys
  // that they are gone. Not at first.
  void set_hides_older(bool hides_older) { hides_older_ = hides_older; }
  // Spills and merges that start from now on take a key whose bound has lapsed for one that is
  // gone.
  void set_floor(const Floor& floor) { floor_ = floor; }
  const Floor& floor() const { return floor_; }
  // Forgets all; files stay.
  void Clear() ABSL_LOCKS_EXCLUDED(mutex_);

 private:
  // Where new keys of one stripe of the KeyDir go, whose lock the writer has: so none waits here.
  struct alignas(64) Lane {
    mutable absl::Mutex mutex;
    std::shared_ptr<KeyChunk> chunk ABSL_GUARDED_BY(mutex);  // Null: none yet.
  };
  static constexpr size_t kLaneCount = 32;

  // What a lane says in one chunk is older than what it says in the next.
  struct SealedChunk {
    std::shared_ptr<const KeyChunk> chunk;
    std::shared_ptr<const SortedOffsets> offsets;  // Null: not sorted yet.

    uint64_t memory_bytes() const {
      return chunk->memory_bytes() +
             (offsets == nullptr ? 0 : offsets->capacity() * sizeof(uint32_t));
    }
  };

  void Seal(Lane& lane) ABSL_EXCLUSIVE_LOCKS_REQUIRED(lane.mutex) ABSL_LOCKS_EXCLUDED(mutex_);
  std::vector<SealedChunk> TakeUnsorted() const ABSL_LOCKS_EXCLUDED(mutex_);
  void StartSpillMaker() ABSL_LOCKS_EXCLUDED(mutex_);
  std::unique_ptr<KeyRunMaker> MakerOf(KeyCursors newest_first, bool has_older) const;
  void EndSpill() ABSL_LOCKS_EXCLUDED(mutex_);
  void EndMerge() ABSL_LOCKS_EXCLUDED(mutex_);

  const Options options_;

  std::array<Lane, kLaneCount> lanes_;  // Each one's lock before mutex_.

  mutable absl::Mutex mutex_;
  std::vector<SealedChunk> sealed_ ABSL_GUARDED_BY(mutex_);  // Oldest first.
  KeyRuns runs_ ABSL_GUARDED_BY(mutex_);

  std::atomic<uint64_t> recent_bytes_{0};
  std::atomic<uint64_t> maker_bytes_{0};

  // The owner's.
  bool hides_older_ = false;
  Floor floor_;
  size_t spill_chunk_count_ = 0;   // Of sealed_, from the front: they are being moved; 0: none.
  size_t sorted_chunk_count_ = 0;  // Of sealed_, from the front.
  std::unique_ptr<KeyRunMaker> spill_;  // Null until they are sorted.
  KeyRuns merged_;                      // What is being merged.
  KeyRuns replaced_;                    // Was merged.
  std::unique_ptr<KeyRunMaker> merge_;
};

}  // namespace slipstream::storage

#endif  // SLIPSTREAM_STORAGE_KEY_INDEX_KEY_LAYERS_H_
