#include "storage/format/key_catalog.h"

#include <algorithm>
#include <cstring>
#include <memory>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "base/coding.h"
#include "base/crc32c.h"
#include "base/status_macros.h"

namespace slipstream::storage {
namespace {

constexpr size_t kCatalogCrcedFrom = offsetof(KeyCatalogHeader, format_version);
constexpr size_t kFileBytesMax = sizeof(KeyCatalogHeader) + kKeyCatalogRunsMax * sizeof(uint64_t);

absl::Status CatalogDamaged(absl::string_view what) {
  return absl::DataLossError(absl::StrCat(kKeyCatalogFileName, ": ", what));
}

}  // namespace

std::string EncodeKeyCatalog(const KeyCatalog& catalog) {
  KeyCatalogHeader header{.node_id = catalog.node_id,
                          .next_run_number = catalog.next_run_number,
                          .segment_number = catalog.position.segment_number,
                          .offset = catalog.position.offset,
                          .run_count = static_cast<uint32_t>(catalog.run_numbers.size()),
                          .flags = catalog.has_holes ? kKeyCatalogHasHoles : 0};
  std::string bytes(reinterpret_cast<const char*>(&header), sizeof(header));
  for (const uint64_t number : catalog.run_numbers) {
    bytes.append(reinterpret_cast<const char*>(&number), sizeof(number));
  }
  header.crc32c = base::Crc32c(absl::string_view(bytes).substr(kCatalogCrcedFrom));
  std::memcpy(bytes.data(), &header, sizeof(header));
  return bytes;
}

absl::StatusOr<KeyCatalog> DecodeKeyCatalog(absl::string_view bytes) {
  KeyCatalogHeader header;
  if (bytes.size() < sizeof(header)) {
    return CatalogDamaged(absl::StrFormat("%d bytes, less than a header", bytes.size()));
  }
  std::memcpy(&header, bytes.data(), sizeof(header));
  if (header.magic != kKeyCatalogMagic) {
    return CatalogDamaged(
        absl::StrFormat("magic 0x%016x != 0x%016x", header.magic, kKeyCatalogMagic));
  }
  if (const uint32_t crc = base::Crc32c(bytes.substr(kCatalogCrcedFrom)); crc != header.crc32c) {
    return CatalogDamaged(absl::StrFormat("crc 0x%08x != 0x%08x", crc, header.crc32c));
  }
  if (header.format_version != kKeyCatalogFormatVersion) {
    return CatalogDamaged(absl::StrFormat("format version %d", header.format_version));
  }
  if (header.run_count > kKeyCatalogRunsMax ||
      bytes.size() != sizeof(header) + header.run_count * sizeof(uint64_t)) {
    return CatalogDamaged(absl::StrFormat("%d runs in %d bytes", header.run_count, bytes.size()));
  }
  KeyCatalog catalog{.node_id = header.node_id,
                     .next_run_number = header.next_run_number,
                     .position = {.segment_number = header.segment_number, .offset = header.offset},
                     .has_holes = (header.flags & kKeyCatalogHasHoles) != 0,
                     .run_numbers = {}};
  base::ByteReader reader(bytes.substr(sizeof(header)));
  for (uint32_t i = 0; i < header.run_count; ++i) {
    catalog.run_numbers.push_back(reader.ReadLittle<uint64_t>());
    if (catalog.run_numbers.back() == 0 || catalog.run_numbers.back() >= header.next_run_number) {
      return CatalogDamaged(absl::StrFormat("run %d, of numbers below %d",
                                            catalog.run_numbers.back(), header.next_run_number));
    }
  }
  return catalog;
}

absl::StatusOr<KeyCatalog> ReadKeyCatalog(FileSystem* fs, absl::string_view directory) {
  const std::string path = JoinPath(directory, kKeyCatalogFileName);
  SLIP_ASSIGN_OR_RETURN(const std::unique_ptr<File> file, fs->Open(path, OpenMode::kRead));
  SLIP_ASSIGN_OR_RETURN(const uint64_t size, file->Size());
  // One byte more than there may be is enough to see that it is not ours.
  std::string bytes(std::min<uint64_t>(size, kFileBytesMax + 1), '\0');
  SLIP_RETURN_IF_ERROR(file->Read(0, bytes.size(), bytes.data()));
  return DecodeKeyCatalog(bytes);
}

}  // namespace slipstream::storage
