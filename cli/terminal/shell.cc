#include "cli/terminal/shell.h"

#include <spawn.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <cstddef>
#include <cstring>
#include <vector>

#include "absl/strings/str_cat.h"

namespace slipstream::cli {
namespace {

absl::Status CannotRun(int error) {
  return absl::UnknownError(absl::StrCat("cannot run the command: ", std::strerror(error)));
}

std::vector<std::string> EnvironmentWith(const std::map<std::string, std::string>& variables) {
  std::vector<std::string> entries;
  for (char** entry = environ; *entry != nullptr; ++entry) {
    if (!variables.contains(std::string(*entry, std::strcspn(*entry, "="))))
      entries.push_back(*entry);
  }
  for (const auto& [name, value] : variables) entries.push_back(absl::StrCat(name, "=", value));
  return entries;
}

std::vector<char*> PointersTo(std::vector<std::string>& words) {
  std::vector<char*> pointers;
  for (std::string& word : words) pointers.push_back(word.data());
  pointers.push_back(nullptr);
  return pointers;
}

absl::Status Fill(int descriptor, absl::string_view bytes) {
  for (size_t done = 0; done < bytes.size();) {
    const ssize_t count =
        ::pwrite(descriptor, bytes.data() + done, bytes.size() - done, static_cast<off_t>(done));
    if (count < 0 && errno != EINTR) return CannotRun(errno);
    if (count > 0) done += static_cast<size_t>(count);
  }
  return absl::OkStatus();
}

absl::Status Run(const std::string& command, std::vector<std::string> environment, int input) {
  std::vector<std::string> arguments = {"sh", "-c", command};
  posix_spawn_file_actions_t actions;
  int error = ::posix_spawn_file_actions_init(&actions);
  if (error != 0) return CannotRun(error);
  error = ::posix_spawn_file_actions_adddup2(&actions, input, STDIN_FILENO);
  pid_t child = 0;
  if (error == 0) {
    error = ::posix_spawn(&child, "/bin/sh", &actions, nullptr, PointersTo(arguments).data(),
                          PointersTo(environment).data());
  }
  ::posix_spawn_file_actions_destroy(&actions);
  if (error != 0) return CannotRun(error);
  int end = 0;
  while (::waitpid(child, &end, 0) < 0) {
    if (errno != EINTR) return CannotRun(errno);
  }
  if (WIFSIGNALED(end)) {
    return absl::UnknownError(absl::StrCat("the command was ended by signal ", WTERMSIG(end)));
  }
  if (WEXITSTATUS(end) == 0) return absl::OkStatus();
  return absl::UnknownError(absl::StrCat("the command exited with ", WEXITSTATUS(end)));
}

}  // namespace

absl::Status RunInShell(const std::string& command,
                        const std::map<std::string, std::string>& variables,
                        absl::string_view input) {
  // A pipe would break if the command did not read, and give it a part if this process died.
  const int descriptor = ::memfd_create("input", MFD_CLOEXEC);
  if (descriptor < 0) return CannotRun(errno);
  absl::Status status = Fill(descriptor, input);
  if (status.ok()) status = Run(command, EnvironmentWith(variables), descriptor);
  ::close(descriptor);
  return status;
}

}  // namespace slipstream::cli
