#include "cli/rollout/reporter.h"

#include <sys/eventfd.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <climits>
#include <memory>
#include <utility>
#include <vector>

#include "absl/random/random.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "base/check.h"
#include "cli/client/classify.h"
#include "cli/client/outcome.h"
#include "cli/lock/boot_clock.h"
#include "cli/terminal/text.h"

namespace slipstream::cli {
namespace {

constexpr absl::Duration kReportInterval = absl::Seconds(5);
constexpr absl::Duration kReportTimeoutMax = absl::Seconds(5);
constexpr absl::Duration kReportRetryPause = absl::Seconds(1);
constexpr size_t kReportTextBytesMax = 400;

// Returns lines of UTF-8, with no more than `bytes_max`.
std::string AsReportText(absl::string_view bytes, size_t bytes_max = kReportTextBytesMax) {
  std::vector<std::string> lines = absl::StrSplit(bytes, '\n');
  for (std::string& line : lines) {
    if (!IsUtf8(line)) line = Escape(line);
  }
  std::string text = absl::StrJoin(lines, "\n").substr(0, bytes_max);
  while (!IsUtf8(text)) text.pop_back();
  return text;
}

}  // namespace

Reporter::Reporter(const std::string& prefix, const std::string& directory, const Session* session,
                   Say say)
    : session_(*session), say_(std::move(say)), bell_(::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)) {
  SLIP_CHECK(bell_ >= 0);
  std::array<char, HOST_NAME_MAX + 1> host = {};
  ::gethostname(host.data(), HOST_NAME_MAX);
  report_.set_run(absl::Uniform<uint64_t>(absl::BitGen()));
  report_.set_prefix(prefix);
  report_.set_host(AsReportText(host.data()));
  report_.set_directory(AsReportText(directory));
}

Reporter::~Reporter() {
  {
    absl::MutexLock lock(&mutex_);
    ends_ = true;
    ::eventfd_write(bell_, 1);
  }
  if (thread_.joinable()) thread_.join();
  ::close(bell_);
}

void Reporter::Start() { thread_ = std::thread(&Reporter::Run, this); }

void Reporter::Run() {
  std::unique_ptr<Client> client;
  bool is_first = true;
  for (absl::Duration pause;;) {
    AwaitReadable({bell_}, BootNow() + pause);
    eventfd_t count = 0;
    ::eventfd_read(bell_, &count);
    v1::FolderReport report;
    {
      absl::MutexLock lock(&mutex_);
      if (ends_) return;
      report = report_;
    }
    report.set_is_first(is_first);
    absl::Status status;
    if (client == nullptr) {
      auto connected =
          Client::Connect(session_.nodes, std::min(session_.timeout, kReportTimeoutMax));
      status = connected.status();
      if (connected.ok()) client = *std::move(connected);
    }
    if (status.ok()) status = client->ReportFolder(report);
    if (!status.ok() && client != nullptr && !client->MoveOn().ok()) client.reset();
    is_first = is_first && !status.ok();
    Tell(status);
    pause = IsTransient(status) ? kReportRetryPause : kReportInterval;
  }
}

void Reporter::SendLast(Client& client) {
  absl::ReleasableMutexLock lock(&mutex_);
  v1::FolderReport report = report_;
  lock.Release();
  report.set_is_first(true);
  report.set_is_last(true);
  Tell(client.ReportFolder(report));
}

// The watch tells of a node that is away.
void Reporter::Tell(const absl::Status& status) {
  if (IsTransient(status)) return;
  if (std::exchange(told_, status.code()) != status.code() && !status.ok())
    say_("warning: the node keeps no report of this folder: " + DescribeError(status));
}

void Reporter::NoteSwap() {
  absl::MutexLock lock(&mutex_);
  report_.clear_version();
  ::eventfd_write(bell_, 1);
}

void Reporter::NoteRunning(const VersionName& version) {
  absl::MutexLock lock(&mutex_);
  report_.set_number(version.number);
  report_.set_version(version.id);
  ::eventfd_write(bell_, 1);
}

void Reporter::NoteRefusal(const VersionName& version, const absl::Status& why,
                           absl::string_view output) {
  absl::MutexLock lock(&mutex_);
  report_.set_refused_number(version.number);
  report_.set_refused_version(version.id);
  report_.set_error(AsReportText(why.message()));
  report_.set_output(AsReportText(output, kCheckOutputBytesMax));
  ::eventfd_write(bell_, 1);
}

void Reporter::ClearRefusal() {
  absl::MutexLock lock(&mutex_);
  report_.clear_refused_number();
  report_.clear_refused_version();
  report_.clear_error();
  report_.clear_output();
  ::eventfd_write(bell_, 1);
}

void Reporter::NoteWarning(absl::string_view warning) {
  absl::MutexLock lock(&mutex_);
  report_.set_warning(AsReportText(warning));
  ::eventfd_write(bell_, 1);
}

}  // namespace slipstream::cli
