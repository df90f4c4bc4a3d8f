// Compares the live keys of a node with those of another node, or of a snapshot, in bounded memory.
#ifndef SLIPSTREAM_CLI_DIFF_COMPARE_COPIES_H_
#define SLIPSTREAM_CLI_DIFF_COMPARE_COPIES_H_

#include <cstdint>
#include <string>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "cli/client/client.h"
#include "cli/diff/difference.h"

namespace slipstream::cli {

struct Compared {
  uint64_t key_count = 0;       // Of either copy.
  uint64_t changing_count = 0;  // As in Recheck.
  bool is_caught_up = true;  // No node has failed to confirm that it has the writes of the other.
};

// Hands the differences that last to `take`. Each client has one endpoint. A node has `patience` to
// get the writes that the other has.
absl::StatusOr<Compared> CompareNodes(Client& a, Client& b, absl::Duration patience,
                                      const TakeDifference& take);

// The snapshot in `directory` is A. It is verified first, with the errors of SnapshotKeys::Open.
absl::StatusOr<Compared> CompareSnapshot(const std::string& directory, Client& b,
                                         const TakeDifference& take);

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_DIFF_COMPARE_COPIES_H_
