#include "node/calls/call_traces.h"

#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_split.h"

namespace slipstream::node {
namespace {

// Later versions may append fields.
constexpr size_t kTraceparentBytesMax = 256;

bool IsHex(absl::string_view text, size_t digit_count) {
  return text.size() == digit_count && text.find_first_not_of("0123456789abcdef") == text.npos;
}

bool IsId(absl::string_view text, size_t digit_count) {
  return IsHex(text, digit_count) && text.find_first_not_of('0') != text.npos;
}

}  // namespace

absl::string_view TraceIdOf(absl::string_view traceparent) {
  if (traceparent.size() > kTraceparentBytesMax) return "";
  if (!std::all_of(traceparent.begin(), traceparent.end(), absl::ascii_isgraph)) return "";
  // The version, the trace, the caller's span, flags.
  const std::vector<absl::string_view> fields = absl::StrSplit(traceparent, '-');
  if (fields.size() < 4 || !IsHex(fields[0], 2) || fields[0] == "ff") return "";
  if (fields[0] == "00" && fields.size() > 4) return "";
  return IsId(fields[1], 32) && IsId(fields[2], 16) && IsHex(fields[3], 2) ? fields[1] : "";
}

std::string SoundTraceparent(absl::string_view traceparent) {
  return TraceIdOf(traceparent).empty() ? "" : std::string(traceparent);
}

bool CallTraces::IsNotable(absl::StatusCode code, absl::Duration duration) {
  const bool is_answer = code == absl::StatusCode::kOk || code == absl::StatusCode::kNotFound ||
                         code == absl::StatusCode::kAborted;
  return !is_answer || duration >= kSlow;
}

void CallTraces::Add(TracedCall call) {
  absl::MutexLock lock(&mutex_);
  if (calls_.size() < kKeptMax) calls_.push_back(std::move(call));
}

std::vector<TracedCall> CallTraces::Take() {
  absl::MutexLock lock(&mutex_);
  return std::exchange(calls_, {});
}

}  // namespace slipstream::node
