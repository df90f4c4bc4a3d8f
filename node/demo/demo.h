// `slipstreamd demo`: three nodes in one command, and a prompt to play with them.
#ifndef SLIPSTREAM_NODE_DEMO_DEMO_H_
#define SLIPSTREAM_NODE_DEMO_DEMO_H_

#include <string>
#include <vector>

namespace slipstream::node {

// Runs the demo until "quit", the end of standard input, SIGINT or SIGTERM, and returns the exit
// code: where the input is no terminal, 1 after the first command that fails. `arguments` are those
// after "demo". To be called before any thread is started.
int RunDemo(const std::vector<std::string>& arguments);

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_DEMO_DEMO_H_
