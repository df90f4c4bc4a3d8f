#include "node/daemon/mirror_log.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"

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
    const bool has_pruned = !report.mirrored.uploads() && report.pruned_count > told.pruned_count;
    if (has_pruned && report.phase != MirrorPhase::kCatchingUp) {
      const uint64_t count =
          report.pruned_count - std::exchange(told.pruned_count, report.pruned_count);
      events.push_back({.level = LogLevel::kWarning,
                        .name = "mirror_deleted",
                        .message = absl::StrCat(
                            subject, " has deleted keys that the hub no longer has: ", count)});
    }
    if (report.undone_count > told.undone_count && now - told.counts_at >= kPeriod) {
      told.counts_at = now;
      const uint64_t count =
          report.undone_count - std::exchange(told.undone_count, report.undone_count);
      events.push_back(
          {.level = LogLevel::kWarning,
           .name = "mirror_undid",
           .message = absl::StrCat(subject, " has undone writes of others in its copy: ", count)});
    }
  }
  return events;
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
        .message = absl::StrCat("waits for slipctl mirror resume: ", report.problem.message())};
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
