#include "cli/member_command.h"

#include "absl/strings/str_cat.h"
#include "base/arguments.h"
#include "base/status_macros.h"
#include "cli/client/client.h"
#include "cli/member_change.h"
#include "cli/report/member_list.h"
#include "cli/terminal/endpoint.h"
#include "cli/terminal/json.h"
#include "cli/terminal/question.h"
#include "cli/terminal/text.h"

namespace slipstream::cli {
namespace {

absl::StatusOr<std::string> ParseAddress(const std::string& text) {
  const absl::StatusOr<std::vector<std::string>> endpoints = ParseEndpoints(text);
  if (!endpoints.ok()) return UsageError(absl::StrCat("ADDRESS: ", endpoints.status().message()));
  if (endpoints->size() > 1) return UsageError("ADDRESS must be a single address, not a list");
  return endpoints->front();
}

absl::StatusOr<ExitCode> List(Session& session) {
  SLIP_ASSIGN_OR_RETURN(const auto client, Client::Connect(session));
  SLIP_ASSIGN_OR_RETURN(v1::MembersResponse members, client->Members());
  // A node that was removed knows no members. Its answer stands only if no other gives one.
  for (size_t count = 1; count < session.nodes.endpoints.size(); ++count) {
    if (members.epoch().role() != v1::MEMBER_ROLE_OUTSIDE || !client->MoveOn().ok()) break;
    members = client->Members().value_or(members);
  }
  session.out << (session.format == OutputFormat::kJson ? Line(MembersJson(members))
                                                        : RolesTable(members));
  return ExitCode::kOk;
}

}  // namespace

absl::StatusOr<v1::ChangeMembersRequest> MemberCommand::ParseChange() const {
  v1::ChangeMembersRequest request;
  if (action_ == "add") {
    if (arguments_.size() != 1) return UsageError("write: slipctl member add ADDRESS");
    SLIP_ASSIGN_OR_RETURN(*request.mutable_add()->mutable_endpoint(), ParseAddress(arguments_[0]));
    request.mutable_add()->set_non_voter(non_voter_);
  } else if (action_ == "remove") {
    if (arguments_.empty()) return UsageError("write: slipctl member remove NAME...");
    for (const std::string& name : arguments_) request.mutable_remove()->add_members(name);
    request.mutable_remove()->set_force(force_);
  } else if (action_ == "replace") {
    if (arguments_.size() != 2) return UsageError("write: slipctl member replace NAME ADDRESS");
    request.mutable_replace()->set_member(arguments_[0]);
    SLIP_ASSIGN_OR_RETURN(*request.mutable_replace()->mutable_endpoint(),
                          ParseAddress(arguments_[1]));
  } else {
    return UsageError(
        absl::StrCat(Quote(action_), " is not list, add, remove, replace or start-over"));
  }
  return request;
}

absl::StatusOr<ExitCode> MemberCommand::Run(Session& session) const {
  if (non_voter_ && action_ != "add") return UsageError("--non-voter goes with add alone");
  if (force_ && action_ != "remove") return UsageError("--force goes with remove alone");
  if (action_ == "list") {
    if (yes_ || !arguments_.empty()) return UsageError("write: slipctl member list");
    return List(session);
  }
  const Consent consent = yes_ ? Consent::kGiven : Consent::kAsked;
  if (action_ == "start-over") {
    if (!arguments_.empty())
      return UsageError("write: slipctl member start-over --endpoint ADDRESS");
    return StartOver(consent, session);
  }
  SLIP_ASSIGN_OR_RETURN(const v1::ChangeMembersRequest request, ParseChange());
  return ChangeMembers(request, consent, session);
}

void MemberCommand::Register(CommandLine& line) {
  CLI::App& member = line.Add(
      {.name = "member",
       .help = {.group = "Cluster",
                .summary = "List, add, remove or replace members",
                .details =
                    "list                  shows the role and the phase of each member.\n"
                    "add ADDRESS           adds a node. It copies all keys, then votes.\n"
                    "remove NAME...        removes members, and says when they can be shut down.\n"
                    "replace NAME ADDRESS  replaces the member NAME with the node at ADDRESS.\n"
                    "start-over            sets aside the data at --endpoint, and resyncs it.\n\n"
                    "A change shows its plan and asks for confirmation. Without a terminal or\n"
                    "--yes it only shows the plan, and exits with 2. Clients may keep writing.\n"
                    "The command waits until the change is complete or --timeout passes; the\n"
                    "change continues either way.",
                .examples = {"slipctl member list", "slipctl member add 10.0.0.4:7400",
                             "slipctl member remove n3-7400 --yes",
                             "slipctl member replace n2:7400 10.0.0.5:7400"}}},
      [this](Session& session) { return Run(session); });
  member.add_option("ACTION", action_, "list, add, remove, replace or start-over")->required();
  member
      .add_option("ARGUMENTS", arguments_,
                  "NAME is a member's address, or its name in member list;\n"
                  "ADDRESS is HOST:PORT, as the members reach it")
      ->take_all()
      ->check(base::WhyNoValue);
  member.add_flag("--non-voter", non_voter_, "add: it holds all keys, but counts for no quorum");
  member.add_flag("--force", force_,
                  "remove: proceed even without a quorum.\nThis may lose acknowledged writes");
  member.add_flag("--yes", yes_, "Skip the confirmation");
}

}  // namespace slipstream::cli
