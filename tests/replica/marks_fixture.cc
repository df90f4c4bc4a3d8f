#include "tests/replica/marks_fixture.h"

#include <utility>

#include "absl/types/optional.h"

namespace slipstream::node {

MarksFixture::MarksFixture(const ReplicaOptions& options, Epochs epochs) : cluster_(3, options) {
  if (epochs == Epochs::kNone) cluster_.interceptor = HoldUpEpochs;
  Rest();
}

absl::Status MarksFixture::Await(size_t index, const base::Version& version, gossip::Level level) {
  absl::optional<absl::Status> outcome;
  cluster_.at(index).Await(
      {.token = {version},
       .level = level,
       .timeout = absl::Milliseconds(200),
       .first_written = level == gossip::Level::kOne ? 0 : version.hlc,
       .doubted = version,
       .done = [&](const absl::Status& status, std::vector<gossip::Superseded> superseded) {
         outcome = status;
         superseded_ = std::move(superseded);
       }});
  cluster_.Step();
  if (!outcome.has_value()) cluster_.Run(absl::Milliseconds(201));
  return outcome.value();
}

void MarksFixture::Restart(size_t index, std::unique_ptr<storage::MemoryFileSystem> disk) {
  cluster_.Kill(index);
  if (disk != nullptr) cluster_.PutBack(index, std::move(disk));
  cluster_.Start(index);
}

}  // namespace slipstream::node
