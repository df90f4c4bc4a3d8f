#include "cli/folder/target_folder.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <filesystem>
#include <fstream>
#include <system_error>
#include <utility>

#include "absl/cleanup/cleanup.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "base/digest.h"
#include "base/status_macros.h"
#include "cli/folder/bystanders.h"
#include "cli/folder/folder_io.h"
#include "cli/snapshot/snapshot_words.h"
#include "cli/terminal/json.h"
#include "cli/terminal/output_file.h"
#include "cli/terminal/text.h"

namespace slipstream::cli {
namespace {

constexpr uint64_t kStateFormat = 1;

std::string HomeOf(const std::filesystem::path& path) {
  return path.parent_path() / absl::StrCat(".", path.filename().string(), ".slipctl");
}

bool IsThere(const std::string& path) { return ::access(path.c_str(), F_OK) == 0; }

std::string FingerprintOf(const Folder& folder) {
  std::string text = DigestOf(folder.files);
  for (const auto& [path, mode] : folder.modes) absl::StrAppend(&text, " ", mode);
  for (const std::string& path : EmptyFoldersOf(folder)) text += '\0' + path;
  for (const auto& [path, target] : folder.links) text += '\0' + path + '\0' + target;
  return base::ToHex(base::Sha256(text));
}

absl::Status CheckPlace(const std::filesystem::path& path) {
  if (!IsThere(path.parent_path())) return DiskError("use", path.parent_path());
  for (auto above = path.parent_path(); above.has_relative_path(); above = above.parent_path()) {
    if (IsThere(HomeOf(above) + "/state"))
      return absl::FailedPreconditionError(absl::StrCat(
          "another sync replaces ", Escape(above.string()), ", with all that is in it"));
  }
  std::error_code error;
  if (absl::StartsWith(std::filesystem::current_path(error).string() + "/", path.string() + "/"))
    return absl::FailedPreconditionError("run sync from outside its folder, which it replaces");
  return absl::OkStatus();
}

// Returns what the folder at `path` is known again by. `folder` is its content, if that is
// readable.
std::set<std::string> MarksOf(const std::string& path, const Folder* folder) {
  std::set<std::string> marks;
  struct statx facts;
  // The number of an inode alone is soon used again.
  if (::statx(AT_FDCWD, path.c_str(), AT_SYMLINK_NOFOLLOW, STATX_INO | STATX_BTIME, &facts) == 0 &&
      (facts.stx_mask & STATX_BTIME) != 0) {
    marks.insert(
        absl::StrCat(facts.stx_ino, "@", facts.stx_btime.tv_sec, ".", facts.stx_btime.tv_nsec));
  }
  if (folder != nullptr) marks.insert(DigestOf(folder->files));
  return marks;
}

absl::Status SyncFolder(const std::string& path) {
  const int folder = ::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (folder < 0) return DiskError("flush", path);
  const absl::Cleanup close = [folder] { ::close(folder); };
  return ::fsync(folder) == 0 ? absl::OkStatus() : DiskError("flush", path);
}

std::set<std::string> TextsOf(const nlohmann::json& json) {
  std::set<std::string> texts;
  for (const nlohmann::json& each : json) {
    if (each.is_string()) texts.insert(each.get<std::string>());
  }
  return texts;
}

// Puts errno in words.
absl::Status SwapError(const std::string& path) {
  if (errno == EINVAL)
    return absl::UnknownError("the file system cannot swap two folders; use a local one");
  if (errno != EXDEV) return DiskError("replace", path);
  return absl::UnknownError(absl::StrCat(
      Escape(path), " cannot be moved, as when it is of a container's image; remove it first"));
}

}  // namespace

absl::StatusOr<std::unique_ptr<TargetFolder>> TargetFolder::Open(const SyncOptions& options,
                                                                 Say say) {
  SLIP_ASSIGN_OR_RETURN(const std::string absolute, AbsolutePath(options.directory));
  SLIP_RETURN_IF_ERROR(CheckPlace(absolute));
  std::unique_ptr<TargetFolder> target(new TargetFolder(absolute, options.prefix, std::move(say)));
  // A mistyped path is to get nothing beside it.
  if (!IsThere(target->home_)) SLIP_RETURN_IF_ERROR(target->Claim().status());
  SLIP_RETURN_IF_ERROR(target->LockHome());
  SLIP_RETURN_IF_ERROR(target->Load());
  SLIP_RETURN_IF_ERROR(target->Claim().status());
  SLIP_RETURN_IF_ERROR(target->CheckPrefix(options));
  // A crash has come in a swap, so this may be the folder that was in place.
  if (target->state_.version.empty() && !target->state_.paths.empty())
    SLIP_RETURN_IF_ERROR(target->Rescue(target->staged_));
  return target;
}

absl::Status TargetFolder::CheckPrefix(const SyncOptions& options) {
  if (state_.prefix.empty() || state_.prefix == prefix_) return absl::OkStatus();
  if (IsThere(path_) && !options.switches_prefix) {
    return absl::FailedPreconditionError(
        absl::StrCat(Escape(path_), " has the files of \"", state_.prefix,
                     "\"; name another folder, or add --switch-prefix"));
  }
  state_.number = 0;  // Each prefix counts for itself.
  return absl::OkStatus();
}

TargetFolder::TargetFolder(const std::string& path, const std::string& prefix, Say say)
    : path_(path),
      prefix_(Escape(prefix)),
      home_(HomeOf(path)),
      staged_(home_ + "/staged"),
      previous_(home_ + "/previous"),
      say_(std::move(say)) {}

TargetFolder::~TargetFolder() {
  if (home_descriptor_ >= 0) ::close(home_descriptor_);
}

absl::Status TargetFolder::LockHome() {
  struct stat facts;
  if (home_descriptor_ >= 0) {
    struct stat named;
    if (::fstat(home_descriptor_, &facts) == 0 && ::lstat(home_.c_str(), &named) == 0 &&
        facts.st_dev == named.st_dev && facts.st_ino == named.st_ino)
      return absl::OkStatus();
    ::close(std::exchange(home_descriptor_, -1));  // Somebody has removed or replaced it.
  }
  if (::mkdir(home_.c_str(), kPrivateFolderMode) != 0 && errno != EEXIST)
    return DiskError("make", home_);
  const int home = ::open(home_.c_str(), O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
  if (home < 0) return DiskError("open", home_);
  absl::Cleanup close = [home] { ::close(home); };
  if (::fstat(home, &facts) != 0 || facts.st_uid != ::geteuid()) {
    return absl::FailedPreconditionError(
        absl::StrCat(Escape(home_), " belongs to another user; run sync as that one"));
  }
  if (::fchmod(home, kPrivateFolderMode) != 0) return DiskError("protect", home_);
  if (::flock(home, LOCK_EX | LOCK_NB) != 0) {
    if (errno != EWOULDBLOCK) return DiskError("lock", home_);
    return absl::FailedPreconditionError(absl::StrCat("another sync keeps ", Escape(path_)));
  }
  std::move(close).Cancel();
  home_descriptor_ = home;
  return absl::OkStatus();
}

absl::Status TargetFolder::Load() {
  const std::string path = home_ + "/state";
  std::ifstream file(path);
  if (!file) return errno == ENOENT ? absl::OkStatus() : DiskError("read", path);
  std::string line;
  std::getline(file, line);
  auto json = nlohmann::json::parse(line, nullptr, /*allow_exceptions=*/false);
  if (!json.is_object() || json["format"] != kStateFormat || !json["version"].is_string() ||
      !json["number"].is_number_unsigned() || !json["top_mode_max"].is_number_unsigned()) {
    return absl::FailedPreconditionError(
        absl::StrCat(Escape(path), " is damaged, or of a later slipctl; remove it, and move ",
                     Escape(path_), " away"));
  }
  state_ = {.own = TextsOf(json["own"]),
            .version = json["version"],
            .access = json["access"].is_string() ? json["access"].get<std::string>() : "",
            .number = json["number"],
            .top_mode_max = json["top_mode_max"],
            .is_command_due = json["command_due"] != false,
            .prefix = json["prefix"].is_string() ? json["prefix"].get<std::string>() : "",
            .paths = TextsOf(json["paths"]),
            .earlier_paths = TextsOf(json["earlier_paths"])};
  return absl::OkStatus();
}

absl::Status TargetFolder::Save(State state) {
  const Json json{{"format", kStateFormat},
                  {"own", state.own},
                  {"version", state.version},
                  {"access", state.access},
                  {"number", state.number},
                  {"top_mode_max", state.top_mode_max},
                  {"command_due", state.is_command_due},
                  {"prefix", state.prefix},
                  {"paths", state.paths},
                  {"earlier_paths", state.earlier_paths}};
  SLIP_RETURN_IF_ERROR(
      WriteFile(home_ + "/state", Line(json), OnExisting::kReplace, Readers::kOwner));
  state_ = std::move(state);
  return absl::OkStatus();
}

absl::StatusOr<std::set<std::string>> TargetFolder::Claim() {
  struct stat facts;
  if (::lstat(path_.c_str(), &facts) != 0) {
    if (errno != ENOENT) return DiskError("read", path_);
    return std::set<std::string>();
  }
  if (S_ISDIR(facts.st_mode)) {
    const absl::StatusOr<Folder> found =
        state_.own.empty() ? absl::NotFoundError("") : ReadFolder(path_);
    if (found.ok() && state_.paths.empty() && state_.own.contains(DigestOf(found->files)))
      state_.paths = InventoryOf(ModeRules().ApplyTo(found->files));
    const std::set<std::string> marks = MarksOf(path_, found.ok() ? &*found : nullptr);
    for (const std::string& mark : marks) {
      if (state_.own.contains(mark)) return marks;
    }
    if (std::error_code error; std::filesystem::is_empty(path_, error)) {
      if (facts.st_uid != ::geteuid() || facts.st_gid != ::getegid()) {
        return absl::FailedPreconditionError(
            absl::StrCat(Escape(path_),
                         " has another owner or group than sync would give it; "
                         "remove it, and let --check run chown"));
      }
      if (!IsPlaceholder(facts))
        state_.top_mode_max = (facts.st_mode & kModeMax) | kPrivateFolderMode;
      return std::set<std::string>();
    }
  }
  return absl::FailedPreconditionError(absl::StrCat(
      Escape(path_), " was not made by sync", state_.own.empty() ? "" : ", or is a changed copy",
      ", so it is not replaced; move it away, or name a new folder"));
}

absl::StatusOr<TargetFolder::Outcome> TargetFolder::Install(Folder folder, uint64_t number,
                                                            Check check) {
  SLIP_RETURN_IF_ERROR(LockHome());
  SLIP_ASSIGN_OR_RETURN(const std::set<std::string> marks, Claim());
  folder.modes[kTopPath] &= state_.top_mode_max;
  Drift drift = FindDrift(path_, folder);
  const bool is_known = FingerprintOf(folder) == state_.version;
  // A path that has changed may lead through a link.
  const std::string access = drift.changed.empty() ? AccessTo(path_, folder.modes) : "";
  if (is_known && IsThere(path_) && drift.changed.empty() &&
      (drift.foreign.empty() || modes_.has_value()) && !NeedsAccessRestored(access)) {
    modes_ = folder.modes;
    if (!drift.foreign.empty() && !std::exchange(has_told_of_foreign_, true))
      say_("the next version will set aside what others have put into the folder: " +
           NamePaths(drift.foreign));
    State next = state_;
    next.number = number;
    next.prefix = prefix_;
    next.paths = InventoryOf(folder);
    if (drift.foreign.empty()) next.own = marks;
    if (next != state_ || !IsThere(home_ + "/state")) SLIP_RETURN_IF_ERROR(Save(next));
    return Outcome::kUnchanged;
  }
  SLIP_RETURN_IF_ERROR(CheckNoMounts(path_));
  SLIP_RETURN_IF_ERROR(Stage(folder, drift.changed, check));
  SLIP_RETURN_IF_ERROR(Swap(folder, number));
  modes_ = std::move(folder.modes);
  drift.changed.merge(drift.foreign);
  const bool restores_access = is_known && drift.changed.empty();
  undone_access_ = restores_access ? access : "";
  tolerated_access_.clear();
  if (!is_known) return Outcome::kInstalled;
  say_("the folder was changed on this host: " +
       (restores_access ? "the modes or owners of files" : NamePaths(drift.changed)));
  return Outcome::kRestored;
}

bool TargetFolder::NeedsAccessRestored(const std::string& access) {
  if (access != state_.access && access != tolerated_access_) {
    if (access != undone_access_) return true;
    say_("the modes or owners of files were changed again, and stay so until sync starts anew");
    tolerated_access_ = access;
  }
  undone_access_.clear();
  return false;
}

absl::Status TargetFolder::Stage(const Folder& folder, const std::set<std::string>& changed,
                                 Check check) const {
  // A process that works in it may have added something.
  if (!state_.earlier_paths.empty()) SLIP_RETURN_IF_ERROR(Rescue(previous_));
  SLIP_RETURN_IF_ERROR(Discard(previous_));
  SLIP_RETURN_IF_ERROR(Discard(staged_));
  if (absl::Status status = WriteFolder(folder, staged_); !status.ok()) {
    status.Update(Discard(staged_));  // Half of a version is not to keep a disk full.
    return status;
  }
  for (const auto& [path, content] : folder.files) {
    struct stat old;
    if (changed.contains(path) || ::lstat((path_ + "/" + path).c_str(), &old) != 0) continue;
    const timespec times[] = {old.st_atim, old.st_mtim};
    if (::utimensat(AT_FDCWD, (staged_ + "/" + path).c_str(), times, 0) != 0)
      return DiskError("date", path);
  }
  SLIP_RETURN_IF_ERROR(check({.staged = staged_, .target = path_, .current = home_ + "/current"}));
  // No folder can be moved to another parent without the right to write to it.
  if (!OpenToOwner(staged_)) return DiskError("move", staged_);
  const Drift drift = FindDrift(staged_, folder);
  if (!drift.changed.empty())
    return absl::FailedPreconditionError(
        absl::StrCat("--check has changed ", NamePaths(drift.changed),
                     ", which it must not, or the modes do not let sync read that"));
  if (!drift.foreign.empty())
    say_("what --check has left in the folder is removed: " + NamePaths(drift.foreign));
  for (const std::string& path : drift.foreign)
    SLIP_RETURN_IF_ERROR(RemoveFolder(staged_ + "/" + path));
  return ::syncfs(home_descriptor_) == 0 ? absl::OkStatus() : DiskError("flush", staged_);
}

absl::Status TargetFolder::Swap(const Folder& folder, uint64_t number) {
  const State before = state_;
  State next{.access = AccessTo(staged_, folder.modes),
             .number = number,
             .top_mode_max = state_.top_mode_max,
             .is_command_due = true,
             .prefix = prefix_,
             .paths = InventoryOf(folder)};
  SLIP_ASSIGN_OR_RETURN(next.own, Claim());  // The check may have taken long.
  next.own.merge(MarksOf(staged_, &folder));
  next.earlier_paths = state_.paths;
  // After a crash in the last swap, either version may be in place.
  if (state_.version.empty())
    next.earlier_paths.insert(state_.earlier_paths.begin(), state_.earlier_paths.end());
  SLIP_RETURN_IF_ERROR(Save(next));
  const bool replaces = IsThere(path_);
  // The old folder gets another parent too, and the command may have made it read-only.
  if ((replaces && !OpenToOwner(path_)) ||
      ::renameat2(AT_FDCWD, staged_.c_str(), AT_FDCWD, path_.c_str(),
                  replaces ? RENAME_EXCHANGE : RENAME_NOREPLACE) != 0) {
    absl::Status error = SwapError(path_);
    error.Update(Save(before));
    return error;
  }
  absl::Status status = SyncFolder(std::filesystem::path(path_).parent_path());
  if (replaces && std::rename(staged_.c_str(), previous_.c_str()) != 0)
    status.Update(DiskError("rename", staged_));
  state_.version = FingerprintOf(folder);
  status.Update(Rescue(previous_));
  status.Update(Save(state_));
  if (!status.ok()) say_(absl::StrCat("the version is in place, but sync ", status.message()));
  return absl::OkStatus();
}

absl::Status TargetFolder::Rescue(const std::string& old) const {
  Inventory known = state_.paths;
  known.insert(state_.earlier_paths.begin(), state_.earlier_paths.end());
  const std::set<std::string> unknown = FindUnknown(old, known);
  if (unknown.empty()) return absl::OkStatus();
  const absl::StatusOr<std::string> aside = SetAside(old, unknown, home_ + "/aside");
  if (!aside.ok()) return Leave(old, aside.status());
  say_(absl::StrCat("what others have put into the folder is set aside in ", Escape(*aside), ": ",
                    NamePaths(unknown)));
  return absl::OkStatus();
}

absl::Status TargetFolder::Discard(const std::string& path) const {
  const absl::Status removed = RemoveFolder(path);
  return removed.ok() ? removed : Leave(path, removed);
}

absl::Status TargetFolder::Leave(const std::string& path, const absl::Status& why) const {
  const std::string aside = absl::StrCat(home_, "/left-", absl::ToUnixMicros(absl::Now()));
  if (std::rename(path.c_str(), aside.c_str()) != 0) return why;
  say_(absl::StrCat(why.message(), "; it is left for you as ", Escape(aside)));
  return absl::OkStatus();
}

bool TargetFolder::is_as_installed() const {
  if (state_.own.empty()) return true;
  const absl::StatusOr<Folder> found = ReadFolder(path_);
  return found.ok() && state_.own.contains(DigestOf(found->files)) &&
         (state_.is_command_due || AccessTo(path_, found->modes) == state_.access);
}

bool TargetFolder::is_command_due() const { return state_.is_command_due && IsThere(path_); }

absl::Status TargetFolder::RunCommand(absl::FunctionRef<absl::Status()> command) {
  // What others have changed before must not pass for the command's work.
  const bool is_untouched = modes_.has_value() && AccessTo(path_, *modes_) == state_.access;
  absl::Status status = command();
  if (is_untouched) state_.access = AccessTo(path_, *modes_);
  state_.is_command_due = !status.ok();  // A full disk is no reason to repeat the command.
  status.Update(Save(state_));
  return status;
}

}  // namespace slipstream::cli
