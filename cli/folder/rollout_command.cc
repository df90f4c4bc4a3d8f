#include "cli/folder/rollout_command.h"

#include <memory>

#include "absl/strings/str_cat.h"
#include "base/arguments.h"
#include "base/status_macros.h"
#include "cli/client/client.h"
#include "cli/folder/manifest.h"
#include "cli/mirror/offers.h"
#include "cli/report/rollout_report.h"
#include "cli/terminal/exit_code.h"
#include "cli/terminal/text.h"

namespace slipstream::cli {
namespace {

// A host that still reports is listed again at once.
absl::Status ForgetHost(const std::string& prefix, const std::string& name, Client& client) {
  SLIP_ASSIGN_OR_RETURN(const v1::ListRolloutsResponse listed, client.ListRollouts(prefix));
  absl::Status status = absl::NotFoundError(absl::StrCat("no host is named ", Quote(name)));
  for (const v1::Rollout& rollout : listed.rollouts()) {
    for (const v1::FolderHost& host : rollout.hosts()) {
      if (host.name() != name && absl::StrCat(host.name(), ":", host.report().directory()) != name)
        continue;
      if (host.key().empty()) {
        return absl::FailedPreconditionError(absl::StrCat(
            Quote(name), " reports at an edge; run slipctl rollout with --forget there"));
      }
      SLIP_RETURN_IF_ERROR(client.Delete(host.key()).status());
      status = absl::OkStatus();
    }
  }
  return status;
}

}  // namespace

absl::Status RolloutCommand::Run(Session& session) {
  SLIP_ASSIGN_OR_RETURN(const std::unique_ptr<Client> client, ConnectAt(v1::LEVEL_QUORUM, session));
  const absl::StatusOr<v1::GetResponse> held = client->Get(goal_.prefix + kManifestPath);
  if (absl::IsNotFound(held.status()))
    return absl::NotFoundError(absl::StrCat("nothing was applied to ", Quote(goal_.prefix)));
  SLIP_RETURN_IF_ERROR(held.status());
  SLIP_ASSIGN_OR_RETURN(const Manifest manifest, ParseManifest(held->value()));
  if (!forgotten_.empty()) SLIP_RETURN_IF_ERROR(ForgetHost(goal_.prefix, forgotten_, *client));
  goal_.version = base::VersionIdOf(held->value());
  v1::Rollout seen;
  absl::Status status;
  if (waits_) {
    status = AwaitRolloutAtHosts(goal_, session, seen);
  } else {
    SLIP_ASSIGN_OR_RETURN(const v1::ListRolloutsResponse listed,
                          client->ListRollouts(goal_.prefix));
    if (!listed.rollouts().empty()) seen = listed.rollouts(0);
  }
  if (session.format == OutputFormat::kJson) {
    session.out << Line({{"number", manifest.number}, {"hosts", HostsJson(seen)}});
  } else {
    session.out << "The prefix has " << DescribeVersion(manifest) << "\n\n"
                << (seen.hosts().empty() ? "No host has reported.\n" : HostsText(seen));
  }
  return status;
}

void RolloutCommand::Register(CommandLine& line) {
  CLI::App& rollout = line.Add(
      {.name = "rollout",
       .help = {.group = "Keys",
                .summary = "Show which hosts run which version of a folder",
                .details =
                    "Lists the hosts whose slipctl sync has reported, with their errors.\n"
                    "With --wait it exits with 0 when every connected host runs the current\n"
                    "version, with 1 if a host rejects it or is missing, and with 6 if a newer\n"
                    "version supersedes it. The default timeout is 2m.",
                .examples = {"slipctl rollout --prefix config/nginx/",
                             "slipctl rollout --prefix config/nginx/ --wait --allow-missing"}},
       .timeout = absl::Minutes(2)},
      [this](Session& session) -> absl::StatusOr<ExitCode> {
        SLIP_RETURN_IF_ERROR(Run(session));
        return ExitCode::kOk;
      });
  rollout.add_option("--prefix", goal_.prefix, "Key prefix of the folder")
      ->type_name("PREFIX")
      ->required()
      ->check(WhyNoFolderPrefix);
  CLI::Option* const wait =
      rollout.add_flag("--wait", waits_, "Wait until every connected host runs the version");
  rollout.add_flag("--allow-missing", goal_.allows_missing, kAllowMissingHelp)->needs(wait);
  rollout.add_option("--forget", forgotten_, "Remove a retired host from the list")
      ->type_name("HOST[:DIR]")
      ->check(base::WhyNoValue);
}

}  // namespace slipstream::cli
