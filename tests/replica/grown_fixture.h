// GrownFixture: a cluster with a past. It begins as one node, grows by --join, and collects.
#ifndef SLIPSTREAM_TESTS_REPLICA_GROWN_FIXTURE_H_
#define SLIPSTREAM_TESTS_REPLICA_GROWN_FIXTURE_H_

#include <cstddef>
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "storage/io/memory_file_system.h"
#include "tests/replica/epoch_fixture.h"

namespace slipstream::node {

// Not thread-safe.
class GrownFixture : public EpochFixture {
 protected:
  using Disk = std::unique_ptr<storage::MemoryFileSystem>;
  static constexpr absl::Duration kGrace = absl::Seconds(4);

  // How a node is started. Its name is given, and is that of its index unless `name` says
  // otherwise.
  struct Flags {
    std::vector<std::string> join = {};
    bool is_non_voter = false;
    std::string name = {};
  };

  // Starts the node 0, which holds the key "first".
  GrownFixture();

  // Adds the voters 1 and 2.
  void Grow();
  // These start a node, on its machine or on a new one, and return its index.
  size_t Boot(size_t index, const Flags& flags);
  size_t BootNew(const Flags& flags) { return Boot(cluster_.AddNode(), flags); }
  // Starts a non-voter, and lets it join.
  size_t AddEdge();
  // Restarts a node without flags on `disk`, or on an empty one if that is null.
  void BootFrom(size_t index, Disk disk);

  // Lets `duration` pass, with the engines' background work.
  void Pass(absl::Duration duration);
  void Settle() { Pass(absl::Seconds(16)); }
  // Deletes a key at the node, and lets its floor pass that.
  void Collect(size_t index);
  // What `slipctl status` on the node has to do about the members, in one text.
  std::string ProblemsOf(size_t index);
  // Returns the value of `key` on each node that is up, with "-" for none.
  std::string Everywhere(absl::string_view key);

 private:
  size_t node_count_ = 0;
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_TESTS_REPLICA_GROWN_FIXTURE_H_
