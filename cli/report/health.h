// Health: what a node's answers mean for whoever looks after it, in words.
#ifndef SLIPSTREAM_CLI_REPORT_HEALTH_H_
#define SLIPSTREAM_CLI_REPORT_HEALTH_H_

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "slipstream/v1/admin.pb.h"

namespace slipstream::cli {

struct NodeAnswers {
  v1::StatusResponse status;
  v1::MembersResponse members;    // Empty, as the next, if it did not come in time.
  v1::RootResponse roots;         // The last answer,
  v1::RootResponse roots_before;  // and the one before it, if it was asked twice.
  absl::StatusOr<v1::ListEdgesResponse> fleet = v1::ListEdgesResponse();
  std::map<std::string, uint64_t> replaced_counts = {};  // As in Offers.
  absl::StatusOr<v1::ListRolloutsResponse> rollouts = v1::ListRolloutsResponse();
};

struct Health {
  // Who is up and whether they agree: "all 3 members are up and agree on root 4f2a9c01… (7 keys)".
  std::string summary;
  // What is to be done, each with its cause; empty if all is well.
  std::vector<std::string> tasks;
  // What is out of the ordinary, but asks nothing of anybody.
  std::vector<std::string> remarks = {};
};

// Knows of other members what the node that answered knows of them.
Health Examine(NodeAnswers answers);

// Returns `roots` without the nodes whose silence is no fault: non-voters, and what is no member.
v1::RootResponse WithoutExcused(v1::RootResponse roots, const v1::MembersResponse& members);

// Returns who `newcomer` is, and what to do about it.
std::string DescribeNewcomer(const v1::Newcomer& newcomer, const v1::EpochStatus& epoch);

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_REPORT_HEALTH_H_
