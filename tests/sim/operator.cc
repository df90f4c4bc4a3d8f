#include "tests/sim/operator.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "base/check.h"
#include "base/random.h"
#include "gossip/contact.h"
#include "gossip/marks/heartbeat.h"
#include "gossip/members/epoch.h"
#include "gossip/members/order.h"
#include "node/backup/merkle_entry_hasher.h"
#include "node/files/marks_file.h"
#include "storage/engine.h"
#include "storage/snapshot/snapshot.h"
#include "storage/snapshot/snapshot_restore.h"

namespace slipstream::sim {
namespace {

constexpr absl::Duration kOrderTimeout = absl::Seconds(2);
constexpr size_t kVotersMin = 2;

// Returns `disk` with a store that was restored from a snapshot of its own.
std::unique_ptr<storage::MemoryFileSystem> Restored(std::unique_ptr<storage::MemoryFileSystem> disk,
                                                    NodeHost& host, base::Random& rng) {
  const absl::string_view directory = host.resting().directory;
  node::MerkleEntryHasher hasher;
  std::string snapshot;
  {
    const auto engine =
        storage::Engine::Open(disk.get(), directory, host.options().storage, &rng, nullptr).value();
    snapshot = storage::SaveSnapshot(disk.get(), engine->PinSnapshot().value(), "snapshots",
                                     {.now = host.Now()}, hasher)
                   .value()
                   .path;
    SLIP_CHECK_OK(engine->Close());
  }
  SLIP_CHECK_OK(disk->RenameDirectory(directory, absl::StrCat("before", rng.Below(UINT64_MAX))));
  node::MerkleEntryHasher another;
  SLIP_CHECK_OK(storage::RestoreSnapshot(disk.get(), snapshot, directory, &rng, host.Now(), another)
                    .status());
  return disk;
}

}  // namespace

void Operator::ScheduleNext() {
  world_.scheduler.After(gap_max_ * rng_.Fraction(), [this] {
    if (is_over_) return;
    if (epochs_.latest().number != 0) Act();
    ScheduleNext();
  });
}

void Operator::Act() {
  const gossip::Seat seat = AnySeat();
  NodeHost& host = HostOf(seat);
  const std::pair<uint64_t, std::function<void()>> deeds[] = {
      {weights_.join, [&] { Join(); }},
      {weights_.add, [&] { Place(gossip::Order::Kind::kAdd); }},
      {weights_.remove, [&] { Remove(); }},
      {weights_.replace, [&] { Place(gossip::Order::Kind::kReplace); }},
      {weights_.empty, [&] { Lose(seat, std::make_unique<storage::MemoryFileSystem>()); }},
      {weights_.copy, [&] { Copy(host); }},
      {weights_.put_back,
       [&] {
         if (copies_.contains(&host)) Lose(seat, copies_[&host]->Clone());
       }},
  };
  uint64_t weight_sum = 0;
  for (const auto& [weight, deed] : deeds) weight_sum += weight;
  uint64_t drawn = rng_.Below(weight_sum);
  for (const auto& [weight, deed] : deeds) {
    if (drawn < weight) return deed();
    drawn -= weight;
  }
}

NodeHost* Operator::TakeSpare() {
  NodeHost& host = *hosts_[rng_.Below(hosts_.size())];
  const gossip::Epoch& epoch = epochs_.latest();
  const auto is_there = [&](const gossip::Seat& seat) { return &HostOf(seat) == &host; };
  const bool is_needed =
      std::any_of(epoch.seats.begin(), epoch.seats.end(), is_there) || !IsCalm() ||
      world_.scheduler.now() < needed_until_.try_emplace(&host, absl::InfinitePast()).first->second;
  if (is_needed) return nullptr;
  needed_until_[&host] = world_.scheduler.now() + 2 * kOrderTimeout;
  host.Crash(Death::kKill);
  if (rng_.OneIn(3))
    host.ReplaceDisk(std::make_unique<storage::MemoryFileSystem>(), Replacement::kEmpty);
  return &host;
}

void Operator::Join() {
  NodeHost* const host = TakeSpare();
  if (host == nullptr) return;
  host->options().is_non_voter = rng_.OneIn(2);
  host->set_is_callable(!host->options().is_non_voter || rng_.OneIn(2));
  Launch(*host, Way::kJoin);
}

void Operator::Place(gossip::Order::Kind kind) {
  NodeHost* const host = TakeSpare();
  if (host == nullptr) return;
  host->options().is_non_voter = false;
  host->set_is_callable(true);
  Launch(*host, Way::kPeers);
  Order({.kind = kind,
         .members = {AnySeat().name},
         .endpoint = host->endpoint(),
         .wants_no_vote = rng_.OneIn(3)});
}

void Operator::Remove() {
  const gossip::Seat seat = AnySeat();
  const bool is_voter = seat.role == gossip::MemberRole::kVoter;
  if (world_.scheduler.now() < ordered_until_ ||
      (is_voter && epochs_.latest().Voters().size() <= kVotersMin))
    return;
  // One that is cut off does not hear of it, and misses deletes.
  if (rng_.OneIn(2)) {
    const size_t index = HostOf(seat).index();
    const absl::Duration duration = 4 * kOrderTimeout * rng_.Fraction();
    for (size_t other = 0; other < hosts_.size(); ++other) {
      if (other == index) continue;
      world_.network.Cut(index, other);
      world_.network.Cut(other, index);
      world_.scheduler.After(duration, [this, index, other] {
        world_.network.Mend(index, other);
        world_.network.Mend(other, index);
      });
    }
  }
  Order({.kind = gossip::Order::Kind::kRemove, .members = {seat.name}});
}

void Operator::Order(gossip::Order order) {
  NodeHost& asked = HostOf(AnySeat());
  if (!asked.is_up()) return;
  ordered_until_ = world_.scheduler.now() + kOrderTimeout;
  asked.Record("order", static_cast<uint64_t>(order.kind), 0,
               absl::StrCat(order.members[0], " ", order.endpoint));
  asked.replica().ChangeMembers(
      {.order = std::move(order),
       .timeout = kOrderTimeout,
       .done = [this, &asked](const absl::StatusOr<gossip::ChangePlan>& plan) {
         asked.Record("ordered", 0, 0, plan.status().message());
         ordered_until_ = absl::InfinitePast();
       }});
  asked.Wake();
}

void Operator::Copy(NodeHost& host) {
  if (!host.is_up() || host.replica().store().floors().is_stale()) return;
  std::unique_ptr<storage::MemoryFileSystem> copy = host.disk().Clone();
  copy->CrashKeeping([](size_t) { return false; });
  copy->ClearFaults();
  // As the manual says of a copy that is put back.
  copy->Remove(storage::JoinPath(host.resting().directory, node::kMarksFileName)).IgnoreError();
  SLIP_CHECK_OK(copy->SyncDirectory(host.resting().directory));
  copies_[&host] = rng_.OneIn(3) ? Restored(std::move(copy), host, rng_) : std::move(copy);
}

void Operator::Lose(const gossip::Seat& seat, std::unique_ptr<storage::MemoryFileSystem> disk) {
  NodeHost& host = HostOf(seat);
  // A new directory is found at its address.
  if (!IsCalm() || !host.is_callable() || seat.endpoint != host.endpoint()) return;
  host.Crash(Death::kKill);
  host.ReplaceDisk(std::move(disk), Replacement::kOldCopy);
  Launch(host, rng_.OneIn(2) ? Way::kPeers : Way::kJoin);
}

void Operator::Launch(NodeHost& host, Way way) {
  std::vector<std::string> members;
  for (const gossip::Seat& seat : epochs_.latest().seats) {
    if (seat.role == gossip::MemberRole::kVoter && &HostOf(seat) != &host)
      members.push_back(HostOf(seat).endpoint());
  }
  host.options().join.clear();
  if (way == Way::kJoin) host.options().join = {members[rng_.Below(members.size())]};
  host.options().peers = way == Way::kJoin ? std::vector<std::string>() : members;
  host.set_is_plugged_in(true);
  host.Start();
}

bool Operator::IsCalm() const {
  if (world_.scheduler.now() < ordered_until_) return false;
  const std::vector<gossip::Seat>& seats = epochs_.latest().seats;
  return std::all_of(seats.begin(), seats.end(), [this](const gossip::Seat& seat) {
    return seat.role != gossip::MemberRole::kVoter ||
           (IsReady(seat) && !HostOf(seat).replica().store().members().has_accepted());
  });
}

const gossip::Seat& Operator::AnySeat() {
  const gossip::Epoch& epoch = epochs_.latest();
  if (epoch.LeaderSeat() != nullptr && rng_.OneIn(3)) return *epoch.LeaderSeat();
  return epoch.seats[rng_.Below(epoch.seats.size())];
}

bool Operator::IsReady(const gossip::Seat& seat) const {
  NodeHost& host = HostOf(seat);
  if (!host.is_up() || host.replica().engine().node_id() != seat.node_id) return false;
  const gossip::EpochProgress progress = host.replica().heartbeat().progress;
  return progress.is_ready && progress.epoch == epochs_.latest().number;
}

NodeHost& Operator::HostOf(const gossip::Seat& seat) const {
  // Each machine has a name of its own, which a seat without an address keeps.
  const auto host = std::find_if(hosts_.begin(), hosts_.end(), [&seat](NodeHost* each) {
    return seat.endpoint == each->endpoint() ||
           absl::StartsWith(seat.endpoint, gossip::kNoAddress + each->options().name);
  });
  SLIP_CHECK(host != hosts_.end());
  return **host;
}

}  // namespace slipstream::sim
