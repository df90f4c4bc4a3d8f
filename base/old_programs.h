// The programs that this version does not run beside, and what their operator does instead. Their
// stored data is another matter: that of every release opens. See docs/upgrades.md.
#ifndef SLIPSTREAM_BASE_OLD_PROGRAMS_H_
#define SLIPSTREAM_BASE_OLD_PROGRAMS_H_

#include "absl/strings/string_view.h"

namespace slipstream::base {

// Ends each refusal of such a program.
inline constexpr absl::string_view kHowToUpgrade =
    "upgrade it to 0.6.0 first, or stop all nodes and start the newest version on the same data";

// Returns whether `program_version` is one from 0.1.0 to 0.5.x.
constexpr bool IsOldProgram(absl::string_view program_version) {
  return program_version.size() > 3 && program_version[3] == '.' && program_version < "0.6";
}

static_assert(IsOldProgram("0.1.0") && IsOldProgram("0.5.9"));
static_assert(!IsOldProgram("0.6.0") && !IsOldProgram("0.10.0") && !IsOldProgram("1.0.0"));

}  // namespace slipstream::base

#endif  // SLIPSTREAM_BASE_OLD_PROGRAMS_H_
