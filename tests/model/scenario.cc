#include "tests/model/scenario.h"

namespace slipstream::model {

using enum Flaw;
using enum Property;

std::vector<Scenario> SmallScenarios() {
  return {
      {"pushes", {.writes = 3, .deletes = 1}},
      {"slow_writes", {.writes = 2, .slow_writes = 2, .restarts = 1}},
      {"slow_passes", {.writes = 2, .deletes = 1, .slow_passes = 1}},
      {"restart", {.writes = 2, .reads = 1, .saves = 1, .restarts = 1}},
      {"wipe", {.writes = 2, .wipes = 1}},
      {"wipe_in_pass", {.writes = 1, .slow_passes = 1, .reads = 1, .wipes = 1}},
      {"old_copy", {.writes = 1, .reads = 1, .saves = 1, .old_copies = 1}},
  };
}

std::vector<Scenario> LargeScenarios() {
  return {
      {"crossing_passes", {.writes = 2, .deletes = 1, .slow_passes = 2}},
      {"chain_of_bases", {.writes = 3, .restarts = 2}},
      {"slow_round", {.writes = 2, .slow_passes = 1, .wipes = 1}},
      {"two_wipes", {.writes = 2, .deletes = 1, .wipes = 2}},
      {"token_and_wipe", {.writes = 2, .reads = 1, .wipes = 1}},
      {"orphan_with_base", {.writes = 2, .restarts = 1, .wipes = 1}},
      {"three_writes_and_wipe", {.writes = 3, .wipes = 1}},
      {"forked_line", {.writes = 2, .restarts = 1, .old_copies = 1}},
  };
}

std::vector<Scenario> BrokenRules() {
  return {
      {"mark_before_records", {.writes = 1}, kMarkBeforeRecords, {kMarks}},
      {"marks_noted_after_visit", {.writes = 1, .slow_passes = 1}, kMarksNotedAfterVisit, {kMarks}},
      {"tombstones_expire", {.writes = 2, .deletes = 1}, kTombstonesExpire, {kHeal}},
      {"tree_gives_marks", {.writes = 2, .deletes = 1}, kTreeGivesMarks, {kMarks}},
      {"marks_outlive_disk", {.writes = 1, .wipes = 1}, kMarksOutliveDisk, {kHeal}},
      {"own_mark_overtakes", {.writes = 2, .slow_writes = 1}, kOwnMarkOvertakes, {kMarks}},
      {"stretch_over_gap", {.writes = 2}, kStretchOverGap, {kAudit}},
      {"base_ignored", {.writes = 2, .reads = 1, .restarts = 1}, kBaseIgnored, {kToken}},
      {"pass_skips_tombstones", {.writes = 2, .deletes = 1}, kPassSkipsTombstones, {kHeal}},
      {"pass_outlives_peer",
       {.writes = 1, .slow_passes = 1, .wipes = 1},
       kPassOutlivesPeer,
       {kMarks}},
      {"vote_without_round", {.writes = 1, .wipes = 1}, kVoteWithoutRound, {kQuorum}},
      {"round_of_one_pass", {.writes = 1, .wipes = 1}, kRoundOfOnePass, {kQuorum}},
      {"orphans_without_round", {.writes = 2, .wipes = 1}, kOrphansWithoutRound, {kMarks}},
      {"orphans_never_covered", {.writes = 1, .wipes = 1}, kOrphansNeverCovered, {kHeal}},
      {"old_copy_votes", {.writes = 1, .old_copies = 1}, kOldCopyVotes, {kQuorum}},
  };
}

std::vector<Scenario> Limits() {
  return {
      {"late_push", {.writes = 2, .wipes = 1}, kLatePush, {kAudit}},
      {"token_of_lost_write", {.writes = 2, .reads = 1, .wipes = 1}, kTokenOfLostWrite, {kToken}},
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
