#include "cli/revert/undo_file.h"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <filesystem>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/status_macros.h"
#include "cli/fetch/share_file_system.h"
#include "cli/terminal/error_message.h"
#include "cli/terminal/text.h"
#include "cli/transfer/pair_writer.h"

namespace slipstream::cli {
namespace {

// So many reverts in one second get a name of their own.
constexpr int kNameTriesMax = 60;

absl::Status WriteError(const std::string& path, int error) {
  return absl::UnknownError(absl::StrCat("cannot write the undo file \"", Escape(path), "\": ",
                                         std::strerror(error), "; --undo-file names another"));
}

}  // namespace

void AppendUndoLine(const std::string& key, const v1::MultiGetResponse::Item& held,
                    std::string& text) {
  if (!held.found()) return AppendDelete(key, text);
  v1::ScanResponse::Item item;
  item.set_key(key);
  item.set_value(held.value());
  *item.mutable_version() = held.version();
  item.set_expires_at_ms(held.expires_at_ms());
  // JSON Lines carry every pair.
  SLIP_CHECK_OK(AppendPair(item, PairFormat::kJsonLines, text));
}

std::string UndoFile::FreeName(absl::Time now) {
  std::string name;
  for (int i = 0; i < kNameTriesMax; ++i) {
    name =
        absl::FormatTime("undo-%Y%m%d-%H%M%S.jsonl", now + absl::Seconds(i), absl::UTCTimeZone());
    if (::access(name.c_str(), F_OK) != 0) break;
  }
  return name;
}

absl::StatusOr<std::unique_ptr<UndoFile>> UndoFile::Create(const std::string& path) {
  const int descriptor =
      ::open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_APPEND | O_CLOEXEC, 0600);
  if (descriptor < 0 && errno == EEXIST) {
    return absl::AlreadyExistsError(
        absl::StrCat("\"", Escape(path),
                     "\" is there already, and may hold what an earlier run has replaced; keep it, "
                     "and give --undo-file another name"));
  }
  if (descriptor < 0) return WriteError(path, errno);
  std::unique_ptr<UndoFile> file(new UndoFile(path, descriptor));
  const std::string directory = std::filesystem::path(path).parent_path().string();
  SLIP_RETURN_IF_ERROR(
      OfThisMachine(ShareFileSystem().SyncDirectory(directory.empty() ? "." : directory)));
  return file;
}

UndoFile::~UndoFile() {
  ::close(descriptor_);
  if (is_empty()) ::unlink(path_.c_str());
}

absl::Status UndoFile::Save(absl::string_view lines) {
  bytes_before_ = bytes_;
  absl::Status status = Append(lines);
  // Half a line would have import refuse the whole file.
  if (!status.ok()) status.Update(TakeBack());
  return status;
}

absl::Status UndoFile::Append(absl::string_view lines) {
  while (!lines.empty()) {
    const ssize_t count = ::write(descriptor_, lines.data(), lines.size());
    if (count < 0 && errno == EINTR) continue;
    if (count < 0) return WriteError(path_, errno);
    lines.remove_prefix(static_cast<size_t>(count));
    bytes_ += static_cast<uint64_t>(count);
  }
  return ::fdatasync(descriptor_) == 0 ? absl::OkStatus() : WriteError(path_, errno);
}

absl::Status UndoFile::TakeBack() {
  if (::ftruncate(descriptor_, static_cast<off_t>(bytes_before_)) != 0) {
    return WriteError(path_, errno);
  }
  bytes_ = bytes_before_;
  return ::fdatasync(descriptor_) == 0 ? absl::OkStatus() : WriteError(path_, errno);
}

}  // namespace slipstream::cli
