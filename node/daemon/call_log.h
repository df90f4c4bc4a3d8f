// The lines of the log that tell of clients' calls: docs/log.md.
#ifndef SLIPSTREAM_NODE_DAEMON_CALL_LOG_H_
#define SLIPSTREAM_NODE_DAEMON_CALL_LOG_H_

#include "node/calls/served_call.h"
#include "node/daemon/log.h"

namespace slipstream::node {

// Logs what `records` has gathered since the last time. Thread-safe.
void LogCalls(CallRecords& records, Log& log);

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_DAEMON_CALL_LOG_H_
