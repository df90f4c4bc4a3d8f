#include "cli/client/completeness.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/error_reason.h"
#include "cli/terminal/text.h"

namespace slipstream::cli {
namespace {

// Each such failure puts at least one key into quarantine, but a disk that fails now and then lets
// the keys come back.
constexpr size_t kDamageFailuresMax = 10'000;

// A node that is catching up may lack most keys, where damage costs only a few.
int BadnessOf(const v1::Incomplete& incomplete) {
  if (incomplete.cause() == v1::Incomplete::CAUSE_CATCHING_UP) return 3;
  return incomplete.keys_missing() ? 2 : 1;
}

}  // namespace

absl::Status Completeness::Admit(const std::string& endpoint, const v1::Incomplete& told) {
  const auto failure = failures_.find(endpoint);
  const v1::Incomplete& incomplete =
      failure == failures_.end() || told.keys_missing() ? told : failure->second;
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

bool Completeness::Retries(const std::string& endpoint, const absl::Status& failure,
                           absl::FunctionRef<absl::Status()> move_on) {
  if (base::ReasonOf(failure) == base::kReasonRecordDamaged) {
    if (++failure_count_ > kDamageFailuresMax) return false;
    v1::Incomplete& damage = failures_[endpoint];
    damage.set_cause(v1::Incomplete::CAUSE_DAMAGE);
    damage.set_keys_missing(true);
    damage.set_message(std::string(failure.message()));
    if (Admit(endpoint, damage).ok()) return true;
  }
  return std::exchange(wants_another_, false) && move_on().ok();
}

absl::Status Completeness::Check() const {
  if (!used_.keys_missing()) return absl::OkStatus();
  return base::WithReason(absl::DataLossError(Describe()), base::kReasonRecordDamaged);
}

absl::Status Completeness::Conclude(node::IfBehind if_behind, std::ostream& error) const {
  if (used_.keys_missing() && if_behind == node::IfBehind::kRefuse) {
    return base::WithReason(
        absl::DataLossError(absl::StrCat(Describe(),
                                         "\nName another member with --endpoint, or "
                                         "accept the result with --allow-behind")),
        base::kReasonRecordDamaged);
  }
  if (!used_at_.empty()) error << "slipctl: warning: " << Describe() << "\n";
  return absl::OkStatus();
}

std::string Completeness::Describe() const {
  return absl::StrCat(used_.keys_missing() ? "keys are missing; " : "writes may be missing; ",
                      used_at_, " says: ", Escape(used_.message()));
}

}  // namespace slipstream::cli
