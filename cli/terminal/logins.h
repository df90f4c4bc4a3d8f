// Keeps the passwords of URLs out of messages, wherever on the command line a URL was put.
#ifndef SLIPSTREAM_CLI_TERMINAL_LOGINS_H_
#define SLIPSTREAM_CLI_TERMINAL_LOGINS_H_

#include <string>
#include <vector>

namespace slipstream::cli {

// Returns `text` with stars for the logins of the URLs among `words`.
std::string WithoutLogins(std::string text, const std::vector<std::string>& words);

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_TERMINAL_LOGINS_H_
