#include "cli/redis/failover_command.h"

#include <memory>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "base/status_macros.h"
#include "cli/client/client.h"
#include "cli/terminal/json.h"
#include "cli/terminal/text.h"
#include "node/threads/real_clock.h"
#include "slipstream/v1/admin.pb.h"

namespace slipstream::cli {
namespace {

constexpr absl::Duration kFailoverTimeout = absl::Seconds(10);

// Returns a node without a name if the group has no active one.
v1::RedisGroupNode ActiveNodeOf(const v1::StatusResponse& status) {
  for (const v1::RedisGroupNode& node : status.redis().group_nodes()) {
    if (node.is_active()) return node;
  }
  return {};
}

// Returns the first status that shows the successor as active.
absl::StatusOr<v1::StatusResponse> HandOver(Client& client, const std::string& successor,
                                            absl::Duration timeout) {
  const TimeLimit limit{node::SteadyNow() + timeout, timeout};
  SLIP_ASSIGN_OR_RETURN(const v1::StatusResponse first, client.Status());
  const v1::RedisGroupNode before = ActiveNodeOf(first);
  v1::FailOverRequest request;
  request.set_successor(successor);
  SLIP_RETURN_IF_ERROR(client.FailOver(request));
  return client.Await(limit, [&]() -> absl::StatusOr<v1::StatusResponse> {
    SLIP_ASSIGN_OR_RETURN(v1::StatusResponse status, client.Status());
    const v1::RedisGroupNode active = ActiveNodeOf(status);
    if (!active.endpoint().empty() &&
        (successor.empty() ? active.endpoint() != before.endpoint() : active.name() == successor))
      return status;
    return absl::UnavailableError(
        absl::StrCat(Escape(before.name()),
                     " has not handed over; the standby may be unable to get its last writes"));
  });
}

}  // namespace

void MoveRedisClientsAway(const v1::ChangeMembersResponse::Seat& seat, Client& client,
                          Session& session) {
  if (!seat.ready()) return;
  // A failed call must not move `client` to another node.
  const auto connect = [&session](const std::string& endpoint) {
    Nodes nodes = session.nodes;
    nodes.endpoints = {endpoint};
    return Client::Connect(nodes, session.timeout).value_or(nullptr);
  };
  std::unique_ptr<Client> asked = connect(seat.endpoint());
  // The members may know the node by an address that does not lead to it from here.
  const bool is_itself = asked != nullptr;
  if (!is_itself) asked = connect(client.endpoint());
  if (asked == nullptr) return;
  const v1::RedisGroupNode active = ActiveNodeOf(asked->Status().value_or(v1::StatusResponse()));
  if (is_itself ? !active.is_self() : active.name() != seat.name()) return;
  const absl::Status moved = HandOver(*asked, "", kFailoverTimeout).status();
  session.error << "slipctl: " << (moved.ok() ? "" : "warning: ") << Escape(seat.name())
                << (moved.ok()
                        ? " has handed its Redis clients over"
                        : absl::StrCat(" serves Redis clients, whose last writes may be lost: ",
                                       moved.message()))
                << "\n";
}

void FailoverCommand::Register(CommandLine& line) {
  CLI::App& failover =
      line.Add({.name = "failover",
                .help = {.group = "Cluster",
                         .summary = "Fail over a Redis group to a standby",
                         .details = "Ask any node of the group. No acknowledged write is lost.",
                         .examples = {"slipctl failover", "slipctl failover --to n2-7400"}},
                .timeout = kFailoverTimeout},
               [this](Session& session) { return Run(session); });
  failover.add_option("--to", successor_, "Node to promote (default: any standby)")
      ->type_name("NAME");
}

absl::StatusOr<ExitCode> FailoverCommand::Run(Session& session) const {
  SLIP_ASSIGN_OR_RETURN(const auto client, Client::Connect(session));
  SLIP_ASSIGN_OR_RETURN(const v1::StatusResponse status,
                        HandOver(*client, successor_, session.timeout));
  const v1::RedisGroupNode active = ActiveNodeOf(status);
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
