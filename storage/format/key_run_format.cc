#include "storage/format/key_run_format.h"

#include <algorithm>
#include <cstring>

#include "absl/strings/numbers.h"
#include "absl/strings/str_format.h"
#include "base/check.h"
#include "base/coding.h"
#include "base/crc32c.h"
#include "base/error_reason.h"
#include "storage/format/frame.h"

namespace slipstream::storage {
namespace {

constexpr size_t kKeyRunCrcedFrom = offsetof(KeyRunHeader, format_version);
constexpr absl::string_view kKeyRunSuffix = ".keys";
constexpr size_t kKeyRunNumberDigits = 16;

absl::Status CheckKeyRunPlaces(const KeyRunHeader& header) {
  const uint64_t fences_end = header.fences_offset + header.fences_bytes;
  const bool is_sound = header.fences_offset >= kPageBytes && fences_end > header.fences_offset &&
                        header.file_bytes >= fences_end &&
                        header.file_bytes - fences_end < kPageBytes &&
                        header.file_bytes % kPageBytes == 0 && header.block_count >= 1 &&
                        header.key_count >= header.block_count;
  if (is_sound) return absl::OkStatus();
  return absl::DataLossError(absl::StrFormat(
      "key run header with %d keys in %d blocks, %d bytes of fences at %d, %d bytes",
      header.key_count, header.block_count, header.fences_bytes, header.fences_offset,
      header.file_bytes));
}

}  // namespace

std::string EncodeKeyRunHeader(KeyRunHeader header) {
  std::string page(kPageBytes, '\0');
  std::memcpy(page.data(), &header, sizeof(header));
  header.crc32c = base::Crc32c(absl::string_view(page).substr(kKeyRunCrcedFrom));
  std::memcpy(page.data(), &header, sizeof(header));
  return page;
}

absl::StatusOr<KeyRunHeader> DecodeKeyRunHeader(absl::string_view page) {
  SLIP_CHECK(page.size() == kPageBytes);
  KeyRunHeader header;
  std::memcpy(&header, page.data(), sizeof(header));
  if (header.magic != kKeyRunMagic) {
    return absl::DataLossError(
        absl::StrFormat("key run magic 0x%016x != 0x%016x", header.magic, kKeyRunMagic));
  }
  if (const uint32_t crc = base::Crc32c(page.substr(kKeyRunCrcedFrom)); crc != header.crc32c) {
    return absl::DataLossError(
        absl::StrFormat("key run header crc 0x%08x != 0x%08x", crc, header.crc32c));
  }
  if (header.format_version > kKeyRunFormatVersion) {
    return base::WithReason(
        absl::FailedPreconditionError(
            absl::StrFormat("key run of format version %d; this program reads versions up to %d",
                            header.format_version, kKeyRunFormatVersion)),
        base::kReasonDirectoryForeign);
  }
  if (const absl::Status status = CheckKeyRunPlaces(header); !status.ok()) return status;
  return header;
}

void KeyFences::Add(size_t block_bytes, absl::string_view separator) {
  ends_.push_back(ends_.back() + block_bytes);
  separators_.append(separator.data(), separator.size());
  separator_ends_.push_back(separators_.size());
}

absl::string_view KeyFences::separator(size_t block) const {
  const uint64_t begin = block == 0 ? 0 : separator_ends_[block - 1];
  return absl::string_view(separators_).substr(begin, separator_ends_[block] - begin);
}

size_t KeyFences::CountBelow(absl::string_view key) const {
  size_t low = 0;
  size_t high = block_count();
  while (low < high) {
    const size_t middle = low + (high - low) / 2;
    if (separator(middle) < key) {
      low = middle + 1;
    } else {
      high = middle;
    }
  }
  return low;
}

size_t KeyFences::FindBlock(absl::string_view key) const {
  const size_t below = CountBelow(key);
  // A block whose separator is the key itself begins with it, or behind it.
  if (below < block_count() && separator(below) == key) return below;
  return below == 0 ? 0 : below - 1;
}

std::string KeyFences::Encode() const {
  std::string bytes;
  for (size_t block = 0; block < block_count(); ++block) {
    const absl::string_view own = separator(block);
    const uint32_t numbers[] = {static_cast<uint32_t>(ends_[block + 1] - ends_[block]),
                                static_cast<uint32_t>(own.size())};
    bytes.append(reinterpret_cast<const char*>(numbers), sizeof(numbers));
    bytes.append(own.data(), own.size());
  }
  return bytes;
}

absl::Status KeyFences::Decode(absl::string_view bytes, uint64_t block_count) {
  base::ByteReader reader(bytes);
  for (uint64_t block = 0; block < block_count && reader.ok(); ++block) {
    const auto block_bytes = reader.ReadLittle<uint32_t>();
    const auto separator_bytes = reader.ReadLittle<uint32_t>();
    const absl::string_view next = reader.ReadBytes(separator_bytes);
    const bool is_above = block == 0 ? next.empty() : next > separator(block - 1);
    if (!reader.ok() || !is_above || block_bytes == 0) break;
    Add(block_bytes, next);
  }
  if (reader.ok() && reader.remaining() == 0 && this->block_count() == block_count) {
    return absl::OkStatus();
  }
  return absl::DataLossError(absl::StrFormat("key run with %d fences in %d bytes, not %d",
                                             this->block_count(), bytes.size(), block_count));
}

uint64_t KeyFences::memory_bytes() const {
  return ends_.capacity() * sizeof(uint64_t) + separators_.capacity() +
         separator_ends_.capacity() * sizeof(uint64_t);
}

std::string KeyRunFileName(uint64_t number) {
  return absl::StrFormat("%016x%s", number, kKeyRunSuffix);
}

absl::optional<uint64_t> ParseKeyRunFileName(absl::string_view name) {
  if (name.size() != kKeyRunNumberDigits + kKeyRunSuffix.size()) return absl::nullopt;
  uint64_t number = 0;
  if (!absl::SimpleHexAtoi(name.substr(0, kKeyRunNumberDigits), &number)) return absl::nullopt;
  // The number's own spelling is the only one: no capitals, no sign, no prefix.
  if (number == 0 || name != KeyRunFileName(number)) return absl::nullopt;
  return number;
}

}  // namespace slipstream::storage
