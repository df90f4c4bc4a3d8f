// KeyRun: one key run, open for reading. Its fences are in memory, its blocks on disk.
//
// Layout: docs/internals/key_index.md. Who makes one: key_run_writer.h.
#ifndef SLIPSTREAM_STORAGE_KEY_INDEX_KEY_RUN_H_
#define SLIPSTREAM_STORAGE_KEY_INDEX_KEY_RUN_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "storage/format/key_run_format.h"
#include "storage/io/aligned_buffer.h"
#include "storage/io/file_system.h"
#include "storage/key_index/key_cursor.h"
#include "storage/key_list.h"

namespace slipstream::storage {

// Which run a file must hold.
struct KeyRunIdentity {
  uint64_t node_id = 0;
  uint64_t run_number = 0;  // From 1; not given twice while there is a catalog.
};

// Immutable. Thread-safe.
class KeyRun {
 public:
  // Opens the file of run `identity.run_number` in `directory`. Whatever is wrong with it is
  // DATA_LOSS, with path and cause, but for RESOURCE_EXHAUSTED (no descriptor is left).
  static absl::StatusOr<std::shared_ptr<const KeyRun>> Open(FileSystem* fs,
                                                            absl::string_view directory,
                                                            const KeyRunIdentity& identity);

  // Neighbouring blocks as they stand in the file.
  struct Blocks {
    AlignedBuffer pages;
    uint64_t offset = 0;  // Of the pages.

    absl::string_view view(uint64_t begin, uint64_t end) const {
      return pages.view().substr(begin - offset, end - begin);
    }
  };
  // Reads the blocks from `first` up to, but without, `end`: at least one. DATA_LOSS as Open.
  absl::StatusOr<Blocks> ReadBlocks(size_t first, size_t end) const;

  const KeyFences& fences() const { return fences_; }
  uint64_t number() const { return header_.run_number; }
  uint64_t key_count() const { return header_.key_count; }
  // Whether every key that may expire has a bound.
  bool has_all_bounds() const { return header_.format_version > 1 && header_.unbounded_count == 0; }
  // When this has lapsed, so has a quarter of the keys at least.
  KeyState quarter_bound() const { return static_cast<KeyState>(header_.quarter_bound); }
  uint64_t file_bytes() const { return header_.file_bytes; }
  const std::string& path() const { return path_; }
  uint64_t memory_bytes() const { return sizeof(*this) + fences_.memory_bytes(); }

 private:
  KeyRun(std::string path, std::unique_ptr<File> file);

  absl::Status ReadHeader(const KeyRunIdentity& identity);
  absl::Status ReadFences();
  absl::StatusOr<Blocks> ReadBytes(uint64_t begin, uint64_t end) const;

  const std::string path_;
  const std::unique_ptr<File> file_;
  KeyRunHeader header_;
  KeyFences fences_;
};

// Newest first.
using KeyRuns = std::vector<std::shared_ptr<const KeyRun>>;

// DATA_LOSS if one of the blocks from `first` up to `end` cannot be read, or fails its checks.
absl::Status CheckKeyBlocks(const KeyRun& run, size_t first, size_t end);

// How much is read at a time, from the second read on.
enum class KeyRunReads : uint8_t {
  kGrowing,  // The more, the longer the walk: most lists are short.
  kLong,
};

// Returns a cursor over what `run` has of `range`.
std::unique_ptr<KeyCursor> NewRunCursor(std::shared_ptr<const KeyRun> run, const ListRange& range,
                                        KeyOrder order, KeyRunReads reads);

}  // namespace slipstream::storage

#endif  // SLIPSTREAM_STORAGE_KEY_INDEX_KEY_RUN_H_
