// MemoryFile: an open file of a MemoryFileSystem; MemoryWriteQueue: several writes of such files
// under way. For memory_file_system.cc alone.
#ifndef SLIPSTREAM_STORAGE_IO_MEMORY_FILE_H_
#define SLIPSTREAM_STORAGE_IO_MEMORY_FILE_H_

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_format.h"
#include "absl/strings/string_view.h"
#include "absl/synchronization/mutex.h"
#include "base/error_reason.h"
#include "base/status_macros.h"
#include "storage/io/aligned_buffer.h"
#include "storage/io/file_system.h"
#include "storage/io/memory_file_system.h"

namespace slipstream::storage {

inline absl::Status DiskFull(absl::string_view path) {
  return base::WithReason(
      absl::ResourceExhaustedError(absl::StrFormat("write %s: no space left on device", path)),
      base::kReasonDiskFull);
}

// Of one life.
class MemoryFile : public File {
 public:
  MemoryFile(MemoryFileSystem* fs, std::string path, std::shared_ptr<MemoryFileSystem::Inode> inode,
             uint64_t life, IoPath io_path)
      : fs_(fs),
        path_(std::move(path)),
        inode_(std::move(inode)),
        life_(life),
        io_path_(std::move(io_path)) {
    ++fs_->open_file_count_;
  }
  ~MemoryFile() override {
    --fs_->open_file_count_;
    absl::MutexLock lock(&fs_->mutex_);
    if (life_ == fs_->life_) fs_->open_inodes_.erase(fs_->open_inodes_.find(inode_.get()));
  }
  MemoryFile(const MemoryFile&) = delete;
  MemoryFile& operator=(const MemoryFile&) = delete;

  absl::Status Reserve(uint64_t bytes) override {
    AlignedBuffer zeros(bytes);
    std::memset(zeros.data(), 0, bytes);
    SLIP_RETURN_IF_ERROR(Write(0, {zeros.data(), bytes}));
    return SyncData();
  }

  absl::Status Read(uint64_t offset, size_t count, char* destination) const override {
    fs_->read_hook_.Run();
    absl::MutexLock lock(&fs_->mutex_);
    SLIP_RETURN_IF_ERROR(CheckAligned(offset, {destination, count}));
    SLIP_RETURN_IF_ERROR(Enter(MemoryFileSystem::Operation::kRead));
    if (offset + count > inode_->bytes) {
      return absl::OutOfRangeError(absl::StrFormat("read %s: %d bytes at %d, but it ends at %d",
                                                   path_, count, offset, inode_->bytes));
    }
    const auto lost = inode_->lost.lower_bound(offset / MemoryFileSystem::kSectorBytes);
    if (lost != inode_->lost.end() && *lost * MemoryFileSystem::kSectorBytes < offset + count)
      return absl::DataLossError(absl::StrFormat("read %s: sector %d is lost", path_, *lost));
    while (count > 0) {
      const MemoryFileSystem::Sector sector =
          MemoryFileSystem::ReadSector(*inode_, offset / MemoryFileSystem::kSectorBytes);
      const size_t start = offset % MemoryFileSystem::kSectorBytes;
      const size_t part = std::min(count, MemoryFileSystem::kSectorBytes - start);
      std::memcpy(destination, sector.data() + start, part);
      destination += part;
      offset += part;
      count -= part;
    }
    return absl::OkStatus();
  }

  absl::Status Write(uint64_t offset, absl::string_view bytes) override {
    fs_->write_hook_.Run();
    absl::MutexLock lock(&fs_->mutex_);
    return WriteLocked(offset, bytes);
  }

  absl::Status WriteDurably(uint64_t offset, absl::string_view bytes) override {
    fs_->write_hook_.Run();
    absl::MutexLock lock(&fs_->mutex_);
    SLIP_RETURN_IF_ERROR(WriteLocked(offset, bytes));
    return AsFailedSync(SyncRangeLocked(offset, bytes.size()));
  }

  // The second half of WriteDurably; the first is Write.
  absl::Status SyncRange(uint64_t offset, size_t count) {
    absl::MutexLock lock(&fs_->mutex_);
    return AsFailedSync(SyncRangeLocked(offset, count));
  }

  absl::Status SyncData() override {
    absl::MutexLock lock(&fs_->mutex_);
    SLIP_RETURN_IF_ERROR(SyncLocked([](uint64_t) { return true; }));
    inode_->durable_bytes = inode_->bytes;
    return absl::OkStatus();
  }

  absl::StatusOr<uint64_t> Size() const override {
    absl::MutexLock lock(&fs_->mutex_);
    SLIP_RETURN_IF_ERROR(Enter(MemoryFileSystem::Operation::kSize));
    return inode_->bytes;
  }

  absl::StatusOr<uint64_t> LinkCount() const override {
    absl::MutexLock lock(&fs_->mutex_);
    SLIP_RETURN_IF_ERROR(Enter(MemoryFileSystem::Operation::kSize));
    uint64_t count = 0;
    for (const auto& [path, directory] : fs_->directories_)
      for (const auto& [name, inode] : directory.names) count += inode == inode_;
    return count;
  }

  IoPath io_path() const override { return io_path_; }

 private:
  // Whatever it was short of, it is no write that can be made again.
  static absl::Status AsFailedSync(const absl::Status& status) {
    return absl::IsResourceExhausted(status) ? absl::UnavailableError(status.message()) : status;
  }

  absl::Status WriteLocked(uint64_t offset, absl::string_view bytes)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(fs_->mutex_) {
    SLIP_RETURN_IF_ERROR(CheckAligned(offset, bytes));
    if (absl::Status status = Enter(MemoryFileSystem::Operation::kWrite); !status.ok()) {
      if (life_ == fs_->life_) {
        fs_->WriteInode(*inode_, offset, bytes.substr(0, bytes.size() / 2)).IgnoreError();
      }
      return status;
    }
    if (!fs_->WriteInode(*inode_, offset, bytes).ok()) return DiskFull(path_);
    return absl::OkStatus();
  }

  // Makes those unsynced sectors durable for whose index `covers` is true, or dooms them.
  absl::Status SyncLocked(absl::FunctionRef<bool(uint64_t index)> covers)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(fs_->mutex_) {
    const absl::Status status = Enter(MemoryFileSystem::Operation::kSyncData);
    if (!status.ok()) {
      for (auto& [index, sector] : inode_->unsynced) sector.doomed |= covers(index);
      return status;
    }
    std::erase_if(inode_->unsynced, [&](const auto& item) {
      const bool syncs = covers(item.first) && !item.second.doomed;
      if (syncs) inode_->durable[item.first] = item.second.bytes;
      return syncs;
    });
    return absl::OkStatus();
  }

  absl::Status SyncRangeLocked(uint64_t offset, size_t count)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(fs_->mutex_) {
    const uint64_t first = offset / MemoryFileSystem::kSectorBytes;
    const uint64_t end =
        (offset + count + MemoryFileSystem::kSectorBytes - 1) / MemoryFileSystem::kSectorBytes;
    return SyncLocked([first, end](uint64_t index) { return index >= first && index < end; });
  }

  // Refuses what the kernel would refuse of a file opened for direct I/O.
  absl::Status CheckAligned(uint64_t offset, absl::string_view memory) const {
    const auto address = reinterpret_cast<uintptr_t>(memory.data());
    const bool aligned = (offset | memory.size() | address) % kDirectAlignment == 0;
    if (!io_path_.direct || aligned) return absl::OkStatus();
    return absl::InvalidArgumentError(
        absl::StrFormat("%s: %d bytes at %d to or from %p: not "
                        "aligned",
                        path_, memory.size(), offset, static_cast<const void*>(memory.data())));
  }

  absl::Status Enter(MemoryFileSystem::Operation operation) const
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(fs_->mutex_) {
    if (life_ != fs_->life_) {
      return absl::UnavailableError(absl::StrFormat("%s: this handle died in a crash", path_));
    }
    return fs_->Enter(operation, path_);
  }

  MemoryFileSystem* const fs_;
  const std::string path_;
  const std::shared_ptr<MemoryFileSystem::Inode> inode_;
  const uint64_t life_;
  const IoPath io_path_;
};

// Has so many writes under way; the last one started ends first.
class MemoryWriteQueue : public WriteQueue {
 public:
  explicit MemoryWriteQueue(size_t depth) : depth_(depth) {}

  size_t depth() const override { return depth_; }

  void Start(FileWrite* write) override {
    write->status = write->file->Write(write->offset, write->bytes);
    under_way_.push_back(write);
  }

  FileWrite* AwaitOne() override {
    FileWrite* const write = under_way_.back();
    under_way_.pop_back();
    if (write->status.ok() && write->durably) {
      write->status =
          static_cast<MemoryFile*>(write->file)->SyncRange(write->offset, write->bytes.size());
    }
    return write;
  }

 private:
  const size_t depth_;
  std::vector<FileWrite*> under_way_;
};

}  // namespace slipstream::storage

#endif  // SLIPSTREAM_STORAGE_IO_MEMORY_FILE_H_
