#include "gossip/clock_check.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "base/error_reason.h"

namespace slipstream::gossip {
namespace {

// The year 2020, before the first node ever ran: a machine without a battery for its clock starts
// in 1970.
constexpr int64_t kEarliestSeconds = 1'577'836'800;

std::string InUtc(absl::Time time) {
  return absl::FormatTime("%Y-%m-%d %H:%M:%S UTC", time, absl::UTCTimeZone());
}

absl::Status Refuse(absl::string_view what) {
  return base::WithReason(absl::UnavailableError(absl::StrCat("this node takes no writes: ", what)),
                          base::kReasonClockWrong);
}

}  // namespace

bool IsSet(absl::Time now) { return now >= absl::FromUnixSeconds(kEarliestSeconds); }

std::string DistanceInWords(absl::Duration ahead) {
  const absl::Duration distance = absl::AbsDuration(ahead);
  const absl::Duration unit =
      distance >= absl::Seconds(10) ? absl::Seconds(1) : absl::Milliseconds(1);
  return absl::StrCat(absl::FormatDuration(absl::Trunc(distance, unit)),
                      ahead < absl::ZeroDuration() ? " behind" : " ahead of");
}

absl::Duration ClockDifference(absl::Time theirs, absl::Time received, absl::Duration round_trip) {
  const absl::Time sent = received - round_trip;
  if (theirs > received) return theirs - received;
  if (theirs < sent) return theirs - sent;
  return absl::ZeroDuration();
}

absl::Duration OwnClockError(std::vector<absl::Duration> differences, size_t member_count) {
  differences.push_back(absl::ZeroDuration());  // Its own.
  if (2 * differences.size() <= member_count) return absl::ZeroDuration();
  std::sort(differences.begin(), differences.end());
  // Of an even number the one of the middle two that speaks for this node.
  const absl::Duration lower = differences[(differences.size() - 1) / 2];
  const absl::Duration upper = differences[differences.size() / 2];
  return -(absl::AbsDuration(lower) < absl::AbsDuration(upper) ? lower : upper);
}

absl::Status CheckClock(const ClockState& clock, absl::Duration skew_max) {
  const absl::Time next = base::TimeFromHlc(clock.last_hlc);
  const bool is_wrong = absl::AbsDuration(clock.error) > skew_max;
  if (clock.is_cut_off && IsSet(next) && !is_wrong) return absl::OkStatus();
  if (!IsSet(clock.now)) {
    return Refuse(
        absl::StrCat("its clock shows ", InUtc(clock.now),
                     ", so it was never set; set it, and write to another node until then"));
  }
  if (is_wrong) {
    return Refuse(absl::StrCat("its clock, which shows ", InUtc(clock.now), ", is ",
                               DistanceInWords(clock.error),
                               " those of most members; set it right, and write to another node "
                               "until then"));
  }
  if (next > clock.now + skew_max) {
    return Refuse(absl::StrCat(
        "its next version would be ", DistanceInWords(next - clock.now),
        " its clock; write to another node, and set this clock right if it is behind. If a clock "
        "was ahead once, the node takes writes again from ",
        InUtc(next - skew_max),
        clock.has_sound_majority
            ? " on, or at once after `slipctl member start-over`, which sets its data aside"
            : " on. No majority is known to be without such versions, so empty no node. To write "
              "sooner, save the keys with `slipctl export`, and import them into a new cluster"));
  }
  return absl::OkStatus();
}

absl::optional<Condition> ConditionOf(const ClockState& clock, absl::Duration skew_max) {
  using Kind = Condition::Kind;
  if (const absl::Status status = CheckClock(clock, skew_max); !status.ok()) {
    Kind kind = IsSet(clock.now) ? Kind::kFutureVersions : Kind::kClockUnset;
    if (absl::AbsDuration(clock.error) > skew_max) kind = Kind::kClockWrong;
    return Condition{kind, std::string(status.message())};
  }
  if (const absl::Duration lag = clock.now - base::TimeFromHlc(clock.last_hlc); lag < -skew_max) {
    return Condition{Kind::kClockOff,
                     absl::StrCat("its clock is ", DistanceInWords(lag),
                                  " its last write: new writes may lose to older ones, and expire "
                                  "early")};
  }
  if (absl::AbsDuration(clock.error) <= kClockErrorMax) return absl::nullopt;
  return Condition{Kind::kClockOff,
                   absl::StrCat("its clock is ", DistanceInWords(clock.error),
                                " those of most members: of two writes of one key the wrong one "
                                "may win")};
}

}  // namespace slipstream::gossip
