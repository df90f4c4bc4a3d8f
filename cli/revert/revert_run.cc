#include "cli/revert/revert_run.h"

#include <cstdint>
#include <memory>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "base/status_macros.h"
#include "cli/mirror/offers.h"
#include "cli/offline/snapshot_keys.h"
#include "cli/revert/change.h"
#include "cli/revert/change_writer.h"
#include "cli/revert/revert_node.h"
#include "cli/revert/revert_report.h"
#include "cli/revert/undo_file.h"
#include "cli/sessions/session_records.h"
#include "cli/snapshot/snapshot_words.h"
#include "cli/terminal/error_message.h"
#include "cli/terminal/interrupt.h"
#include "cli/terminal/json.h"
#include "cli/terminal/progress.h"
#include "cli/terminal/text.h"
#include "node/backup/snapshot_info.h"
#include "storage/io/posix_file_system.h"

namespace slipstream::cli {
namespace {

std::string DescribeCluster(const std::string& name) {
  return name.empty() ? "a cluster without a name" : absl::StrCat("the cluster ", Quote(name));
}

// Returns why the snapshot seems to be of another cluster than `node`; empty if it does not.
absl::StatusOr<std::string> WhyForeign(const node::SnapshotInfo& snapshot, RevertNode& node) {
  const std::string& endpoint = node.client().endpoint();
  if (snapshot.cluster_name != node.status().cluster_name()) {
    return absl::StrCat(Escape(snapshot.path), " is of ", DescribeCluster(snapshot.cluster_name),
                        ", and ", endpoint, " of ", DescribeCluster(node.status().cluster_name()));
  }
  // An earlier version has made it, and the name is all that it tells.
  if (!snapshot.origin.has_value()) return "";
  const uint64_t saved_id = snapshot.origin->cluster_id;
  const uint64_t id = node.status().epoch().cluster_id();
  if (saved_id == 0 || id == 0) {
    SLIP_ASSIGN_OR_RETURN(const v1::MembersResponse response, node.client().Members());
    for (const v1::Member& member : response.members()) {
      if (member.node_id() == snapshot.file.header.node_id) return "";
    }
    return absl::StrCat(Escape(snapshot.path), " is of a node that is neither ", endpoint,
                        " nor one of its peers; a node also gets a new id when it is restored");
  }
  if (saved_id == id) return "";
  return absl::StrCat(Escape(snapshot.path), " is of the cluster with the id ", FormatId(saved_id),
                      ", and ", endpoint, " of that with the id ", FormatId(id),
                      "; a cluster also gets a new id when all of it is restored, or members are "
                      "removed by force");
}

// One revert, from the moment at which its node is known.
class RevertRun {
 public:
  RevertRun(const RevertOptions* options, node::SnapshotInfo snapshot, RevertNode node,
            Session* session)
      : options_(*options),
        session_(*session),
        node_(std::move(node)),
        report_{.snapshot = std::move(snapshot),
                .scope = options->scope,
                .nodes = session->nodes,
                .level = options->consistency.level()} {
    std::vector<std::string>& endpoints = report_.nodes.endpoints;
    std::erase(endpoints, node_.client().endpoint());
    endpoints.insert(endpoints.begin(), node_.client().endpoint());
  }

  absl::Status Run() {
    SLIP_RETURN_IF_ERROR(CheckCluster());
    SLIP_RETURN_IF_ERROR(Plan());
    std::unique_ptr<UndoFile> undo;
    if (report_.plan.change_count() > 0) {
      SLIP_RETURN_IF_ERROR(Propose());
      SLIP_ASSIGN_OR_RETURN(undo, CreateUndoFile());
    } else if (session_.format == OutputFormat::kTable) {
      session_.out << RevertPlanText(report_) << "\n";
    }
    report_.outcome.emplace();
    const Interrupt interrupt;
    absl::Status status;
    if (undo != nullptr) status = Write(std::move(undo), interrupt);
    if (status.ok()) status = Settle();
    session_.out << (session_.format == OutputFormat::kJson ? Line(RevertJson(report_))
                                                            : RevertOutcomeText(report_))
                 << std::flush;
    if (status.ok()) return status;
    status =
        WithMessage(status, absl::StrCat(status.message(), "; to go on, run the revert again",
                                         HasNamedUndoFile() ? ", with a new --undo-file" : ""));
    if (!interrupt.is_noted()) return status;
    session_.error << "slipctl: " << status.message() << std::endl;
    interrupt.Obey();
  }

 private:
  absl::Status CheckCluster() {
    SLIP_ASSIGN_OR_RETURN(const std::string why, WhyForeign(report_.snapshot, node_));
    if (why.empty()) return absl::OkStatus();
    if (options_.is_forced) {
      Warn(why);
      return absl::OkStatus();
    }
    return absl::FailedPreconditionError(
        absl::StrCat(why, ". Nothing was changed; --force reverts to it all the same"));
  }

  // Also warns of sessions that are not covered, in the snapshot or at the node.
  absl::StatusOr<std::unique_ptr<SnapshotKeys>> OpenSnapshot() {
    const RevertScope& scope = options_.scope;
    v1::ListRequest request;
    *request.mutable_range() = scope.range;
    bool has_sessions = false;
    const auto also = [&](absl::string_view key) {
      if (!IsFurtherRecordOf(scope.range, key)) return false;
      has_sessions = true;
      return scope.covers_sessions;
    };
    SLIP_ASSIGN_OR_RETURN(std::unique_ptr<SnapshotKeys> keys,
                          SnapshotKeys::Open(report_.snapshot.path, request, KeyOrder::kBytes,
                                             node_.client().Now(), also));
    if (scope.covers_sessions || (IsAllKeys(scope.range) && !scope.is_missing_only)) return keys;
    if (has_sessions || HasFurtherRecords(scope.range, node_.client().endpoint(), session_))
      session_.error << SessionsWarning("they can stay logged out, or outlive their end") << "\n";
    return keys;
  }

  absl::Status Plan() {
    SLIP_ASSIGN_OR_RETURN(const std::unique_ptr<SnapshotKeys> keys, OpenSnapshot());
    if (const std::string loss = keys->LossInWords(); !loss.empty()) {
      if (!options_.is_forced && !options_.scope.is_missing_only) {
        return absl::FailedPreconditionError(absl::StrCat(
            loss, ". Nothing was changed; --force reverts all the same, and deletes such keys"));
      }
      Warn(loss);
    }
    if (report_.level != v1::LEVEL_ONE) {
      SLIP_ASSIGN_OR_RETURN(const bool has_caught_up, node_.CatchUp(session_));
      if (!has_caught_up) {
        Warn(absl::StrCat("too few members could be asked to be sure that ",
                          node_.client().endpoint(),
                          " has their latest writes, so the plan may lack some keys; --endpoint "
                          "can name more members"));
      }
    }
    mirror_warnings_ = MirrorWarnings::Read(node_.client().endpoint(), session_);
    SLIP_RETURN_IF_ERROR(FindSparedUploads());
    Progress progress(session_.error, "compared");
    SLIP_ASSIGN_OR_RETURN(report_.plan, MakeRevertPlan(report_.scope, *keys, node_, queue_,
                                                       mirror_warnings_, progress));
    return absl::OkStatus();
  }

  // An edge owns its upload. It would adopt the keys that it has deleted since the snapshot.
  absl::Status FindSparedUploads() {
    if (!IsAllKeys(options_.scope.range)) return absl::OkStatus();
    SLIP_ASSIGN_OR_RETURN(Offers offers, ReadOffers(node_.client()));
    // The mistake that is to be undone may have deleted the anchors too.
    v1::ListRequest request;
    request.mutable_range()->set_prefix(std::string(node::kAnchorPrefix));
    SLIP_ASSIGN_OR_RETURN(
        const auto keys,
        SnapshotKeys::Open(report_.snapshot.path, request, KeyOrder::kBytes, node_.client().Now()));
    Offers saved;
    SLIP_RETURN_IF_ERROR(keys->List([&saved](const SnapshotKeys::Items& items) {
      for (const auto& item : items) AddOffer(item.key(), item.value(), saved);
      return absl::OkStatus();
    }));
    for (const auto& [prefix, anchor] : offers.removed) saved.anchors.erase(prefix);
    offers.anchors.merge(saved.anchors);
    for (const auto& [prefix, anchor] : offers.anchors) {
      if (anchor.direction == node::MirrorDirection::kUpload)
        report_.scope.spared_uploads[prefix] = anchor.keeps;
    }
    return absl::OkStatus();
  }

  // Shows the plan, and returns OK if it is to be carried out.
  absl::Status Propose() {
    const bool asks = options_.consent == Consent::kAsked && CanAsk();
    // Standard output may be a file, and who is asked has to see the plan.
    if (asks || session_.format == OutputFormat::kTable) {
      (asks ? session_.error : session_.out) << RevertPlanText(report_) << "\n" << std::flush;
    }
    WarnOfLosses();
    if (options_.consent == Consent::kAsked && !asks && session_.format == OutputFormat::kJson)
      session_.out << Line(RevertJson(report_));
    return Confirm("", options_.consent, session_);
  }

  void WarnOfLosses() {
    if (IsAllKeys(options_.scope.range) && !options_.scope.is_missing_only) {
      Warn(
          "no range is given, so ALL KEYS go back, and EVERY WRITE since the snapshot is undone; "
          "--prefix, --from and --to name a range");
    }
    WarnIfIncomplete(report_.snapshot, session_.error);
    for (const std::string& warning : mirror_warnings_.Take()) session_.error << warning << "\n";
  }

  absl::StatusOr<std::unique_ptr<UndoFile>> CreateUndoFile() const {
    const std::string name =
        options_.undo_path.empty() ? UndoFile::FreeName(absl::Now()) : options_.undo_path;
    SLIP_RETURN_IF_ERROR(CheckOutsideSnapshot(name, report_.snapshot.path));
    SLIP_ASSIGN_OR_RETURN(const std::string path, AbsolutePath(name));
    return UndoFile::Create(path);
  }

  absl::Status Write(std::unique_ptr<UndoFile> undo, const Interrupt& interrupt) {
    // Said before the first write, as a run that is killed says nothing afterwards.
    session_.error << "slipctl: saving what is replaced in " << undo->path() << std::endl;
    Progress progress(session_.error, "reverted");
    ChangeWriter writer(&queue_, &node_, undo.get());
    absl::StatusOr<bool> has_more = true;
    while (has_more.value_or(false)) {
      has_more = interrupt.is_noted() ? absl::CancelledError("interrupted") : writer.Step();
      progress.Show({.key_count = writer.outcome().written_count(),
                     .key_count_total = report_.plan.change_count()});
    }
    report_.outcome = writer.outcome();
    if (!undo->is_empty()) report_.undo_path = undo->path();
    return has_more.status();
  }

  absl::Status Settle() {
    SLIP_RETURN_IF_ERROR(node_.AwaitLevel(session_.timeout));
    SLIP_ASSIGN_OR_RETURN(report_.away, node_.ListAway());
    report_.is_done = true;
    return absl::OkStatus();
  }

  bool HasNamedUndoFile() const {
    return !options_.undo_path.empty() && !report_.undo_path.empty();
  }

  void Warn(const std::string& text) { session_.error << "slipctl: warning: " << text << "\n"; }

  const RevertOptions& options_;
  Session& session_;
  RevertNode node_;
  ChangeQueue queue_;
  MirrorWarnings mirror_warnings_;
  RevertReport report_;
};

}  // namespace

absl::Status Revert(const RevertOptions& options, Session& session) {
  SLIP_ASSIGN_OR_RETURN(const std::string path, AbsolutePath(options.snapshot_path));
  storage::PosixFileSystem disk;
  absl::StatusOr<node::SnapshotInfo> snapshot = node::ReadSnapshotInfo(&disk, path);
  if (!snapshot.ok()) return OfThisMachine(snapshot.status());
  SLIP_ASSIGN_OR_RETURN(RevertNode node, RevertNode::Find(session, options.consistency));
  return RevertRun(&options, *std::move(snapshot), std::move(node), &session).Run();
}

}  // namespace slipstream::cli
