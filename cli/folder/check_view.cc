#include "cli/folder/check_view.h"

#include <sched.h>
#include <sys/mount.h>
#include <unistd.h>

#include <cerrno>
#include <thread>

#include "cli/folder/folder_io.h"

namespace slipstream::cli {
namespace {

// No user gives a folder this mode.
constexpr mode_t kPlaceholderMode = S_ISVTX | S_IRWXU;

bool Bind(const std::string& from, const std::string& to) {
  return ::mount(from.c_str(), to.c_str(), nullptr, MS_BIND, nullptr) == 0;
}

absl::Status EnterView(const CheckView& view) {
  // Else the mounts would show outside.
  if (::unshare(CLONE_NEWNS) != 0 ||
      ::mount(nullptr, "/", nullptr, MS_REC | MS_SLAVE, nullptr) != 0)
    return DiskError("make one for", view.target);
  for (const std::string& path : {view.target, view.current}) {
    if (::mkdir(path.c_str(), kPlaceholderMode) != 0 && errno != EEXIST)
      return DiskError("make", path);
  }
  const bool is_bound = Bind(view.target, view.current) && Bind(view.staged, view.target);
  return is_bound ? absl::OkStatus() : DiskError("mount at", view.target);
}

}  // namespace

absl::Status RunInView(const CheckView& view, absl::FunctionRef<void()> run) {
  absl::Status status;
  std::thread([&] {
    status = EnterView(view);
    if (status.ok()) run();
  }).join();
  for (const std::string& path : {view.target, view.current}) {
    struct stat facts;
    // What stays is taken for a placeholder the next time too.
    if (::lstat(path.c_str(), &facts) == 0 && IsPlaceholder(facts)) ::rmdir(path.c_str());
  }
  return status;
}

bool IsPlaceholder(const struct stat& facts) {
  return (facts.st_mode & (S_ISVTX | ACCESSPERMS)) == kPlaceholderMode;
}

}  // namespace slipstream::cli
