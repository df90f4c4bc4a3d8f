#include "node/demo/demo.h"

#include <poll.h>
#include <sys/signalfd.h>
#include <unistd.h>

#include <array>
#include <csignal>
#include <cstddef>
#include <iostream>
#include <memory>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/match.h"
#include "absl/types/optional.h"
#include "base/check.h"
#include "node/demo/demo_cluster.h"
#include "node/demo/demo_shell.h"
#include "node/server.h"

namespace slipstream::node {
namespace {

constexpr int kExitOk = 0;
constexpr int kExitError = 1;
constexpr int kExitUsage = 2;
constexpr size_t kReadBytes = 4096;

constexpr char kHelp[] =
    "slipstreamd demo runs three nodes and takes commands: from you, or from a pipe.\n"
    "\n"
    "  slipstreamd demo\n"
    "  printf 'write 1000\\nroot\\n' | slipstreamd demo\n"
    "\n"
    "\"help\" lists the commands. From a pipe, the first one that fails ends it with 1.\n";

// Standard input by the line, and the signals that end the demo. Not thread-safe.
class DemoInput {
 public:
  DemoInput() : is_terminal_(isatty(STDIN_FILENO) == 1) {
    sigset_t signals;
    sigemptyset(&signals);
    for (const int signal : {SIGINT, SIGTERM, SIGHUP}) sigaddset(&signals, signal);
    SLIP_CHECK(pthread_sigmask(SIG_BLOCK, &signals, nullptr) == 0);
    signal_fd_ = signalfd(-1, &signals, SFD_CLOEXEC);
    SLIP_CHECK(signal_fd_ >= 0);
  }
  DemoInput(const DemoInput&) = delete;
  DemoInput& operator=(const DemoInput&) = delete;
  ~DemoInput() { close(signal_fd_); }

  bool is_terminal() const { return is_terminal_; }

  bool IsInterrupted() const {
    pollfd signal = {.fd = signal_fd_, .events = POLLIN, .revents = 0};
    return poll(&signal, 1, 0) > 0;
  }

  // Returns the next line, without its end; none after the last, or when interrupted.
  absl::optional<std::string> ReadLine() {
    while (!IsInterrupted()) {
      const size_t end = text_.find('\n');
      if (end != std::string::npos || (is_over_ && !text_.empty())) {
        std::string line = text_.substr(0, end);
        text_.erase(0, end == std::string::npos ? end : end + 1);
        return line;
      }
      if (is_over_) break;
      ReadMore();
    }
    return absl::nullopt;
  }

 private:
  // Waits for text or a signal.
  void ReadMore() {
    std::array<pollfd, 2> fds = {pollfd{.fd = STDIN_FILENO, .events = POLLIN, .revents = 0},
                                 pollfd{.fd = signal_fd_, .events = POLLIN, .revents = 0}};
    if (poll(fds.data(), fds.size(), -1) <= 0 || fds[1].revents != 0) return;
    std::array<char, kReadBytes> bytes;
    const ssize_t count = read(STDIN_FILENO, bytes.data(), bytes.size());
    if (count <= 0) {
      is_over_ = true;
    } else {
      text_.append(bytes.data(), static_cast<size_t>(count));
    }
  }

  const bool is_terminal_;
  int signal_fd_ = -1;
  std::string text_;  // Read, and not yet returned.
  bool is_over_ = false;
};

int Fail(const absl::Status& status) {
  std::cerr << "slipstreamd demo: " << status.message() << "\n";
  return kExitError;
}

int TakeCommands(DemoShell& shell, DemoInput& input) {
  while (true) {
    if (input.is_terminal()) std::cout << "> " << std::flush;
    const absl::optional<std::string> line = input.ReadLine();
    if (!line.has_value()) {
      // The prompt's line is left open.
      if (input.is_terminal()) std::cout << "\n";
      return kExitOk;
    }
    // What comes from a pipe is shown, so that the output reads as if it had been typed.
    if (!input.is_terminal()) std::cout << "> " << *line << "\n" << std::flush;
    const absl::StatusOr<DemoShell::Next> next = shell.Run(*line);
    if (next.ok() && *next == DemoShell::Next::kLeave) return kExitOk;
    if (next.ok()) continue;
    if (!input.is_terminal()) return Fail(next.status());
    std::cout << next.status().message() << "\n";
  }
}

}  // namespace

int RunDemo(const std::vector<std::string>& arguments) {
  if (!arguments.empty()) {
    const bool asks_for_help = arguments.front() == "--help" || arguments.front() == "-h";
    (asks_for_help ? std::cout : std::cerr) << kHelp;
    return asks_for_help ? kExitOk : kExitUsage;
  }
  DemoInput input;
  std::signal(SIGPIPE, SIG_IGN);
  SetUpGrpc();
  const absl::StatusOr<std::unique_ptr<DemoCluster>> cluster = DemoCluster::Start();
  if (!cluster.ok()) return Fail(cluster.status());
  DemoShell shell(cluster->get(), &std::cout, [&input] { return input.IsInterrupted(); });
  shell.Greet();
  return TakeCommands(shell, input);
}

}  // namespace slipstream::node
