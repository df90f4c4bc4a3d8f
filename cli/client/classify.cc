#include "cli/client/classify.h"

#include <string>
#include <utility>

#include "base/error_reason.h"
#include "cli/client/outcome.h"
#include "cli/terminal/error_message.h"

namespace slipstream::cli {
namespace {

constexpr ErrorMeaning kNotYet = {.retry_here = true};
constexpr ErrorMeaning kRefusedNow = {.retry_here = true, .try_next = true};
constexpr ErrorMeaning kRefusedHere = {.try_next = true};
constexpr ErrorMeaning kUnanswered = {.retry_here = true, .try_next = true, .may_be_done = true};

// By the reason, or by the code of an error without one.
constexpr std::pair<absl::string_view, ErrorMeaning> kMeanings[] = {
    {"MIRROR_HELD_UP", kNotYet},        {"DISK_HANGS", kRefusedNow},
    {"DRAINING", kRefusedNow},          {"KEY_INDEX_MISSING", kRefusedNow},
    {"LEVEL_UNREACHABLE", kRefusedNow}, {"MIRROR_INCOMPLETE", kRefusedNow},
    {"NODE_BEHIND", kRefusedNow},       {"NODE_STALE", kRefusedNow},
    {"NOT_A_MEMBER", kRefusedNow},      {"SNAPSHOT_BUSY", kRefusedNow},
    {"TOO_BUSY", kRefusedNow},          {"CLOCK_WRONG", kRefusedHere},
    {"MEMBERS_DIFFER", kRefusedHere},   {"MEMBER_OLD", kRefusedHere},
    {"RECORD_DAMAGED", kRefusedHere},   {"TOKEN_AHEAD", kRefusedHere},
    {"UNIMPLEMENTED", kRefusedHere},    {"DISK_FULL", {.try_next = true, .may_be_done = true}},
    {"ENGINE_FAILED", kUnanswered},     {"OUTCOME_UNKNOWN", kUnanswered},
    {"CANCELLED", kUnanswered},         {"DEADLINE_EXCEEDED", kUnanswered},
    {"INTERNAL", kUnanswered},          {"UNAVAILABLE", kUnanswered},
    {"UNKNOWN", kUnanswered},
};

}  // namespace

ErrorMeaning Classify(const absl::Status& status) {
  std::string name = base::ReasonOf(status);
  if (name.empty() && !IsOfCall(status)) {
    return {.retry_here = absl::IsUnavailable(status) || absl::IsDeadlineExceeded(status)};
  }
  if (name.empty()) name = absl::StatusCodeToString(status.code());
  for (const auto& [each, meaning] : kMeanings) {
    if (each == name) return meaning;
  }
  return {};
}

bool IsForAnotherNode(const absl::Status& status, Effect effect) {
  const ErrorMeaning meaning = Classify(status);
  if (!meaning.try_next || IsHarmless(effect)) return meaning.try_next;
  if (WasWritten(status)) return false;
  const std::string reason = base::ReasonOf(status);
  // A change of members may meet any other trouble when it has begun.
  if (effect == Effect::kChangeOfMembers) {
    return reason == base::kReasonDraining || IsRefusalOfConsistency(status) ||
           absl::IsUnimplemented(status);
  }
  // A full node that has made the write names its version.
  return !meaning.may_be_done || reason == base::kReasonDiskFull;
}

bool IsTransient(const absl::Status& status) {
  const ErrorMeaning meaning = Classify(status);
  return meaning.retry_here || (meaning.try_next && absl::IsUnavailable(status));
}

}  // namespace slipstream::cli
