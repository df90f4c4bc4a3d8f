// How a call to a node has failed, in words.
#ifndef SLIPSTREAM_CLI_CLIENT_CALL_ERROR_H_
#define SLIPSTREAM_CLI_CLIENT_CALL_ERROR_H_

#include <grpcpp/grpcpp.h>

#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"

namespace slipstream::cli {

// Whether a call that got no answer may have changed something.
enum class Effect {
  kNone,
  kWrite,
  kWriteAtLevel,  // With --level, or an increment: what leaves it in doubt is OUTCOME_UNKNOWN.
  // A node may refuse these two without a reason, so the message of their errors is kept.
  kPlanOfMembers,  // It changes nothing.
  kChangeOfMembers,
};

inline bool IsHarmless(Effect effect) {
  return effect == Effect::kNone || effect == Effect::kPlanOfMembers;
}

struct CallOptions {
  absl::string_view endpoint;
  absl::Duration timeout;
  Effect effect = Effect::kNone;
};

absl::Status NoAnswerError(const CallOptions& call);

// Returns UNIMPLEMENTED, for what does not know a call or shows a version before 0.6.0.
absl::Status TooOldError(absl::string_view endpoint);

// Returns the error of a call on a connection that stood when the call began.
absl::Status ErrorOf(const grpc::Status& status, const grpc::ClientContext& context,
                     const CallOptions& call);

// Returns the token that came with a NOT_FOUND of ErrorOf; empty if none did.
std::string TokenOf(const absl::Status& status);

// Returns whether a node had made the write when it failed so.
bool WasWritten(const absl::Status& status);

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_CLIENT_CALL_ERROR_H_
