#include "cli/report/change_progress.h"

#include <algorithm>
#include <optional>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "cli/report/connection_error.h"
#include "cli/report/epoch_report.h"
#include "cli/terminal/text.h"
#include "gossip/marks/level.h"

namespace slipstream::cli {
namespace {

using State = ChangeProgress::State;

// A node that was removed by force does not know it, and may go on with epochs of its own.
bool IsFromNewMember(const v1::MembersResponse& members, const Plan& plan) {
  if (members.members().empty() || members.epoch().role() == v1::MEMBER_ROLE_OUTSIDE) return false;
  return std::any_of(plan.after().begin(), plan.after().end(), [&members](const Plan::Seat& seat) {
    return seat.node_id() == members.members(0).node_id();
  });
}

// Returns the seat that is added or replaced.
std::optional<Plan::Seat> FindAwaited(const v1::ChangeMembersRequest& request, const Plan& plan) {
  if (request.has_remove()) return std::nullopt;
  const std::string& endpoint =
      request.has_add() ? request.add().endpoint() : request.replace().endpoint();
  // The members may know the node by another address; and the epoch may hold other changes too.
  const std::vector<Plan::Seat> changed = ChangedSeats(plan);
  if (changed.size() == 1) return changed.front();
  for (const Plan::Seat& seat : plan.after()) {
    if (seat.endpoint() == endpoint) return seat;
  }
  return std::nullopt;
}

ChangeProgress JudgeMajority(const Plan& plan, const v1::EpochStatus& epoch) {
  const std::string state = absl::StrCat("epoch ", epoch.number(), " has ", DescribeVoters(epoch));
  if (epoch.ready_voter_count() <
      gossip::MembersNeeded(gossip::Level::kQuorum, epoch.voter_count())) {
    return {.state = State::kUnderWay, .text = absl::StrCat(state, ", which is no majority")};
  }
  const std::string removed = NamesOf(RemovedSeats(plan));
  if (removed.empty()) return {.state = State::kDone, .text = state};
  return {.state = State::kDone,
          .text = absl::StrCat(state, "; ", removed,
                               plan.forced() ? " must stay switched off until emptied"
                                             : " may be switched off now")};
}

ChangeProgress JudgeUnready(const v1::Member& member, const v1::MembersResponse& members) {
  ChangeProgress progress{.state = State::kUnderWay, .text = NameOf(member)};
  if (!member.reachable()) {
    absl::StrAppend(&progress.text, " does not answer");
    if (!member.error().empty()) {
      absl::StrAppend(&progress.text, " (", ExplainConnectionFailure(member.error()), ")");
    }
    return progress;
  }
  const absl::string_view phase = DescribePhase(member.phase());
  absl::StrAppend(&progress.text, " ", phase.empty() ? "is not ready" : phase);
  progress.key_count = member.key_count();
  for (const v1::Member& other : members.members()) {
    if (other.role() == v1::MEMBER_ROLE_OUTSIDE) continue;
    progress.key_count_total = std::max(progress.key_count_total, other.key_count());
  }
  return progress;
}

}  // namespace

ChangeProgress JudgeChange(const v1::ChangeMembersRequest& request, const Plan& plan,
                           const v1::MembersResponse& members) {
  const v1::EpochStatus& epoch = members.epoch();
  if (!IsFromNewMember(members, plan)) {
    return {.state = State::kUnknown, .text = "no member has answered"};
  }
  // A node alone founds no epoch for a change that changes nothing.
  if (epoch.number() == 0 && plan.after_size() == 1 && !ChangesAnything(plan)) {
    return {.state = State::kDone,
            .text = absl::StrCat(NameOf(members.members(0)), " is the only member")};
  }
  if (epoch.number() < plan.epoch()) {
    return {.state = State::kUnderWay,
            .text = absl::StrCat(NameOf(members.members(0)), " has not entered epoch ",
                                 plan.epoch(), " yet")};
  }
  const std::optional<Plan::Seat> seat = FindAwaited(request, plan);
  if (!seat.has_value()) return JudgeMajority(plan, epoch);
  const std::string name = Escape(seat->name());
  const auto member = std::find_if(
      members.members().begin(), members.members().end(), [&seat](const v1::Member& one) {
        return one.member_name() == seat->name() && one.role() != v1::MEMBER_ROLE_OUTSIDE;
      });
  if (member == members.members().end()) {
    return {.state = State::kUndone,
            .text = absl::StrCat(name, " was removed meanwhile: it is no member of epoch ",
                                 epoch.number())};
  }
  if (member->phase() != v1::MEMBER_PHASE_READY) return JudgeUnready(*member, members);
  if (request.has_add() && member->role() == v1::MEMBER_ROLE_JOINING) {
    return {.state = State::kUnderWay,
            .text = absl::StrCat(name, " is ready, and waits for the epoch that makes it a voter")};
  }
  return {.state = State::kDone,
          .text = absl::StrCat("epoch ", epoch.number(), " has ", DescribeVoters(epoch), "; ", name,
                               " is ready as a ", RoleName(FinalRole(*seat)))};
}

}  // namespace slipstream::cli
