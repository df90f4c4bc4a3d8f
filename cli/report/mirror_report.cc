#include "cli/report/mirror_report.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "cli/terminal/duration.h"
#include "cli/terminal/text.h"
#include "node/mirror/state/prefixes.h"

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

}  // namespace

std::string TimeBetween(uint64_t then_ms, uint64_t now_ms) {
  return DescribeDuration(absl::Milliseconds(now_ms - std::min(then_ms, now_ms)));
}

std::string NameMirror(const v1::MirrorStatus& mirror) {
  return absl::StrCat(mirror.uploads() ? "the upload of " : "the download of ",
                      Quote(mirror.prefix()));
}

std::string DescribeMirror(const v1::MirrorStatus& mirror, uint64_t clock_ms) {
  const std::string phase = MirrorPhaseName(mirror.phase());
  if (mirror.waiting_key_count() > 0) {
    return absl::StrCat(phase, mirror.has_more_waiting() ? "; at least " : "; ",
                        FormatCount(mirror.waiting_key_count(), "key waits", "keys wait"),
                        ", since ", TimeBetween(mirror.waiting_since_ms(), clock_ms), " ago");
  }
  if (mirror.phase() == v1::MIRROR_PHASE_FOLLOWING && mirror.problem().empty())
    return phase + "; nothing waits";
  if (mirror.agreed_at_ms() == 0) return phase + "; it has never agreed";
  return absl::StrCat(phase, "; it agreed ", TimeBetween(mirror.agreed_at_ms(), clock_ms), " ago");
}

std::string DescribeDoomed(const v1::MirrorStatus& mirror, absl::string_view edge) {
  return absl::StrCat("The hub once had ", FormatCount(mirror.doomed_key_count(), "key", "keys"),
                      " in ", Quote(mirror.prefix()), " that it has deleted since. The resume ",
                      "deletes these at ", edge, " too, which keeps a copy.");
}

std::string DescribeReplaced(const std::string& prefix, uint64_t count) {
  return absl::StrCat("The upload of ", Quote(prefix), " has set aside ",
                      FormatCount(count, "value that it has", "values that it has"),
                      " replaced after a resume. See them with slipctl scan ",
                      Quote(node::ReplacedAtHubPrefixOf(prefix)),
                      " at the hub, and delete them when you have taken what you need.");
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

Json MirrorsJson(const google::protobuf::RepeatedPtrField<v1::MirrorStatus>& mirrors) {
  Json all = Json::array();
  for (const v1::MirrorStatus& mirror : mirrors) {
    Json& json = all.emplace_back();
    AddKey(mirror.prefix(), json, "prefix");
    json["uploads"] = mirror.uploads();
    json["phase"] = MirrorPhaseName(mirror.phase());
    json["problem"] = mirror.problem();
    json["waiting_key_count"] = mirror.waiting_key_count();
    if (mirror.has_more_waiting()) json["has_more_waiting"] = true;
    json["waiting_since_ms"] = mirror.waiting_since_ms();
    json["agreed_at_ms"] = mirror.agreed_at_ms();
    json["copied_key_count"] = mirror.copied_key_count();
    json["undone_key_count"] = mirror.undone_key_count();
    json["expired_key_count"] = mirror.expired_key_count();
    json["keeps"] = mirror.keeps();
  }
  return all;
}

}  // namespace slipstream::cli
