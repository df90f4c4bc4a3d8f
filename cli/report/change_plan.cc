#include "cli/report/change_plan.h"

#include <algorithm>
#include <cstddef>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "cli/report/epoch_report.h"
#include "cli/terminal/table.h"
#include "cli/terminal/text.h"
#include "google/protobuf/repeated_ptr_field.h"
#include "gossip/marks/level.h"

namespace slipstream::cli {
namespace {

using Seat = Plan::Seat;
using Seats = google::protobuf::RepeatedPtrField<Seat>;

// Returns the seat of `seats` that is `seat`, in whatever role; null if there is none.
const Seat* FindSame(const Seat& seat, const Seats& seats) {
  for (const Seat& other : seats) {
    if (other.name() == seat.name() && other.endpoint() == seat.endpoint() &&
        other.node_id() == seat.node_id()) {
      return &other;
    }
  }
  return nullptr;
}

// Returns the seats that are not there before the change, or at another address or directory.
std::vector<Seat> ArrivingSeats(const Plan& plan) {
  std::vector<Seat> seats;
  for (const Seat& seat : plan.after()) {
    if (FindSame(seat, plan.before()) == nullptr) seats.push_back(seat);
  }
  return seats;
}

struct Voters {
  size_t count = 0;
  std::vector<Seat> unready;
};

Voters VotersBefore(const Plan& plan) {
  Voters voters;
  for (const Seat& seat : plan.before()) {
    if (seat.role() != v1::MEMBER_ROLE_VOTER) continue;
    ++voters.count;
    if (!seat.ready()) voters.unready.push_back(seat);
  }
  return voters;
}

// The change is over when those who arrive or join are ready. The others stay as they are.
Voters VotersAfter(const Plan& plan) {
  Voters voters;
  for (const Seat& seat : plan.after()) {
    if (FinalRole(seat) != v1::MEMBER_ROLE_VOTER) continue;
    ++voters.count;
    const Seat* const earlier = FindSame(seat, plan.before());
    if (earlier != nullptr && !earlier->ready() && seat.role() == v1::MEMBER_ROLE_VOTER) {
      voters.unready.push_back(seat);
    }
  }
  return voters;
}

// Returns how many voters a quorum can do without.
size_t SpareCount(const Voters& voters) {
  if (voters.count == 0) return 0;
  return voters.count - gossip::MembersNeeded(gossip::Level::kQuorum, voters.count);
}

std::string DescribeFailures(size_t count) {
  return count == 0 ? "no failure" : FormatCount(count, "failure", "failures");
}

// "5 voters; a quorum survives 2 failures, and 1 failure while n3 is not ready."
std::string DescribeSurvival(const Voters& voters) {
  const size_t spare_count = SpareCount(voters);
  const std::string text = absl::StrCat(FormatCount(voters.count, "voter", "voters"),
                                        "; a quorum survives ", DescribeFailures(spare_count));
  const size_t unready_count = voters.unready.size();
  if (unready_count == 0) return absl::StrCat(text, ".");
  return absl::StrCat(
      text, ", but ",
      unready_count > spare_count ? "there is none" : DescribeFailures(spare_count - unready_count),
      " while ", NamesOf(voters.unready), unready_count == 1 ? " is" : " are", " not ready.");
}

std::string SeatsTable(const Plan& plan) {
  Table table({{"NAME"}, {"ENDPOINT"}, {"BEFORE"}, {"AFTER"}});
  for (const Seat& seat : plan.before()) {
    const Seat* const later = FindSame(seat, plan.after());
    table.AddRow({Escape(seat.name()), Escape(seat.endpoint()),
                  absl::StrCat(RoleName(seat.role()), seat.ready() ? "" : ", not ready"),
                  later == nullptr ? "-" : RoleName(FinalRole(*later))});
  }
  for (const Seat& seat : ArrivingSeats(plan)) {
    table.AddRow({Escape(seat.name()), Escape(seat.endpoint()), "-", RoleName(FinalRole(seat))});
  }
  return table.Render();
}

std::string DescribeCopies(const Plan& plan) {
  std::string text;
  for (const Seat& seat : ArrivingSeats(plan)) {
    const auto has_directory = [&seat](const Seat& old) { return old.node_id() == seat.node_id(); };
    if (std::any_of(plan.before().begin(), plan.before().end(), has_directory)) continue;
    const bool joins = seat.role() == v1::MEMBER_ROLE_JOINING;
    text += Wrap(absl::StrCat(
        Escape(seat.name()), " copies ", FormatCount(plan.key_count(), "key", "keys"), " (about ",
        FormatBytes(plan.data_bytes()), ")", joins ? ", and then becomes a voter." : "."));
    if (plan.endangered_key_count() == 0) continue;
    text += Wrap(absl::StrCat(
        "It has ", FormatCount(plan.endangered_key_count(), "key", "keys"),
        " already, and may discard old ones that the cluster does not have. To keep those, save "
        "them with slipctl export --allow-behind first."));
  }
  return text.empty() ? "No keys move.\n" : text;
}

std::string DescribeForce(const Plan& plan) {
  std::string removed = NamesOf(RemovedSeats(plan));
  if (removed.empty()) removed = "the node that was removed before";
  return Wrap(absl::StrCat(
      "This is forced, as no majority is left. Writes that have reached none but ", removed,
      " are lost, also those that were acknowledged at level quorum. Keep ", removed,
      " switched off: a removed node serves on until it reaches a survivor."));
}

// Of those who are removed while they are away.
std::string DescribeLeftBehind(const Plan& plan) {
  std::vector<Seat> away = RemovedSeats(plan);
  std::erase_if(away, [](const Seat& seat) { return seat.ready(); });
  if (away.empty()) return "";
  return "\n" + Wrap(absl::StrCat(
                    "Writes that have reached none but ", NamesOf(away),
                    " are left behind, even if they were acknowledged at level one. If clients "
                    "may have written there, bring it back first."));
}

Json SeatsJson(const Seats& seats) {
  Json json = Json::array();
  for (const Seat& seat : seats) {
    Json one;
    one["name"] = seat.name();
    one["endpoint"] = seat.endpoint();
    one["node_id"] = FormatId(seat.node_id());
    one["role"] = RoleName(seat.role());
    one["ready"] = seat.ready();
    json.push_back(one);
  }
  return json;
}

}  // namespace

bool ChangesAnything(const Plan& plan) {
  return plan.forced() || !ChangedSeats(plan).empty() || !RemovedSeats(plan).empty();
}

v1::MemberRole FinalRole(const Seat& seat) {
  return seat.role() == v1::MEMBER_ROLE_JOINING ? v1::MEMBER_ROLE_VOTER : seat.role();
}

std::vector<Seat> ChangedSeats(const Plan& plan) {
  std::vector<Seat> seats;
  for (const Seat& seat : plan.after()) {
    const Seat* const earlier = FindSame(seat, plan.before());
    if (earlier == nullptr || earlier->role() != seat.role()) seats.push_back(seat);
  }
  return seats;
}

std::vector<Seat> RemovedSeats(const Plan& plan) {
  std::vector<Seat> seats;
  for (const Seat& seat : plan.before()) {
    const auto has_name = [&seat](const Seat& later) { return later.name() == seat.name(); };
    if (std::none_of(plan.after().begin(), plan.after().end(), has_name)) seats.push_back(seat);
  }
  return seats;
}

std::string NamesOf(const std::vector<Seat>& seats) {
  return absl::StrJoin(seats, ", ",
                       [](std::string* out, const Seat& seat) { *out += Escape(seat.name()); });
}

std::string PlanText(const Plan& plan) {
  const Voters after = VotersAfter(plan);
  std::string text = absl::StrCat(SeatsTable(plan), "\n", DescribeCopies(plan),
                                  Wrap(DescribeSurvival(VotersBefore(plan)), "Before: "),
                                  Wrap(DescribeSurvival(after), "After:  "));
  if (after.count > 0 && after.count % 2 == 0) {
    absl::StrAppend(&text, "An even number of voters: ", after.count,
                    " survive no more failures than ", after.count - 1, ".\n");
  }
  absl::StrAppend(&text, plan.forced() ? "\n" + DescribeForce(plan) : DescribeLeftBehind(plan));
  return text;
}

Json PlanJson(const Plan& plan) {
  Json json;
  json["changes"] = ChangesAnything(plan);
  json["epoch"] = plan.epoch();
  json["forced"] = plan.forced();
  json["keys"] = plan.key_count();
  json["bytes"] = plan.data_bytes();
  json["failures_survived_before"] = SpareCount(VotersBefore(plan));
  json["failures_survived_after"] = SpareCount(VotersAfter(plan));
  json["before"] = SeatsJson(plan.before());
  json["after"] = SeatsJson(plan.after());
  return json;
}

}  // namespace slipstream::cli
