#include "storage/io/posix_file_system.h"

#include <dirent.h>
#include <fcntl.h>
#include <sys/file.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/uio.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <climits>
#include <cstring>
#include <filesystem>
#include <system_error>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "base/error_reason.h"
#include "base/status_macros.h"
#include "storage/io/aligned_buffer.h"
#include "storage/io/direct_io.h"
#include "storage/io/shared_thread.h"

namespace slipstream::storage {
namespace {

constexpr mode_t kFileMode = 0640;
constexpr mode_t kDirectoryMode = 0750;
// Each costs a few pages.
constexpr size_t kIdleRingsMax = 16;

std::string DirectoryOf(const std::string& path) {
  const size_t slash = path.rfind('/');
  return slash == std::string::npos ? "." : path.substr(0, slash + 1);
}

// Says who asked and to whom the path, or the directory that holds it, belongs.
std::string DescribePermissions(const std::string& path) {
  const std::string who = absl::StrFormat("this process has uid %d", ::geteuid());
  struct stat found;
  for (const std::string& candidate : {path, DirectoryOf(path)}) {
    if (::stat(candidate.c_str(), &found) != 0) continue;
    return absl::StrFormat("%s; %s belongs to uid %d with mode %04o", who, candidate, found.st_uid,
                           found.st_mode & 07777);
  }
  return who;
}

// Says whose limit of open files was reached, and what raises it.
std::string DescribeOpenFilesMax(int error) {
  if (error == ENFILE) return "of the whole machine: see fs.file-max";
  rlimit limit = {};
  ::getrlimit(RLIMIT_NOFILE, &limit);
  return absl::StrFormat("this process may have %d: raise it with ulimit -n or LimitNOFILE=",
                         limit.rlim_cur);
}

absl::Status ErrnoToStatus(int error, absl::string_view operation, const std::string& path) {
  const std::string message = absl::StrFormat("%s %s: %s", operation, path, std::strerror(error));
  switch (error) {
    case ENOENT:
      return absl::NotFoundError(message);
    case EEXIST:
      return absl::AlreadyExistsError(message);
    case EACCES:
    case EPERM:
      return absl::PermissionDeniedError(
          absl::StrCat(message, " (", DescribePermissions(path), ")"));
    case EROFS:
      return absl::PermissionDeniedError(message);
    case ENOSPC:
    case EDQUOT:
      return base::WithReason(absl::ResourceExhaustedError(message), base::kReasonDiskFull);
    case EMFILE:
    case ENFILE:
      return absl::ResourceExhaustedError(
          absl::StrCat(message, " (", DescribeOpenFilesMax(error), ")"));
    case ENOMEM:
      return absl::ResourceExhaustedError(message);
    case ENOTDIR:
    case EISDIR:
    case ENAMETOOLONG:
    case ELOOP:
      return absl::InvalidArgumentError(message);
    default:
      return base::WithReason(absl::UnavailableError(message), base::kReasonEngineFailed);
  }
}

// Whether `error` is how a device tells of a bad sector, or a file system of a wrong checksum.
bool IsMediumError(int error) {
  return error == EIO || error == ENODATA || error == EBADMSG || error == EILSEQ ||
         error == EUCLEAN;
}

// Owns a file descriptor.
class Descriptor {
 public:
  explicit Descriptor(int value) : value_(value) {}
  ~Descriptor() {
    // What was written is made durable by SyncData, never by close: its result says nothing.
    if (value_ >= 0) ::close(value_);
  }
  Descriptor(Descriptor&& other) noexcept : value_(std::exchange(other.value_, -1)) {}
  Descriptor& operator=(Descriptor&&) = delete;

  int get() const { return value_; }

 private:
  int value_;
};

absl::StatusOr<Descriptor> OpenDescriptor(const std::string& path, int flags) {
  NoteDiskWait(path);
  int descriptor;
  do {
    descriptor = ::open(path.c_str(), flags | O_CLOEXEC, kFileMode);
  } while (descriptor < 0 && errno == EINTR);
  if (descriptor < 0) return ErrnoToStatus(errno, "open", path);
  return Descriptor(descriptor);
}

// Opens a file named `lock`, and holds it locked.
class PosixDirectoryLock : public DirectoryLock {
 public:
  PosixDirectoryLock(std::string path, Descriptor descriptor)
      : path_(std::move(path)), descriptor_(std::move(descriptor)) {}

  absl::Status Check() const override {
    struct stat held;
    struct stat found;
    if (::fstat(descriptor_.get(), &held) != 0) return ErrnoToStatus(errno, "fstat", path_);
    const bool is_there = ::stat(path_.c_str(), &found) == 0;
    // Any other error says nothing about who is there.
    if (!is_there && errno != ENOENT && errno != ENOTDIR) return absl::OkStatus();
    if (is_there && found.st_dev == held.st_dev && found.st_ino == held.st_ino) {
      return absl::OkStatus();
    }
    return absl::NotFoundError(absl::StrFormat(
        "%s is %s: its directory was removed, moved away or unmounted while it was in use", path_,
        is_there ? "another file now" : "gone"));
  }

 private:
  const std::string path_;
  const Descriptor descriptor_;
};

// Whether the device gives the first page of another file in the directory of `path`, if there is
// one. Without that, a small file would be taken for damaged whenever all reads fail.
bool ReadsBeside(const std::filesystem::path& path) {
  constexpr int kTriesMax = 4;
  int try_count = 0;
  std::error_code error;
  for (std::filesystem::directory_iterator each(path.parent_path(), error), end;
       !error && each != end && try_count < kTriesMax; each.increment(error)) {
    if (each->path().filename() == path.filename() || !each->is_regular_file(error)) continue;
    const Descriptor other(::open(each->path().c_str(), O_RDONLY | O_CLOEXEC));
    struct stat facts = {};
    if (::fstat(other.get(), &facts) != 0 || facts.st_size == 0) continue;
    ::posix_fadvise(other.get(), 0, kDirectAlignment, POSIX_FADV_DONTNEED);
    if (char byte = 0; ::pread(other.get(), &byte, 1, 0) > 0) return true;
    ++try_count;
  }
  return try_count == 0;
}

class PosixFile : public File {
 public:
  PosixFile(std::string path, Descriptor descriptor, IoPath io_path)
      : path_(std::move(path)),
        descriptor_(std::move(descriptor)),
        io_path_(std::move(io_path)),
        heeds_dsync_(IsOnDsync(descriptor_.get())) {}

  absl::Status Read(uint64_t offset, size_t count, char* destination) const override {
    NoteDiskWait(path_);
    size_t done = 0;
    bool has_failed = false;
    while (done < count) {
      const ssize_t got = ::pread(descriptor_.get(), destination + done, count - done,
                                  static_cast<off_t>(offset + done));
      if (got < 0 && errno == EINTR) continue;
      if (got < 0) {
        const int error = errno;
        const absl::Status status = Failure(error, "read");
        if (!IsMediumError(error) || !ReadsElsewhere(offset + done, offset + count)) return status;
        if (std::exchange(has_failed, true)) return absl::DataLossError(status.message());
        continue;
      }
      if (got == 0) {
        return absl::OutOfRangeError(absl::StrFormat("read %s: %d bytes at %d, but it ends at %d",
                                                     PresentPath(), count, offset, offset + done));
      }
      done += static_cast<size_t>(got);
    }
    return absl::OkStatus();
  }

  // Whether the device still gives a page of the file outside the range from `begin` to `end`. If
  // the file has no other, the files beside it are asked.
  bool ReadsElsewhere(uint64_t begin, uint64_t end) const {
    const uint64_t page_count = Size().value_or(0) / kDirectAlignment;
    AlignedBuffer page(kDirectAlignment);
    // Bad sectors lie side by side.
    for (const uint64_t index : {uint64_t{0}, page_count / 2, page_count - 1}) {
      const uint64_t offset = index * kDirectAlignment;
      if (index >= page_count || (offset + kDirectAlignment > begin && offset < end)) continue;
      if (::pread(descriptor_.get(), page.data(), kDirectAlignment, static_cast<off_t>(offset)) > 0)
        return true;
    }
    const bool is_all = begin < kDirectAlignment && end >= page_count * kDirectAlignment;
    return is_all && ::access(PresentPath().c_str(), F_OK) == 0 && ReadsBeside(PresentPath());
  }

  absl::Status Write(uint64_t offset, absl::string_view bytes) override {
    NoteDiskWait(path_);
    while (!bytes.empty()) {
      const ssize_t put =
          ::pwrite(descriptor_.get(), bytes.data(), bytes.size(), static_cast<off_t>(offset));
      if (put < 0 && errno == EINTR) continue;
      if (put < 0) return Failure(errno, "write");
      // POSIX lets a write of more than nothing return 0; trying again for ever would hang.
      if (put == 0) return absl::UnavailableError(absl::StrCat("write ", path_, ": wrote nothing"));
      bytes.remove_prefix(static_cast<size_t>(put));
      offset += static_cast<uint64_t>(put);
    }
    return absl::OkStatus();
  }

  absl::Status SyncData() override {
    NoteDiskWait(path_);
    // Not even EINTR is tried again: after any error the state of the pages is unknown.
    if (::fdatasync(descriptor_.get()) != 0) return Failure(errno, "fdatasync");
    return absl::OkStatus();
  }

  absl::Status WriteDurably(uint64_t offset, absl::string_view bytes) override {
    NoteDiskWait(path_);
    while (heeds_dsync_ && !bytes.empty()) {
      const iovec part = {.iov_base = const_cast<char*>(bytes.data()), .iov_len = bytes.size()};
      const ssize_t put =
          ::pwritev2(descriptor_.get(), &part, /*iovcnt=*/1, static_cast<off_t>(offset), RWF_DSYNC);
      // Kernels before 4.7 do not know the flag.
      if (put < 0 && (errno == EOPNOTSUPP || errno == ENOSYS)) break;
      // As for SyncData, nothing is tried again.
      if (put < 0) return Failure(errno, "write and sync");
      if (put == 0) return absl::UnavailableError(absl::StrCat("write ", path_, ": wrote nothing"));
      bytes.remove_prefix(static_cast<size_t>(put));
      offset += static_cast<uint64_t>(put);
    }
    if (bytes.empty()) return absl::OkStatus();
    SLIP_RETURN_IF_ERROR(Write(offset, bytes));
    const absl::Status synced = SyncData();
    // Whatever it was short of, it must not be taken for a write that can be made again.
    return absl::IsResourceExhausted(synced) ? absl::UnavailableError(synced.message()) : synced;
  }

  absl::Status Reserve(uint64_t bytes) override {
    // On these two file systems a synced write also syncs the mark that its blocks are in use.
    if (!heeds_dsync_) return File::Reserve(bytes);
    NoteDiskWait(path_);
    while (::fallocate(descriptor_.get(), /*mode=*/0, 0, static_cast<off_t>(bytes)) != 0) {
      if (errno == EOPNOTSUPP || errno == ENOSYS) return File::Reserve(bytes);
      if (errno != EINTR) return Failure(errno, "fallocate");
    }
    return SyncData();
  }

  absl::StatusOr<uint64_t> Size() const override {
    struct stat found;
    if (::fstat(descriptor_.get(), &found) != 0) return ErrnoToStatus(errno, "fstat", path_);
    return static_cast<uint64_t>(found.st_size);
  }

  absl::StatusOr<uint64_t> LinkCount() const override {
    struct stat found;
    if (::fstat(descriptor_.get(), &found) != 0) return ErrnoToStatus(errno, "fstat", path_);
    return static_cast<uint64_t>(found.st_nlink);
  }

  IoPath io_path() const override { return io_path_; }
  int descriptor() const { return descriptor_.get(); }

 private:
  // A new segment stays open while it gets its name, and operators look for the file by that.
  std::string PresentPath() const {
    if (::access(path_.c_str(), F_OK) == 0) return path_;
    std::string path(PATH_MAX, '\0');
    const ssize_t bytes = ::readlink(absl::StrCat("/proc/self/fd/", descriptor_.get()).c_str(),
                                     path.data(), path.size());
    return bytes > 0 ? path.substr(0, static_cast<size_t>(bytes)) : path_;
  }

  absl::Status Failure(int error, absl::string_view operation) const {
    return ErrnoToStatus(error, operation, PresentPath());
  }

  const std::string path_;
  const Descriptor descriptor_;
  const IoPath io_path_;
  const bool heeds_dsync_;
};

int FlagsOf(OpenMode mode) {
  switch (mode) {
    case OpenMode::kRead:
      return O_RDONLY;
    case OpenMode::kReadWrite:
      return O_RDWR;
    case OpenMode::kCreate:
      return O_RDWR | O_CREAT | O_EXCL;
  }
  return O_RDONLY;
}

// Opens `path` and drops its clean cached pages: after a failed sync in an earlier life they need
// not be on the disk, and recovery must see what is. Advice only, so its failure changes nothing.
absl::StatusOr<Descriptor> OpenCold(const std::string& path, OpenMode mode) {
  SLIP_ASSIGN_OR_RETURN(Descriptor descriptor, OpenDescriptor(path, FlagsOf(mode)));
  ::posix_fadvise(descriptor.get(), 0, 0, POSIX_FADV_DONTNEED);
  return descriptor;
}

}  // namespace

PosixFileSystem::PosixFileSystem(DirectIo direct_io, UseIoUring io_uring) : direct_io_(direct_io) {
  if (io_uring == UseIoUring::kNever) {
    io_uring_ = absl::UnavailableError("switched off");
    return;
  }
  absl::StatusOr<std::unique_ptr<IoRing>> ring = IoRing::Create();
  io_uring_ = ring.status();
  absl::MutexLock lock(&mutex_);
  if (ring.ok()) rings_.push_back(*std::move(ring));
}

PosixFileSystem::~PosixFileSystem() = default;

std::unique_ptr<IoRing> PosixFileSystem::TakeRing() {
  if (!io_uring_.ok()) return nullptr;
  {
    absl::MutexLock lock(&mutex_);
    if (!rings_.empty()) {
      std::unique_ptr<IoRing> ring = std::move(rings_.back());
      rings_.pop_back();
      return ring;
    }
  }
  // One more thread reads at the same time. If there cannot be another ring now, it does without.
  absl::StatusOr<std::unique_ptr<IoRing>> ring = IoRing::Create();
  return ring.ok() ? *std::move(ring) : nullptr;
}

void PosixFileSystem::ReadMany(absl::Span<FileRead> reads) {
  NoteDiskWait("reading");
  std::unique_ptr<IoRing> ring = reads.size() < 2 ? nullptr : TakeRing();
  if (ring == nullptr) return FileSystem::ReadMany(reads);
  std::vector<IoRing::Read> ring_reads;
  ring_reads.reserve(reads.size());
  for (const FileRead& read : reads) {
    const int descriptor = static_cast<const PosixFile*>(read.file)->descriptor();
    ring_reads.push_back({descriptor, read.offset, read.count, read.destination});
  }
  const absl::Status run = ring->Run(absl::MakeSpan(ring_reads));
  for (size_t i = 0; i < reads.size(); ++i) {
    const bool whole = run.ok() && ring_reads[i].result == static_cast<int>(reads[i].count);
    // What was not read, or not all of it, is read again for what there is to say about it.
    reads[i].status =
        whole ? absl::OkStatus()
              : reads[i].file->Read(reads[i].offset, reads[i].count, reads[i].destination);
  }
  if (run.ok()) GiveBackRing(std::move(ring));
}

void PosixFileSystem::GiveBackRing(std::unique_ptr<IoRing> ring) {
  absl::MutexLock lock(&mutex_);
  if (rings_.size() < kIdleRingsMax) rings_.push_back(std::move(ring));
}

std::string PosixFileSystem::DescribeReadMany() const {
  if (io_uring_.ok()) return "io_uring";
  return absl::StrCat(FileSystem::DescribeReadMany(), " (no io_uring: ", io_uring_.message(), ")");
}

absl::StatusOr<std::unique_ptr<File>> PosixFileSystem::Open(absl::string_view path, OpenMode mode) {
  std::string owned(path);
  SLIP_ASSIGN_OR_RETURN(Descriptor descriptor, OpenCold(owned, mode));
  return std::make_unique<PosixFile>(std::move(owned), std::move(descriptor),
                                     IoPath{.why_buffered = "not asked for"});
}

absl::StatusOr<std::unique_ptr<File>> PosixFileSystem::OpenDirect(absl::string_view path,
                                                                  OpenMode mode) {
  std::string owned(path);
  SLIP_ASSIGN_OR_RETURN(Descriptor descriptor, OpenCold(owned, mode));
  std::string why_buffered =
      direct_io_ == DirectIo::kNever ? "switched off" : MakeDirect(descriptor.get());
  IoPath io_path{.direct = why_buffered.empty(), .why_buffered = std::move(why_buffered)};
  return std::make_unique<PosixFile>(std::move(owned), std::move(descriptor), std::move(io_path));
}

absl::Status PosixFileSystem::CreateDirectory(absl::string_view path) {
  const std::string whole(path);
  for (size_t end = 0; end != std::string::npos;) {
    end = whole.find('/', end + 1);
    const std::string prefix = whole.substr(0, end);
    struct stat found;
    if (::stat(prefix.c_str(), &found) == 0) {
      if (!S_ISDIR(found.st_mode)) return ErrnoToStatus(ENOTDIR, "mkdir", prefix);
      continue;
    }
    if (::mkdir(prefix.c_str(), kDirectoryMode) != 0 && errno != EEXIST) {
      return ErrnoToStatus(errno, "mkdir", prefix);
    }
    SLIP_RETURN_IF_ERROR(SyncDirectory(DirectoryOf(prefix)));
  }
  return absl::OkStatus();
}

absl::StatusOr<std::vector<std::string>> PosixFileSystem::ListDirectory(absl::string_view path) {
  NoteDiskWait(path);
  const std::string owned(path);
  DIR* const directory = ::opendir(owned.c_str());
  if (directory == nullptr) return ErrnoToStatus(errno, "opendir", owned);
  std::vector<std::string> names;
  errno = 0;
  while (const dirent* const entry = ::readdir(directory)) {
    const absl::string_view name = entry->d_name;
    if (name != "." && name != "..") names.emplace_back(name);
  }
  const int error = errno;
  ::closedir(directory);
  if (error != 0) return ErrnoToStatus(error, "readdir", owned);
  std::sort(names.begin(), names.end());
  return names;
}

absl::Status PosixFileSystem::Rename(absl::string_view from, absl::string_view to) {
  NoteDiskWait(from);
  const std::string source(from);
  const std::string target(to);
  if (::rename(source.c_str(), target.c_str()) != 0) return ErrnoToStatus(errno, "rename", source);
  return absl::OkStatus();
}

absl::Status PosixFileSystem::Remove(absl::string_view path) {
  NoteDiskWait(path);
  const std::string owned(path);
  if (::unlink(owned.c_str()) != 0) return ErrnoToStatus(errno, "unlink", owned);
  return absl::OkStatus();
}

absl::Status PosixFileSystem::Link(absl::string_view from, absl::string_view to) {
  NoteDiskWait(from);
  const std::string source(from);
  const std::string target(to);
  if (::link(source.c_str(), target.c_str()) == 0) return absl::OkStatus();
  const int error = errno;
  absl::Status status = ErrnoToStatus(error, "link", source);
  // A file system without links may answer with any error, and network shares do: EPERM, EACCES,
  // EOPNOTSUPP, even EIO. A device that really fails will also fail what is done in place of a
  // link.
  const bool refused = error != ENOENT && error != EEXIST && error != ENOSPC && error != EDQUOT;
  return refused ? absl::FailedPreconditionError(status.message()) : status;
}

absl::Status PosixFileSystem::RenameDirectory(absl::string_view from, absl::string_view to) {
  const std::string source(from);
  const std::string target(to);
  if (::rename(source.c_str(), target.c_str()) != 0) {
    if (errno == ENOTEMPTY) errno = EEXIST;
    return ErrnoToStatus(errno, "rename", source);
  }
  return SyncDirectory(DirectoryOf(target));
}

absl::Status PosixFileSystem::RemoveDirectory(absl::string_view path) {
  const std::string owned(path);
  if (::rmdir(owned.c_str()) == 0) return absl::OkStatus();
  if (errno != ENOTEMPTY && errno != EEXIST) return ErrnoToStatus(errno, "rmdir", owned);
  return absl::FailedPreconditionError(absl::StrCat("rmdir ", owned, ": it is not empty"));
}

absl::Status PosixFileSystem::SyncDirectory(absl::string_view path) {
  const std::string owned(path);
  SLIP_ASSIGN_OR_RETURN(const Descriptor descriptor, OpenDescriptor(owned, O_RDONLY | O_DIRECTORY));
  if (::fsync(descriptor.get()) != 0) return ErrnoToStatus(errno, "fsync", owned);
  return absl::OkStatus();
}

absl::StatusOr<std::unique_ptr<DirectoryLock>> PosixFileSystem::LockDirectory(
    absl::string_view path) {
  const std::string lock_path = JoinPath(path, "lock");
  SLIP_ASSIGN_OR_RETURN(Descriptor descriptor, OpenDescriptor(lock_path, O_RDWR | O_CREAT));
  // A lock of the open file, not of the process: two callers in one process exclude each other.
  if (::flock(descriptor.get(), LOCK_EX | LOCK_NB) != 0) {
    if (errno != EWOULDBLOCK) return ErrnoToStatus(errno, "flock", lock_path);
    return base::WithReason(absl::FailedPreconditionError(absl::StrFormat(
                                "%s is in use: another process holds %s", path, lock_path)),
                            base::kReasonDirectoryInUse);
  }
  return std::make_unique<PosixDirectoryLock>(lock_path, std::move(descriptor));
}

uint64_t PosixFileSystem::FreeBytes(absl::string_view path) {
  struct statvfs disk = {};
  if (::statvfs(std::string(path).c_str(), &disk) != 0) return 0;
  return uint64_t{disk.f_bavail} * disk.f_frsize;
}

}  // namespace slipstream::storage
