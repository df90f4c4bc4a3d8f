#include "node/service/field_error.h"

#include "absl/strings/str_cat.h"
#include "base/error_reason.h"

namespace slipstream::node {
namespace {

absl::Status Invalid(absl::string_view message) {
  return base::WithReason(absl::InvalidArgumentError(message), base::kReasonMessageInvalid);
}

}  // namespace

absl::Status InvalidField(absl::string_view field, absl::string_view what) {
  return Invalid(absl::StrCat(field, ": ", what));
}

absl::Status InField(absl::string_view field, const absl::Status& status) {
  return Invalid(absl::StrCat(field, ".", status.message()));
}

absl::Status InElement(absl::string_view field, size_t index, const absl::Status& status) {
  return Invalid(absl::StrCat(field, "[", index, "].", status.message()));
}

}  // namespace slipstream::node
