// The way of a call at level SERIAL: to the leader, and there through its waits. What makes that
// linearizable: docs/internals/leader.md.
//
// Both functions run `done` once: on any thread, where it must be short, and perhaps before they
// return. `service` must live until then.
#ifndef SLIPSTREAM_NODE_SERVICE_SERIAL_CALL_H_
#define SLIPSTREAM_NODE_SERVICE_SERIAL_CALL_H_

#include "absl/functional/any_invocable.h"
#include "node/messages/peer_messages.h"
#include "node/record/command.h"
#include "node/service/host.h"
#include "node/service/service.h"

namespace slipstream::node {

// Serves a client's `command`, which is checked. DEADLINE_EXCEEDED (OUTCOME_UNKNOWN) if it may have
// been carried out; after any other error it was not.
void ServeSerial(const Service& service, Command command, Done<CommandResult> done);

// Serves the commands that `caller` has forwarded. May wait for the disk to read. The response may
// leave at once.
void ServeForward(const Service& service, ForwardRequest request, const PeerCaller& caller,
                  absl::AnyInvocable<void(ForwardResponse)> done);

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_SERVICE_SERIAL_CALL_H_
