// The value of a lock's key, which names its holder as HOST:PID:RANDOM. slipctl and all client
// libraries write it so, and nothing else tells a lock from another key.
#ifndef SLIPSTREAM_CLI_LOCK_HOLDER_NAME_H_
#define SLIPSTREAM_CLI_LOCK_HOLDER_NAME_H_

#include <string>

#include "absl/strings/string_view.h"

namespace slipstream::cli {

// HOST and PID are for people, as containers may have both in common. RANDOM has 16 hexadecimal
// digits.
std::string NewHolderName();

bool IsHolderName(absl::string_view value);

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_LOCK_HOLDER_NAME_H_
