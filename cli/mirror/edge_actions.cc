#include "cli/mirror/edge_actions.h"

#include <cstdint>
#include <memory>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "base/error_reason.h"
#include "base/status_macros.h"
#include "cli/report/mirror_report.h"
#include "cli/terminal/paint.h"
#include "cli/terminal/question.h"
#include "cli/terminal/table.h"
#include "cli/terminal/text.h"
#include "node/mirror/state/prefixes.h"
#include "node/threads/real_clock.h"

namespace slipstream::cli {
namespace {

constexpr absl::Duration kPrefixRootTimeout = absl::Seconds(30);

Json DigestJson(const v1::RangeDigest& root) {
  return {{"root", absl::BytesToHexString(root.digest())}, {"key_count", root.count()}};
}

std::string DescribeAgreement(const std::string& prefix, const v1::RangeDigest& root) {
  return absl::StrCat(Quote(prefix), " agrees with the hub on root ",
                      absl::BytesToHexString(root.digest()).substr(0, 8), "… (",
                      FormatCount(root.count(), "key", "keys"), ")");
}

absl::StatusOr<v1::StatusResponse> StatusOfEdge(Client& client) {
  if (client.is_limited())
    return absl::PermissionDeniedError(
        "this needs a certificate for all keys; try slipctl root --prefix");
  SLIP_ASSIGN_OR_RETURN(v1::StatusResponse status, client.Status());
  if (!status.mirrors().empty()) return status;
  return absl::FailedPreconditionError(
      absl::StrCat(client.endpoint(),
                   " runs no mirror; ask the edge's node that has --hub. At a hub, wait takes "
                   "--prefix, and resume takes --edge"));
}

// UNAVAILABLE unless the mirror of `prefix` has caught up, and no key waits from before `since_ms`.
absl::StatusOr<v1::MirrorStatus> CheckCaughtUp(const std::string& prefix, uint64_t since_ms,
                                               Client& client) {
  SLIP_ASSIGN_OR_RETURN(const v1::StatusResponse status, StatusOfEdge(client));
  for (const v1::MirrorStatus& mirror : status.mirrors()) {
    if (mirror.prefix() != prefix) continue;
    if (mirror.phase() == v1::MIRROR_PHASE_STOPPED)
      return absl::FailedPreconditionError(MirrorTask(mirror));
    if (!mirror.problem().empty()) return absl::UnavailableError(MirrorTask(mirror));
    const bool has_backlog =
        mirror.waiting_key_count() > 0 && mirror.waiting_since_ms() <= since_ms;
    if (mirror.phase() == v1::MIRROR_PHASE_FOLLOWING && !has_backlog) return mirror;
    return absl::UnavailableError(
        absl::StrCat(NameMirror(mirror), " is ", DescribeMirror(mirror, status.clock_ms())));
  }
  return absl::FailedPreconditionError(absl::StrCat("the node no longer mirrors ", Quote(prefix)));
}

absl::StatusOr<v1::MirrorStatus> FindStopped(const v1::StatusResponse& status,
                                             const std::string& prefix) {
  std::vector<v1::MirrorStatus> stopped;
  for (const v1::MirrorStatus& mirror : status.mirrors()) {
    const bool is_meant = prefix.empty() || mirror.prefix() == prefix;
    if (is_meant && mirror.phase() == v1::MIRROR_PHASE_STOPPED) stopped.push_back(mirror);
  }
  if (stopped.size() == 1) return stopped[0];
  if (!stopped.empty()) return UsageError("several mirrors are stopped; name the prefix of one");
  return absl::FailedPreconditionError(
      absl::StrCat("no mirror", prefix.empty() ? "" : " of " + Quote(prefix), " is stopped"));
}

bool IsKept(const std::string& prefix, Client& client) {
  const v1::StatusResponse status = client.Status().value_or(v1::StatusResponse());
  for (const v1::MirrorStatus& mirror : status.mirrors()) {
    if (mirror.keeps() && node::PrefixesOverlap(mirror.prefix(), prefix)) return true;
  }
  return false;
}

// A resume that deletes keys needs consent.
absl::Status ConfirmResume(const v1::MirrorStatus& mirror, Consent consent, Session& session) {
  return Confirm(
      Wrap(absl::StrCat(mirror.uploads() ? "The hub" : "This edge",
                        " will lose each key and value in ", Quote(mirror.prefix()), " that ",
                        mirror.uploads() ? "this edge lacks, or has fetched beside keys of its own."
                                         : "the hub lacks.")),
      consent, session);
}

// Asks if the mirror stops again, as it would delete keys.
absl::Status ResumeAndAwait(v1::ResumeMirrorRequest request, uint64_t since_ms, Client& client,
                            Session& session) {
  const auto look = [&] { return CheckCaughtUp(request.prefix(), since_ms, client).status(); };
  while (true) {
    SLIP_RETURN_IF_ERROR(client.ResumeMirror(request));
    absl::Status outcome =
        client.Retry({node::SteadyNow() + session.timeout, session.timeout}, look);
    if (!absl::IsFailedPrecondition(outcome) || !request.asks_first()) return outcome;
    SLIP_ASSIGN_OR_RETURN(const v1::StatusResponse status, StatusOfEdge(client));
    const v1::MirrorStatus mirror =
        FindStopped(status, request.prefix()).value_or(v1::MirrorStatus());
    if (mirror.doomed_key_count() == 0) return outcome;
    SLIP_RETURN_IF_ERROR(
        Confirm(Wrap(DescribeDoomed(mirror, "this edge")), Consent::kAsked, session));
    request.set_asks_first(false);
  }
}

}  // namespace

absl::StatusOr<ExitCode> ShowRootOfPrefix(const std::string& prefix, Session& session) {
  SLIP_ASSIGN_OR_RETURN(const auto client, Client::Connect(session));
  const absl::Duration timeout = session.is_timeout_given ? session.timeout : kPrefixRootTimeout;
  const absl::StatusOr<v1::CompareMirrorResponse> both = client->CompareMirror(prefix, timeout);
  SLIP_ASSIGN_OR_RETURN(const Client::PrefixRoot root, both.ok()
                                                           ? Client::PrefixRoot{both->edge()}
                                                           : client->RootOfPrefix(prefix, timeout));
  const v1::RangeDigest& own = root.digest;
  const bool is_mirrored = !absl::IsNotFound(both.status());
  if (root.has_damage && !is_mirrored) {
    return base::WithReason(
        absl::DataLossError(absl::StrCat(client->endpoint(),
                                         " has a damaged key that may be of this prefix; slipctl "
                                         "status names it")),
        base::kReasonRecordDamaged);
  }
  const bool agrees = both.ok() && both->hub().digest() == own.digest();
  std::string verdict =
      agrees ? DescribeAgreement(prefix, own) : Quote(prefix) + " differs from the hub";
  if (both.ok() && !agrees && IsKept(prefix, *client))
    verdict += ", which keeps its history; slipctl wait --mirrored tells whether that has all";
  if (!both.ok())
    verdict = absl::StrCat("the hub cannot be compared: ", Escape(both.status().message()));

  if (session.format == OutputFormat::kJson) {
    Json json = DigestJson(own);
    if (is_mirrored)
      json.update({{"hub", both.ok() ? DigestJson(both->hub()) : Json()}, {"agrees", agrees}});
    session.out << Line(json);
  } else if (session.format == OutputFormat::kRaw) {
    session.out << absl::BytesToHexString(own.digest()) << "\n";
    if (is_mirrored && !agrees) session.error << "slipctl: " << verdict << "\n";
  } else {
    Table table({{"AT"}, {"KEYS", Table::Align::kRight}, {"ROOT"}});
    const auto add = [&table](const char* place, const v1::RangeDigest& root) {
      table.AddRow({place, FormatCount(root.count()), absl::BytesToHexString(root.digest())});
    };
    add(is_mirrored ? "edge" : "node", own);
    if (both.ok()) add("hub", both->hub());
    if (is_mirrored)
      session.out << Paint(verdict, agrees ? Tone::kGood : Tone::kWarning, session.colors)
                  << "\n\n";
    session.out << table.Render();
  }
  return agrees || !is_mirrored ? ExitCode::kOk : ExitCode::kNotConverged;
}

absl::StatusOr<ExitCode> AwaitMirrors(const std::string& prefix, absl::Duration deadline,
                                      Client& client, Session& session) {
  SLIP_ASSIGN_OR_RETURN(
      const v1::StatusResponse status,
      client.Await({deadline, session.timeout}, [&] { return StatusOfEdge(client); }));
  Json all = Json::array();
  for (v1::MirrorStatus mirror : status.mirrors()) {
    if (!node::PrefixesOverlap(mirror.prefix(), prefix)) continue;
    v1::CompareMirrorResponse both;
    const auto look = [&]() -> absl::Status {
      SLIP_ASSIGN_OR_RETURN(mirror, CheckCaughtUp(mirror.prefix(), UINT64_MAX, client));
      // A hub that keeps the history has another root, and the mirror's word has to do.
      if (mirror.keeps()) return absl::OkStatus();
      // Half of the time, as this hub node may have fallen silent.
      SLIP_ASSIGN_OR_RETURN(
          both, client.CompareMirror(mirror.prefix(), (deadline - node::SteadyNow()) / 2));
      if (both.edge().digest() == both.hub().digest()) return absl::OkStatus();
      return absl::UnavailableError(
          absl::StrCat("the roots of ", Quote(mirror.prefix()), " differ"));
    };
    SLIP_RETURN_IF_ERROR(client.Retry({deadline, session.timeout}, look));
    Json& json = all.emplace_back(mirror.keeps() ? Json{{"keeps", true}} : DigestJson(both.edge()));
    AddKey(mirror.prefix(), json, "prefix");
    if (session.format != OutputFormat::kTable) continue;
    session.out << (mirror.keeps()
                        ? "the hub has all that this edge holds in " + Quote(mirror.prefix())
                        : DescribeAgreement(mirror.prefix(), both.edge()))
                << "\n";
  }
  if (session.format == OutputFormat::kJson) session.out << Line({{"mirrors", all}});
  return ExitCode::kOk;
}

absl::StatusOr<ExitCode> ResumeMirror(v1::ResumeMirrorRequest request, Consent consent,
                                      Session& session) {
  SLIP_ASSIGN_OR_RETURN(const std::unique_ptr<Client> client,
                        Client::Connect(session.nodes, ConnectTimeout(session)));
  SLIP_ASSIGN_OR_RETURN(const v1::StatusResponse status, StatusOfEdge(*client));
  SLIP_ASSIGN_OR_RETURN(const v1::MirrorStatus mirror, FindStopped(status, request.prefix()));
  if (request.keep_edge() && !mirror.uploads()) return UsageError("--keep-edge is for an upload");
  if (request.prefer_edge() && !mirror.uploads())
    return UsageError("--prefer edge is for an upload");
  if ((request.keep_edge() && !mirror.keeps()) || !mirror.uploads())
    SLIP_RETURN_IF_ERROR(ConfirmResume(mirror, consent, session));
  request.set_prefix(mirror.prefix());
  request.set_asks_first(consent == Consent::kAsked);
  SLIP_RETURN_IF_ERROR(ResumeAndAwait(request, status.clock_ms(), *client, session));

  // The mirror has caught up, whatever else the edge lacks.
  v1::CountRequest replaced;
  replaced.set_allow_behind(true);
  replaced.mutable_range()->set_prefix(absl::StrCat(node::kReplacedPrefix, mirror.prefix()));
  SLIP_ASSIGN_OR_RETURN(const v1::CountResponse kept, client->Count(replaced, kCountTimeout));
  if (session.format == OutputFormat::kJson) {
    session.out << Line({{"replaced_key_count", kept.count()}});
    return ExitCode::kOk;
  }
  session.out << NameMirror(mirror) << " has caught up\n";
  if (kept.count() > 0) {
    session.out << Wrap(absl::StrCat(
        "This edge keeps ", FormatCount(kept.count(), "earlier value", "earlier values"), " under ",
        Quote(replaced.range().prefix()),
        ". slipctl status at the hub tells of those that have lost a conflict."));
  }
  return ExitCode::kOk;
}

}  // namespace slipstream::cli
