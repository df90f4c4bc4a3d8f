// DemoShell: the commands of `slipstreamd demo`, a line each, in words that a newcomer reads.
#ifndef SLIPSTREAM_NODE_DEMO_DEMO_SHELL_H_
#define SLIPSTREAM_NODE_DEMO_DEMO_SHELL_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <ostream>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "node/demo/demo_cluster.h"

namespace slipstream::node {

// Not thread-safe.
class DemoShell {
 public:
  enum class Next { kGoOn, kLeave };

  // All three must outlive this. `is_interrupted` is asked while a command takes its time: whether
  // to give up.
  DemoShell(DemoCluster* cluster, std::ostream* out, std::function<bool()> is_interrupted);

  // Says what is running, and what to type first.
  void Greet();

  // Runs one line. INVALID_ARGUMENT saying what would be right, or the error of the node that was
  // asked.
  absl::StatusOr<Next> Run(absl::string_view line);

 private:
  struct Command;
  static const std::vector<Command>& Commands();

  absl::Status Write(absl::string_view arguments);
  absl::Status Put(absl::string_view arguments);
  absl::Status Get(absl::string_view arguments);
  absl::Status Delete(absl::string_view arguments);
  absl::Status Root(absl::string_view arguments);
  absl::Status Partition(absl::string_view arguments);
  absl::Status AddEdge(absl::string_view arguments);
  absl::Status CutEdge(absl::string_view arguments);
  absl::Status Heal(absl::string_view arguments);
  absl::Status StopNode(absl::string_view arguments);
  absl::Status StartNode(absl::string_view arguments);
  absl::Status ShowStatus(absl::string_view arguments);
  absl::Status Help(absl::string_view arguments);

  void ShowEdgeRoots();
  std::vector<size_t> NodesUp() const;
  // The node that the line begins with, else the first that is up.
  absl::StatusOr<size_t> Asked() const;
  // Waits until the copies that reach each other agree; returns whether they do.
  bool AwaitAgreement(absl::Duration timeout);
  // "n1 | n2,n3"
  std::string DescribeParts() const;

  DemoCluster& cluster_;
  std::ostream& out_;
  const std::function<bool()> is_interrupted_;
  absl::optional<size_t> asked_;  // By "n2 get KEY".
  uint64_t written_count_ = 0;
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_DEMO_DEMO_SHELL_H_
