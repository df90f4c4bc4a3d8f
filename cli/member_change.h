// One change of the members: its plan, the question, the change, and the wait for its end.
#ifndef SLIPSTREAM_CLI_MEMBER_CHANGE_H_
#define SLIPSTREAM_CLI_MEMBER_CHANGE_H_

#include "absl/status/statusor.h"
#include "cli/terminal/exit_code.h"
#include "cli/terminal/question.h"
#include "cli/terminal/session.h"
#include "slipstream/v1/admin.pb.h"

namespace slipstream::cli {

// Shows the plan of `request`, carries it out, and waits until it is complete. If somebody has to
// be asked and nobody can be, the plan is followed by an error of usage. The wait has no bound but
// a timeout that was given; SIGINT and SIGTERM end it, and the process.
absl::StatusOr<ExitCode> ChangeMembers(v1::ChangeMembersRequest request, Consent consent,
                                       Session& session);

// Has the one node of `session` set its data aside, after a question as that of ChangeMembers.
absl::StatusOr<ExitCode> StartOver(Consent consent, Session& session);

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_MEMBER_CHANGE_H_
