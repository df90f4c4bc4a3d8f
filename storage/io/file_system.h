// FileSystem and File: every touch of the disk goes through here, so that a test can lie about it.
//
// Two implementations: posix_file_system.h for real disks, memory_file_system.h for simulation,
// which loses, tears and damages on purpose. Neither retries, buffers or reports by log: they
// return what happened. Errors carry the path and the operation.
#ifndef SLIPSTREAM_STORAGE_IO_FILE_SYSTEM_H_
#define SLIPSTREAM_STORAGE_IO_FILE_SYSTEM_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"

namespace slipstream::storage {

// What addresses, offsets and lengths of all transfers of a file opened for direct I/O are
// multiples of. No device that is in use demands more; one that did would get buffered I/O.
inline constexpr size_t kDirectAlignment = 4096;

// How a file's bytes travel: between the caller's memory and the device, or through the page cache.
struct IoPath {
  bool direct = false;
  std::string why_buffered;  // Empty if direct.
};

// Returns "direct", or "buffered" and why in brackets.
std::string DescribeIoPath(const IoPath& path);

// An open file. Reads are thread-safe against everything; of the other calls, one at a time, but
// that writes of different ranges may run at once if the path is direct: else an error of one may
// be reported to another.
class File {
 public:
  virtual ~File() = default;

  // Reads exactly `count` bytes at `offset` into `destination`. OUT_OF_RANGE if the file ends
  // before; DATA_LOSS if the device works, and keeps failing to read a part of these bytes;
  // UNAVAILABLE (ENGINE_FAILED) if it fails otherwise.
  virtual absl::Status Read(uint64_t offset, size_t count, char* destination) const = 0;

  // Writes `bytes` at `offset`, growing the file if need be. Not durable before SyncData. After an
  // error any part of the range may have been written. RESOURCE_EXHAUSTED (reason DISK_FULL) if the
  // device is full, as it may be within the file's length too: some file systems copy on write.
  virtual absl::Status Write(uint64_t offset, absl::string_view bytes) = 0;

  // Makes all completed writes durable (fdatasync). After an error nothing is known about what is
  // on disk, and a second call proves nothing: the caller must stop.
  virtual absl::Status SyncData() = 0;

  // Writes `bytes` at `offset`, within the file's length, and makes them, but nothing else,
  // durable: as Write and then SyncData, but with one wait for both where the file system is known
  // to heed RWF_DSYNC (see pwritev2(2)). RESOURCE_EXHAUSTED as Write; after any other error the
  // caller must stop.
  virtual absl::Status WriteDurably(uint64_t offset, absl::string_view bytes) = 0;

  // Gives an empty file `bytes` of space that reads as zeros, durably, without writing them. The
  // first sync of each part then costs more. UNIMPLEMENTED where that is not known to be sound, and
  // else as Write and SyncData.
  virtual absl::Status Reserve(uint64_t /*bytes*/) { return absl::UnimplementedError(""); }

  // Returns the file's length in bytes.
  virtual absl::StatusOr<uint64_t> Size() const = 0;

  // Returns how many names the file has now: 0 if it was removed.
  virtual absl::StatusOr<uint64_t> LinkCount() const = 0;

  // The same as long as the file is open.
  virtual IoPath io_path() const = 0;
};

// One of several reads of files of one FileSystem, and how it went; as File::Read.
struct FileRead {
  const File* file = nullptr;
  uint64_t offset = 0;
  size_t count = 0;
  char* destination = nullptr;
  absl::Status status;
};

// A write of a file, and how it went; as File::Write, or File::WriteDurably if `durably`.
struct FileWrite {
  File* file = nullptr;
  uint64_t offset = 0;
  absl::string_view bytes;
  bool durably = false;
  absl::Status status;
};

// Makes `write` on the caller's thread, and sets its status.
void MakeWrite(FileWrite& write);

// Writes of one thread that are under way at once. They end in any order. Not thread-safe; none may
// be under way when it is destroyed.
class WriteQueue {
 public:
  virtual ~WriteQueue() = default;

  // Of writes under way, at least 1.
  virtual size_t depth() const = 0;
  // Starts `write`, a write of a file of the queue's FileSystem, which must live, with its bytes,
  // until AwaitOne returns it. May wait for it. Fewer than depth() may be under way.
  virtual void Start(FileWrite* write) = 0;
  // Waits until one of those under way has ended, of which there must be one, sets its status and
  // returns it.
  virtual FileWrite* AwaitOne() = 0;
};

// Returns a queue that makes each write when it is started, whatever the file system.
std::unique_ptr<WriteQueue> NewInPlaceQueue();

// Held while a process owns a directory; let go when destroyed, or when the process dies.
class DirectoryLock {
 public:
  virtual ~DirectoryLock() = default;

  // Returns OK as long as the directory that was locked is found at its path. Else, NOT_FOUND, it
  // was removed, moved away, unmounted or covered by another, and its lock may be another's by now:
  // nobody will find what is written to its files that are open.
  virtual absl::Status Check() const;
};

enum class OpenMode {
  kRead,       // Must exist.
  kReadWrite,  // Must exist.
  kCreate,     // Must not exist. The new name is durable after SyncDirectory of its parent.
};

// Paths are absolute or relative to the working directory, '/'-separated. Thread-safe.
class FileSystem {
 public:
  virtual ~FileSystem() = default;

  // Opens a file. What a failed SyncData of an earlier life left in memory only is not seen through
  // the new handle. NOT_FOUND, ALREADY_EXISTS, PERMISSION_DENIED, RESOURCE_EXHAUSTED (space, with
  // the reason DISK_FULL; or, as of every call that opens something, descriptors, without a reason)
  // or UNAVAILABLE (device).
  virtual absl::StatusOr<std::unique_ptr<File>> Open(absl::string_view path, OpenMode mode) = 0;

  // The same for direct I/O, or for buffered I/O where that cannot be had: File::io_path(). In
  // either case the caller must align everything to kDirectAlignment (INVALID_ARGUMENT or
  // UNAVAILABLE otherwise), and SyncData is needed as ever: the device has a cache of its own.
  virtual absl::StatusOr<std::unique_ptr<File>> OpenDirect(absl::string_view path,
                                                           OpenMode mode) = 0;

  // Makes all `reads`, in any order and all at once where the system can, and sets their status.
  // Returns when all are done.
  virtual void ReadMany(absl::Span<FileRead> reads);
  // Returns how ReadMany goes about it, for the operator.
  virtual std::string DescribeReadMany() const { return "one after the other"; }

  // Returns a queue for writes of this file system's files, which must outlive it: one that has
  // several under way where the system can, else one that makes each when it is started.
  virtual std::unique_ptr<WriteQueue> NewWriteQueue();
  // Returns how its queues go about it, for the operator.
  virtual std::string DescribeWriteQueues() const { return "one at a time, by each thread"; }

  // Creates `path` and its missing parents, all durable; OK if it is a directory already.
  virtual absl::Status CreateDirectory(absl::string_view path) = 0;

  // Returns the names (not paths) of the entries of `path`, sorted. NOT_FOUND if there is none.
  virtual absl::StatusOr<std::vector<std::string>> ListDirectory(absl::string_view path) = 0;

  // Renames, replacing `to`, in one atomic step; durable after SyncDirectory of the parent, or of
  // both if they differ.
  virtual absl::Status Rename(absl::string_view from, absl::string_view to) = 0;

  // Removes a file; durable after SyncDirectory of the parent.
  virtual absl::Status Remove(absl::string_view path) = 0;

  // Gives the file `from` a second name, `to`; durable after SyncDirectory of the parent. NOT_FOUND
  // and ALREADY_EXISTS as Open; FAILED_PRECONDITION where it cannot be had: on another file system,
  // or on one without links.
  virtual absl::Status Link(absl::string_view from, absl::string_view to) = 0;

  // Renames a directory in one atomic step, replacing `to` if that is an empty directory; durable
  // when this returns. Both have the same parent. NOT_FOUND, ALREADY_EXISTS.
  virtual absl::Status RenameDirectory(absl::string_view from, absl::string_view to) = 0;

  // Removes an empty directory. NOT_FOUND; FAILED_PRECONDITION if it is not empty.
  virtual absl::Status RemoveDirectory(absl::string_view path) = 0;

  // Makes the entries of directory `path` durable.
  virtual absl::Status SyncDirectory(absl::string_view path) = 0;

  // Takes the exclusive lock of directory `path`. FAILED_PRECONDITION (reason DIRECTORY_IN_USE),
  // at once, if another process or another caller of this one holds it.
  virtual absl::StatusOr<std::unique_ptr<DirectoryLock>> LockDirectory(absl::string_view path) = 0;

  // Returns how many more bytes are known to fit where the directory `path` is; 0 if none are.
  virtual uint64_t FreeBytes(absl::string_view /*path*/) { return 0; }
};

// Returns `directory` and `name` joined by one '/'.
std::string JoinPath(absl::string_view directory, absl::string_view name);

}  // namespace slipstream::storage

#endif  // SLIPSTREAM_STORAGE_IO_FILE_SYSTEM_H_
