// delete of a range: many keys at once, after a question.
#ifndef SLIPSTREAM_CLI_DELETE_RANGE_H_
#define SLIPSTREAM_CLI_DELETE_RANGE_H_

#include "absl/status/statusor.h"
#include "cli/client/consistency.h"
#include "cli/terminal/exit_code.h"
#include "cli/terminal/question.h"
#include "cli/terminal/session.h"
#include "slipstream/v1/kv.pb.h"

namespace slipstream::cli {

struct DeleteScope {
  v1::KeyRange range;  // With a condition.
  bool covers_sessions = false;
};

// Deletes the keys of `scope`, and prints how many they were. An error in
// the middle says how many are gone.
absl::StatusOr<ExitCode> DeleteRange(const DeleteScope& scope, const Consistency& consistency,
                                     Consent consent, Session& session);

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_DELETE_RANGE_H_
