#include "cli/report/mirror_report.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "cli/terminal/duration.h"
#include "cli/terminal/table.h"
#include "cli/terminal/text.h"

namespace slipstream::cli {
namespace {

std::string MirrorPhaseName(v1::MirrorPhase phase) {
  switch (phase) {
    case v1::MIRROR_PHASE_CONNECTING:
      return "connecting";
    case v1::MIRROR_PHASE_CATCHING_UP:
      return "catching-up";
    case v1::MIRROR_PHASE_FOLLOWING:
      return "following";
    case v1::MIRROR_PHASE_STOPPED:
      return "stopped";
    default:
      return "unknown";
  }
}

std::string TimeBetween(uint64_t then_ms, uint64_t now_ms) {
  return DescribeDuration(absl::Milliseconds(now_ms - std::min(then_ms, now_ms)));
}

}  // namespace

std::string NameMirror(const v1::MirrorStatus& mirror) {
  return absl::StrCat(mirror.uploads() ? "the upload of " : "the download of ",
                      Quote(mirror.prefix()));
}

std::string DescribeMirror(const v1::MirrorStatus& mirror, uint64_t clock_ms) {
  const std::string phase = MirrorPhaseName(mirror.phase());
  if (mirror.waiting_key_count() > 0) {
    return absl::StrCat(phase, "; ",
                        FormatCount(mirror.waiting_key_count(), "key waits", "keys wait"),
                        ", since ", TimeBetween(mirror.waiting_since_ms(), clock_ms), " ago");
  }
  if (mirror.phase() == v1::MIRROR_PHASE_FOLLOWING && mirror.problem().empty())
    return phase + "; nothing waits";
  if (mirror.agreed_at_ms() == 0) return phase + "; it has never agreed";
  return absl::StrCat(phase, "; it agreed ", TimeBetween(mirror.agreed_at_ms(), clock_ms), " ago");
}

std::string MirrorTask(const v1::MirrorStatus& mirror) {
  if (mirror.problem().empty()) return "";
  if (mirror.phase() != v1::MIRROR_PHASE_STOPPED) {
    return absl::StrCat(NameMirror(mirror), " is held up: ", Escape(mirror.problem()));
  }
  return absl::StrCat(
      NameMirror(mirror), " is stopped: ", Escape(mirror.problem()),
      ". If this machine and its hub are the right ones, run: slipctl mirror resume");
}

Json MirrorsJson(const v1::StatusResponse& status) {
  Json all = Json::array();
  for (const v1::MirrorStatus& mirror : status.mirrors()) {
    Json& json = all.emplace_back();
    AddKey(mirror.prefix(), json, "prefix");
    json["uploads"] = mirror.uploads();
    json["phase"] = MirrorPhaseName(mirror.phase());
    json["problem"] = mirror.problem();
    json["waiting_key_count"] = mirror.waiting_key_count();
    json["waiting_since_ms"] = mirror.waiting_since_ms();
    json["agreed_at_ms"] = mirror.agreed_at_ms();
    json["copied_key_count"] = mirror.copied_key_count();
    json["undone_key_count"] = mirror.undone_key_count();
  }
  return all;
}

std::string EdgesText(const v1::ListEdgesResponse& fleet, absl::Time now) {
  if (fleet.edges().empty()) return "No edge has connected yet.\n";
  Table table({{"EDGE"}, {"SEEN"}, {"COPY"}});
  std::string problems;
  uint64_t connected_count = 0;
  uint64_t agreeing_count = 0;
  for (const v1::EdgeStatus& edge : fleet.edges()) {
    const std::string name = Escape(edge.name());
    if (edge.connected()) {
      table.AddRow({name, "connected", edge.agrees() ? "agrees" : "is behind"});
      ++connected_count;
      if (edge.agrees()) ++agreeing_count;
    } else {
      table.AddRow({name, TimeBetween(edge.seen_at_ms(), absl::ToUnixMillis(now)) + " ago",
                    edge.agrees() ? "agreed then" : "was behind"});
    }
    if (!edge.problem().empty())
      problems += Wrap(absl::StrCat(name, ": ", Escape(edge.problem())), "- ");
  }
  return absl::StrCat(
      table.Render(), "\n", problems, FormatCount(fleet.edges_size(), "edge", "edges"), ": ",
      FormatCount(connected_count), " connected, ", FormatCount(agreeing_count), " in agreement\n");
}

Json EdgesJson(const v1::ListEdgesResponse& fleet) {
  Json all = Json::array();
  for (const v1::EdgeStatus& edge : fleet.edges()) {
    all.push_back({{"name", edge.name()},
                   {"connected", edge.connected()},
                   {"seen_at_ms", edge.seen_at_ms()},
                   {"agrees", edge.agrees()},
                   {"problem", edge.problem()}});
  }
  return all;
}

}  // namespace slipstream::cli
