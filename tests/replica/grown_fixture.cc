#include "tests/replica/grown_fixture.h"

#include <algorithm>
#include <cstddef>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/str_join.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "gtest/gtest.h"

namespace slipstream::node {
namespace {

ReplicaOptions WithGrace(absl::Duration grace) {
  ReplicaOptions options = ReplicaCluster::DefaultOptions();
  options.expired_grace = grace;
  options.storage.on_damage = storage::OnDamage::kServeRest;
  options.storage.value_cache_bytes = 0;
  return options;
}

}  // namespace

GrownFixture::GrownFixture() : EpochFixture(0, WithGrace(kGrace)) {
  cluster_.Put(BootNew({}), "first", "v");
}

void GrownFixture::Grow() {
  for (int count = 0; count < 2; ++count) BootNew({.join = {"node0"}});
  Settle();
  ASSERT_EQ(MembersOf(0), "name0 name1 name2");
}

size_t GrownFixture::Boot(size_t index, const Flags& flags) {
  if (cluster_.is_up(index)) cluster_.Kill(index);
  StartAlone(index, [&flags](ReplicaOptions& options) {
    options.join = flags.join;
    options.is_non_voter = flags.is_non_voter;
    if (!flags.name.empty()) options.name = flags.name;
    options.machine.node = options.name;
  });
  node_count_ = std::max(node_count_, index + 1);
  return index;
}

size_t GrownFixture::AddEdge() {
  const size_t index = BootNew({.join = {"node0"}, .is_non_voter = true});
  Rest();
  return index;
}

void GrownFixture::BootFrom(size_t index, Disk disk) {
  cluster_.Kill(index);
  cluster_.PutBack(
      index, disk != nullptr ? std::move(disk) : std::make_unique<storage::MemoryFileSystem>());
  Boot(index, {});
}

void GrownFixture::Pass(absl::Duration duration) {
  for (const absl::Time end = cluster_.now() + duration; cluster_.now() < end;) {
    cluster_.Run(absl::Milliseconds(500));
    for (size_t index = 0; index < node_count_; ++index) {
      while (cluster_.is_up(index) && cluster_.at(index).engine().Maintain().value()) continue;
    }
  }
}

void GrownFixture::Collect(size_t index) {
  const base::Hlc deleted = cluster_.Delete(index, "scrap").versions[0].hlc;
  Pass(4 * kGrace);
  ASSERT_GE(cluster_.at(index).engine().floor().hlc, deleted);
}

std::string GrownFixture::ProblemsOf(size_t index) {
  return absl::StrJoin(ViewOf(index).problems, "\n");
}

std::string GrownFixture::Everywhere(absl::string_view key) {
  std::vector<std::string> values;
  for (size_t index = 0; index < node_count_; ++index) {
    if (!cluster_.is_up(index)) continue;
    const absl::StatusOr<storage::ReadResult> read = cluster_.at(index).Get(key, cluster_.now());
    values.push_back(!read.ok() ? base::ReasonOf(read.status()) : read->found ? read->value : "-");
  }
  return absl::StrJoin(values, " ");
}

}  // namespace slipstream::node
