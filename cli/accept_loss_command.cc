#include "cli/accept_loss_command.h"

#include <memory>
#include <set>
#include <string>

#include "absl/status/status.h"
#include "base/status_macros.h"
#include "cli/client/client.h"
#include "cli/terminal/json.h"
#include "cli/terminal/text.h"
#include "slipstream/v1/admin.pb.h"

namespace slipstream::cli {

void AcceptLossCommand::Register(CommandLine& line) {
  CLI::App& command = line.Add(
      {.name = "accept-loss",
       .help = {.group = "Cluster",
                .summary = "Give up records that no copy is left of",
                .details =
                    "Their keys then are absent or have older values, for good. Mend the disk\n"
                    "and start all members first: the records may come back.",
                .examples = {"slipctl accept-loss 5f0c2a9e41d7b386"}}},
      [this](Session& session) { return Run(session); });
  command.add_option("LOSS", loss_id_, "The id that `slipctl status` on the node gives")
      ->required();
}

absl::StatusOr<ExitCode> AcceptLossCommand::Run(Session& session) const {
  SLIP_ASSIGN_OR_RETURN(const std::unique_ptr<Client> client, Client::Connect(session));
  v1::AcceptLossRequest request;
  request.set_loss_id(Escape(loss_id_));
  // The id is of one node alone, so each endpoint may be asked.
  absl::Status accepted = client->AcceptLoss(request);
  for (std::set<std::string> asked = {client->endpoint()}; absl::IsFailedPrecondition(accepted);
       accepted = client->AcceptLoss(request)) {
    if (!client->MoveOn().ok() || !asked.insert(client->endpoint()).second) return accepted;
  }
  SLIP_RETURN_IF_ERROR(accepted);
  if (session.format == OutputFormat::kJson) {
    session.out << Line({{"accepted", request.loss_id()}, {"endpoint", client->endpoint()}});
  } else {
    session.out << client->endpoint() << " has given up its lost records\n";
  }
  return ExitCode::kOk;
}

}  // namespace slipstream::cli
