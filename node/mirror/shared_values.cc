#include "node/mirror/shared_values.h"

#include <algorithm>
#include <cstddef>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "base/error_reason.h"

namespace slipstream::node {

SharedValues::SharedValues(Use use, MirrorState* state, const MirrorSides& sides,
                           const Fence* fence)
    : use_(use),
      batch_keys_max_(state->options.batch_keys_max),
      sides_(sides),
      notes_(state, fence),
      check_(state, sides, /*memory=*/nullptr) {}

void SharedValues::Step(std::function<void(std::vector<std::string>)> then) {
  then_ = std::move(then);
  if (waiting_.empty()) {
    return check_.Step([this](const ValueCheck::Findings& findings) {
      for (const ValueCheck::Values values : findings.shared) {
        for (const ValueCheck::Value& each : values) waiting_.push_back(&each);
      }
      EndStep();
    });
  }
  std::vector<std::string> keys(std::min(waiting_.size(), batch_keys_max_));
  for (size_t index = 0; index < keys.size(); ++index) keys[index] = waiting_[index]->key;
  notes_.Read(keys, sides_, std::bind_front(&SharedValues::TakeNotes, this));
}

void SharedValues::TakeNotes(const std::vector<Note>& notes) {
  MirrorSide::Batch batch;
  std::vector<std::string> fetched;
  for (const Note& note : notes) {
    const ValueCheck::Value& value = *waiting_.front();
    waiting_.pop_front();
    const std::string fingerprint =
        notes_.FingerprintOf(value.digest.value_or(base::ValueDigest()), value.expires_at_ms);
    if (use_ == Use::kFindFetched && note.origin == Note::Origin::kFetched)
      fetched.push_back(value.key);
    if (use_ == Use::kNote && note.fingerprint != fingerprint)
      batch.writes.push_back(notes_.WriteOf(value.key, {.fingerprint = fingerprint}));
  }
  if (batch.writes.empty()) return EndStep(std::move(fetched));
  const auto take = [this](const absl::StatusOr<MirrorSide::Written>& written) {
    // A full disk must reach its stop, or nobody could resume it. A missing note costs a question.
    const bool goes_on = written.ok() || base::ReasonOf(written.status()) == base::kReasonDiskFull;
    goes_on ? EndStep() : sides_.callbacks.End(written.status());
  };
  sides_.edge.Write(std::move(batch), sides_.callbacks.OnOutcome(take));
}

void SharedValues::EndStep(std::vector<std::string> fetched) {
  std::exchange(then_, nullptr)(std::move(fetched));
}

}  // namespace slipstream::node
