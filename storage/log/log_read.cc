#include "storage/log/log_read.h"

#include <algorithm>

#include "storage/frame_size.h"

namespace slipstream::storage {
namespace {

// Extends `joined` by the pages of `read`, which do not begin before it, if they touch it and fit.
// Returns whether it did.
bool Extend(const StartedLogRead& read, FileRead& joined) {
  if (read.file.get() != joined.file) return false;
  if (read.pages_begin() > joined.offset + joined.count) return false;
  const uint64_t count = std::max<uint64_t>(joined.count, read.pages_end() - joined.offset);
  if (count > JoinedReads::kBytesMax) return false;
  joined.count = count;
  return true;
}

}  // namespace

uint64_t StartedLogRead::pages_begin() const { return location.offset / kPageBytes * kPageBytes; }

uint64_t StartedLogRead::pages_end() const {
  return (location.offset + count + kPageBytes - 1) / kPageBytes * kPageBytes;
}

LogBytes StartedLogRead::Allocate() const {
  return {.pages = AlignedBuffer(pages_end() - pages_begin()),
          .start = location.offset - pages_begin(),
          .count = count};
}

JoinedReads::JoinedReads(FileSystem* fs, absl::Span<const StartedLogRead* const> reads)
    : bytes_(reads.size(), absl::string_view()) {
  std::vector<size_t> on_disk;  // Indexes of `reads`.
  for (size_t i = 0; i < reads.size(); ++i) {
    if (reads[i]->bytes.has_value()) {
      bytes_[i] = reads[i]->bytes->view();
    } else {
      on_disk.push_back(i);
    }
  }
  if (on_disk.empty()) return;
  std::sort(on_disk.begin(), on_disk.end(),
            [reads](size_t a, size_t b) { return reads[a]->location < reads[b]->location; });

  std::vector<FileRead> joined;
  std::vector<size_t> joined_index_of(reads.size());
  for (const size_t i : on_disk) {
    const StartedLogRead& read = *reads[i];
    if (joined.empty() || !Extend(read, joined.back())) {
      joined.push_back({.file = read.file.get(),
                        .offset = read.pages_begin(),
                        .count = read.pages_end() - read.pages_begin(),
                        .destination = nullptr,
                        .status = {}});
    }
    joined_index_of[i] = joined.size() - 1;
  }
  for (FileRead& each : joined) each.destination = buffers_.emplace_back(each.count).data();
  fs->ReadMany(absl::MakeSpan(joined));

  for (const size_t i : on_disk) {
    const FileRead& from = joined[joined_index_of[i]];
    if (from.status.ok()) {
      const uint64_t start = reads[i]->location.offset - from.offset;
      bytes_[i] = absl::string_view(from.destination + start, reads[i]->count);
    } else {
      bytes_[i] = from.status;
    }
  }
}

}  // namespace slipstream::storage
