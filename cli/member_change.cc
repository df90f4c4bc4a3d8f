#include "cli/member_change.h"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "base/status_macros.h"
#include "cli/client/classify.h"
#include "cli/client/client.h"
#include "cli/redis/failover_command.h"
#include "cli/report/change_plan.h"
#include "cli/report/change_progress.h"
#include "cli/terminal/duration.h"
#include "cli/terminal/endpoint.h"
#include "cli/terminal/interrupt.h"
#include "cli/terminal/json.h"
#include "cli/terminal/progress.h"
#include "cli/terminal/text.h"
#include "node/threads/real_clock.h"

namespace slipstream::cli {
namespace {

using State = ChangeProgress::State;

// The least time for a call: the node asks the others, and they may have to choose more than once.
constexpr absl::Duration kCallTimeoutMin = absl::Seconds(30);
constexpr absl::Duration kPollPeriod = absl::Milliseconds(100);
// When nothing has moved for so long, the wait says what is missing, and asks another node: this
// one may be cut off.
constexpr absl::Duration kStandstill = absl::Seconds(5);

constexpr absl::string_view kGoesOn = "the change goes on, and slipctl member list shows how far";

// Asks the members how far a change is: first the user's endpoints, as the addresses by which
// members know each other may not lead to them from here. Not thread-safe.
class ChangeObserver {
 public:
  // `request` and `plan` must outlive this object.
  ChangeObserver(const v1::ChangeMembersRequest* request, const Plan* plan, const Session& session)
      : request_(*request), plan_(*plan), nodes_(session.nodes) {
    const absl::Duration share = ConnectTimeout(session) / std::ssize(nodes_.endpoints);
    for (const Plan::Seat& seat : plan_.after()) {
      // A member that cannot be called may have no address.
      if (!ParseEndpoints(seat.endpoint()).ok()) continue;
      if (absl::c_linear_search(nodes_.endpoints, seat.endpoint())) continue;
      nodes_.endpoints.push_back(seat.endpoint());
    }
    timeout_ = share * std::ssize(nodes_.endpoints);
  }

  // An error is one that asking again does not mend.
  absl::StatusOr<ChangeProgress> Look() {
    const absl::StatusOr<v1::MembersResponse> members = Ask();
    if (!members.ok() && !IsTransient(members.status())) return members.status();
    ChangeProgress progress = JudgeChange(request_, plan_, members.value_or(v1::MembersResponse()));
    if (progress.state == State::kUnknown) MoveOn();
    return progress;
  }

  // Makes the next look ask another node.
  void MoveOn() { moves_on_ = true; }

 private:
  absl::StatusOr<v1::MembersResponse> Ask() {
    if (client_ == nullptr) {
      SLIP_ASSIGN_OR_RETURN(client_, Client::Connect(nodes_, timeout_));
    } else if (moves_on_) {
      SLIP_RETURN_IF_ERROR(client_->MoveOn());
    }
    moves_on_ = false;
    return client_->Members();
  }

  const v1::ChangeMembersRequest& request_;
  const Plan& plan_;
  Nodes nodes_;
  absl::Duration timeout_;
  std::unique_ptr<Client> client_;  // Null until a node was reached.
  bool moves_on_ = false;
};

// Returns what has been reached, in words.
absl::StatusOr<std::string> AwaitChange(ChangeObserver observer, const Interrupt& interrupt,
                                        Session& session) {
  const absl::Duration deadline =
      node::SteadyNow() + (session.is_timeout_given ? session.timeout : absl::InfiniteDuration());
  Progress line(session.error, "copied");
  ChangeProgress last;
  absl::Duration moved_at = node::SteadyNow();
  std::string told;
  while (!interrupt.is_noted()) {
    SLIP_ASSIGN_OR_RETURN(const ChangeProgress progress, observer.Look());
    if (progress.state == State::kDone) return progress.text;
    if (progress.state == State::kUndone) return absl::AbortedError(progress.text);
    const absl::Duration now = node::SteadyNow();
    if (now >= deadline) {
      return absl::DeadlineExceededError(absl::StrCat("timed out after ",
                                                      DescribeDuration(session.timeout), ": ",
                                                      progress.text, "; ", kGoesOn));
    }
    if (std::exchange(last, progress) != progress) moved_at = now;
    if (now - moved_at >= kStandstill) {
      if (std::exchange(told, progress.text) != progress.text) {
        line.Say(absl::StrCat("slipctl: still waiting: ", progress.text));
      }
      observer.MoveOn();
      moved_at = now;
    }
    if (progress.key_count_total > 0) {
      line.Show({.key_count = progress.key_count, .key_count_total = progress.key_count_total});
    }
    absl::SleepFor(kPollPeriod);
  }
  line.Say(absl::StrCat("slipctl: interrupted; ", kGoesOn));
  session.out.flush();
  interrupt.Obey();
}

void PrintJson(const Plan& plan, const std::string& state, Session& session) {
  if (session.format != OutputFormat::kJson) return;
  Json json{{"state", state}};
  json.update(PlanJson(plan));
  session.out << Line(json);
}

// Shows `plan`, and returns OK if it is to be carried out.
absl::Status Propose(const Plan& plan, const std::string& text, Consent consent, Session& session) {
  // Standard output may be a file, and who is asked has to see the plan.
  if (consent == Consent::kAsked && CanAsk()) return Confirm(text + "\n", consent, session);
  if (session.format == OutputFormat::kTable) session.out << text << "\n" << std::flush;
  if (consent == Consent::kAsked) PrintJson(plan, "planned", session);
  return Confirm("", consent, session);
}

}  // namespace

absl::StatusOr<ExitCode> ChangeMembers(v1::ChangeMembersRequest request, Consent consent,
                                       Session& session) {
  const absl::Duration call_timeout = std::max(session.timeout, kCallTimeoutMin);
  SLIP_ASSIGN_OR_RETURN(const std::unique_ptr<Client> client,
                        Client::Connect(session.nodes, ConnectTimeout(session)));
  request.set_dry_run(true);
  SLIP_ASSIGN_OR_RETURN(Plan plan, client->ChangeMembers(request, call_timeout));
  const bool changes = ChangesAnything(plan);
  if (changes) {
    SLIP_RETURN_IF_ERROR(Propose(plan, PlanText(plan), consent, session));
  } else {
    session.error << "slipctl: the membership is already as requested; nothing has to change\n";
  }
  for (const Plan::Seat& seat : RemovedSeats(plan)) MoveRedisClientsAway(seat, *client, session);
  const Interrupt interrupt;
  if (changes) {
    request.set_dry_run(false);
    // The majority may be lost by now, but nobody has agreed to lose writes.
    if (request.has_remove()) request.mutable_remove()->set_force(plan.forced());
    SLIP_ASSIGN_OR_RETURN(plan, client->ChangeMembers(request, call_timeout));
  }
  const absl::StatusOr<std::string> reached =
      AwaitChange(ChangeObserver(&request, &plan, session), interrupt, session);
  if (absl::IsDeadlineExceeded(reached.status())) PrintJson(plan, "under way", session);
  SLIP_RETURN_IF_ERROR(reached.status());
  PrintJson(plan, "done", session);
  if (session.format == OutputFormat::kTable) session.out << *reached << "\n";
  return ExitCode::kOk;
}

absl::StatusOr<ExitCode> StartOver(Consent consent, Session& session) {
  if (session.nodes.endpoints.size() != 1)
    return UsageError("start-over is for one node: name it alone with --endpoint");
  SLIP_ASSIGN_OR_RETURN(const std::unique_ptr<Client> client,
                        Client::Connect(session.nodes, ConnectTimeout(session)));
  v1::ChangeMembersRequest request;
  request.mutable_start_over();
  request.set_dry_run(true);
  SLIP_ASSIGN_OR_RETURN(Plan plan, client->ChangeMembers(request, session.timeout));
  const std::string text =
      absl::StrCat("The node at ", client->endpoint(), " moves its ",
                   FormatCount(plan.key_count(), "key", "keys"),
                   " to the folder set-aside in its data directory.\nIt goes on as a new node, and "
                   "counts for no level until the members have filled it.\n");
  SLIP_RETURN_IF_ERROR(Propose(plan, text, consent, session));
  request.set_dry_run(false);
  SLIP_ASSIGN_OR_RETURN(plan, client->ChangeMembers(request, session.timeout));
  PrintJson(plan, "under way", session);
  if (session.format == OutputFormat::kTable)
    session.out << "it starts over; slipctl wait --converged on a member tells when it is back\n";
  return ExitCode::kOk;
}

}  // namespace slipstream::cli
