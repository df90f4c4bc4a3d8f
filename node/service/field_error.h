// Errors that name the field of a request which is wrong. All are INVALID_ARGUMENT
// (MESSAGE_INVALID). Thread-safe.
#ifndef SLIPSTREAM_NODE_SERVICE_FIELD_ERROR_H_
#define SLIPSTREAM_NODE_SERVICE_FIELD_ERROR_H_

#include <cstddef>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"

namespace slipstream::node {

// Makes such an error for `field`. The next two then add the way to it, innermost first.
absl::Status InvalidField(absl::string_view field, absl::string_view what);
// Returns `status` with "field." before its message.
absl::Status InField(absl::string_view field, const absl::Status& status);
// Returns `status` with "field[index]." before its message.
absl::Status InElement(absl::string_view field, size_t index, const absl::Status& status);

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_SERVICE_FIELD_ERROR_H_
