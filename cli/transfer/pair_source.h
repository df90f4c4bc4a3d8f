// PairSource: the pairs of a file as they stand in it, each with its place. The place is a line, or
// in a JSON document, which may be all on one line, the number of an entry.
#ifndef SLIPSTREAM_CLI_TRANSFER_PAIR_SOURCE_H_
#define SLIPSTREAM_CLI_TRANSFER_PAIR_SOURCE_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "cli/transfer/pair.h"

namespace slipstream::cli {

// Not thread-safe.
class PairSource {
 public:
  virtual ~PairSource() = default;

  // Reads the next pair, whose bytes stay until the next call. Returns false at the end.
  // INVALID_ARGUMENT, as what could follow "line 7 ": the next call goes on behind it. Any other
  // error says where it is, and is the last.
  virtual absl::StatusOr<bool> Next(Pair& pair) = 0;

  // Where the last pair, or what was wrong, began; and the place that comes next. From 1.
  virtual uint64_t place() const = 0;
  virtual uint64_t next_place() const = 0;
  // Returns place() for a message: "line 7", "entry 2 (line 7)".
  virtual std::string DescribePlace() const = 0;

  // Adds what the user should know of all that was read, a sentence each.
  virtual void AddRemarks(std::vector<std::string>& remarks) const = 0;
};

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_TRANSFER_PAIR_SOURCE_H_
