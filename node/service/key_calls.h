// The calls with one answer that read or write keys by name, from the wait for the token to the
// moment at which the answer may leave.
//
// Each takes the call's Consistency, whose level and token are set, and runs `done` once: on any
// thread, where it must be short, and perhaps before it returns. The Consistency and the bytes that
// the arguments refer to must live until then. Only those that may have one key take the level
// SERIAL. Errors: docs/errors.md.
#ifndef SLIPSTREAM_NODE_SERVICE_KEY_CALLS_H_
#define SLIPSTREAM_NODE_SERVICE_KEY_CALLS_H_

#include <vector>

#include "absl/container/inlined_vector.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "base/version.h"
#include "node/record/command.h"
#include "node/service/consistency.h"
#include "node/service/host.h"
#include "node/service/operation.h"
#include "storage/engine_results.h"
#include "storage/precondition.h"

namespace slipstream::node {

// One for each write, in their order.
using Versions = absl::InlinedVector<base::Version, 1>;

// A durable value in memory is answered at once, without an allocation beside the value's.
void ServeGet(Consistency& consistency, absl::string_view key, Done<storage::ReadResult> done);
// Reads as many of `keys`, from the front, as an answer holds.
void ServeMultiGet(Consistency& consistency, std::vector<absl::string_view> keys,
                   Done<std::vector<storage::ReadResult>> done);

// A put or a delete.
void ServeWrite(Consistency& consistency, Operation operation, Done<Versions> done);
// The next two write all of `operations` or none.
void ServeBatch(Consistency& consistency, std::vector<Operation> operations, Done<Versions> done);
void ServeTransact(Consistency& consistency, std::vector<storage::Precondition> preconditions,
                   std::vector<Operation> operations, Done<Versions> done);

// An increment or a touch; at level SERIAL, any command. The result of an increment has the sum.
void ServeCommand(Consistency& consistency, Command command, Done<CommandResult> done);

// Waits until the token and `version`, which may be zero, have reached the level.
void ServeWait(Consistency& consistency, const base::Version& version, Then done);

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_SERVICE_KEY_CALLS_H_
