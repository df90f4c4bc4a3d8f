// KeyRunMaker: makes one run of several sources of keys, a step at a time.
#ifndef SLIPSTREAM_STORAGE_KEY_INDEX_KEY_RUN_MAKER_H_
#define SLIPSTREAM_STORAGE_KEY_INDEX_KEY_RUN_MAKER_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "storage/io/file_system.h"
#include "storage/key_index/key_merge.h"
#include "storage/key_index/key_run.h"
#include "storage/key_index/key_run_writer.h"

namespace slipstream::storage {

// Not thread-safe.
class KeyRunMaker {
 public:
  // What becomes of keys that are gone: they hide what older runs say, if there are any.
  enum class GoneKeys : uint8_t { kKeep, kLeaveOut };

  // `newest_first` walk in rising order. `fs` must outlive the maker. A key whose bound has lapsed
  // under `floor` is gone.
  KeyRunMaker(FileSystem* fs, std::string directory, const KeyRunIdentity& identity,
              KeyCursors newest_first, GoneKeys gone_keys, const Floor& floor = {});
  // Takes about `bytes` bytes of keys; returns whether there is more to do. DATA_LOSS of what is
  // read; of what is written, as File::Write.
  absl::StatusOr<bool> Step(size_t bytes);

  // Removes the unfinished file, if it can; the next start does otherwise.
  void Abandon();

  // Returns the run when Step has returned false; null if no key was left for it.
  std::shared_ptr<const KeyRun> run() const { return run_; }
  uint64_t written_bytes() const { return writer_ == nullptr ? 0 : writer_->bytes(); }
  uint64_t memory_bytes() const { return writer_ == nullptr ? 0 : writer_->memory_bytes(); }

 private:
  absl::Status Finish();

  FileSystem* const fs_;
  const std::string directory_;
  const KeyRunIdentity identity_;
  const GoneKeys gone_keys_;
  const Floor floor_;
  KeyMerge keys_;
  std::unique_ptr<KeyRunWriter> writer_;  // Null before the first key, and once all is done.
  std::shared_ptr<const KeyRun> run_;
};

}  // namespace slipstream::storage

#endif  // SLIPSTREAM_STORAGE_KEY_INDEX_KEY_RUN_MAKER_H_
