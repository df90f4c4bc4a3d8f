// The key catalog: the file that names the key runs in force, and says up to where in the log they
// hold every key.
//
// Layout, and what a crash leaves at each step: docs/internals/key_index.md.
#ifndef SLIPSTREAM_STORAGE_FORMAT_KEY_CATALOG_H_
#define SLIPSTREAM_STORAGE_FORMAT_KEY_CATALOG_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <type_traits>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "storage/io/file_system.h"
#include "storage/location.h"

namespace slipstream::storage {

inline constexpr absl::string_view kKeyCatalogFileName = "keys";
inline constexpr uint64_t kKeyCatalogMagic = 0x5441434b'50494c53;  // "SLIPKCAT"
inline constexpr uint32_t kKeyCatalogFormatVersion = 1;
inline constexpr uint32_t kKeyCatalogRunsMax = 4096;

// Some keys may be missing whose records could not be read: a put cannot take it that the index has
// its key because the KeyDir does.
inline constexpr uint32_t kKeyCatalogHasHoles = 1;

// Stands at the beginning of the file; the numbers of the runs follow, newest first, 8 bytes each.
struct KeyCatalogHeader {
  uint64_t magic = kKeyCatalogMagic;
  uint32_t crc32c = 0;  // Of all that follows.
  uint32_t format_version = kKeyCatalogFormatVersion;
  uint64_t node_id = 0;
  uint64_t next_run_number = 1;  // Above that of every run so far.
  // The runs tell of every record of the log before this place.
  uint32_t segment_number = 0;
  uint32_t offset = 0;
  uint32_t run_count = 0;
  uint32_t flags = 0;
};
static_assert(sizeof(KeyCatalogHeader) == 48 && std::is_trivially_copyable_v<KeyCatalogHeader>);

struct KeyCatalog {
  uint64_t node_id = 0;
  uint64_t next_run_number = 1;
  Location position;
  bool has_holes = false;
  std::vector<uint64_t> run_numbers;  // Newest first.
  friend bool operator==(const KeyCatalog&, const KeyCatalog&) = default;
};

std::string EncodeKeyCatalog(const KeyCatalog& catalog);
// DATA_LOSS if `bytes` are no catalog, or one of another version: then it is built anew.
absl::StatusOr<KeyCatalog> DecodeKeyCatalog(absl::string_view bytes);

// Reads the catalog of `directory`. NOT_FOUND, DATA_LOSS; others as File::Read.
absl::StatusOr<KeyCatalog> ReadKeyCatalog(FileSystem* fs, absl::string_view directory);

}  // namespace slipstream::storage

#endif  // SLIPSTREAM_STORAGE_FORMAT_KEY_CATALOG_H_
