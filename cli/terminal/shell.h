// Runs a command of the user's. Data reaches it beside its text, so that no shell reads the data.
#ifndef SLIPSTREAM_CLI_TERMINAL_SHELL_H_
#define SLIPSTREAM_CLI_TERMINAL_SHELL_H_

#include <map>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"

namespace slipstream::cli {

// Runs `command` with /bin/sh and waits for it. Its environment is this process's with `variables`,
// which hold no byte 0. Its standard input is `input`, which it need not read. UNKNOWN, saying how
// it ended, unless it exits with 0.
absl::Status RunInShell(const std::string& command,
                        const std::map<std::string, std::string>& variables,
                        absl::string_view input);

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_TERMINAL_SHELL_H_
