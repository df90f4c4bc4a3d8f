#include "tests/model/scenario.h"

namespace slipstream::model {

using enum Flaw;
using enum Property;

// Enough for a key to be deleted and put again, or the reverse, while a node descends.
constexpr Budget kDescentBudget = {.writes = 2, .deletes = 1, .slow_catch_ups = 1, .descents = 1};

std::vector<Scenario> SmallScenarios() {
  return {
      {"pushes", {.writes = 3, .deletes = 1}},
      {"slow_writes", {.writes = 2, .slow_writes = 2, .restarts = 1}},
      {"slow_catch_ups", {.writes = 2, .deletes = 1, .slow_catch_ups = 1}},
      {"restart", {.writes = 2, .reads = 1, .saves = 1, .restarts = 1}},
      {"wipe", {.writes = 2, .wipes = 1}},
      {"wipe_in_catch_up", {.writes = 1, .slow_catch_ups = 1, .reads = 1, .wipes = 1}},
      {"old_copy", {.writes = 1, .reads = 1, .saves = 1, .old_copies = 1}},
      {"descent", kDescentBudget},
      {"restart_in_descent",
       {.writes = 1, .deletes = 1, .slow_catch_ups = 1, .descents = 1, .restarts = 1}},
      {"wipe_in_descent",
       {.writes = 1, .deletes = 1, .slow_catch_ups = 1, .descents = 1, .wipes = 1}},
      {"restore", {.writes = 2, .restores = 1}},
      {"token_and_restore", {.writes = 1, .deletes = 1, .reads = 1, .restores = 1}},
  };
}

std::vector<Scenario> LargeScenarios() {
  return {
      {"crossing_catch_ups", {.writes = 2, .deletes = 1, .slow_catch_ups = 2}},
      {"chain_of_bases", {.writes = 3, .restarts = 2}},
      {"slow_round", {.writes = 2, .slow_catch_ups = 1, .wipes = 1}},
      {"two_wipes", {.writes = 2, .deletes = 1, .wipes = 2}},
      {"token_and_wipe", {.writes = 2, .reads = 1, .wipes = 1}},
      {"orphan_with_base", {.writes = 2, .restarts = 1, .wipes = 1}},
      {"three_writes_and_wipe", {.writes = 3, .wipes = 1}},
      {"forked_line", {.writes = 2, .restarts = 1, .old_copies = 1}},
      {"crossing_descents", {.writes = 2, .deletes = 1, .slow_catch_ups = 2, .descents = 2}},
      {"descent_with_base",
       {.writes = 2, .deletes = 1, .slow_catch_ups = 1, .descents = 1, .restarts = 1}},
      {"round_by_descent",
       {.writes = 2, .deletes = 1, .slow_catch_ups = 1, .descents = 1, .wipes = 1}},
      {"descent_after_restore",
       {.writes = 1, .deletes = 1, .slow_catch_ups = 1, .descents = 1, .restores = 1}},
  };
}

std::vector<Scenario> BrokenRules() {
  return {
      {"mark_before_records", {.writes = 1}, kMarkBeforeRecords, {kMarks}},
      {"marks_noted_after_visit",
       {.writes = 1, .slow_catch_ups = 1},
       kMarksNotedAfterVisit,
       {kMarks}},
      {"tombstones_expire", {.writes = 2, .deletes = 1}, kTombstonesExpire, {kHeal}},
      {"hand_over_gives_marks", {.writes = 2, .deletes = 1}, kHandOverGivesMarks, {kMarks}},
      {"marks_outlive_disk", {.writes = 1, .wipes = 1}, kMarksOutliveDisk, {kHeal}},
      {"own_mark_overtakes", {.writes = 2, .slow_writes = 1}, kOwnMarkOvertakes, {kMarks}},
      {"stretch_over_gap", {.writes = 2}, kStretchOverGap, {kAudit}},
      {"base_ignored", {.writes = 2, .reads = 1, .restarts = 1}, kBaseIgnored, {kToken}},
      {"catch_up_skips_tombstones", {.writes = 2, .deletes = 1}, kCatchUpSkipsTombstones, {kHeal}},
      {"catch_up_outlives_peer",
       {.writes = 1, .slow_catch_ups = 1, .wipes = 1},
       kCatchUpOutlivesPeer,
       {kMarks}},
      {"vote_without_round", {.writes = 1, .wipes = 1}, kVoteWithoutRound, {kQuorum}},
      {"round_of_one_catch_up", {.writes = 1, .wipes = 1}, kRoundOfOneCatchUp, {kQuorum}},
      {"orphans_without_round", {.writes = 2, .wipes = 1}, kOrphansWithoutRound, {kMarks}},
      {"orphans_never_covered", {.writes = 1, .wipes = 1}, kOrphansNeverCovered, {kHeal}},
      {"old_copy_votes", {.writes = 1, .old_copies = 1}, kOldCopyVotes, {kQuorum}},
      {"stale_digest", kDescentBudget, kStaleDigest, {kMarks}},
      {"closing_skips_tombstones", kDescentBudget, kClosingSkipsTombstones, {kMarks}},
      {"closing_skips_uncovered_tombstones",
       {.writes = 1, .deletes = 1, .slow_catch_ups = 1, .descents = 1, .restarts = 1},
       kClosingSkipsUncoveredTombstones,
       {kCatchUp}},
      {"closing_skips_changes", kDescentBudget, kClosingSkipsChanges, {kMarks}},
      {"closing_before_descent", kDescentBudget, kClosingBeforeDescent, {kMarks}},
      {"snapshot_marks_after_entries",
       {.writes = 1, .restores = 1},
       kSnapshotMarksAfterEntries,
       {kMarks}},
  };
}

std::vector<Scenario> Limits() {
  return {
      {"late_push", {.writes = 2, .wipes = 1}, kLatePush, {kAudit}},
      {"token_of_lost_write", {.writes = 2, .reads = 1, .wipes = 1}, kTokenOfLostWrite, {kToken}},
      {"snapshot_of_lost_write",
       {.writes = 2, .wipes = 1, .restores = 1},
       kSnapshotOfLostWrite,
       {kHeal}},
      {"copy_during_write",
       {.writes = 2, .slow_writes = 1, .old_copies = 1},
       kCopyDuringWrite,
       {kMarks}},
      {"copy_unseen", {.writes = 1, .old_copies = 1}, kCopyUnseen, {kQuorum}},
      {"copy_outgrows_sighting",
       {.writes = 2, .restarts = 1, .old_copies = 1},
       kCopyOutgrowsSighting,
       {kQuorum}},
      {"wait_outlives_writer", {.writes = 1, .wipes = 1}, kWaitOutlivesWriter, {kQuorum}},
      {"heads_differ", {.writes = 2, .restarts = 1, .wipes = 1}, kHeadsWithoutBase, {kHeal}},
      {"marks_differ", {.writes = 2, .restarts = 1, .wipes = 1}, kMarksWithoutBase, {kHeal}},
  };
}

}  // namespace slipstream::model
