// Order: a change of members that an operator asks for, and the plan that follows from it.

#ifndef SLIPSTREAM_GOSSIP_MEMBERS_ORDER_H_
#define SLIPSTREAM_GOSSIP_MEMBERS_ORDER_H_

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "gossip/members/epoch.h"
#include "gossip/members/steward.h"
#include "gossip/node_summary.h"

namespace slipstream::gossip {

struct Order {
  // kStartOver applies to the node that receives the order, and needs no plan.
  enum class Kind { kAdd, kRemove, kReplace, kStartOver };
  Kind kind = Kind::kAdd;
  std::vector<std::string> members =
      {};                     // To be removed, or one to be replaced: names or addresses.
  std::string endpoint = {};  // The address of the new or replacing node.
  bool wants_no_vote = false;
  bool may_force = false;
};

struct ChangePlan {
  Epoch before;
  Epoch after;                        // Equals `before` if there is nothing to do.
  std::set<NodeId> ready;             // The members that are ready now.
  uint64_t endangered_key_count = 0;  // As in ChangeMembersResponse.
};

// Why an order has failed, where nothing says it better; reasons as those of base/error_reason.h.
inline constexpr absl::string_view kReasonMemberUnknown = "MEMBER_UNKNOWN";
inline constexpr absl::string_view kReasonChangeRefused = "CHANGE_REFUSED";
inline constexpr absl::string_view kReasonChangePending = "CHANGE_PENDING";

// `cluster_id` is for a forced epoch, or the first one of a node that is alone. NOT_FOUND for a
// name that no member has; UNAVAILABLE if a node that is needed does not answer;
// FAILED_PRECONDITION as those of change.h.
absl::StatusOr<ChangePlan> Plan(const Order& order, const Outlook& outlook, uint64_t cluster_id);

// Whether `epoch` has what `plan` was for, whatever else has changed.
bool HasTakenEffect(const ChangePlan& plan, const Epoch& epoch);

}  // namespace slipstream::gossip

#endif  // SLIPSTREAM_GOSSIP_MEMBERS_ORDER_H_
