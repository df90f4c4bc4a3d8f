// How far a change of members is, by what one node says of the members.
#ifndef SLIPSTREAM_CLI_REPORT_CHANGE_PROGRESS_H_
#define SLIPSTREAM_CLI_REPORT_CHANGE_PROGRESS_H_

#include <cstdint>
#include <string>

#include "cli/report/change_plan.h"
#include "slipstream/v1/admin.pb.h"

namespace slipstream::cli {

struct ChangeProgress {
  enum class State {
    kUnknown,   // The node is none of the new members, so another one has to be asked.
    kUnderWay,  // `text` says what is missing.
    kDone,
    kUndone,  // A later change has removed the member that is waited for.
  };

  State state = State::kUnknown;
  std::string text;
  // While a member fills: its keys, and those of the fullest other one. Else both are 0.
  uint64_t key_count = 0;
  uint64_t key_count_total = 0;

  friend bool operator==(const ChangeProgress&, const ChangeProgress&) = default;
};

// `plan` is the answer to `request`. An added member is done when it is ready in its final role, a
// replaced one when it is ready, and a removal when a majority of the voters is.
ChangeProgress JudgeChange(const v1::ChangeMembersRequest& request, const Plan& plan,
                           const v1::MembersResponse& members);

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_REPORT_CHANGE_PROGRESS_H_
