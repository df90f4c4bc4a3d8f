#include "storage/key_index/key_run_writer.h"

#include <algorithm>
#include <cstring>
#include <iterator>
#include <utility>

#include "base/check.h"
#include "base/crc32c.h"
#include "base/status_macros.h"
#include "storage/format/frame.h"

namespace slipstream::storage {
namespace {

constexpr size_t kBytesPerWrite = 128 << 10;
// A sync follows so many written bytes, so that none of them takes long.
constexpr uint64_t kBytesPerSync = 8 << 20;
constexpr size_t kCountedBoundsMax = 256;

}  // namespace

KeyRunWriter::KeyRunWriter(FileSystem* fs, std::string directory, const KeyRunIdentity& identity)
    : fs_(fs),
      directory_(std::move(directory)),
      identity_(identity),
      path_(JoinPath(directory_, KeyRunFileName(identity.run_number))),
      fences_(kPageBytes),
      buffer_(kBytesPerWrite),
      offset_(kPageBytes) {}

absl::StatusOr<std::unique_ptr<KeyRunWriter>> KeyRunWriter::Create(FileSystem* fs,
                                                                   absl::string_view directory,
                                                                   const KeyRunIdentity& identity) {
  std::unique_ptr<KeyRunWriter> writer(new KeyRunWriter(fs, std::string(directory), identity));
  SLIP_ASSIGN_OR_RETURN(writer->file_, fs->OpenDirect(writer->path_, OpenMode::kCreate));
  return writer;
}

absl::Status KeyRunWriter::Add(absl::string_view key, KeyState state) {
  if (!block_.empty()) {
    const absl::string_view separator = SeparatorOf(block_.last_key(), key);
    if (block_.IsFull(separator)) {
      SLIP_RETURN_IF_ERROR(EndBlock());
      separator_.assign(separator.data(), separator.size());
    }
  }
  block_.Add(key, state);
  ++key_count_;
  if (state == KeyState::kMayExpire) ++unbounded_count_;
  if (IsBound(state)) CountBound(state);
  return absl::OkStatus();
}

void KeyRunWriter::CountBound(KeyState bound) {
  ++counts_by_bound_[bound];
  if (counts_by_bound_.size() <= kCountedBoundsMax) return;
  // Every other bound counts as the next one.
  for (auto each = counts_by_bound_.begin();
       each != counts_by_bound_.end() && std::next(each) != counts_by_bound_.end(); ++each) {
    const uint64_t count = each->second;
    each = counts_by_bound_.erase(each);
    each->second += count;
  }
}

KeyState KeyRunWriter::QuarterBound() const {
  uint64_t count = 0;
  for (const auto& [bound, its_count] : counts_by_bound_) {
    count += its_count;
    if (4 * count >= key_count_) return bound;
  }
  return {};
}

absl::Status KeyRunWriter::EndBlock() {
  const absl::string_view bytes = block_.Finish();
  fences_.Add(bytes.size(), separator_);
  return Append(bytes);
}

absl::Status KeyRunWriter::Append(absl::string_view bytes) {
  while (!bytes.empty()) {
    const size_t count = std::min(bytes.size(), buffer_.capacity() - buffered_bytes_);
    std::memcpy(buffer_.data() + buffered_bytes_, bytes.data(), count);
    buffered_bytes_ += count;
    bytes.remove_prefix(count);
    if (buffered_bytes_ == buffer_.capacity()) SLIP_RETURN_IF_ERROR(WriteBuffer(buffered_bytes_));
  }
  return absl::OkStatus();
}

absl::Status KeyRunWriter::WriteBuffer(size_t count) {
  SLIP_RETURN_IF_ERROR(file_->Write(offset_, buffer_.view().substr(0, count)));
  offset_ += count;
  buffered_bytes_ = 0;
  unsynced_bytes_ += count;
  if (unsynced_bytes_ < kBytesPerSync) return absl::OkStatus();
  unsynced_bytes_ = 0;
  return file_->SyncData();
}

absl::Status KeyRunWriter::Finish() {
  SLIP_CHECK(key_count_ != 0);
  SLIP_RETURN_IF_ERROR(EndBlock());
  const std::string fences = fences_.Encode();
  SLIP_RETURN_IF_ERROR(Append(fences));
  const size_t whole_pages = (buffered_bytes_ + kPageBytes - 1) / kPageBytes * kPageBytes;
  std::memset(buffer_.data() + buffered_bytes_, 0, whole_pages - buffered_bytes_);
  if (whole_pages != 0) SLIP_RETURN_IF_ERROR(WriteBuffer(whole_pages));
  const std::string header =
      EncodeKeyRunHeader({.node_id = identity_.node_id,
                          .run_number = identity_.run_number,
                          .key_count = key_count_,
                          .block_count = fences_.block_count(),
                          .fences_offset = fences_.end_offset(),
                          .fences_bytes = fences.size(),
                          .file_bytes = offset_,
                          .fences_crc32c = base::Crc32c(fences),
                          .quarter_bound = static_cast<uint32_t>(QuarterBound()),
                          .unbounded_count = unbounded_count_});
  std::memcpy(buffer_.data(), header.data(), header.size());
  SLIP_RETURN_IF_ERROR(file_->Write(0, buffer_.view().substr(0, header.size())));
  SLIP_RETURN_IF_ERROR(file_->SyncData());
  file_.reset();
  return fs_->SyncDirectory(directory_);
}

void KeyRunWriter::Abandon() {
  file_.reset();
  fs_->Remove(path_).IgnoreError();
}

}  // namespace slipstream::storage
