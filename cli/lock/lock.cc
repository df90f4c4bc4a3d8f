#include "cli/lock/lock.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "base/error_reason.h"
#include "base/status_macros.h"
#include "cli/lock/boot_clock.h"
#include "cli/lock/holder_name.h"
#include "cli/terminal/text.h"
#include "google/protobuf/util/time_util.h"
#include "gossip/marks/level.h"

namespace slipstream::cli {

Lock::Lock(std::string name, absl::Duration ttl, std::unique_ptr<Client> client)
    : name_(std::move(name)), ttl_(ttl), holder_(NewHolderName()), client_(std::move(client)) {}

absl::Status Lock::Take() {
  SLIP_RETURN_IF_ERROR(LeaveFailedNode());
  const absl::StatusOr<v1::GetResponse> found = client_->Get(name_);
  has_failed_ = !found.ok() && !absl::IsNotFound(found.status());
  if (has_failed_) return found.status();
  const std::string held = absl::StrCat("the lock ", Quote(name_), " is held by ");
  if (found.ok() && found->value() != holder_) {
    return absl::AbortedError(absl::StrCat(
        held, Quote(found->value()), found->expires_at_ms() == 0 ? ", with no time to live" : ""));
  }
  // If it is this contender's, by a grant whose outcome was not known, a renewal takes the place of
  // that grant: its version too lies between those of the holders before and after.
  const absl::StatusOr<v1::Version> version = PutIf(found.ok() ? IsOwn() : IsAbsent());
  if (absl::IsAborted(version.status())) return absl::AbortedError(held + "somebody else");
  SLIP_RETURN_IF_ERROR(version.status());
  fencing_token_ = version->hlc();
  return absl::OkStatus();
}

absl::Status Lock::Renew() { return PutIf(IsOwn()).status(); }

absl::Status Lock::Release() {
  v1::Operation remove;
  remove.set_kind(v1::OPERATION_KIND_DELETE);
  return WriteIf(IsOwn(), std::move(remove)).status();
}

v1::Precondition Lock::IsAbsent() const {
  v1::Precondition precondition;
  precondition.set_key(name_);
  precondition.set_present(false);
  return precondition;
}

v1::Precondition Lock::IsOwn() const {
  v1::Precondition precondition;
  precondition.set_key(name_);
  precondition.set_value(holder_);
  return precondition;
}

absl::StatusOr<v1::Version> Lock::PutIf(const v1::Precondition& precondition) {
  v1::Operation put;
  put.set_kind(v1::OPERATION_KIND_PUT);
  put.set_value(holder_);
  *put.mutable_ttl() =
      google::protobuf::util::TimeUtil::NanosecondsToDuration(absl::ToInt64Nanoseconds(ttl_));
  const absl::Duration sent_at = BootNow();
  absl::StatusOr<v1::Version> version = WriteIf(precondition, std::move(put));
  if (version.ok()) renewed_at_ = sent_at;
  if (version.ok() || base::ReasonOf(version.status()) == gossip::kReasonOutcomeUnknown) {
    may_be_held_ = true;
  }
  return version;
}

absl::StatusOr<v1::Version> Lock::WriteIf(const v1::Precondition& precondition,
                                          v1::Operation operation) {
  SLIP_RETURN_IF_ERROR(LeaveFailedNode());
  v1::TransactRequest request;
  *request.add_preconditions() = precondition;
  operation.set_key(name_);
  *request.add_operations() = std::move(operation);
  const absl::StatusOr<v1::TransactResponse> response = client_->Transact(request);
  has_failed_ = !response.ok() && !absl::IsAborted(response.status());
  SLIP_RETURN_IF_ERROR(response.status());
  if (response->versions_size() == 1) return response->versions(0);
  return absl::InternalError(
      absl::StrCat(client_->endpoint(), " answered one write with ", response->versions_size()));
}

absl::Status Lock::LeaveFailedNode() { return has_failed_ ? client_->MoveOn() : absl::OkStatus(); }

}  // namespace slipstream::cli
