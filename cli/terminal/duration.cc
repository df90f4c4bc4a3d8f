#include "cli/terminal/duration.h"

#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "base/arguments.h"
#include "base/status_macros.h"
#include "cli/terminal/exit_code.h"

namespace slipstream::cli {
namespace {

// Returns "5 h 1 min"; the lesser unit is left out when its count is 0.
std::string TwoUnits(int64_t count, absl::string_view unit, int64_t lesser_count,
                     absl::string_view lesser_unit) {
  std::string text = absl::StrCat(count, " ", unit);
  if (lesser_count > 0) absl::StrAppend(&text, " ", lesser_count, " ", lesser_unit);
  return text;
}

}  // namespace

absl::StatusOr<absl::Duration> ParseDuration(absl::string_view text) {
  return ParseDurationUpTo(kDurationMax, text);
}

absl::StatusOr<absl::Duration> ParseDurationUpTo(absl::Duration max, absl::string_view text) {
  SLIP_ASSIGN_OR_RETURN(const absl::Duration duration, base::ParseDuration(text));
  if (duration <= absl::ZeroDuration() || duration > max) {
    return absl::InvalidArgumentError(
        absl::StrCat("\"", text, "\" is out of range; write more than 0 and at most ",
                     base::FormatDuration(max)));
  }
  return duration;
}

absl::StatusOr<absl::Duration> ParseDurationFlag(const char* flag, absl::string_view text) {
  const absl::StatusOr<absl::Duration> duration = ParseDuration(text);
  if (duration.ok()) return duration;
  return UsageError(absl::StrCat(flag, ": ", duration.status().message()));
}

std::string DescribeDuration(absl::Duration duration) {
  if (duration < absl::Seconds(1)) {
    return absl::StrCat(absl::ToInt64Milliseconds(duration), " ms");
  }
  if (duration < absl::Seconds(10)) {
    const double tenths = static_cast<double>(duration / absl::Milliseconds(100));
    return absl::StrFormat("%g s", tenths / 10);
  }
  const int64_t seconds = absl::ToInt64Seconds(duration);
  if (seconds < 60) return absl::StrCat(seconds, " s");
  const int64_t minutes = seconds / 60;
  if (minutes < 60) return TwoUnits(minutes, "min", seconds % 60, "s");
  const int64_t hours = minutes / 60;
  if (hours < 24) return TwoUnits(hours, "h", minutes % 60, "min");
  const int64_t days = hours / 24;
  return TwoUnits(days, days == 1 ? "day" : "days", hours % 24, "h");
}

std::string DescribeTime(absl::Time time) {
  return absl::FormatTime("%Y-%m-%d %H:%M:%E3S UTC", time, absl::UTCTimeZone());
}

}  // namespace slipstream::cli
