#include "tests/replica/epoch_fixture.h"

#include <algorithm>
#include <cstddef>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/status_macros.h"
#include "gossip/contact.h"

namespace slipstream::node {
namespace {

constexpr absl::Duration kCallTimeout = absl::Seconds(5);

}  // namespace

EpochFixture::EpochFixture(size_t node_count, const ReplicaOptions& options)
    : cluster_(node_count, options) {
  // A node whose log is empty cannot tell a crash from the loss of its records.
  if (node_count > 0) cluster_.Put(0, "first", "v");
  Rest();
}

std::string EpochFixture::MembersOf(size_t index) {
  std::vector<std::string> names;
  for (const gossip::Seat& seat : EpochOf(index).seats) {
    names.push_back(seat.name);
    if (seat.role == gossip::MemberRole::kNonVoter) names.back() += "(non-voter)";
    if (seat.role == gossip::MemberRole::kJoining) names.back() += "(joining)";
  }
  std::sort(names.begin(), names.end());
  return absl::StrJoin(names, " ");
}

void EpochFixture::StartAlone(size_t index, absl::FunctionRef<void(ReplicaOptions&)> change) {
  cluster_.StartWith(index, [change](ReplicaOptions& options) {
    options.peers.clear();
    change(options);
  });
}

size_t EpochFixture::StartNew(absl::FunctionRef<void(ReplicaOptions&)> change) {
  const size_t index = cluster_.AddNode();
  StartAlone(index, change);
  return index;
}

size_t EpochFixture::StartNew() {
  return StartNew([](ReplicaOptions&) {});
}

void EpochFixture::Restart(size_t index, std::unique_ptr<storage::MemoryFileSystem> disk) {
  cluster_.Kill(index);
  cluster_.PutBack(index, std::move(disk));
  cluster_.Start(index);
}

absl::StatusOr<gossip::ChangePlan> EpochFixture::Add(size_t at, size_t index) {
  return cluster_.Change(at, {.endpoint = absl::StrCat("node", index)});
}

absl::StatusOr<gossip::ChangePlan> EpochFixture::Remove(size_t at, std::vector<std::string> names) {
  return cluster_.Change(at, {.kind = gossip::Order::Kind::kRemove, .members = std::move(names)});
}

EpochFixture::Outcome EpochFixture::BeginPut(size_t index, absl::string_view key,
                                             gossip::Level level) {
  const base::Version version = cluster_.Put(index, key, "v").versions[0];
  const auto outcome = std::make_shared<Outcome::element_type>();
  cluster_.at(index).Await({.token = {version},
                            .level = level,
                            .timeout = kCallTimeout,
                            .first_written = version.hlc,
                            .done = [outcome](auto status, auto) { *outcome = status; }});
  return outcome;
}

absl::Status EpochFixture::Finish(const Outcome& outcome) {
  while (!outcome->has_value()) cluster_.Run(absl::Milliseconds(10));
  return **outcome;
}

absl::Status EpochFixture::PutAt(size_t index, absl::string_view key, gossip::Level level) {
  const auto admitted = std::make_shared<Outcome::element_type>();
  cluster_.at(index).Admit({}, level, kCallTimeout,
                           [admitted](const absl::Status& status) { *admitted = status; });
  SLIP_RETURN_IF_ERROR(Finish(admitted));
  return Finish(BeginPut(index, key, level));
}

absl::Status EpochFixture::WaitFor(size_t index, const base::Version& version,
                                   gossip::Level level) {
  const auto outcome = std::make_shared<Outcome::element_type>();
  cluster_.at(index).Await({.token = {version},
                            .level = level,
                            .timeout = kCallTimeout,
                            .doubted = level == gossip::Level::kOne ? base::Version() : version,
                            .done = [outcome](auto status, auto) { *outcome = status; }});
  return Finish(outcome);
}

}  // namespace slipstream::node
