#include "cli/folder/key_feed.h"

#include <sys/eventfd.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>

#include "absl/strings/str_cat.h"
#include "base/status_macros.h"
#include "cli/lock/boot_clock.h"
#include "cli/terminal/text.h"

namespace slipstream::cli {

absl::StatusOr<bool> SyncedKeys::Set(const std::string& prefix, absl::string_view key,
                                     const std::string* value) {
  const std::string path(key.substr(prefix.size()));
  if (path == kManifestPath) {
    const std::string before = std::exchange(manifest, value == nullptr ? "" : *value);
    return before != manifest;
  }
  const auto before = files.extract(path);
  if (before) bytes -= path.size() + before.mapped().bytes().size();
  if (value == nullptr || !IsFileKey(path, *value)) return !before.empty();
  files.emplace(path, *value);
  bytes += path.size() + value->size();
  // Between two versions it may hold both.
  SLIP_RETURN_IF_ERROR(CheckFolderSize(prefix, files.size() / 2, bytes / 2));
  return before.empty() || before.mapped() != files.at(path);
}

absl::StatusOr<std::unique_ptr<KeyFeed>> KeyFeed::Open(std::string prefix, Behind behind) {
  const int bell = ::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
  if (bell < 0) return absl::UnknownError(absl::StrCat("eventfd: ", std::strerror(errno)));
  return std::unique_ptr<KeyFeed>(new KeyFeed(std::move(prefix), behind, bell));
}

KeyFeed::~KeyFeed() { ::close(bell_); }

absl::Status KeyFeed::Take(const v1::WatchResponse& response) {
  absl::MutexLock lock(&mutex_);
  if (response.starts_over()) {
    keys_ = {};
    is_complete_ = false;
  }
  bool has_changed = !is_complete_ && response.current();
  const std::string lack =
      response.has_incomplete() ? DescribeLack("the node", response.incomplete()) : "";
  has_changed = std::exchange(keys_.lack, lack) != lack || has_changed;
  for (const auto& event : response.events()) {
    const absl::StatusOr<bool> is_new =
        keys_.Set(prefix_, event.key(), event.deleted() ? nullptr : &event.value());
    if (!is_new.ok()) is_complete_ = false;
    SLIP_RETURN_IF_ERROR(is_new.status());
    has_changed = has_changed || *is_new;
  }
  is_complete_ = is_complete_ || response.current();
  if (has_changed) ::eventfd_write(bell_, 1);
  return absl::OkStatus();
}

void KeyFeed::End() {
  absl::MutexLock lock(&mutex_);
  has_ended_ = true;
  ::eventfd_write(bell_, 1);
}

KeyFeed::News KeyFeed::Await(absl::Duration deadline) {
  AwaitReadable({bell_}, deadline);
  absl::MutexLock lock(&mutex_);
  if (has_ended_) return News::kEnd;
  eventfd_t count = 0;
  return ::eventfd_read(bell_, &count) == 0 ? News::kChange : News::kNone;
}

absl::StatusOr<SyncedKeys> KeyFeed::Read() {
  absl::MutexLock lock(&mutex_);
  if (!keys_.lack.empty() && behind_ != Behind::kAllowed) return absl::UnavailableError(keys_.lack);
  if (is_complete_) return keys_;
  return absl::UnavailableError(
      absl::StrCat("no node has sent all keys of ", Quote(prefix_), " yet"));
}

}  // namespace slipstream::cli
