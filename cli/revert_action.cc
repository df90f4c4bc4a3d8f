#include "cli/revert_action.h"

#include "CLI/App.hpp"
#include "absl/time/time.h"
#include "base/arguments.h"
#include "base/status_macros.h"
#include "cli/consistency_flags.h"
#include "cli/range_flags.h"
#include "cli/revert/revert_run.h"
#include "cli/terminal/question.h"

namespace slipstream::cli {
namespace {

// A node waits no longer for a level or a token.
constexpr absl::Duration kRevertTimeout = absl::Seconds(30);

class RevertAction final : public Action {
 public:
  CommandSpec Describe() const override {
    return {
        .name = "revert",
        .help = {.summary = "Undo a mistake: make keys of the running cluster as in a snapshot",
                 .details =
                     "Shows what it would put back, overwrite and delete, and asks. Without a "
                     "range, that is about\nall keys. It makes ordinary new writes, so they also "
                     "win on a member that is away. What it\nreplaces is saved in a file first, "
                     "and slipctl import of that file undoes the revert. If it\nends early, run "
                     "it again. --timeout is the longest silence, 30 s by default.",
                 .examples = {"slipctl snapshot revert /backup/latest --prefix user:",
                              "slipctl snapshot revert /backup/latest --missing-only --yes"}},
        .timeout = kRevertTimeout};
  }

  void AddArguments(Arguments& arguments) override {
    arguments.AddPositional({.name = "PATH", .help = "The snapshot, on this machine"},
                            &options_.snapshot_path);
    CLI::App& command = arguments.app();
    range_.AddTo(command);
    // An unset variable reverts nothing: not all keys, and not those from the next flag's name on.
    command.get_option("--prefix")->check(WhyEmpty);
    for (const char* bound : {"--from", "--to"}) command.get_option(bound)->check(base::WhyNoValue);
    arguments.AddFlag({.name = "--missing-only", .help = "Only put back keys that are not there"},
                      &options_.scope.is_missing_only);
    arguments.AddFlag({.name = "--yes", .help = "Do not ask"}, &yes_);
    arguments.AddOption({.name = "--undo-file",
                         .type = "FILE",
                         .help = "A new file for what is replaced\n(default undo-DATE-TIME.jsonl)"},
                        &options_.undo_path);
    arguments.AddFlag({.name = "--force", .help = "Take a snapshot of another cluster"},
                      &options_.allows_other_cluster);
    consistency_.AddToWrite(command, ConsistencyFlags::Keys::kMany);
    // At level one, it could replace writes of other nodes without having seen and saved them.
    command.get_option("--level")
        ->description("one, quorum or all\n(default quorum)")
        ->default_val("quorum");
  }

  absl::StatusOr<ExitCode> Run(Session& session) const override {
    RevertOptions options = options_;
    SLIP_ASSIGN_OR_RETURN(options.scope.range, range_.Parse());
    SLIP_ASSIGN_OR_RETURN(options.consistency, consistency_.Open());
    options.consent = yes_ ? Consent::kGiven : Consent::kAsked;
    SLIP_RETURN_IF_ERROR(Revert(options, session));
    return ExitCode::kOk;
  }

 private:
  RevertOptions options_;
  RangeFlags range_;
  bool yes_ = false;
  ConsistencyFlags consistency_;
};

}  // namespace

std::unique_ptr<Action> MakeRevertAction() { return std::make_unique<RevertAction>(); }

}  // namespace slipstream::cli
