#include "cli/fetch/completeness.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/error_reason.h"
#include "cli/client/behind.h"
#include "cli/terminal/text.h"

namespace slipstream::cli {
namespace {

// A node that is catching up may lack most keys, where damage costs only a few.
int BadnessOf(const v1::Incomplete& incomplete) {
  if (incomplete.cause() == v1::Incomplete::CAUSE_CATCHING_UP) return 3;
  return incomplete.keys_missing() ? 2 : 1;
}

}  // namespace

absl::Status Completeness::Admit(const std::string& endpoint, const v1::Incomplete& incomplete) {
  if (incomplete.cause() == v1::Incomplete::CAUSE_UNSPECIFIED) return absl::OkStatus();
  const int badness = BadnessOf(incomplete);
  const bool is_new = refused_.insert_or_assign(endpoint, badness).second;
  const bool has_better =
      std::any_of(refused_.begin(), refused_.end(),
                  [badness](const auto& each) { return each.second < badness; });
  // The better endpoint may have gone meanwhile.
  wants_another_ = is_new || (has_better && pass_count_++ < refused_.size());
  if (wants_another_) {
    return absl::UnavailableError(absl::StrCat(endpoint, " says: ", Escape(incomplete.message())));
  }
  Use(endpoint, incomplete);
  return absl::OkStatus();
}

void Completeness::Use(const std::string& endpoint, const v1::Incomplete& incomplete) {
  if (used_.keys_missing() || incomplete.cause() == v1::Incomplete::CAUSE_UNSPECIFIED) return;
  used_ = incomplete;
  used_at_ = endpoint;
}

bool Completeness::MovesOn(absl::FunctionRef<absl::Status()> move_on) {
  return std::exchange(wants_another_, false) && move_on().ok();
}

absl::Status Completeness::Check() const {
  if (!used_.keys_missing()) return absl::OkStatus();
  return base::WithReason(absl::DataLossError(DescribeLack(used_at_, used_)),
                          base::kReasonRecordDamaged);
}

absl::Status Completeness::Conclude(node::IfBehind if_behind, std::ostream& error) const {
  if (used_.keys_missing() && if_behind == node::IfBehind::kRefuse)
    return WithAllowBehindHint(Check());
  if (!used_at_.empty()) error << "slipctl: warning: " << DescribeLack(used_at_, used_) << "\n";
  return absl::OkStatus();
}

}  // namespace slipstream::cli
