#include "storage/format/segment.h"

#include <algorithm>
#include <cstring>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "base/check.h"
#include "base/crc32c.h"
#include "base/error_reason.h"
#include "base/status_macros.h"
#include "storage/io/aligned_buffer.h"

namespace slipstream::storage {
namespace {

constexpr size_t kSegmentCrcedFrom = offsetof(SegmentHeader, format_version);
constexpr absl::string_view kSegmentSuffix = ".log";
constexpr size_t kSegmentNumberDigits = 16;

uint32_t RecycledMarkCrc(const RecycledMark& mark) {
  constexpr size_t kFrom = offsetof(RecycledMark, reserved);
  return base::Crc32c(
      absl::string_view(reinterpret_cast<const char*>(&mark) + kFrom, sizeof(mark) - kFrom));
}

}  // namespace

std::string EncodeSegmentHeader(SegmentHeader header, bool is_recycled) {
  std::string page = is_recycled ? EncodeRecycledPage(header.segment_number, header.incarnation)
                                 : std::string(kPageBytes, '\0');
  std::memcpy(page.data(), &header, sizeof(header));
  header.crc32c = base::Crc32c(absl::string_view(page).substr(kSegmentCrcedFrom));
  std::memcpy(page.data(), &header, sizeof(header));
  return page;
}

std::string EncodeRecycledPage(uint64_t segment_number, uint64_t incarnation) {
  RecycledMark mark{.segment_number = segment_number, .incarnation = incarnation};
  mark.crc32c = RecycledMarkCrc(mark);
  std::string page(kPageBytes, '\0');
  std::memcpy(page.data() + kRecycledMarkOffset, &mark, sizeof(mark));
  return page;
}

absl::optional<RecycledMark> ReadRecycledMark(absl::string_view page) {
  SLIP_CHECK(page.size() >= kPageBytes);
  RecycledMark mark;
  std::memcpy(&mark, page.data() + kRecycledMarkOffset, sizeof(mark));
  const bool is_good =
      mark.magic == kRecycledMagic && mark.crc32c == RecycledMarkCrc(mark) && mark.incarnation != 0;
  return is_good ? absl::make_optional(mark) : absl::nullopt;
}

absl::StatusOr<SegmentHeader> DecodeSegmentHeader(absl::string_view page) {
  SLIP_CHECK(page.size() == kPageBytes);
  SegmentHeader header;
  std::memcpy(&header, page.data(), sizeof(header));
  if (header.magic != kSegmentMagic) {
    return absl::DataLossError(
        absl::StrFormat("segment magic 0x%016x != 0x%016x", header.magic, kSegmentMagic));
  }
  if (const uint32_t crc = base::Crc32c(page.substr(kSegmentCrcedFrom)); crc != header.crc32c) {
    return absl::DataLossError(
        absl::StrFormat("segment header crc 0x%08x != 0x%08x", crc, header.crc32c));
  }
  if (header.format_version > kFormatVersion) {
    return base::WithReason(
        absl::FailedPreconditionError(
            absl::StrFormat("segment of format version %d; this program reads versions up to %d",
                            header.format_version, kFormatVersion)),
        base::kReasonDirectoryForeign);
  }
  if (header.page_bytes != kPageBytes || header.incarnation == 0) {
    return absl::DataLossError(absl::StrFormat("segment header with page_bytes %d, incarnation %d",
                                               header.page_bytes, header.incarnation));
  }
  return header;
}

std::string SegmentFileName(uint64_t number) {
  return absl::StrFormat("%016x%s", number, kSegmentSuffix);
}

absl::optional<uint64_t> ParseSegmentFileName(absl::string_view name) {
  if (name.size() != kSegmentNumberDigits + kSegmentSuffix.size()) return absl::nullopt;
  uint64_t number = 0;
  if (!absl::SimpleHexAtoi(name.substr(0, kSegmentNumberDigits), &number)) return absl::nullopt;
  // The number's own spelling is the only one: no capitals, no sign, no prefix.
  if (number == 0 || name != SegmentFileName(number)) return absl::nullopt;
  return number;
}

std::string TemporaryName(absl::string_view name) { return absl::StrCat(name, ".tmp"); }

absl::Status WriteZeros(File* file, uint64_t begin, uint64_t end, ZeroWrites writes) {
  if (begin == end) return absl::OkStatus();
  const uint64_t bytes_per_write = writes == ZeroWrites::kShort ? 128 << 10 : 1 << 20;
  AlignedBuffer zeros(std::min(bytes_per_write, end - begin));
  std::memset(zeros.data(), 0, zeros.capacity());
  for (uint64_t offset = begin; offset < end; offset += zeros.capacity()) {
    const size_t count = std::min<uint64_t>(zeros.capacity(), end - offset);
    SLIP_RETURN_IF_ERROR(file->Write(offset, zeros.view().substr(0, count)));
  }
  return file->SyncData();
}

absl::StatusOr<std::unique_ptr<File>> CreateSegment(FileSystem* fs, absl::string_view directory,
                                                    uint64_t number, uint64_t segment_bytes,
                                                    ZeroWrites writes) {
  const std::string path = JoinPath(directory, SegmentFileName(number));
  const std::string temporary_path = TemporaryName(path);
  SLIP_ASSIGN_OR_RETURN(std::unique_ptr<File> file,
                        fs->OpenDirect(temporary_path, OpenMode::kCreate));
  absl::Status status = writes == ZeroWrites::kNone
                            ? file->Reserve(segment_bytes)
                            : WriteZeros(file.get(), 0, segment_bytes, writes);
  if (status.ok()) status = fs->Rename(temporary_path, path);
  if (!status.ok()) {
    // The first error is the one to report; Open removes what is left here.
    file.reset();
    fs->Remove(temporary_path).IgnoreError();
    return status;
  }
  if (absl::Status synced = fs->SyncDirectory(directory); !synced.ok()) {
    // Its number will be given again.
    fs->Remove(path).IgnoreError();
    return synced;
  }
  return file;
}

}  // namespace slipstream::storage
