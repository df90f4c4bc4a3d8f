#include "node/redis/turn_memory.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/error_reason.h"
#include "base/status_macros.h"
#include "node/redis/commands/errors.h"

namespace slipstream::node::redis {
namespace {

constexpr size_t kUncountedReplyBytesMax = 64 << 10;
constexpr size_t kUncountedKeysMax = 256;
// A key's word, its place in the plan, and its copies in the queues.
constexpr size_t kBytesPerPlannedKey = 192;

}  // namespace

absl::Status TurnMemory::HoldKeys(size_t count) {
  if (count <= kUncountedKeysMax) return absl::OkStatus();
  key_bytes_ = count * kBytesPerPlannedKey;
  Charge();
  return refusal_;
}

absl::Status TurnMemory::HoldUpdate(size_t bytes) {
  update_bytes_ = bytes;
  Charge();
  return refusal_;
}

absl::Status TurnMemory::HoldReply(const Reply& reply) {
  SLIP_RETURN_IF_ERROR(CheckSize(reply));
  return Allows(reply.size()) ? absl::OkStatus() : refusal_;
}

bool TurnMemory::Allows(size_t reply_bytes) {
  if (reply_bytes > std::max(reply_bytes_, kUncountedReplyBytesMax)) {
    reply_bytes_ = reply_bytes;
    Charge();
  }
  return refusal_.ok();
}

void TurnMemory::EndCommand(size_t reply_bytes) {
  if (key_bytes_ + update_bytes_ + reply_bytes_ == 0) return;
  key_bytes_ = update_bytes_ = 0;
  reply_bytes_ = std::exchange(refusal_, {}).ok() ? std::min(reply_bytes_, reply_bytes) : 0;
  Charge();
}

void TurnMemory::Charge() {
  if (!refusal_.ok()) return;
  const size_t bytes = key_bytes_ + update_bytes_ + reply_bytes_;
  refusal_ = ticket_->HoldBytes(bytes);
  if (refusal_.ok() || bytes <= gate_.bytes_max()) return;
  refusal_ = base::WithReason(absl::ResourceExhaustedError(absl::StrCat(
                                  "the keys, the values and the reply of this command take over ",
                                  gate_.bytes_max(), " bytes; see --call-bytes-max")),
                              base::kReasonAnswerSize);
}

}  // namespace slipstream::node::redis
