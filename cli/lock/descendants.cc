#include "cli/lock/descendants.h"

#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <cstddef>
#include <filesystem>
#include <fstream>
#include <map>
#include <set>
#include <sstream>
#include <string>
#include <system_error>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "cli/lock/boot_clock.h"

namespace slipstream::cli {
namespace {

constexpr absl::Duration kKillPatience = absl::Seconds(5);
constexpr absl::Duration kKillPause = absl::Milliseconds(5);

// Returns 0 if the process is gone.
pid_t ParentOf(pid_t process) {
  std::ifstream file(absl::StrCat("/proc/", process, "/stat"));
  // "PID (NAME) STATE PARENT ...", where NAME may hold any character but a byte 0.
  std::string line;
  std::getline(file, line, '\0');
  std::istringstream fields(line.substr(line.rfind(')') + 1));
  char state = 0;
  pid_t parent = 0;
  fields >> state >> parent;
  return parent;
}

// Returns "pipe:[NUMBER]" if the link `descriptor` of /proc stands for a pipe, else nothing.
std::string PipeOf(const std::filesystem::path& descriptor) {
  std::error_code error;
  std::string target = std::filesystem::read_symlink(descriptor, error);
  return absl::StartsWith(target, "pipe:") ? target : "";
}

void AddWrittenPipes(pid_t process, std::set<std::string>& pipes) {
  std::error_code error;
  for (std::filesystem::directory_iterator entry(absl::StrCat("/proc/", process, "/fd"), error),
       end;
       entry != end; entry.increment(error)) {
    // The link has the permissions with which the descriptor was opened.
    struct stat link = {};
    if (::lstat(entry->path().c_str(), &link) == 0 && (link.st_mode & S_IWUSR) != 0) {
      pipes.insert(PipeOf(entry->path()));
    }
  }
}

// Returns those that read a pipe which is neither in `ignored` nor the input of this process.
std::vector<pid_t> ReadersAmong(std::vector<pid_t> processes, std::set<std::string> ignored) {
  ignored.insert(PipeOf("/proc/self/fd/0"));
  std::erase_if(processes, [&ignored](pid_t process) {
    const std::string input = PipeOf(absl::StrCat("/proc/", process, "/fd/0"));
    return input.empty() || ignored.contains(input);
  });
  return processes;
}

}  // namespace

absl::Status CheckProcessTable() {
  std::error_code error;
  if (std::filesystem::read_symlink("/proc/self", error) == absl::StrCat(::getpid())) {
    return absl::OkStatus();
  }
  return absl::FailedPreconditionError(
      "/proc does not show this process, so the children of a command could not be ended; mount "
      "it");
}

std::vector<pid_t> ListDescendants(const std::vector<pid_t>& spared) {
  std::map<pid_t, std::vector<pid_t>> children;
  std::error_code error;
  for (std::filesystem::directory_iterator entry("/proc", error), end; entry != end;
       entry.increment(error)) {
    pid_t process = 0;
    if (absl::SimpleAtoi(entry->path().filename().string(), &process) && process != ::getpid() &&
        std::find(spared.begin(), spared.end(), process) == spared.end()) {
      children[ParentOf(process)].push_back(process);
    }
  }
  std::vector<pid_t> found = children[::getpid()];
  for (size_t index = 0; index < found.size(); ++index) {
    const std::vector<pid_t>& next = children[found[index]];
    found.insert(found.end(), next.begin(), next.end());
  }
  return found;
}

std::vector<pid_t> ListPipeReaders() { return ReadersAmong(ListDescendants(), {}); }

std::vector<pid_t> ListFilters() {
  const std::vector<pid_t> processes = ListDescendants();
  std::set<std::string> written;
  for (const pid_t process : processes) AddWrittenPipes(process, written);
  return ReadersAmong(processes, written);
}

bool KillDescendants(const std::vector<pid_t>& spared) {
  const absl::Duration deadline = BootNow() + kKillPatience;
  while (true) {
    while (::waitpid(-1, nullptr, WNOHANG) > 0) {
    }
    // A list may miss a process that is just being forked, but not the child of this one from which
    // it stems: that stays until its status is taken. So an empty list is right.
    const std::vector<pid_t> left = ListDescendants(spared);
    if (left.empty()) return true;
    for (const pid_t process : left) ::kill(process, SIGKILL);
    if (BootNow() >= deadline) return false;
    absl::SleepFor(kKillPause);
  }
}

}  // namespace slipstream::cli
