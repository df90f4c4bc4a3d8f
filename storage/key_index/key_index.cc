#include "storage/key_index/key_index.h"

#include <algorithm>
#include <numeric>
#include <utility>
#include <vector>

#include "base/status_macros.h"
#include "storage/format/key_catalog.h"
#include "storage/format/key_run_format.h"
#include "storage/format/replace_file.h"
#include "storage/sorted_log/merge_policy.h"

namespace slipstream::storage {
namespace {

constexpr size_t kStepBytesAtStart = 8 << 20;
// Recent keys that stay in memory where nobody writes: less than so many bytes, or less than this
// part of the runs' bytes.
constexpr uint64_t kRecentBytesAtRest = 1 << 20;
constexpr uint64_t kAtRestDivisor = 8;

absl::Status RemoveIfThere(FileSystem* fs, const std::string& path) {
  const absl::Status status = fs->Remove(path);
  return absl::IsNotFound(status) ? absl::OkStatus() : status;
}

}  // namespace

KeyIndex::KeyIndex(const Options& options)
    : options_(options), layers_(LayerOptions()), room_(options.fs, options.directory) {}

KeyLayers::Options KeyIndex::LayerOptions() {
  return {.fs = options_.fs,
          .directory = options_.directory,
          .node_id = options_.node_id,
          .recent_bytes_max = options_.recent_bytes_max,
          .next_run_number = &next_run_number_};
}

absl::Status KeyIndex::RemoveFiles(FileSystem* fs, absl::string_view directory) {
  // The catalog first: it must never name a run that is gone because of this.
  SLIP_RETURN_IF_ERROR(RemoveIfThere(fs, JoinPath(directory, kKeyCatalogFileName)));
  return RemoveOtherFiles(fs, directory, {});
}

absl::Status KeyIndex::RemoveOtherFiles(FileSystem* fs, absl::string_view directory,
                                        absl::Span<const uint64_t> kept_numbers) {
  SLIP_ASSIGN_OR_RETURN(const std::vector<std::string> names, fs->ListDirectory(directory));
  for (const std::string& name : names) {
    const absl::optional<uint64_t> number = ParseKeyRunFileName(name);
    if (!number.has_value()) continue;
    if (std::find(kept_numbers.begin(), kept_numbers.end(), *number) != kept_numbers.end()) {
      continue;
    }
    SLIP_RETURN_IF_ERROR(fs->Remove(JoinPath(directory, name)));
  }
  return absl::OkStatus();
}

bool KeyIndex::wants_spill(bool at_rest) const {
  if (layers_.wants_spill()) return true;
  // A list has to look at each piece of recent keys: where nobody writes, they are better on disk,
  // if they are worth writing the runs anew.
  return at_rest && layers_.recent_bytes() >= kRecentBytesAtRest &&
         layers_.recent_bytes() >= file_bytes() / kAtRestDivisor;
}

uint64_t KeyIndex::file_bytes() const {
  uint64_t bytes = 0;
  for (const std::shared_ptr<const KeyRun>& run : layers_.runs()) bytes += run->file_bytes();
  return bytes;
}

uint64_t KeyIndex::memory_bytes() const {
  return layers_.memory_bytes() + (old_ == nullptr ? 0 : old_->memory_bytes());
}

absl::Status KeyIndex::Load(const Location& needed) {
  SLIP_ASSIGN_OR_RETURN(const bool taken_up, TakeUp(needed));
  if (taken_up) return absl::OkStatus();
  SLIP_RETURN_IF_ERROR(RemoveFiles(options_.fs, options_.directory));
  // Without a checkpoint the start reads all of the log anyway.
  if (needed != Location{}) StartBuild(needed);
  return absl::OkStatus();
}

// Returns whether the files were taken up.
absl::StatusOr<bool> KeyIndex::TakeUp(const Location& needed) {
  if (needed == Location{}) return false;
  const absl::StatusOr<KeyCatalog> catalog = ReadKeyCatalog(options_.fs, options_.directory);
  if (absl::IsResourceExhausted(catalog.status())) return catalog.status();
  // Whatever is wrong with it, the log has all that it says.
  if (!catalog.ok() || catalog->node_id != options_.node_id || catalog->position < needed) {
    return false;
  }
  // It may lack keys that were in quarantine then, and that this life can read.
  if (catalog->has_holes) return false;
  KeyRuns runs;
  for (const uint64_t number : catalog->run_numbers) {
    absl::StatusOr<std::shared_ptr<const KeyRun>> run = KeyRun::Open(
        options_.fs, options_.directory, {.node_id = options_.node_id, .run_number = number});
    if (absl::IsDataLoss(run.status())) return false;
    SLIP_RETURN_IF_ERROR(run.status());
    runs.push_back(*std::move(run));
  }
  SLIP_RETURN_IF_ERROR(RemoveOtherFiles(options_.fs, options_.directory, catalog->run_numbers));
  layers_.AppendOlder(runs);
  next_run_number_ = catalog->next_run_number;
  position_ = catalog->position;
  catalog_position_ = catalog->position;
  return true;
}

absl::Status KeyIndex::Unload() {
  if (!layers_.wants_spill()) return absl::OkStatus();
  layers_.StartSpill();
  for (bool more = true; more;) {
    SLIP_ASSIGN_OR_RETURN(more, StepLayers(layers_, kStepBytesAtStart, /*at_rest=*/false));
  }
  catalog_is_behind_ = true;
  return absl::OkStatus();
}

absl::optional<KeyIndex::Cut> KeyIndex::CutOf(const ListRange& range, KeyOrder order) const {
  const uint64_t build_number = this->build_number();
  if (!is_whole_.load(std::memory_order_acquire)) return absl::nullopt;
  Cut cut{.newest_first = layers_.Cursors(range, order),
          .build_number = build_number,
          .has_holes = wants_every_write()};
  // Else the layers may have been emptied before they were looked at.
  if (this->build_number() != build_number) return absl::nullopt;
  return cut;
}

void KeyIndex::StartBuild(const Location& position) {
  is_whole_ = false;
  build_number_.fetch_add(1, std::memory_order_acq_rel);
  wants_every_write_ = true;
  has_holes_ = false;
  position_ = position;
  catalog_position_ = {};
  catalog_is_behind_ = false;
  layers_.Clear();
  layers_.set_hides_older(true);
  old_ = std::make_unique<KeyLayers>(LayerOptions());
}

absl::StatusOr<bool> KeyIndex::EndBuild(bool has_holes, size_t bytes) {
  if (old_->recent_bytes() != 0 && !old_->is_spilling()) old_->StartSpill();
  if (old_->is_spilling() || old_->is_merging()) {
    SLIP_RETURN_IF_ERROR(StepOld(bytes).status());
    return true;
  }
  layers_.AppendOlder(old_->runs());
  layers_.set_hides_older(false);
  old_.reset();
  has_holes_ = has_holes;
  wants_every_write_ = has_holes;
  is_whole_ = true;
  catalog_is_behind_ = true;
  return false;
}

void KeyIndex::StartSpill(const Location& position) {
  spill_position_ = position;
  layers_.StartSpill();
  if (layers_.is_spilling()) return;
  // There is nothing to move.
  position_ = position;
  catalog_is_behind_ = true;
}

bool KeyIndex::Covers(const Location& position) const {
  return is_building() || position <= catalog_position_;
}

// Takes a step of what is under way in `layers`, or starts something.
absl::StatusOr<bool> KeyIndex::StepLayers(KeyLayers& layers, size_t bytes, bool at_rest) {
  if (layers.is_spilling()) {
    SLIP_RETURN_IF_ERROR(layers.StepSpill(bytes).status());
    return true;
  }
  if (layers.is_merging()) return StepMerge(layers, bytes);
  const size_t run_count = RunsToMergeIn(layers, at_rest);
  if (run_count == 0) return layers.SortSome(bytes);
  layers.StartMerge(run_count);
  return true;
}

size_t KeyIndex::RunsToMergeIn(const KeyLayers& layers, bool at_rest) const {
  std::vector<uint64_t> run_bytes;
  for (const std::shared_ptr<const KeyRun>& run : layers.runs()) {
    run_bytes.push_back(run->file_bytes());
  }
  const absl::Span<const uint64_t> tier = absl::MakeSpan(run_bytes).first(RunsToMerge(run_bytes));
  if (!tier.empty() && room_.MayMerge(std::reduce(tier.begin(), tier.end()))) return tier.size();
  if (!at_rest) return 0;
  const size_t run_count =
      HasManyLapsed(layers) ? run_bytes.size() : RunsToMergeWhenIdle(run_bytes);
  return run_count != 0 && room_.MayMergeAll(file_bytes()) ? run_count : 0;
}

// Whether an eighth of the runs' keys have lapsed, at least.
bool KeyIndex::HasManyLapsed(const KeyLayers& layers) {
  uint64_t key_count = 0;
  uint64_t due_count = 0;
  for (const std::shared_ptr<const KeyRun>& run : layers.runs()) {
    key_count += run->key_count();
    if (HasLapsed(run->quarter_bound(), layers.floor())) due_count += run->key_count();
  }
  return due_count != 0 && 2 * due_count >= key_count;
}

bool KeyIndex::has_all_bounds() const {
  return std::ranges::all_of(layers_.runs(), [](const auto& run) { return run->has_all_bounds(); });
}

absl::StatusOr<bool> KeyIndex::StepMerge(KeyLayers& layers, size_t bytes) {
  const absl::Status stepped = layers.StepMerge(bytes).status();
  const bool is_too_long = layers.is_merging() && !room_.MayMergeOn(layers.merged_bytes());
  if (is_too_long) layers.AbandonMerge();
  if (is_too_long || absl::IsResourceExhausted(stepped)) room_.OnMergeAbandoned(file_bytes());
  SLIP_RETURN_IF_ERROR(stepped);
  return true;
}

void KeyIndex::AbandonMerge() {
  if (!layers_.is_merging()) return;
  layers_.AbandonMerge();
  room_.OnMergeAbandoned(file_bytes());
}

bool KeyIndex::is_build_stalled() const {
  return is_building() && !old_->is_spilling() && !old_->is_merging() &&
         !room_.MaySpill(old_->recent_bytes());
}

absl::StatusOr<bool> KeyIndex::Step(size_t bytes, bool at_rest,
                                    absl::FunctionRef<absl::Status()> sync_log) {
  const bool was_spilling = layers_.is_spilling();
  const bool was_merging = layers_.is_merging();
  absl::StatusOr<bool> more = true;
  // Before a merge goes on, which may take long: a checkpoint may wait for the catalog.
  if (was_spilling || !catalog_is_behind_) {
    more = StepLayers(layers_, bytes, at_rest);
    SLIP_RETURN_IF_ERROR(more.status());
  }
  if (was_spilling && !layers_.is_spilling()) {
    position_ = spill_position_;
    catalog_is_behind_ = true;
    room_.OnSpilled();
  }
  if (was_merging && !layers_.is_merging()) catalog_is_behind_ = true;
  if (is_building()) {
    // No catalog names a run.
    catalog_is_behind_ = false;
    RemoveReplaced(layers_);
  } else if (catalog_is_behind_ && !layers_.is_spilling()) {
    SLIP_RETURN_IF_ERROR(WriteCatalog(sync_log));
  }
  return more;
}

absl::StatusOr<bool> KeyIndex::StepOld(size_t bytes) {
  if (old_->wants_spill() && !old_->is_spilling()) old_->StartSpill();
  SLIP_ASSIGN_OR_RETURN(const bool more, StepLayers(*old_, bytes, /*at_rest=*/false));
  RemoveReplaced(*old_);
  return more;
}

absl::Status KeyIndex::WriteCatalog(absl::FunctionRef<absl::Status()> sync_log) {
  KeyCatalog catalog{.node_id = options_.node_id,
                     .next_run_number = next_run_number_,
                     .position = position_,
                     .has_holes = has_holes_,
                     .run_numbers = {}};
  for (const std::shared_ptr<const KeyRun>& run : layers_.runs()) {
    catalog.run_numbers.push_back(run->number());
  }
  // What the runs say of a record that a crash took back would be wrong.
  SLIP_RETURN_IF_ERROR(sync_log());
  SLIP_RETURN_IF_ERROR(
      ReplaceFile(options_.fs, options_.directory, kKeyCatalogFileName, EncodeKeyCatalog(catalog)));
  catalog_position_ = position_;
  catalog_is_behind_ = false;
  RemoveReplaced(layers_);
  return absl::OkStatus();
}

// Removes files that no catalog names any more; what is left of them is the next start's.
void KeyIndex::RemoveReplaced(KeyLayers& layers) {
  for (const std::shared_ptr<const KeyRun>& run : layers.TakeReplaced()) {
    options_.fs->Remove(run->path()).IgnoreError();
  }
}

}  // namespace slipstream::storage
