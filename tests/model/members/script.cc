#include "tests/model/members/script.h"

#include <cstddef>

#include "absl/types/span.h"
#include "tests/model/members/cluster.h"
#include "tests/model/members/epoch.h"
#include "tests/model/members/fault.h"
#include "tests/model/members/floor.h"
#include "tests/model/members/gossip.h"
#include "tests/model/members/heal.h"
#include "tests/model/members/property.h"
#include "tests/model/members/record.h"
#include "tests/model/members/repair.h"
#include "tests/model/members/state.h"

namespace slipstream::model::members {
namespace {

// Lets those that are not away get ready, and reach one stable mark. No floor is computed.
void Settle(Cluster& cluster) {
  for (int round = 0; round < 3; ++round) RepairAll(cluster);
  HearAll(cluster);
}

void Begin(Cluster& cluster, Size size, int voter_count) {
  Start(cluster, size);
  Found(cluster, voter_count);
  Settle(cluster);
}

void WriteToAll(Cluster& cluster, const Write& write) {
  Sign(cluster, 0, write);
  Settle(cluster);
}

// A voter that a wait has counted is wiped and admitted again, without the write.
void CountedVoterIsWiped(Cluster& cluster) {
  Begin(cluster, {.host_count = 5, .founder_count = 5}, /*voter_count=*/5);
  Sign(cluster, 0, {});
  RepairAtOnce(cluster, {.host = 4, .peer = 0});
  Hear(cluster, {.host = 0, .peer = 4});
  Lose(cluster, 4, {.kind = Loss::Kind::kWipe});
  cluster.away.set(0);
  ProposeToAll(cluster, 1, {.kind = Change::Kind::kAdmit, .whom = 4});
  Settle(cluster);
  RepairAtOnce(cluster, {.host = 0, .peer = 1});
  RepairAtOnce(cluster, {.host = 1, .peer = 0});
  Hear(cluster, {.host = 0, .peer = 1});
  EndWaits(cluster, 0);
}

// An old write reaches one non-voter after its closed timestamp was asked for. Then the writer,
// which has held the stable mark back, is removed.
void RemovedWriterLeavesWrite(Cluster& cluster) {
  Begin(cluster, {.host_count = 4, .founder_count = 4}, /*voter_count=*/3);
  cluster.away.set(1);
  const WriteId early = Sign(cluster, 1, {.key = 0, .deletes = true});
  cluster.time += 5;
  WriteToAll(cluster, {.key = 1});
  Deliver(cluster, {.to = 3, .epoch = 1, .id = early});
  ProposeToAll(cluster, 0, {.kind = Change::Kind::kRemove, .whom = 1});
  RepairAtOnce(cluster, {.host = 2, .peer = 0});
  RepairAtOnce(cluster, {.host = 0, .peer = 2});
}

// Admits n3, and lets the voters get ready without it.
void AdmitFourth(Cluster& cluster) {
  cluster.away.reset();
  ProposeToAll(cluster, 0, {.kind = Change::Kind::kAdmit, .whom = 3});
  cluster.away.set(3);
  Settle(cluster);
  cluster.away.reset();
}

// n3 has a write below the stable marks. It reaches n0 and n1, and the floor keeps it from n2. Then
// n0 is wiped, and repaired from n2.
void SpreadBelowStableMarks(Cluster& cluster) {
  for (const Host voter : {0, 1}) {
    RepairAtOnce(cluster, {.host = voter, .peer = 3});
    Hear(cluster, {.host = 3, .peer = voter});
  }
  EndWaits(cluster, 3);
  RepairAtOnce(cluster, {.host = 3, .peer = 0});
  HearAll(cluster);
  ComputeFloor(cluster, 2);
  Lose(cluster, 0, {.kind = Loss::Kind::kWipe});
  ProposeToAll(cluster, 2, {.kind = Change::Kind::kAdmit, .whom = 0});
  RepairAtOnce(cluster, {.host = 2, .peer = 1});
  RepairAtOnce(cluster, {.host = 0, .peer = 2});
}

void NewcomerWritesWithSlowClock(Cluster& cluster) {
  Begin(cluster, {.host_count = 4, .founder_count = 3}, /*voter_count=*/3);
  WriteToAll(cluster, {.key = 0});
  AdmitFourth(cluster);
  cluster.nodes[3].clock_skew = -5;
  Sign(cluster, 3, {.key = 1});
  SpreadBelowStableMarks(cluster);
}

void WriterIsRemovedAndAddedAgain(Cluster& cluster) {
  Begin(cluster, {.host_count = 4, .founder_count = 4}, /*voter_count=*/3);
  cluster.away.set(3);
  Sign(cluster, 3, {.key = 1});
  cluster.time += 5;
  ProposeToAll(cluster, 0, {.kind = Change::Kind::kRemove, .whom = 3});
  WriteToAll(cluster, {.key = 0});
  AdmitFourth(cluster);
  SpreadBelowStableMarks(cluster);
}

// Leaves n2 with a put of the last key, whose delete is at the floor of n0. n1 and n2 have an
// earlier floor, which is below the put.
void RollBackBeforeDelete(Cluster& cluster) {
  Begin(cluster, {.host_count = 3, .founder_count = 3}, /*voter_count=*/3);
  WriteToAll(cluster, {.key = 0});
  ComputeFloor(cluster, 0);
  WriteToAll(cluster, {.key = kKeyCount - 1});
  CopyDirectory(cluster, 2);
  WriteToAll(cluster, {.key = kKeyCount - 1, .deletes = true});
  // This will take the last HLC of n2, which bounds its stable mark, past the delete.
  WriteToAll(cluster, {.key = 0});
  ComputeFloor(cluster, 0);
  Lose(cluster, 2, {.kind = Loss::Kind::kOldCopy});
}

// Lets n2 finish its repair and get ready, with whatever stable mark that has given it.
void FinishAndAdmit(Cluster& cluster) {
  FinishRepair(cluster, 2);
  ProposeToAll(cluster, 0, {.kind = Change::Kind::kAdmit, .whom = 2});
  Settle(cluster);
}

// The peer's floor rises just before `step` of the last key, after which no call could tell of it.
void PeerCollectsBefore(Cluster& cluster, Repair::Step step) {
  RollBackBeforeDelete(cluster);
  BeginRepair(cluster, {.host = 2, .peer = 1});
  const auto& repair = cluster.nodes[2].progress.repair;
  while (repair.has_value() && !(repair->key == kKeyCount - 1 && repair->step == step)) {
    StepRepair(cluster, 2);
  }
  Hear(cluster, {.host = 1, .peer = 0});
  FinishAndAdmit(cluster);
}

void PeerCollectsBeforePage(Cluster& cluster) { PeerCollectsBefore(cluster, Repair::Step::kList); }
void PeerCollectsBeforeFetch(Cluster& cluster) {
  PeerCollectsBefore(cluster, Repair::Step::kFetch);
}

void NodeTurnsStaleInCatchUp(Cluster& cluster) {
  RollBackBeforeDelete(cluster);
  BeginRepair(cluster, {.host = 2, .peer = 1});
  Hear(cluster, {.host = 2, .peer = 0});
  FinishAndAdmit(cluster);
}

void PeerCollectsInFullRepair(Cluster& cluster) {
  RollBackBeforeDelete(cluster);
  Lose(cluster, 2, {.kind = Loss::Kind::kDamage, .damaged_segment = 0});
  BeginRepair(cluster, {.host = 2, .peer = 1});
  Hear(cluster, {.host = 1, .peer = 0});
  FinishAndAdmit(cluster);
}

// Compaction puts an old tombstone behind a newer one, so a restart makes it the entry. Between
// their versions lies a put, which only the newer one shadows.
void TombstonesChangePlaces(Cluster& cluster) {
  Begin(cluster, {.host_count = 3, .founder_count = 3}, /*voter_count=*/3);
  WriteToAll(cluster, {.key = 1});
  for (const bool deletes : {true, false, true}) WriteToAll(cluster, {.deletes = deletes});
  ComputeFloor(cluster, 0);
  Collect(cluster, 0, /*key=*/0);
  for (const size_t segment_index : {1, 2}) {
    Compact(cluster, 0, segment_index);
    Restart(cluster, 0);
    ReadLog(cluster, 0);
  }
}

}  // namespace

absl::Span<const Script> Scripts() {
  static constexpr Script kScripts[] = {
      {"counted_voter_is_wiped", CountedVoterIsWiped},
      {"removed_writer_leaves_write", RemovedWriterLeavesWrite},
      {"newcomer_writes_with_slow_clock", NewcomerWritesWithSlowClock},
      {"writer_is_removed_and_added_again", WriterIsRemovedAndAddedAgain},
      {"peer_collects_before_page", PeerCollectsBeforePage},
      {"peer_collects_before_fetch", PeerCollectsBeforeFetch},
      {"node_turns_stale_in_catch_up", NodeTurnsStaleInCatchUp},
      {"peer_collects_in_full_repair", PeerCollectsInFullRepair},
      {"tombstones_change_places", TombstonesChangePlaces},
  };
  return kScripts;
}

void RunByScript(Cluster& cluster, const Script& script) {
  script.play(cluster);
  CheckAlways(cluster);
  Heal(cluster);
}

}  // namespace slipstream::model::members
