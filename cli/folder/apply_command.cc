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
                .summary = "Publish the files of a folder as keys",
                .details =
                    "Stores each file of DIR at PREFIX plus its path, skipping .git. It shows a\n"
                    "plan, asks for confirmation, and writes the differences. Last it writes a\n"
                    "manifest, which tells slipctl sync that the version is complete.\n"
                    "A file .slipstream-modes in DIR sets permissions, with lines such as\n"
                    "\"*.key 600\". Without it, those on disk are used.\n"
                    "It needs a majority of the voters, and concurrent applies run one at a time.\n"
                    "The default timeout is 2m. To roll back, apply the earlier files with\n"
                    "--prune.",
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
  apply.add_option("--prefix", options_.prefix, "Key prefix of the files")
      ->type_name("PREFIX")
      ->required()
      ->check(WhyNoFolderPrefix);
  apply.add_flag("--prune", options_.prunes, "Delete the keys that have no file");
  apply
      .add_option("--exclude", options_.excluded,
                  "Skip a .gitignore-style pattern; may be repeated")
      ->type_name("PATTERN")
      ->allow_extra_args(false)
      ->take_all()
      ->check(base::WhyNoValue);
  apply.add_flag("--allow-readable", options_.allows_readable,
                 "Let private files become readable by others");
  apply.add_flag("--allow-private", options_.allows_private,
                 "Let all files become private at once");
  apply.add_flag("--allow-empty", options_.allows_empty, "Accept a folder without files");
  apply.add_flag("--allow-behind", options_.allows_behind,
                 "Write files anew whose keys are damaged");
  apply.add_option("--message", options_.message, "Message to record in the manifest")
      ->type_name("TEXT")
      ->check(base::WhyNoValue);
  apply.add_flag("--dry-run", options_.is_dry_run, "List each change, and write nothing");
  apply.add_flag("--yes", yes_, "Skip the confirmation");
  apply.add_flag("--wait", options_.waits, "Wait until every connected edge has the keys");
  CLI::Option* const rollout = apply.add_flag("--rollout", options_.waits_for_hosts,
                                              "Wait until every connected host runs the version");
  apply.add_flag("--allow-missing", options_.allows_missing, kAllowMissingHelp)->needs(rollout);
}

}  // namespace slipstream::cli
