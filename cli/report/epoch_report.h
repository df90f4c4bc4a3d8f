// What a node says of the epoch and of collection, in words and as JSON.
#ifndef SLIPSTREAM_CLI_REPORT_EPOCH_REPORT_H_
#define SLIPSTREAM_CLI_REPORT_EPOCH_REPORT_H_

#include <string>

#include "absl/strings/string_view.h"
#include "cli/terminal/json.h"
#include "slipstream/v1/admin.pb.h"

namespace slipstream::cli {

// These return the word of tables and of JSON: "non-voter", "ready". Empty for one that is not
// given, or of a later version.
std::string RoleName(v1::MemberRole role);
std::string PhaseName(v1::MemberPhase phase);

// Returns the name by which commands know `member`, fit for a terminal; without one, its address.
std::string NameOf(const v1::Member& member);

// Returns what a member in `phase` is doing, to follow its name. Empty if it is ready, or if that
// is not known.
absl::string_view DescribePhase(v1::MemberPhase phase);

// Returns "3 voters", or "3 voters, 2 of them ready".
std::string DescribeVoters(const v1::EpochStatus& epoch);
// Returns "7, with 3 voters; this node: voter, ready".
std::string DescribeEpoch(const v1::EpochStatus& epoch);

// Returns "1,204 deleted keys wait for n3, last seen 3 h ago". `collection` must have a holder.
std::string DescribeHolders(const v1::CollectionStatus& collection);
// Returns where the floor is, and what waits for it.
std::string DescribeFloor(const v1::CollectionStatus& collection);

// All fields, under the names that they have in admin.proto; "leader" only if there is one.
Json EpochJson(const v1::EpochStatus& epoch);
Json ConditionsJson(const v1::Conditions& conditions);
Json CollectionJson(const v1::CollectionStatus& collection);

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_REPORT_EPOCH_REPORT_H_
