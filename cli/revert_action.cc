#include "cli/revert_action.h"

#include "absl/time/time.h"
#include "base/arguments.h"
#include "base/status_macros.h"
#include "cli/sessions/session_records.h"
#include "cli/terminal/question.h"

namespace slipstream::cli {
namespace {

// A node waits no longer for a level or a token.
constexpr absl::Duration kRevertTimeout = absl::Seconds(30);

}  // namespace

absl::StatusOr<ExitCode> RevertAction::Run(Session& session) const {
  RevertOptions options = options_;
  SLIP_ASSIGN_OR_RETURN(options.scope.range, range_.Parse());
  if (options.scope.covers_sessions)
    SLIP_RETURN_IF_ERROR(SessionRangesOf(options.scope.range).status());
  SLIP_ASSIGN_OR_RETURN(options.consistency, consistency_.Open());
  options.consent = yes_ ? Consent::kGiven : Consent::kAsked;
  SLIP_RETURN_IF_ERROR(Revert(options, session));
  return ExitCode::kOk;
}

void RevertAction::Register(CommandLine& line, CLI::App& snapshot) {
  CLI::App& command = line.AddAction(
      snapshot,
      {.name = "revert",
       .help = {.summary = "Roll keys of the running cluster back to a snapshot",
                .details =
                    "Shows what it would restore, overwrite and delete, and asks for\n"
                    "confirmation. Without a range it covers all keys. It makes ordinary new\n"
                    "writes, so they also win on a member that is offline. Replaced values are\n"
                    "first saved to a file; slipctl import of that file undoes the revert. If\n"
                    "interrupted, run it again. --timeout is an idle timeout (default 30s).",
                .examples = {"slipctl snapshot revert /backup/latest --prefix user:",
                             "slipctl snapshot revert /backup/latest --missing-only --yes"}},
       .timeout = kRevertTimeout},
      [this](Session& session) { return Run(session); });
  command.add_option("PATH", options_.snapshot_path, "The snapshot, on this machine")->required();
  range_.AddTo(command);
  // An unset variable reverts nothing: not all keys, and not those from the next flag's name on.
  command.get_option("--prefix")->check(WhyEmpty);
  for (const char* bound : {"--from", "--to"}) command.get_option(bound)->check(base::WhyNoValue);
  command.add_flag("--missing-only", options_.scope.is_missing_only,
                   "Only restore keys that do not exist");
  command.add_flag("--include-locks", options_.scope.includes_locks,
                   "Also revert keys that look like locks");
  command.add_flag("--sessions", options_.scope.covers_sessions, kSessionsHelp);
  command.add_flag("--yes", yes_, "Skip the confirmation");
  command
      .add_option("--undo-file", options_.undo_path,
                  "New file for the replaced values\n(default undo-DATE-TIME.jsonl)")
      ->type_name("FILE")
      ->check(base::WhyNoValue);
  command.add_flag("--force", options_.is_forced,
                   "Accept a snapshot of another cluster, or an incomplete one");
  consistency_.AddToWrite(command, ConsistencyFlags::Keys::kMany);
  // At level one, it could replace writes of other nodes without having seen and saved them.
  command.get_option("--level")
      ->description("one, quorum or all\n(default quorum)")
      ->default_val("quorum");
}

}  // namespace slipstream::cli
