// A key run: keys in byte order in one file, made of blocks and the fences between them.
//
// Derived from the log: to delete it loses no data. Layout: docs/internals/key_index.md. The
// blocks: key_block.h.
#ifndef SLIPSTREAM_STORAGE_FORMAT_KEY_RUN_FORMAT_H_
#define SLIPSTREAM_STORAGE_FORMAT_KEY_RUN_FORMAT_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <type_traits>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/types/optional.h"

namespace slipstream::storage {

inline constexpr uint64_t kKeyRunMagic = 0x5359454b'50494c53;  // "SLIPKEYS"
inline constexpr uint32_t kKeyRunFormatVersion = 2;

// The header as it stands at the beginning of the first page, whose rest is zeros.
struct KeyRunHeader {
  uint64_t magic = kKeyRunMagic;
  uint32_t crc32c = 0;  // Of the page behind it.
  uint32_t format_version = kKeyRunFormatVersion;
  uint64_t node_id = 0;
  uint64_t run_number = 0;
  uint64_t key_count = 0;
  uint64_t block_count = 0;
  uint64_t fences_offset = 0;  // The end of the blocks.
  uint64_t fences_bytes = 0;
  uint64_t file_bytes = 0;
  uint32_t fences_crc32c = 0;
  // The next two are 0 in version 1.
  uint32_t quarter_bound = 0;    // A quarter of the keys have this bound or a lesser one; 0: none.
  uint64_t unbounded_count = 0;  // Of keys that may expire, and have no bound.
};
static_assert(sizeof(KeyRunHeader) == 88 && std::is_trivially_copyable_v<KeyRunHeader>);

// Returns the header's page with its checksum.
std::string EncodeKeyRunHeader(KeyRunHeader header);
// Decodes a page of kPageBytes. DATA_LOSS if it is none or says what cannot be;
// FAILED_PRECONDITION (DIRECTORY_FOREIGN) for a newer format.
absl::StatusOr<KeyRunHeader> DecodeKeyRunHeader(absl::string_view page);

// Where each block of a run stands, and a string that parts it from the one before: above all keys
// of that, not above its own first. The first block's is empty.
class KeyFences {
 public:
  // `first_offset` is where the first block begins.
  explicit KeyFences(uint64_t first_offset) : ends_{first_offset} {}

  void Add(size_t block_bytes, absl::string_view separator);
  size_t block_count() const { return separator_ends_.size(); }
  uint64_t offset(size_t block) const { return ends_[block]; }
  // Of the last block.
  uint64_t end_offset() const { return ends_.back(); }

  // Returns how many blocks may have keys below `key`: those from the front.
  size_t CountBelow(absl::string_view key) const;
  // Returns the first block that may have keys that are not below `key`.
  size_t FindBlock(absl::string_view key) const;

  std::string Encode() const;
  // Adds `block_count` blocks, which `bytes` tells of. DATA_LOSS.
  absl::Status Decode(absl::string_view bytes, uint64_t block_count);

  uint64_t memory_bytes() const;

 private:
  absl::string_view separator(size_t block) const;

  std::vector<uint64_t> ends_;  // Of each block, behind where the first begins.
  std::string separators_;
  std::vector<uint64_t> separator_ends_;
};

// Returns "<16 hexadecimal digits>.keys".
std::string KeyRunFileName(uint64_t number);
// Returns the number that makes `name`, nullopt if none does.
absl::optional<uint64_t> ParseKeyRunFileName(absl::string_view name);

}  // namespace slipstream::storage

#endif  // SLIPSTREAM_STORAGE_FORMAT_KEY_RUN_FORMAT_H_
