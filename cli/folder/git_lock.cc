#include "cli/folder/git_lock.h"

#include <filesystem>
#include <fstream>
#include <optional>
#include <system_error>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "cli/terminal/text.h"
#include "node/threads/real_clock.h"

namespace slipstream::cli {
namespace {

// The `git status` of an editor or a prompt holds the lock too, but for a moment.
constexpr absl::Duration kGitPatience = absl::Seconds(2);
constexpr absl::Duration kGitPollPeriod = absl::Milliseconds(20);

// Returns git's directory for the working tree that `folder` is in, or an empty path.
std::filesystem::path GitDirectoryOf(const std::string& folder) {
  std::error_code unseen;
  for (auto at = std::filesystem::canonical(folder, unseen);; at = at.parent_path()) {
    const std::filesystem::path git = at / ".git";
    if (std::filesystem::is_directory(git, unseen)) return git;
    // In a submodule or a linked working tree, it is a file that names the directory.
    if (std::filesystem::is_regular_file(git, unseen)) {
      std::string line;
      std::getline(std::ifstream(git), line);
      absl::string_view named = absl::StripTrailingAsciiWhitespace(line);
      if (absl::ConsumePrefix(&named, "gitdir: ")) return at / std::string(named);
    }
    if (!at.has_relative_path()) return {};
  }
}

// Empty if the variable is not set.
std::filesystem::path PathIn(const std::vector<std::string>& environment, absl::string_view name) {
  for (absl::string_view entry : environment) {
    if (absl::ConsumePrefix(&entry, name) && absl::ConsumePrefix(&entry, "="))
      return std::string(entry);
  }
  return {};
}

// Adds git's directories of the submodules below `modules`, whose names may have slashes.
void AddSubmodules(const std::filesystem::path& modules,
                   std::vector<std::filesystem::path>& directories) {
  std::error_code error, unseen;
  for (std::filesystem::directory_iterator entry(modules, error), end; !error && entry != end;
       entry.increment(error)) {
    if (entry->is_symlink(unseen)) continue;
    const bool is_of_git = std::filesystem::exists(entry->path() / "HEAD", unseen);
    if (is_of_git) directories.push_back(*entry);
    AddSubmodules(is_of_git ? entry->path() / "modules" : entry->path(), directories);
  }
}

// Returns a lock under which git may be writing to `folder` now.
std::optional<std::filesystem::path> FindLock(const std::string& folder,
                                              const std::vector<std::string>& environment) {
  std::error_code unseen;
  // A bare repository leaves no .git in the folder that it checks out, but names itself to hooks.
  const auto named = std::filesystem::canonical(PathIn(environment, "GIT_DIR"), unseen);
  std::vector<std::filesystem::path> directories;
  for (const std::filesystem::path& git : {GitDirectoryOf(folder), named}) {
    if (git.empty()) continue;
    directories.push_back(git);
    AddSubmodules(git / "modules", directories);
  }
  // A commit that holds the lock while it waits for its hooks gives them a locked index beside it.
  const std::filesystem::path index = PathIn(environment, "GIT_INDEX_FILE");
  for (const std::filesystem::path& git : directories) {
    if (index.extension() == ".lock" &&
        std::filesystem::equivalent(index.parent_path(), git, unseen))
      continue;
    if (std::filesystem::exists(git / "index.lock", unseen)) return git / "index.lock";
  }
  return std::nullopt;
}

}  // namespace

absl::Status AwaitGit(const std::string& folder, const std::vector<std::string>& environment) {
  const absl::Duration deadline = node::SteadyNow() + kGitPatience;
  while (const std::optional<std::filesystem::path> lock = FindLock(folder, environment)) {
    if (node::SteadyNow() >= deadline) {
      return absl::FailedPreconditionError(absl::StrCat(
          "nothing was changed: git is at work in ", Escape(folder),
          ", or waits for a commit message; apply again when it has ended. If it was killed, "
          "remove ",
          Escape(lock->string()), " and check the files with git status"));
    }
    absl::SleepFor(kGitPollPeriod);
  }
  return absl::OkStatus();
}

}  // namespace slipstream::cli
