#include "cli/diff/key_merge.h"

#include "base/status_macros.h"

namespace slipstream::cli {

absl::Status KeyMerge::Add(ListedKey of_a) {
  SLIP_RETURN_IF_ERROR(PassUntil(of_a.key_id));
  ++key_count_;
  Difference both{.key_id = of_a.key_id, .key = std::move(of_a.key), .a = std::move(of_a.state)};
  if (of_b_.has_value() && of_b_->key_id == both.key_id) {
    both.b = std::move(of_b_->state);
    of_b_.reset();
  }
  return both.a == both.b ? absl::OkStatus() : take_(std::move(both));
}

absl::Status KeyMerge::PassUntil(const std::optional<base::KeyId>& end) {
  while (true) {
    if (!of_b_.has_value()) {
      SLIP_ASSIGN_OR_RETURN(of_b_, next_of_b_());
    }
    if (!of_b_.has_value() || (end.has_value() && of_b_->key_id >= *end)) return absl::OkStatus();
    ++key_count_;
    ListedKey listed = *std::exchange(of_b_, std::nullopt);
    SLIP_RETURN_IF_ERROR(take_(
        {.key_id = listed.key_id, .key = std::move(listed.key), .b = std::move(listed.state)}));
  }
}

}  // namespace slipstream::cli
