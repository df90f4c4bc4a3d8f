#include "node/edge/mirror_status.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "absl/time/time.h"
#include "absl/types/span.h"
#include "node/edge/edge.h"
#include "node/rpc/serving.h"

namespace slipstream::node {
namespace {

constexpr absl::Duration kAgreedLagMax = absl::Seconds(10);
constexpr size_t kConflictBytesMax = 80;
// Of all mirrors together, so that the longest report fits kEdgeReportBytesMax.
constexpr size_t kProblemsBytesMax = 2048;

// An error may quote any bytes of a key, and a Protobuf string holds UTF-8 only.
std::string InAscii(absl::string_view text) {
  std::string ascii;
  for (const char& each : text) {
    ascii += absl::ascii_isprint(each) ? std::string(1, each) : absl::CHexEscape({&each, 1});
  }
  return ascii;
}

// Returns what holds the mirror up, or keeps the edge from serving its prefix; empty if nothing
// does.
std::string ProblemOf(const MirrorReport& report) {
  // A fetch that nothing holds up is no problem.
  const bool tells_of_gap = report.gap_cause == GapCause::kLostRecords ||
                            (report.gap_cause == GapCause::kNotFetched && !report.problem.ok());
  if (!tells_of_gap) return std::string(report.problem.message());
  return absl::StrCat(report.problem.message(), report.problem.ok() ? "" : "; ",
                      Describe(report.gap_cause), " (MIRROR_INCOMPLETE)");
}

v1::MirrorPhase ProtoOfPhase(MirrorPhase phase) {
  switch (phase) {
    case MirrorPhase::kConnecting:
      return v1::MIRROR_PHASE_CONNECTING;
    case MirrorPhase::kCatchingUp:
      return v1::MIRROR_PHASE_CATCHING_UP;
    case MirrorPhase::kFollowing:
      return v1::MIRROR_PHASE_FOLLOWING;
    case MirrorPhase::kStopped:
      return v1::MIRROR_PHASE_STOPPED;
  }
  return v1::MIRROR_PHASE_UNSPECIFIED;
}

}  // namespace

std::vector<MirrorReport> MirrorsOf(const Serving& serving) {
  return serving.edge == nullptr ? std::vector<MirrorReport>() : serving.edge->Reports();
}

std::string EdgeStateName(v1::EdgeState state) {
  return absl::AsciiStrToLower(absl::StripPrefix(v1::EdgeState_Name(state), "EDGE_STATE_"));
}

v1::MirrorStatus ToProto(const MirrorReport& report) {
  v1::MirrorStatus message;
  message.set_prefix(report.mirrored.prefix);
  message.set_uploads(report.mirrored.uploads());
  message.set_phase(ProtoOfPhase(report.phase));
  message.set_problem(InAscii(ProblemOf(report)));
  message.set_waiting_key_count(report.waiting_count);
  message.set_waiting_since_ms(
      absl::ToUnixMillis(report.waiting_since.value_or(absl::UnixEpoch())));
  message.set_agreed_at_ms(report.agreed_at_ms());
  message.set_copied_key_count(report.copied_count);
  message.set_undone_key_count(report.undone_count);
  message.set_keeps(report.keeps);
  if (report.root.has_value()) message.set_root(std::string(report.root->digest.view()));
  message.set_confirmed_at_ms(absl::ToUnixMillis(base::TimeFromHlc(report.confirmed)));
  if (report.phase == MirrorPhase::kStopped) {
    message.set_stop_id(report.stop_id);
    message.set_can_ask(report.mirrored.uploads());
    message.set_conflict_count(report.questions.conflict_count);
    for (const std::string& key : report.questions.conflicts)
      message.add_conflicts(key.substr(0, kConflictBytesMax));
    message.set_doomed_key_count(report.questions.doomed_count);
  }
  message.set_expired_key_count(report.expired_count);
  message.set_has_more_waiting(report.has_more_waiting);
  message.set_keeps_undoing(report.keeps_undoing);
  return message;
}

v1::CheckInRequest CheckInOf(const std::string& name, absl::Span<const MirrorReport> reports,
                             absl::Time now) {
  v1::CheckInRequest request;
  request.set_name(name);
  request.set_agrees(true);
  for (const MirrorReport& report : reports) {
    v1::MirrorStatus& mirror = *request.mutable_report()->add_mirrors() = ToProto(report);
    mirror.set_problem(mirror.problem().substr(
        0, std::min(kCheckInBytesMax / 2, kProblemsBytesMax / reports.size())));
    const bool is_late = now - report.waiting_since.value_or(now) > kAgreedLagMax;
    if (report.phase != MirrorPhase::kFollowing || !report.problem.ok() || is_late)
      request.set_agrees(false);
    if (report.problem.ok()) continue;
    const std::string problem = absl::StrCat(
        InWords(report.mirrored), report.phase == MirrorPhase::kStopped ? " is stopped: " : ": ",
        ProblemOf(report));
    request.set_problem(InAscii(problem).substr(0, kCheckInBytesMax / 2));
  }
  return request;
}

v1::EdgeReport GistOf(v1::EdgeReport report) {
  report.clear_interval_ms();
  report.clear_disk_free_bytes();
  report.clear_clock_ms();
  for (v1::MirrorStatus& mirror : *report.mutable_mirrors()) {
    mirror.clear_waiting_key_count();
    mirror.clear_has_more_waiting();
    mirror.clear_waiting_since_ms();
    mirror.clear_agreed_at_ms();
    mirror.clear_confirmed_at_ms();
    mirror.clear_copied_key_count();
    mirror.clear_undone_key_count();
    mirror.set_expired_key_count(std::min<uint64_t>(mirror.expired_key_count(), 1));
  }
  return report;
}

bool HasBusyDownload(const v1::EdgeReport& report) {
  return std::any_of(report.mirrors().begin(), report.mirrors().end(), [](const auto& mirror) {
    return !mirror.uploads() && mirror.phase() == v1::MIRROR_PHASE_FOLLOWING &&
           mirror.problem().empty() && mirror.root().empty();
  });
}

absl::Duration HurriedInterval(absl::Duration interval) {
  return std::min(interval, std::max(interval / 6, absl::Seconds(5)));
}

}  // namespace slipstream::node
