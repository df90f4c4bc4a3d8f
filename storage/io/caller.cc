#include "storage/io/caller.h"

#include <utility>

#include "absl/strings/string_view.h"

namespace slipstream::storage {
namespace {

constexpr absl::string_view kCallerGone =
    "nothing was written, as the client has hung up and may have given up; send the request again, "
    "and keep the connection open until the answer has come";

thread_local const Caller* present_caller = nullptr;

}  // namespace

OnBehalfOf::OnBehalfOf(const Caller* caller) : outer_(std::exchange(present_caller, caller)) {}

OnBehalfOf::~OnBehalfOf() { present_caller = outer_; }

absl::Status OnBehalfOf::CheckCaller() {
  const bool is_gone = present_caller != nullptr && present_caller->is_gone();
  return is_gone ? CallerGoneError() : absl::OkStatus();
}

absl::Status CallerGoneError() { return absl::CancelledError(kCallerGone); }

bool IsCallerGone(const absl::Status& status) {
  return absl::IsCancelled(status) && status.message() == kCallerGone;
}

}  // namespace slipstream::storage
