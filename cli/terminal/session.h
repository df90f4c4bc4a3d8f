// What a command works with: the flags that all commands share, and the standard streams.
#ifndef SLIPSTREAM_CLI_TERMINAL_SESSION_H_
#define SLIPSTREAM_CLI_TERMINAL_SESSION_H_

#include <functional>
#include <istream>
#include <ostream>
#include <string>
#include <vector>

#include "absl/time/time.h"

namespace slipstream::cli {

enum class OutputFormat {
  kTable,  // For people.
  kJson,   // For scripts; the shapes are stable.
  kRaw,    // The bytes and nothing else.
};

// Whether messages may be coloured.
enum class Colors { kOff, kOn };

// How to reach a cluster.
struct Nodes {
  std::vector<std::string> endpoints;  // The next one if one cannot be reached.
  std::string tls_directory;           // With the own certificate; empty: nothing is encrypted.
  // If not null, it hears of each edge at which a level above one is used, from any thread.
  std::function<void(const std::string& endpoint)> on_level_at_edge = nullptr;
};

struct Session {
  Nodes nodes;
  absl::Duration timeout;
  bool is_timeout_given = false;  // By --timeout; else it is the command's own.
  OutputFormat format = OutputFormat::kTable;
  Colors colors = Colors::kOff;   // Of `out`.
  std::vector<std::string> tail;  // The words behind "--", of a command that has a tail.
  // Each NAME=VALUE, as slipctl was given it. The user's commands get this one: the process has set
  // variables for its own gRPC since, which would change theirs.
  std::vector<std::string> environment;
  std::istream& in;
  std::ostream& out;    // Data only.
  std::ostream& error;  // Messages.
};

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_TERMINAL_SESSION_H_
