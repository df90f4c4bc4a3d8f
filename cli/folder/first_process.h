// Lets a command be the first process of a container.
#ifndef SLIPSTREAM_CLI_FOLDER_FIRST_PROCESS_H_
#define SLIPSTREAM_CLI_FOLDER_FIRST_PROCESS_H_

namespace slipstream::cli {

// The first process gets no signal by default, and inherits all orphans. So if this is it, only a
// child returns. The parent passes signals on, reaps orphans, and exits as that child does. To be
// called before any thread is started.
void ServeAsInitIfFirst();

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_FOLDER_FIRST_PROCESS_H_
