// The plan of a change of members: what moves, and which failures the cluster survives before and
// after it.
#ifndef SLIPSTREAM_CLI_REPORT_CHANGE_PLAN_H_
#define SLIPSTREAM_CLI_REPORT_CHANGE_PLAN_H_

#include <string>
#include <vector>

#include "cli/terminal/json.h"
#include "slipstream/v1/admin.pb.h"

namespace slipstream::cli {

using Plan = v1::ChangeMembersResponse;

bool ChangesAnything(const Plan& plan);

// Returns the role in which `seat` ends: one that is joining becomes a voter by itself.
v1::MemberRole FinalRole(const Plan::Seat& seat);

// Returns the seats that are new, or get another address, directory or role.
std::vector<Plan::Seat> ChangedSeats(const Plan& plan);
// Returns the seats whose names are gone after it.
std::vector<Plan::Seat> RemovedSeats(const Plan& plan);
// Returns "n2, n3", fit for a terminal.
std::string NamesOf(const std::vector<Plan::Seat>& seats);

// A line for each member, and what follows from the change, in sentences.
std::string PlanText(const Plan& plan);
Json PlanJson(const Plan& plan);

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_REPORT_CHANGE_PLAN_H_
