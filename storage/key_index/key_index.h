// KeyIndex: every live key in byte order, derived from the log.
//
// Whoever changes a key's state says so under the lock of its shard, so that of two things said of
// a key the later one is true. A list merges what memory and the runs say. The catalog names the
// runs for the next start. Formats, and what a crash leaves: docs/internals/key_index.md.
//
// An index that is missing, damaged or behind the log is built anew: what happens from then on is
// said as ever, and the log before that is read into layers that lie below.
#ifndef SLIPSTREAM_STORAGE_KEY_INDEX_KEY_INDEX_H_
#define SLIPSTREAM_STORAGE_KEY_INDEX_KEY_INDEX_H_

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>

#include "absl/base/thread_annotations.h"
#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/types/optional.h"
#include "absl/types/span.h"
#include "storage/io/file_system.h"
#include "storage/key_index/key_layers.h"
#include "storage/key_index/key_room.h"
#include "storage/key_list.h"
#include "storage/key_state.h"
#include "storage/location.h"

namespace slipstream::storage {

// Thread-safe, but for what belongs to the owner.
class KeyIndex {
 public:
  struct Options {
    FileSystem* fs = nullptr;  // Must outlive this.
    std::string directory;
    uint64_t node_id = 0;
    uint64_t recent_bytes_max = 0;  // As Options::recent_keys_bytes.
  };
  explicit KeyIndex(const Options& options);
  KeyIndex(const KeyIndex&) = delete;
  KeyIndex& operator=(const KeyIndex&) = delete;

  // Removes the files of an index in `directory`.
  static absl::Status RemoveFiles(FileSystem* fs, absl::string_view directory);

  // Says what became of `key`, which is of `shard`, whose lock must be held.
  void Add(uint8_t shard, absl::string_view key, KeyState state) { layers_.Add(shard, key, state); }
  // Whether it has to be said of each write, even if it changes nothing: what the KeyDir has may be
  // missing here. Read under the lock of a shard.
  bool wants_every_write() const { return wants_every_write_.load(std::memory_order_relaxed); }

  // What is said of the keys of a range at one moment.
  struct Cut {
    KeyCursors newest_first;
    uint64_t build_number = 0;  // Of the builds so far: tells whether the index is still the same.
    bool has_holes = false;     // The build has passed over a part of the log.
  };
  // Returns it; nullopt while a build is under way.
  absl::optional<Cut> CutOf(const ListRange& range, KeyOrder order) const;
  uint64_t build_number() const { return build_number_.load(std::memory_order_acquire); }

  // Whether writers have to wait until some recent keys are on disk.
  bool is_full() const { return layers_.is_full(); }
  KeyRuns runs() const { return layers_.runs(); }
  uint64_t file_bytes() const;
  uint64_t memory_bytes() const;

  // The owner's.

  // At a start: takes up the files if they tell of every record before `needed`; else removes them,
  // and a build is under way.
  absl::Status Load(const Location& needed);
  // Removes all files, as after StartBuild nothing needs them.
  absl::Status RemoveFiles() { return RemoveFiles(options_.fs, options_.directory); }
  // The runs tell of every record before this. After Load the log must reach as far.
  const Location& position() const { return position_; }
  // Moves recent keys to the disk while a start reads the log, if there are many. After an error
  // all is as it was.
  absl::Status Unload();

  // Forgets everything: a build is under way of all that the log has before `position`. The locks
  // of all shards must be held, or nobody else be there. Then the files have to be removed.
  void StartBuild(const Location& position);
  bool is_building() const { return old_ != nullptr; }
  // Says what became of `key` before that; calls are in the order of the log.
  void AddOld(absl::string_view key, KeyState state) { old_->Add(0, key, state); }
  bool wants_old_spill() const { return old_->wants_spill(); }
  // Takes a step to the end of the build, as all of the log was read; `has_holes`: but for what is
  // damaged. Returns whether there is more to do.
  absl::StatusOr<bool> EndBuild(bool has_holes, size_t bytes);

  // Starts to move recent keys to the disk. The locks of all shards are held, and every record
  // before `position` was told of.
  void StartSpill(const Location& position);
  bool wants_spill(bool at_rest) const;
  bool has_room_to_spill() const { return room_.MaySpill(layers_.recent_bytes()); }
  bool is_spilling() const { return layers_.is_spilling(); }
  // Spills and merges leave so much of the disk free.
  void set_kept_bytes(uint64_t bytes) { room_.set_kept_bytes(bytes); }
  // As KeyLayers::set_floor.
  void set_floor(const Floor& floor) { layers_.set_floor(floor); }
  // Whether every key that may expire has a bound, and so leaves by itself.
  bool has_all_bounds() const;
  // Whether the build under way has read more keys than the disk has room for.
  bool is_build_stalled() const;
  // Ends a merge that is under way, so that its space is free again.
  void AbandonMerge();
  // Whether the next start would find all records before `position` in the files, or would build
  // the index in any case.
  bool Covers(const Location& position) const;

  // Takes a step of about `bytes` bytes: of a spill, the catalog, or a merge; if `at_rest`, of one
  // that is worth it only then. Returns whether there is more to do. `sync_log` makes the log
  // durable. RESOURCE_EXHAUSTED; DATA_LOSS: a run cannot be read, the index has to be built anew;
  // after others the disk must not be trusted.
  absl::StatusOr<bool> Step(size_t bytes, bool at_rest, absl::FunctionRef<absl::Status()> sync_log);
  // The same for what is built.
  absl::StatusOr<bool> StepOld(size_t bytes);

 private:
  static absl::Status RemoveOtherFiles(FileSystem* fs, absl::string_view directory,
                                       absl::Span<const uint64_t> kept_numbers);
  KeyLayers::Options LayerOptions();
  absl::StatusOr<bool> TakeUp(const Location& needed);
  absl::StatusOr<bool> StepLayers(KeyLayers& layers, size_t bytes, bool at_rest);
  size_t RunsToMergeIn(const KeyLayers& layers, bool at_rest) const;
  static bool HasManyLapsed(const KeyLayers& layers);
  absl::StatusOr<bool> StepMerge(KeyLayers& layers, size_t bytes);
  absl::Status WriteCatalog(absl::FunctionRef<absl::Status()> sync_log);
  void RemoveReplaced(KeyLayers& layers);

  const Options options_;
  std::atomic<uint64_t> next_run_number_{1};
  KeyLayers layers_;
  std::atomic<bool> is_whole_{true};
  std::atomic<uint64_t> build_number_{0};
  std::atomic<bool> wants_every_write_{false};

  // The owner's.
  std::unique_ptr<KeyLayers> old_;  // Of a build; null: there is none.
  bool has_holes_ = false;
  Location position_;          // The runs tell of every record before this;
  Location spill_position_;    // and will, of every one before this, when the spill has ended.
  Location catalog_position_;  // What the catalog says.
  bool catalog_is_behind_ = false;
  KeyRoom room_;
};

}  // namespace slipstream::storage

#endif  // SLIPSTREAM_STORAGE_KEY_INDEX_KEY_INDEX_H_
