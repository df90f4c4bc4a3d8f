#include "node/daemon/mirror_log.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "node/edge/hub_certificate.h"

namespace slipstream::node {

std::vector<StateEvent> MirrorLog::Look(const std::vector<MirrorReport>& reports,
                                        absl::Duration now) {
  std::vector<StateEvent> events;
  for (const MirrorReport& report : reports) {
    Told& told = told_[report.mirrored.prefix];
    const std::string subject = InWords(report.mirrored);
    if (absl::optional<StateEvent> event = LookAtPhase(report, now, told)) {
      event->message = absl::StrCat(subject, " ", event->message);
      events.push_back(*std::move(event));
    }
    LookAtCounts(report, now, told, events);
  }
  return events;
}

std::vector<StateEvent> MirrorLog::LookAtCertificate(const Edge& edge, absl::Time now) {
  const HubCertificate* const certificate = edge.options().certificate;
  if (certificate == nullptr || certificate->security() == nullptr) return {};
  std::vector<StateEvent> events = certificate_.Look(*certificate->security(), now);
  const absl::Status before = std::exchange(renewal_error_, edge.RenewalError());
  if (!renewal_error_.ok() && renewal_error_ != before) {
    events.push_back({.level = LogLevel::kWarning,
                      .name = "certificates_wrong",
                      .message = absl::StrCat("the certificate that the hub has handed over is not "
                                              "stored in both --data-dir and --hub-tls-dir: ",
                                              renewal_error_.message())});
  }
  return events;
}

void MirrorLog::LookAtCounts(const MirrorReport& report, absl::Duration now, Told& told,
                             std::vector<StateEvent>& events) {
  const auto tell = [&](LogLevel level, const char* name, absl::string_view words, uint64_t count,
                        uint64_t& told_count) {
    const auto last = told.counted_at.find(name);
    if (count == told_count || (last != told.counted_at.end() && now - last->second < kPeriod))
      return;
    told.counted_at[name] = now;
    events.push_back({.level = level,
                      .name = name,
                      .message = absl::StrCat(InWords(report.mirrored), " ", words, ": ",
                                              count - std::exchange(told_count, count))});
  };
  tell(LogLevel::kWarning, "mirror_undid", "has undone writes of others in its copy",
       report.undone_count, told.undone_count);
  // The others come in bulk, so they are summed up at the end.
  if (report.phase == MirrorPhase::kCatchingUp) return;
  tell(LogLevel::kWarning, "mirror_deleted",
       report.mirrored.uploads()
           ? "has deleted keys at the hub that this node no longer has, and keeps their values for "
             "30 days under mirror-replaced"
           : "has deleted keys that the hub no longer has",
       report.pruned_count, told.pruned_count);
  tell(LogLevel::kWarning, "mirror_expired",
       "has lost keys that expired before they reached the hub", report.expired_count,
       told.expired_count);
  tell(LogLevel::kWarning, "mirror_fetched",
       "has fetched values from the hub that this node lacked", report.fetched_count,
       told.fetched_count);
}

absl::optional<StateEvent> MirrorLog::LookAtPhase(const MirrorReport& report, absl::Duration now,
                                                  Told& told) {
  const auto is_news = [&told](MirrorPhase phase) {
    return std::exchange(told.phase, phase) != phase;
  };
  if (report.phase == MirrorPhase::kStopped) {
    if (!is_news(report.phase)) return absl::nullopt;
    return StateEvent{
        .level = LogLevel::kError,
        .name = "mirror_stopped",
        .message = absl::StrCat("waits for slipctl mirror resume, here or at the hub: ",
                                report.problem.message())};
  }
  if (report.problem.ok()) {
    if (report.phase != MirrorPhase::kFollowing) return absl::nullopt;
    told.troubled_since = absl::InfiniteDuration();
    if (!is_news(report.phase)) return absl::nullopt;
    return StateEvent{
        .level = LogLevel::kInfo, .name = "mirror_following", .message = "has caught up"};
  }
  told.troubled_since = std::min(told.troubled_since, now);
  if (now - told.troubled_since < kPatience) return absl::nullopt;
  const bool has_other_cause =
      told.code != report.problem.code() && now - told.trouble_at >= kPeriod;
  if (!is_news(MirrorPhase::kConnecting) && !has_other_cause) return absl::nullopt;
  told.code = report.problem.code();
  told.trouble_at = now;
  return StateEvent{.level = LogLevel::kWarning,
                    .name = "mirror_held_up",
                    .message = absl::StrCat("is held up: ", report.problem.message())};
}

}  // namespace slipstream::node
