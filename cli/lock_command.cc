#include "cli/lock_command.h"

#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "base/arguments.h"
#include "base/status_macros.h"
#include "cli/lock/lock_run.h"
#include "cli/range_flags.h"
#include "cli/terminal/duration.h"

namespace slipstream::cli {
namespace {

constexpr absl::Duration kTtlMin = absl::Seconds(1);

}  // namespace

absl::StatusOr<ExitCode> LockCommand::Run(Session& session) const {
  if (session.tail.empty()) {
    return UsageError("COMMAND is required; write: slipctl lock NAME -- COMMAND");
  }
  LockOptions options{.name = name_, .command = session.tail};
  SLIP_ASSIGN_OR_RETURN(options.ttl, ParseDurationFlag("--ttl", ttl_text_));
  if (options.ttl < kTtlMin) {
    return UsageError(absl::StrCat("--ttl: a lock needs at least ", base::FormatDuration(kTtlMin)));
  }
  SLIP_ASSIGN_OR_RETURN(options.linger, ParseDurationFlag("--linger", linger_text_));
  if (no_wait_ && !wait_text_.empty()) return UsageError("give either --wait or --no-wait");
  if (no_wait_) options.wait = absl::ZeroDuration();
  if (!wait_text_.empty()) {
    SLIP_ASSIGN_OR_RETURN(options.wait, ParseDurationFlag("--wait", wait_text_));
  }
  return RunUnderLock(options, session);
}

void LockCommand::Register(CommandLine& line) {
  CLI::App& lock = line.Add(
      {.name = "lock",
       .help = {.group = "Keys",
                .summary = "Run a command while holding a lock",
                .details =
                    "Waits for the lock, runs COMMAND without a shell, renews the lock meanwhile,\n"
                    "and releases it at the end. Exits with the code of COMMAND. It needs a\n"
                    "majority of the voters.\n\n"
                    "If the lock is lost or cannot be renewed, COMMAND and its children get\n"
                    "SIGTERM and then SIGKILL before the lease ends, and the exit code is 9. No\n"
                    "process that COMMAND has started outlives it.\n\n"
                    "$SLIPCTL_FENCING_TOKEN is a number that increases with each new holder.",
                .examples = {"slipctl lock migration -- ./migrate.sh",
                             "slipctl lock nightly --no-wait -- backup --all",
                             "slipctl lock deploy --wait 5m -- sh -c 'git pull && make install'"},
                .tail = "COMMAND [ARGUMENTS]"}},
      [this](Session& session) { return Run(session); });
  lock.add_option("NAME", name_, "Name of the lock, which is also its key")
      ->required()
      ->check(WhyEmpty);
  lock.add_option("--ttl", ttl_text_,
                  absl::StrCat("Lease time: how long the lock outlives a dead holder\n(default ",
                               ttl_text_, ")"))
      ->type_name("DURATION")
      ->check(base::WhyNoValue);
  lock.add_option("--wait", wait_text_, "Wait at most this long, then exit with 124")
      ->type_name("DURATION")
      ->check(base::WhyNoValue);
  lock.add_flag("--no-wait", no_wait_, "Exit with 6 if the lock is held");
  lock.add_option(
          "--linger", linger_text_,
          absl::StrCat("How long a process that reads COMMAND's output\nmay outlive it (default ",
                       linger_text_, ")"))
      ->type_name("DURATION")
      ->check(base::WhyNoValue);
}

}  // namespace slipstream::cli
