#include "cli/folder/git_lock.h"

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <optional>
#include <system_error>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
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

// Returns git's directory for the working tree that `folder` is in, if this user can see one.
std::optional<std::filesystem::path> GitDirectoryOf(const std::string& folder) {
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
    if (!at.has_relative_path()) return std::nullopt;
  }
}

// A commit holds the lock while it waits for its hooks, and writes no files meanwhile.
bool IsHookOfCommit(const std::vector<std::string>& environment) {
  return std::ranges::any_of(environment, [](const std::string& variable) {
    return absl::StartsWith(variable, "GIT_INDEX_FILE=");
  });
}

}  // namespace

absl::Status AwaitGit(const std::string& folder, const std::vector<std::string>& environment) {
  const std::optional<std::filesystem::path> git = GitDirectoryOf(folder);
  if (!git.has_value() || IsHookOfCommit(environment)) return absl::OkStatus();
  const std::filesystem::path lock = *git / "index.lock";
  const absl::Duration deadline = node::SteadyNow() + kGitPatience;
  std::error_code unseen;
  while (std::filesystem::exists(lock, unseen)) {
    if (node::SteadyNow() >= deadline) {
      return absl::FailedPreconditionError(absl::StrCat(
          "nothing was changed: git is at work in ", Escape(folder),
          "; apply again when it has ended. If it was killed, check the files, and remove ",
          Escape(lock.string())));
    }
    absl::SleepFor(kGitPollPeriod);
  }
  return absl::OkStatus();
}

}  // namespace slipstream::cli
