#include "cli/folder/apply_command.h"

#include "absl/status/statusor.h"
#include "base/arguments.h"
#include "base/status_macros.h"
#include "cli/folder/folder.h"
#include "cli/rollout/rollout_run.h"
#include "cli/terminal/exit_code.h"
#include "cli/terminal/session.h"

namespace slipstream::cli {

void ApplyCommand::Register(CommandLine& line) {
  CLI::App& apply = line.Add(
      {.name = "apply",
       .help = {.group = "Keys",
                .summary = "Make keys equal to the files of a folder",
                .details =
                    "Stores each file of DIR under PREFIX and its path, and skips .git. It shows\n"
                    "its plan, asks, and writes what differs. Last it writes a manifest, by\n"
                    "which slipctl sync knows that the version is whole.\n\n"
                    "A file .slipstream-modes in DIR declares the modes, with lines such as\n"
                    "\"*.key 600\". Without it they are those of the disk.\n\n"
                    "It needs a majority of the voters, and two applies take turns. The default\n"
                    "timeout is 2m. To roll back, apply the earlier files with --prune.",
                .examples = {"slipctl apply nginx --prefix config/nginx/ --prune --dry-run",
                             "slipctl apply nginx --prefix config/nginx/ --prune --yes --rollout "
                             "--message 'Add a site'"}},
       .timeout = absl::Minutes(2)},
      [this](Session& session) -> absl::StatusOr<ExitCode> {
        if (yes_) options_.consent = Consent::kGiven;
        SLIP_RETURN_IF_ERROR(Apply(options_, session));
        return ExitCode::kOk;
      });
  apply.add_option("DIR", options_.directory, "The folder with the files")
      ->required()
      ->check(base::WhyNoValue);
  apply.add_option("--prefix", options_.prefix, "What the keys begin with")
      ->type_name("PREFIX")
      ->required()
      ->check(WhyNoFolderPrefix);
  apply.add_flag("--prune", options_.prunes, "Delete the keys that have no file");
  apply
      .add_option("--exclude", options_.excluded,
                  "Skip what a pattern of .gitignore names; may be repeated")
      ->type_name("PATTERN")
      ->allow_extra_args(false)
      ->take_all()
      ->check(base::WhyNoValue);
  apply.add_flag("--allow-readable", options_.allows_readable,
                 "Let private files become readable by others");
  apply.add_flag("--allow-private", options_.allows_private,
                 "Let all files become private at once");
  apply.add_flag("--allow-empty", options_.allows_empty, "Accept a folder without files");
  apply.add_option("--message", options_.message, "Say why, in the manifest")
      ->type_name("TEXT")
      ->check(base::WhyNoValue);
  apply.add_flag("--dry-run", options_.is_dry_run, "List each change, and write nothing");
  apply.add_flag("--yes", yes_, "Do not ask");
  apply.add_flag("--wait", options_.waits, "Wait until every connected edge has the keys");
  CLI::Option* const rollout = apply.add_flag("--rollout", options_.waits_for_hosts,
                                              "Wait until every connected host runs the version");
  apply.add_flag("--allow-missing", options_.allows_missing, kAllowMissingHelp)->needs(rollout);
}

}  // namespace slipstream::cli
