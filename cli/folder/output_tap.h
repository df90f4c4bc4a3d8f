// Passes on what a command prints, and keeps the end of it.
#ifndef SLIPSTREAM_CLI_FOLDER_OUTPUT_TAP_H_
#define SLIPSTREAM_CLI_FOLDER_OUTPUT_TAP_H_

#include <cstddef>
#include <string>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace slipstream::cli {

// Calls `run` with a descriptor, and meanwhile hands `print` what is written to that, on another
// thread. Returns the last `tail_bytes` of it. It does not wait for processes that `run` leaves.
absl::StatusOr<std::string> TapOutput(absl::FunctionRef<void(int descriptor)> run,
                                      absl::FunctionRef<void(absl::string_view)> print,
                                      size_t tail_bytes);

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_FOLDER_OUTPUT_TAP_H_
