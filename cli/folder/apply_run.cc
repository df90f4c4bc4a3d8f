#include "cli/folder/apply_run.h"

#include <pwd.h>
#include <unistd.h>

#include <climits>
#include <memory>
#include <optional>
#include <set>
#include <utility>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "base/error_reason.h"
#include "base/status_macros.h"
#include "cli/client/behind.h"
#include "cli/client/classify.h"
#include "cli/client/outcome.h"
#include "cli/folder/apply_calls.h"
#include "cli/folder/broken_pipe.h"
#include "cli/folder/source_folder.h"
#include "cli/mirror/rollout.h"
#include "cli/report/rollout_report.h"
#include "cli/rollout/rollout_run.h"
#include "cli/terminal/error_message.h"
#include "cli/terminal/exit_code.h"
#include "cli/terminal/text.h"
#include "node/threads/real_clock.h"
#include "node/tls/transport_security.h"

namespace slipstream::cli {
namespace {

// Returns "USER@HOST", and the name in the certificate behind it.
absl::StatusOr<std::string> WhoApplies(const Nodes& nodes) {
  const passwd* const user = ::getpwuid(::getuid());
  char host[HOST_NAME_MAX + 1] = {};
  ::gethostname(host, HOST_NAME_MAX);
  const std::string who =
      absl::StrCat(user == nullptr ? absl::StrCat(::getuid()) : user->pw_name, "@", host);
  if (nodes.tls_directory.empty()) return who;
  SLIP_ASSIGN_OR_RETURN(const auto security,
                        node::TransportSecurity::Open(nodes.tls_directory, absl::Now()));
  return absl::StrCat(who, " as ", security->credentials()->identity().name);
}

// Not thread-safe.
class ApplyRun {
 public:
  ApplyRun(const ApplyOptions* options, Source local, Session* session)
      : options_(*options), local_(std::move(local)), session_(*session) {}

  absl::Status Run() {
    SLIP_ASSIGN_OR_RETURN(who_, WhoApplies(session_.nodes));
    SLIP_ASSIGN_OR_RETURN(
        calls_,
        ApplyCalls::Connect(options_.prefix, BehindOfFlag(options_.allows_behind), &session_));
    if (options_.waits && calls_->is_limited())
      return UsageError("--wait asks for the edges, which a limited certificate may not do");
    if (options_.is_dry_run || options_.consent == Consent::kAsked) {
      SLIP_RETURN_IF_ERROR(Persist([this] { return Plan(); }));
      if (options_.is_dry_run) {
        ShowPlan();
        return absl::OkStatus();
      }
      if (plan_.needs_manifest) SLIP_RETURN_IF_ERROR(Ask());
    }
    if (options_.consent == Consent::kGiven || plan_.needs_manifest)
      SLIP_RETURN_IF_ERROR(WriteInTurn());
    return Finish();
  }

 private:
  // Repeats `attempt` while the lock is another's, and at the next endpoint while nodes fail.
  absl::Status Persist(absl::FunctionRef<absl::Status()> attempt) {
    absl::Status last;
    std::set<absl::StatusCode> told;
    const absl::Status polled = calls_->Retry([&] {
      last = attempt();
      const bool is_of_node = IsTransient(last) || base::ReasonOf(last) == base::kReasonDiskFull;
      const bool may_pass = is_of_node || (absl::IsAborted(last) && !is_overtaken_);
      if (!may_pass || calls_->is_interrupted()) return absl::OkStatus();
      if (told.insert(last.code()).second)
        session_.error << "slipctl: " << DescribeError(last) << "; trying again\n";
      if (absl::IsDeadlineExceeded(last)) calls_->DoubleTimeout();
      const absl::Status status = absl::UnavailableError(DescribeError(last));
      return is_of_node ? MarkAsOfCall(status) : status;
    });
    return polled.ok() ? last : polled;
  }

  absl::Status Plan() {
    SLIP_ASSIGN_OR_RETURN(const HeldKeys held, calls_->Read());
    // Consent was for one state, and a run that has stalled must not undo a later one.
    const std::string state = held.manifest + DigestOf(held.files);
    is_overtaken_ = begun_.has_value()
                        ? held.manifest != replaced_ && held.manifest != ToString(manifest_)
                        : is_confirmed_ && state != planned_state_;
    if (is_overtaken_)
      return absl::AbortedError("somebody else has changed the keys meanwhile; look at a new plan");
    SLIP_ASSIGN_OR_RETURN(plan_,
                          MakeApplyPlan(local_, held, options_.prunes ? Prune::kYes : Prune::kNo));
    if (!begun_.has_value()) {
      SLIP_RETURN_IF_ERROR(CheckModes());
      planned_state_ = state;
      replaced_ = held.manifest;
      manifest_ = NewManifest();
    }
    manifest_.Describe(plan_.wanted);
    if (begun_.has_value() || is_confirmed_ || !plan_.needs_manifest) return absl::OkStatus();
    return calls_->CheckSizes(plan_, ToString(manifest_));
  }

  absl::Status CheckModes() const {
    if (plan_.locks_out && !options_.allows_private) {
      return absl::FailedPreconditionError(absl::StrCat(
          "nothing was changed, as other users of the hosts could then read no file; a umask does "
          "that, so commit a file ",
          kModesPath, ", which may be empty, or add --allow-private"));
    }
    if (options_.allows_readable) return absl::OkStatus();
    return RefuseFaults(
        absl::StrCat("nothing was changed, as others could then read what is private; declare its "
                     "mode in ",
                     kModesPath, ", or add --allow-readable"),
        plan_.exposed);
  }

  Manifest NewManifest() const {
    Manifest manifest{
        .number = plan_.present.has_value() ? plan_.present->number + 1 : 1,
        .applied_by = who_,
        .applied_at = absl::FormatTime("%Y-%m-%dT%H:%M:%SZ", absl::Now(), absl::UTCTimeZone()),
        .message = options_.message,
        .removed_modes = plan_.removed_modes};
    for (const auto& [path, action] : plan_.actions) {
      if (manifest.changed.size() < kChangedPathsMax) manifest.changed.push_back(path);
    }
    return manifest;
  }

  void ShowPlan() const {
    if (is_json()) {
      session_.out << Line(Result("planned"));
    } else {
      session_.out << ApplyPlanText(plan_) << (plan_.actions.empty() ? "" : "\n")
                   << ActionsText(plan_);
    }
  }

  absl::Status Ask() {
    if (!CanAsk()) ShowPlan();
    SLIP_RETURN_IF_ERROR(
        Confirm(CanAsk() ? ApplyPlanText(plan_) + "\n" : "", Consent::kAsked, session_));
    is_confirmed_ = true;
    return absl::OkStatus();
  }

  absl::Status WriteInTurn() {
    const absl::Status status = Persist([this]() -> absl::Status {
      SLIP_RETURN_IF_ERROR(calls_->TakeTurn());
      SLIP_RETURN_IF_ERROR(Plan());
      if (!plan_.needs_manifest) return absl::OkStatus();
      if (!begun_.has_value()) {
        if (!is_confirmed_ && !is_json()) session_.out << ApplyPlanText(plan_) << std::endl;
        begun_ = ApplyPlanJson(plan_);
      }
      return calls_->Write(plan_, ToString(manifest_));
    });
    if (!status.ok() && begun_.has_value() && !is_overtaken_) {
      session_.error << "slipctl: the version may be half written, and then hosts keep the last "
                        "one; apply again\n";
    }
    calls_.reset();
    return status;
  }

  absl::Status Finish() {
    const Manifest& manifest = begun_.has_value() ? manifest_ : *plan_.present;
    if (!is_json()) {
      if (!begun_.has_value()) session_.out << StraysText(plan_);
      session_.out << (begun_.has_value() ? "applied " : "nothing differs from ")
                   << DescribeVersion(manifest) << std::endl;
    }
    if (is_json() && plan_.strays.count > 0) session_.error << "slipctl: " << StraysText(plan_);
    Json json = Result(begun_.has_value() ? "applied" : "unchanged");
    json["number"] = manifest.number;
    absl::Status status = options_.waits ? AwaitEdges(json) : absl::OkStatus();
    const char* const flag = status.ok() ? "--rollout" : "--wait";
    if (status.ok() && options_.waits_for_hosts) status = AwaitHosts(json);
    if (is_json()) session_.out << Line(json);
    if (status.ok()) return status;
    return WithMessage(status, absl::StrCat("the cluster has the version, but ", flag,
                                            " failed: ", status.message()));
  }

  absl::Status AwaitHosts(Json& json) {
    v1::Rollout seen;
    const absl::Status status = AwaitRolloutAtHosts(
        {.prefix = options_.prefix,
         .version = base::VersionIdOf(begun_.has_value() ? ToString(manifest_) : replaced_),
         .allows_missing = options_.allows_missing},
        session_, seen);
    json["hosts"] = HostsJson(seen);
    if (!is_json()) session_.out << HostsText(seen);
    return status;
  }

  absl::Status AwaitEdges(Json& json) {
    SLIP_ASSIGN_OR_RETURN(
        const RolloutEdges edges,
        AwaitEdgesAtHub(options_.prefix, node::SteadyNow() + session_.timeout, session_));
    json.update(RolloutJson(edges));
    if (!is_json()) session_.out << RolloutText(options_.prefix, edges);
    if (edges.confirmed.empty())
      session_.error << "slipctl: warning: no connected edge mirrors this prefix\n";
    if (!options_.waits_for_hosts) WarnOfRefusals(options_.prefix, session_);
    return absl::OkStatus();
  }

  Json Result(const char* state) const {
    Json json{{"state", state}};
    json.update(begun_.has_value() ? *begun_ : ApplyPlanJson(plan_));
    return json;
  }

  bool is_json() const { return session_.format == OutputFormat::kJson; }

  const ApplyOptions& options_;
  const Source local_;
  Session& session_;
  std::string who_;
  std::unique_ptr<ApplyCalls> calls_;

  ApplyPlan plan_;  // Of the last attempt.
  Manifest manifest_;
  // What the node had before the first write: all of it in short, and its manifest.
  std::string planned_state_;
  std::string replaced_;
  std::optional<Json> begun_;  // The plan with which the writes began.
  bool is_confirmed_ = false;  // At the terminal.
  bool is_overtaken_ = false;
};

}  // namespace

absl::Status Apply(const ApplyOptions& options, Session& session) {
  OutliveReaders();
  SLIP_ASSIGN_OR_RETURN(Source local,
                        ReadSource(options.directory, options.excluded, session.environment));
  if (local.folder.files.empty() && !options.allows_empty) {
    return absl::FailedPreconditionError(
        absl::StrCat("nothing was changed: ", Escape(options.directory),
                     " has no files; --allow-empty applies it all the same"));
  }
  for (const std::string& note : local.notes) session.error << "slipctl: " << note << "\n";
  return ApplyRun(&options, std::move(local), &session).Run();
}

}  // namespace slipstream::cli
