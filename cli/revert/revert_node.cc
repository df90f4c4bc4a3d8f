#include "cli/revert/revert_node.h"

#include <algorithm>
#include <map>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/error_reason.h"
#include "base/status_macros.h"
#include "cli/client/backup_node.h"
#include "cli/client/outcome.h"
#include "cli/report/level_name.h"
#include "cli/terminal/error_message.h"
#include "cli/terminal/text.h"
#include "gossip/marks/level.h"
#include "node/backup/if_behind.h"

namespace slipstream::cli {
namespace {

// Returns a token that names all that the node of `client` has; empty just after its crash. It
// comes with every count, and this one is of a range that can hold no key.
absl::StatusOr<std::string> TokenOfAll(Client& client, absl::Duration timeout) {
  v1::CountRequest nothing;
  nothing.mutable_range()->set_from("a");
  nothing.mutable_range()->set_to("a");
  SLIP_ASSIGN_OR_RETURN(const v1::CountResponse response, client.Count(nothing, timeout));
  return response.token();
}

// Before the first epoch no member has a role, and all count.
bool IsVoter(const v1::Member& member) {
  return member.role() == v1::MEMBER_ROLE_VOTER || member.role() == v1::MEMBER_ROLE_UNSPECIFIED;
}

absl::Status AllRefuse(const std::map<std::string, absl::Status>& refusals) {
  std::string text = "nothing was changed, as no endpoint is known to have seen all writes\n";
  bool is_for_level = false;
  for (const auto& [endpoint, status] : refusals) {
    absl::StrAppend(&text, "  ", endpoint, ": ", status.message(), "\n");
    is_for_level = is_for_level || IsRefusalOfConsistency(status);
  }
  absl::StrAppend(&text, "Try again later, or name another member with --endpoint");
  if (is_for_level) {
    absl::StrAppend(&text,
                    ". With --level one, one node is enough, but writes that only the others have "
                    "may be replaced without being saved");
  }
  return WithMessage(refusals.begin()->second, text);
}

}  // namespace

RevertNode::RevertNode(std::unique_ptr<Client> client, v1::StatusResponse status)
    : client_(std::move(client)), status_(std::move(status)) {}

absl::StatusOr<RevertNode> RevertNode::Connect(const std::string& endpoint, const Session& session,
                                               const Consistency& consistency) {
  const Nodes one{.endpoints = {endpoint}, .tls_directory = session.nodes.tls_directory};
  SLIP_ASSIGN_OR_RETURN(std::unique_ptr<Client> client,
                        Client::Connect(one, session.timeout, consistency));
  SLIP_ASSIGN_OR_RETURN(v1::StatusResponse status, client->Status());
  if (const std::string& problem = status.backup().problem(); !problem.empty()) {
    return base::WithReason(absl::UnavailableError(Escape(problem)), node::kReasonNodeBehind);
  }
  RevertNode node(std::move(client), std::move(status));
  // These fail where the revert would: for the version of the node, and for the level.
  SLIP_RETURN_IF_ERROR(TokenOfAll(node.client(), session.timeout).status());
  SLIP_RETURN_IF_ERROR(node.client().MultiGet({}).status());
  return node;
}

absl::StatusOr<RevertNode> RevertNode::Find(const Session& session,
                                            const Consistency& consistency) {
  SLIP_ASSIGN_OR_RETURN(const std::unique_ptr<Client> any,
                        Client::Connect(session.nodes, ConnectTimeout(session)));
  std::optional<RevertNode> found;
  std::map<std::string, absl::Status> refusals;
  const auto ask = [&](node::IfBehind) -> absl::Status {
    absl::StatusOr<RevertNode> node = Connect(any->endpoint(), session, consistency);
    if (node.ok()) found = *std::move(node);
    const absl::Status& status = node.status();
    if (base::ReasonOf(status) != node::kReasonNodeBehind && !IsRefusalOfConsistency(status)) {
      return status;
    }
    refusals[any->endpoint()] = status;
    return base::WithReason(status, node::kReasonNodeBehind);
  };
  const absl::Status status = AskNodesForBackup(*any, session, node::IfBehind::kRefuse, ask);
  if (status.ok()) return *std::move(found);
  if (base::ReasonOf(status) == node::kReasonNodeBehind) return AllRefuse(refusals);
  return status;
}

absl::StatusOr<bool> RevertNode::CatchUp(const Session& session) {
  SLIP_ASSIGN_OR_RETURN(const v1::MembersResponse response, client_->Members());
  const auto& members = response.members();
  std::vector<v1::Member> unheard;
  std::vector<std::string> endpoints;
  for (const v1::Member& member : members) {
    if (member.self() || !member.reachable() || member.role() == v1::MEMBER_ROLE_OUTSIDE) continue;
    unheard.push_back(member);
    endpoints.push_back(member.endpoint());
  }
  // The addresses that the members use among themselves may be of no use on this machine.
  for (const std::string& given : session.nodes.endpoints) {
    const bool is_new = std::find(endpoints.begin(), endpoints.end(), given) == endpoints.end();
    if (is_new && given != client_->endpoint()) endpoints.push_back(given);
  }
  for (const std::string& endpoint : endpoints) {
    if (!unheard.empty()) CatchUpWith(endpoint, session, unheard);
  }
  const auto is_reached = [](const v1::Member& member) {
    return IsVoter(member) && (member.self() || member.reachable());
  };
  const auto heard_count = std::count_if(members.begin(), members.end(), is_reached) -
                           std::count_if(unheard.begin(), unheard.end(), IsVoter);
  return 2 * heard_count > std::count_if(members.begin(), members.end(), IsVoter);
}

// Whatever fails leaves the member unheard, and CatchUp tells if that matters.
void RevertNode::CatchUpWith(const std::string& endpoint, const Session& session,
                             std::vector<v1::Member>& unheard) {
  const absl::StatusOr<std::unique_ptr<Client>> peer =
      Client::Connect({.endpoints = {endpoint}, .tls_directory = session.nodes.tls_directory},
                      ConnectTimeout(session));
  if (!peer.ok()) return;
  const absl::StatusOr<v1::StatusResponse> status = (*peer)->Status();
  const auto member = std::find_if(unheard.begin(), unheard.end(), [&](const v1::Member& each) {
    return status.ok() && each.node_id() == status->node_id();
  });
  if (member == unheard.end()) return;
  v1::WaitRequest request;
  request.set_token(TokenOfAll(**peer, session.timeout).value_or(""));
  if (request.token().empty() || !client_->Wait(request, session.timeout).ok()) return;
  unheard.erase(member);
}

absl::Status RevertNode::AwaitLevel(absl::Duration timeout) {
  if (client_->level() == v1::LEVEL_ONE) return absl::OkStatus();
  absl::StatusOr<std::string> token = TokenOfAll(*client_, timeout);
  if (token.ok() && token->empty()) token = absl::UnavailableError("it has only just started");
  absl::Status status = token.status();
  if (status.ok()) {
    v1::WaitRequest request;
    request.set_token(*token);
    request.set_level(client_->level());
    status = client_->Wait(request, timeout).status();
  }
  if (status.ok()) return status;
  return base::WithReason(
      absl::UnknownError(absl::StrCat("the range is reverted on ", client_->endpoint(),
                                      ", but not known to be at level ",
                                      LevelName(client_->level()), ": ", status.message())),
      gossip::kReasonOutcomeUnknown);
}

absl::StatusOr<std::vector<std::string>> RevertNode::ListAway() {
  SLIP_ASSIGN_OR_RETURN(const v1::MembersResponse response, client_->Members());
  std::vector<std::string> names;
  for (const v1::Member& member : response.members()) {
    if (member.self() || member.reachable() || member.role() == v1::MEMBER_ROLE_OUTSIDE) continue;
    names.push_back(member.name().empty() ? member.endpoint() : member.name());
  }
  return names;
}

}  // namespace slipstream::cli
