// A pipe whose reader has left, as `head` does, must not end an apply or a sync halfway.
#ifndef SLIPSTREAM_CLI_FOLDER_BROKEN_PIPE_H_
#define SLIPSTREAM_CLI_FOLDER_BROKEN_PIPE_H_

#include <csignal>

namespace slipstream::cli {

// Makes a write to such a pipe fail, in place of ending the process. Unlike SIG_IGN, a handler does
// not pass to the user's commands.
inline void OutliveReaders() {
  std::signal(SIGPIPE, [](int) {});
}

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_FOLDER_BROKEN_PIPE_H_
