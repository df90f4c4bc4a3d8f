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
  const auto is_before = [reads](size_t a, size_t b) {
    return reads[a]->location < reads[b]->location;
  };
  if (!std::is_sorted(on_disk.begin(), on_disk.end(), is_before))
    std::sort(on_disk.begin(), on_disk.end(), is_before);

  for (absl::Span<const size_t> rest = on_disk; !rest.empty();) {
    const size_t count = ReadRound(fs, reads, rest);
    if (count < rest.size()) CopyOut(rest.first(count));
    rest.remove_prefix(count);
  }
}

// Finishes the first of the `reads` with these `indexes` at once, and returns how many.
size_t JoinedReads::ReadRound(FileSystem* fs, absl::Span<const StartedLogRead* const> reads,
                              absl::Span<const size_t> indexes) {
  std::vector<FileRead> joined;
  std::vector<size_t> joined_indexes;  // One for each of those `indexes`.
  uint64_t round_bytes = 0;
  for (const size_t index : indexes) {
    const StartedLogRead& read = *reads[index];
    if (joined.empty() || !Extend(read, joined.back())) {
      if (!joined.empty()) round_bytes += joined.back().count;
      if (round_bytes >= kRoundBytes) break;
      joined.push_back({.file = read.file.get(),
                        .offset = read.pages_begin(),
                        .count = read.pages_end() - read.pages_begin(),
                        .destination = nullptr,
                        .status = {}});
    }
    joined_indexes.push_back(joined.size() - 1);
  }
  for (FileRead& each : joined) each.destination = buffers_.emplace_back(each.count).data();
  fs->ReadMany(absl::MakeSpan(joined));

  for (size_t i = 0; i < joined_indexes.size(); ++i) {
    const FileRead& from = joined[joined_indexes[i]];
    const StartedLogRead& read = *reads[indexes[i]];
    if (from.status.ok()) {
      const uint64_t start = read.location.offset - from.offset;
      bytes_[indexes[i]] = absl::string_view(from.destination + start, read.count);
    } else {
      bytes_[indexes[i]] = from.status;
    }
  }
  return joined_indexes.size();
}

// Frees the pages of the last round, which has read the records with these `indexes`.
void JoinedReads::CopyOut(absl::Span<const size_t> indexes) {
  size_t copy_bytes = 0;
  for (const size_t index : indexes) copy_bytes += bytes_[index].value_or("").size();
  char* target = copies_.emplace_back(copy_bytes).data();
  for (const size_t index : indexes) {
    if (!bytes_[index].ok()) continue;
    const absl::string_view record = *bytes_[index];
    bytes_[index] = absl::string_view(target, record.size());
    target = std::copy(record.begin(), record.end(), target);
  }
  buffers_.clear();
}

}  // namespace slipstream::storage
