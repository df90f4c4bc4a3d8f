#include "cli/authority_replacement.h"

#include <algorithm>
#include <memory>
#include <set>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/string_view.h"
#include "absl/time/clock.h"
#include "base/status_macros.h"
#include "cli/client/client.h"
#include "cli/mirror/renewals.h"
#include "cli/terminal/text.h"
#include "node/threads/real_clock.h"
#include "slipstream/v1/admin.pb.h"

namespace slipstream::cli {
namespace {

// gRPC goes on showing the earlier certificate for up to a second after the node has the new one.
constexpr absl::Duration kShowingTime = absl::Seconds(2);
using Stage = AuthorityDirectory::Stage;

// Files that were copied just now take a node a moment.
constexpr absl::Duration kTakeUpTimeout = absl::Seconds(3);
constexpr absl::Duration kAskPeriod = absl::Milliseconds(200);

// What a member must do with the new authority.
enum class Need { kBelieve, kShowCertificate };

absl::Status NotTheNextStep(const AuthorityDirectory& authority) {
  absl::string_view next = "add-authority";
  if (authority.stage() == Stage::kAdded) next = "switch-authority";
  if (authority.stage() == Stage::kSwitched) next = "drop-authority";
  return absl::FailedPreconditionError(
      absl::StrCat("the next step for ", authority.path(), " is slipctl cert ", next));
}

// FAILED_PRECONDITION if the node that `client` asks has not taken up the step before.
absl::Status CheckMember(Client& client, const std::string& authority, Need need) {
  SLIP_ASSIGN_OR_RETURN(const v1::StatusResponse status, client.Status());
  const auto& believed = status.authorities();
  const bool is_ready = need == Need::kBelieve ? std::find(believed.begin(), believed.end(),
                                                           authority) != believed.end()
                                               : status.certificate_issuer() == authority;
  if (is_ready) return absl::OkStatus();
  const std::string& problem = status.tls_directory_problem();
  return absl::FailedPreconditionError(absl::StrCat(
      Escape(status.node_name()), " (", client.endpoint(), ") ",
      need == Need::kBelieve ? "does not trust" : "has no certificate of", " the new authority ",
      authority, " yet", problem.empty() ? "" : ": ", Escape(problem),
      "\nhint: copy its directory to its host, then repeat this command"));
}

absl::Status AwaitMember(Client& client, const std::string& authority, Need need) {
  const absl::Duration deadline = node::SteadyNow() + kTakeUpTimeout;
  while (true) {
    absl::Status status = CheckMember(client, authority, need);
    if (!absl::IsFailedPrecondition(status) || node::SteadyNow() >= deadline) return status;
    absl::SleepFor(kAskPeriod);
  }
}

absl::Status AskMembers(const Session& session, const std::string& authority, Need need) {
  SLIP_ASSIGN_OR_RETURN(const auto first, Client::Connect(session));
  SLIP_ASSIGN_OR_RETURN(const v1::MembersResponse members, first->Members());
  for (const v1::Member& member : members.members()) {
    // A client of one endpoint, so that no other node answers in the member's place.
    Nodes one = session.nodes;
    one.endpoints = {member.self() ? first->endpoint() : member.endpoint()};
    SLIP_ASSIGN_OR_RETURN(const std::unique_ptr<Client> client,
                          Client::Connect(one, session.timeout));
    SLIP_RETURN_IF_ERROR(AwaitMember(*client, authority, need));
  }
  if (need == Need::kShowCertificate) absl::SleepFor(kShowingTime);
  return absl::OkStatus();
}

absl::Status CheckMembers(const Session* session, const node::Certificate& authority, Need need) {
  if (session == nullptr) return absl::OkStatus();
  absl::Status status = AskMembers(*session, authority.SubjectInWords(), need);
  if (status.ok() || absl::IsFailedPrecondition(status)) return status;
  return absl::Status(
      status.code(),
      absl::StrCat("every member must confirm the step before, unless --force is given: ",
                   status.message()));
}

}  // namespace

absl::Status AuthorityReplacement::Add(absl::Time now, absl::Duration valid_for) {
  if (authority_.stage() == Stage::kSwitched) return NotTheNextStep(authority_);
  SLIP_RETURN_IF_ERROR(CheckNobodyIsLeftOut(now));
  if (authority_.stage() == Stage::kAlone) {
    SLIP_RETURN_IF_ERROR(authority_.AddAuthority(now, valid_for));
    SLIP_RETURN_IF_ERROR(authority_.Save());
  }
  return WriteTrustOfAll();
}

absl::Status AuthorityReplacement::Switch(absl::Time now, absl::Duration valid_for) {
  if (authority_.stage() == Stage::kAlone) return NotTheNextStep(authority_);
  SLIP_RETURN_IF_ERROR(CheckNobodyIsLeftOut(now));
  // Not when it is made again: the directory with which to ask may be the one that is half written.
  if (authority_.stage() == Stage::kAdded) {
    SLIP_RETURN_IF_ERROR(CheckMembers(session_, authority_.newest(), Need::kBelieve));
    SLIP_RETURN_IF_ERROR(AskEdges(EdgeNeed::kTrust));
    authority_.SwitchAuthority();
    SLIP_RETURN_IF_ERROR(authority_.Save());
  }
  return Renew(authority_, valid_for, now, holders_);
}

absl::Status AuthorityReplacement::Drop(absl::Time now) {
  // An earlier run may have been interrupted just before it deleted the key.
  if (authority_.has_spare_key() && authority_.stage() == Stage::kAlone) {
    SLIP_RETURN_IF_ERROR(authority_.Save());
    notes_ << "slipctl: deleted a key in " << authority_.path() << " whose authority is gone\n";
  }
  if (authority_.stage() != Stage::kSwitched) return NotTheNextStep(authority_);
  SLIP_RETURN_IF_ERROR(CheckNobodyIsLeftOut(now));
  for (const Holder& holder : holders_) {
    if (holder.certificate.IsMadeBy(authority_.newest())) continue;
    return absl::FailedPreconditionError(absl::StrCat(
        holder.path, " still has a certificate of the old authority\nhint: slipctl cert renew ",
        holder.path, " --ca-dir ", authority_.path(), " makes one of the new"));
  }
  SLIP_RETURN_IF_ERROR(CheckMembers(session_, authority_.newest(), Need::kShowCertificate));
  SLIP_RETURN_IF_ERROR(AskEdges(EdgeNeed::kShowCertificate));
  SLIP_RETURN_IF_ERROR(authority_.DropAuthority(now));
  // Before Save, after which the step cannot be made again.
  SLIP_RETURN_IF_ERROR(WriteTrustOfAll());
  SLIP_RETURN_IF_ERROR(authority_.Save());
  for (const Holder& holder : holders_) {
    for (const node::Certificate& other : OthersBelievedBy(holder.path, authority_)) {
      notes_ << "slipctl: " << holder.path << " still trusts " << other.SubjectInWords()
             << ", which is not of " << authority_.path() << "\n";
    }
  }
  return absl::OkStatus();
}

absl::Status AuthorityReplacement::AskEdges(EdgeNeed need) const {
  if (session_ == nullptr || edges_.empty()) return absl::OkStatus();
  return CheckEdges(edges_, authority_.newest(), need, *session_, notes_);
}

absl::Status AuthorityReplacement::CheckNobodyIsLeftOut(absl::Time now) {
  SLIP_ASSIGN_OR_RETURN(const std::vector<node::Certificate> living, authority_.Living(now));
  std::set<std::string> left_out;
  for (const node::Certificate& certificate : living) {
    SLIP_ASSIGN_OR_RETURN(const node::Identity identity, certificate.identity());
    // By name, as for revoke: a client may have been given another role since.
    const auto is_its = [&](const Holder& holder) { return holder.identity.name == identity.name; };
    const bool is_named = std::any_of(holders_.begin(), holders_.end(), is_its);
    if (IsOfEdge(identity)) edges_.insert(identity.name);
    if (!is_named && (session_ == nullptr || !IsOfEdge(identity))) left_out.insert(identity.name);
  }
  if (left_out.empty()) return absl::OkStatus();
  return absl::FailedPreconditionError(absl::StrCat(
      "no directory is named for ", absl::StrJoin(left_out, ", "),
      ", who would be locked out\nhint: name the directory of every node and client; make one that "
      "is lost anew, and revoke who is gone"));
}

absl::Status AuthorityReplacement::WriteTrustOfAll() const {
  for (const Holder& holder : holders_) SLIP_RETURN_IF_ERROR(WriteTrust(authority_, holder.path));
  return absl::OkStatus();
}

}  // namespace slipstream::cli
