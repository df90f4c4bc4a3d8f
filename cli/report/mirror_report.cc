#include "cli/report/mirror_report.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "cli/terminal/duration.h"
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

Json MirrorsJson(const google::protobuf::RepeatedPtrField<v1::MirrorStatus>& mirrors) {
  Json all = Json::array();
  for (const v1::MirrorStatus& mirror : mirrors) {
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
    json["expired_key_count"] = mirror.expired_key_count();
    json["keeps"] = mirror.keeps();
  }
  return all;
}

}  // namespace slipstream::cli
