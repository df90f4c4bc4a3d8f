#include "cli/redis/failover_command.h"

#include <memory>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "base/status_macros.h"
#include "cli/client/client.h"
#include "cli/terminal/json.h"
#include "cli/terminal/text.h"
#include "node/threads/real_clock.h"
#include "slipstream/v1/admin.pb.h"

namespace slipstream::cli {
namespace {

constexpr absl::Duration kFailoverLookPause = absl::Milliseconds(50);

// Returns a node without a name if the group has no active one.
v1::RedisGroupNode ActiveNodeOf(const v1::StatusResponse& status) {
  for (const v1::RedisGroupNode& node : status.redis().group_nodes()) {
    if (node.is_active()) return node;
  }
  return {};
}

}  // namespace

void FailoverCommand::Register(CommandLine& line) {
  CLI::App& failover =
      line.Add({.name = "failover",
                .help = {.group = "Cluster",
                         .summary = "Make another node the active one of its Redis group",
                         .details = "Ask any node of the group. No acknowledged write is lost.",
                         .examples = {"slipctl failover", "slipctl failover --to n2"}},
                .timeout = absl::Seconds(10)},
               [this](Session& session) { return Run(session); });
  failover.add_option("--to", successor_, "The node that is to take over (default: any standby)")
      ->type_name("NAME");
}

absl::StatusOr<ExitCode> FailoverCommand::Run(Session& session) const {
  const absl::Duration deadline = node::SteadyNow() + session.timeout;
  SLIP_ASSIGN_OR_RETURN(const std::unique_ptr<Client> client,
                        Client::Connect(session.nodes, session.timeout));
  SLIP_ASSIGN_OR_RETURN(v1::StatusResponse status, client->Status());
  const v1::RedisGroupNode before = ActiveNodeOf(status);
  v1::FailOverRequest request;
  request.set_successor(successor_);
  SLIP_RETURN_IF_ERROR(client->FailOver(request));
  v1::RedisGroupNode active = before;
  while (active.endpoint().empty() || (successor_.empty() ? active.endpoint() == before.endpoint()
                                                          : active.name() != successor_)) {
    if (node::SteadyNow() >= deadline) {
      return absl::DeadlineExceededError(
          absl::StrCat(Escape(before.name()),
                       " has not handed over; the standby may be unable to get its last writes"));
    }
    absl::SleepFor(kFailoverLookPause);
    SLIP_ASSIGN_OR_RETURN(status, client->Status());
    active = ActiveNodeOf(status);
  }
  if (session.format == OutputFormat::kJson) {
    session.out << Line({{"group", status.redis().group()},
                         {"active", Escape(active.name())},
                         {"endpoint", Escape(active.endpoint())}});
  } else {
    session.out << Escape(active.name()) << " is the active node of the group "
                << Escape(status.redis().group()) << "\n";
  }
  return ExitCode::kOk;
}

}  // namespace slipstream::cli
