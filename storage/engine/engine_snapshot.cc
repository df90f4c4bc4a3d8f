// The engine's side of a snapshot: one moment of the store.

#include <memory>
#include <utility>

#include "base/status_macros.h"
#include "storage/engine/engine_impl.h"
#include "storage/log/segment_bytes.h"

namespace slipstream::storage {
namespace {

// A segment as a snapshot copies it: a lost sector becomes damage that costs only its records.
class SalvagedFile final : public File {
 public:
  explicit SalvagedFile(std::shared_ptr<const File> file) : file_(std::move(file)) {}

  absl::Status Read(uint64_t offset, size_t count, char* destination) const override {
    return ReadWhatIsLeft(*file_, offset, count, destination);
  }
  absl::StatusOr<uint64_t> Size() const override { return file_->Size(); }
  absl::StatusOr<uint64_t> LinkCount() const override { return file_->LinkCount(); }
  IoPath io_path() const override { return file_->io_path(); }
  absl::Status Write(uint64_t, absl::string_view) override { return SyncData(); }
  absl::Status WriteDurably(uint64_t, absl::string_view) override { return SyncData(); }
  absl::Status SyncData() override { return absl::FailedPreconditionError("it is only read"); }

 private:
  const std::shared_ptr<const File> file_;
};

}  // namespace

// The log up to the end of a frame is what a crash at that moment would leave, so it is as
// consistent as recovery is: no lock of a shard is needed. Only what compaction has dropped by then
// must fit: the lock keeps the manifest and the segments together.
absl::StatusOr<SnapshotSource> EngineImpl::PinSnapshot() {
  absl::MutexLock lock(&maintain_mutex_);
  SnapshotSource source{.directory = directory_,
                        .identity = identity_,
                        .found_damage = &found_damage_,
                        .floor = floor()};
  absl::StatusOr<Manifest> manifest = ReadManifest(fs_, directory_);
  if (manifest.ok()) {
    source.manifest = *std::move(manifest);
  } else if (absl::IsDataLoss(manifest.status())) {
    // Memory still knows all that the damaged file said.
    source.manifest = GivenSoFar();
    source.manifest->gaps = compactor_->gaps();
  } else if (!absl::IsNotFound(manifest.status())) {
    return manifest.status();
  }
  SLIP_ASSIGN_OR_RETURN(source.log, log_->Cut());
  for (CutSegment& segment : source.log.segments)
    segment.file = std::make_shared<SalvagedFile>(std::move(segment.file));
  // After the cut: every record in it has been given its version.
  source.last_hlc = clock_.last();
  for (const DamagedRange& range : report_.damaged) {
    // It has left the log with its segment. One that is missing has no offsets.
    if (range.end_offset != 0 && log_->FindFile(range.segment_number) == nullptr) continue;
    ++source.damaged_count;
    source.lost_record_count += range.lost_count();
  }
  return source;
}

}  // namespace slipstream::storage
