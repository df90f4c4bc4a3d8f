// TurnMemory: charges what a turn reads and replies to --call-bytes-max, before it grows.
#ifndef SLIPSTREAM_NODE_REDIS_TURN_MEMORY_H_
#define SLIPSTREAM_NODE_REDIS_TURN_MEMORY_H_

#include <cstddef>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "node/redis/format/resp.h"
#include "node/threads/call_gate.h"

namespace slipstream::node::redis {

// Not thread-safe; owned by a Turn.
class TurnMemory final : public ReplyRoom {
 public:
  explicit TurnMemory(CallGate* gate) : gate_(*gate), ticket_(gate->Enter()) {}

  // Why the node takes no commands now, if so. Errors as CallGate::Enter. The other methods are for
  // a turn that was admitted.
  const absl::Status& admission() const { return ticket_.status(); }

  // Errors as Ticket::HoldBytes, and ANSWER_SIZE if trying again cannot help. After an error, all
  // fail until the command ends.
  absl::Status HoldKeys(size_t count);
  absl::Status HoldUpdate(size_t bytes);
  absl::Status HoldReply(const Reply& reply);
  bool Allows(size_t reply_bytes) override;

  // `reply_bytes` are those of the reply that the command has left.
  void EndCommand(size_t reply_bytes);

 private:
  void Charge();

  const CallGate& gate_;
  absl::StatusOr<CallGate::Ticket> ticket_;
  absl::Status refusal_;
  size_t key_bytes_ = 0;
  size_t update_bytes_ = 0;
  size_t reply_bytes_ = 0;  // Of the largest reply, as a turn ends with one that is large.
};

}  // namespace slipstream::node::redis

#endif  // SLIPSTREAM_NODE_REDIS_TURN_MEMORY_H_
