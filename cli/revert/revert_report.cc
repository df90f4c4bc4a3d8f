#include "cli/revert/revert_report.h"

#include <cstdint>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "cli/client/outcome.h"
#include "cli/report/level_name.h"
#include "cli/snapshot/snapshot_words.h"
#include "cli/terminal/table.h"
#include "cli/terminal/text.h"

namespace slipstream::cli {
namespace {

struct KindWords {
  ChangeKind kind;
  const char* name;
};
constexpr KindWords kKinds[] = {{ChangeKind::kPutBack, "put_back"},
                                {ChangeKind::kOverwrite, "overwrite"},
                                {ChangeKind::kDelete, "delete"}};

std::string Keys(uint64_t count) { return FormatCount(count, "key", "keys"); }

std::string DescribeScope(const RevertScope& scope) {
  const v1::KeyRange& range = scope.range;
  std::vector<std::string> parts;
  if (!range.prefix().empty()) parts.push_back("that begin with " + Quote(range.prefix()));
  if (!range.from().empty()) parts.push_back(absl::StrCat("from ", Quote(range.from()), " on"));
  if (!range.to().empty()) parts.push_back("below " + Quote(range.to()));
  return absl::StrCat(parts.empty() ? "ALL KEYS" : "those ", absl::StrJoin(parts, ", "),
                      scope.covers_sessions ? ", as whole sessions" : "",
                      scope.is_missing_only ? ", as far as they are missing" : "");
}

std::string UndoCommand(const RevertReport& report) {
  return absl::StrCat("slipctl import ", ShellWord(report.undo_path),
                      report.scope.covers_sessions ? " --sessions " : " ",
                      FlagsFor(report.level, report.nodes));
}

// Says where the reverted range is known to be.
std::string DescribeReach(const RevertReport& report) {
  if (report.level == v1::LEVEL_ALL) return "Every voter has this state.";
  if (report.level == v1::LEVEL_QUORUM) return "A majority of the voters has this state.";
  return absl::StrCat(report.nodes.endpoints.front(), " has this state; no peer was waited for.");
}

}  // namespace

std::string Examples(const KeyTally& keys) {
  std::vector<std::string> words;
  for (const std::string& key : keys.examples) words.push_back(Quote(key));
  if (keys.count > words.size()) words.push_back("...");
  return absl::StrJoin(words, ", ");
}

Table PlanTable(const RevertPlan& plan, const char* put_word) {
  Table counts({{}, {.align = Table::Align::kRight}, {}});
  for (const KindWords& words : kKinds) {
    const KeyTally& keys = plan.changes[words.kind];
    counts.AddRow({words.kind == ChangeKind::kPutBack ? put_word : words.name,
                   FormatCount(keys.count), Examples(keys)});
  }
  counts.AddRow({"keep", FormatCount(plan.equal_count), ""});
  return counts;
}

std::string RevertPlanText(const RevertReport& report) {
  const RevertPlan& plan = report.plan;
  Table head({{}, {}});
  head.AddRow({"snapshot", Escape(report.snapshot.path)});
  head.AddRow({"", DescribeOrigin(report.snapshot)});
  head.AddRow({"node", report.nodes.endpoints.front()});
  head.AddRow({"keys", DescribeScope(report.scope)});
  std::string text = absl::StrCat(head.Render(), "\n", PlanTable(plan, "put back").Render());
  if (plan.expired_count > 0) {
    absl::StrAppend(&text, "\nThe snapshot also has ",
                    FormatCount(plan.expired_count, "key that has", "keys that have"),
                    " expired, and so ", plan.expired_count == 1 ? "counts" : "count",
                    " as absent.\n");
  }
  if (plan.held_locks.count > 0) {
    absl::StrAppend(&text, "\nIt leaves alone ",
                    FormatCount(plan.held_locks.count, "lock that is", "locks that are"),
                    " held: ", Examples(plan.held_locks), "\n");
  }
  if (plan.saved_locks.count > 0) {
    absl::StrAppend(&text, "\nIt does not bring back ",
                    FormatCount(plan.saved_locks.count, "lock", "locks"),
                    " of the snapshot: ", Examples(plan.saved_locks), "\n");
  }
  if (plan.uploaded.count > 0) {
    absl::StrAppend(&text, "\nIt leaves alone ", Keys(plan.uploaded.count),
                    " that edges upload, unless --prefix names them: ", Examples(plan.uploaded),
                    "\n");
  }
  return text;
}

std::string RevertOutcomeText(const RevertReport& report) {
  const RevertOutcome& outcome = *report.outcome;
  std::string text = "no key differs, so nothing was written\n";
  if (report.plan.change_count() > 0) {
    text = absl::StrCat(report.is_done ? "" : "so far ", "put back ",
                        Keys(outcome.written[ChangeKind::kPutBack]), ", overwrote ",
                        FormatCount(outcome.written[ChangeKind::kOverwrite]), ", deleted ",
                        FormatCount(outcome.written[ChangeKind::kDelete]), "\n");
  }
  if (outcome.changed_meanwhile.count > 0) {
    absl::StrAppend(&text, "left alone ", Keys(outcome.changed_meanwhile.count),
                    " that changed meanwhile: ", Examples(outcome.changed_meanwhile), "\n");
  }
  if (outcome.expired_count > 0) {
    absl::StrAppend(&text, "left out ", Keys(outcome.expired_count), " that expired meanwhile\n");
  }
  if (outcome.superseded_count > 0) {
    absl::StrAppend(&text, "superseded: a member had a greater version of ",
                    Keys(outcome.superseded_count), " already, and that one wins\n");
  }
  if (report.is_done) absl::StrAppend(&text, DescribeReach(report), "\n");
  for (const std::string& name : report.away) {
    absl::StrAppend(&text, Escape(name), " is away, and catches up when it is back.\n");
  }
  if (!report.undo_path.empty()) absl::StrAppend(&text, "To undo it: ", UndoCommand(report), "\n");
  return text;
}

Json RevertJson(const RevertReport& report) {
  const std::optional<RevertOutcome>& outcome = report.outcome;
  Json json;
  json["state"] = report.is_done ? "done" : outcome.has_value() ? "ended early" : "planned";
  for (const KindWords& words : kKinds) {
    json[words.name] =
        outcome.has_value() ? outcome->written[words.kind] : report.plan.changes[words.kind].count;
  }
  json["keep"] = report.plan.equal_count;
  json["expired"] = report.plan.expired_count + (outcome.has_value() ? outcome->expired_count : 0);
  json["held_locks"] = report.plan.held_locks.count;
  json["saved_locks"] = report.plan.saved_locks.count;
  if (report.plan.uploaded.count > 0) json["uploaded"] = report.plan.uploaded.count;
  if (outcome.has_value()) {
    json["changed_meanwhile"] = outcome->changed_meanwhile.count;
    json["superseded"] = outcome->superseded_count;
  }
  if (report.is_done) {
    json["level"] = LevelName(report.level);
    json["away"] = report.away;
  }
  if (!report.undo_path.empty()) {
    json["undo_file"] = report.undo_path;
    json["undo_command"] = UndoCommand(report);
  }
  json["endpoint"] = report.nodes.endpoints.front();
  json["snapshot"] = SnapshotJson(report.snapshot);
  return json;
}

}  // namespace slipstream::cli
