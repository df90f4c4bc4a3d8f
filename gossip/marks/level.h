// Level: the consistency level of a call. It says on how many members a write must be before it is
// answered, or how many members a read asks. What each promises: docs/consistency.md.
#ifndef SLIPSTREAM_GOSSIP_MARKS_LEVEL_H_
#define SLIPSTREAM_GOSSIP_MARKS_LEVEL_H_

#include <cstddef>

#include "absl/strings/match.h"
#include "absl/strings/string_view.h"
#include "absl/types/optional.h"

namespace slipstream::gossip {

// SERIAL is a majority too, reached through the leader: docs/serial.md.
enum class Level { kOne, kQuorum, kAll, kSerial };

// Returns how many of `member_count` members `level` takes.
constexpr size_t MembersNeeded(Level level, size_t member_count) {
  if (level == Level::kOne) return 1;
  return level == Level::kAll ? member_count : member_count / 2 + 1;
}

// Returns the name of `level` as flags spell it.
constexpr absl::string_view LevelName(Level level) {
  if (level == Level::kOne) return "one";
  if (level == Level::kSerial) return "serial";
  return level == Level::kQuorum ? "quorum" : "all";
}

inline absl::optional<Level> LevelNamed(absl::string_view name) {
  for (const Level level : {Level::kOne, Level::kQuorum, Level::kAll, Level::kSerial}) {
    if (absl::EqualsIgnoreCase(name, LevelName(level))) return level;
  }
  return absl::nullopt;
}

// Why a level or a token cannot be had; reasons as those of base/error_reason.h.
inline constexpr absl::string_view kReasonLevelUnreachable = "LEVEL_UNREACHABLE";
inline constexpr absl::string_view kReasonMembersDiffer = "MEMBERS_DIFFER";
inline constexpr absl::string_view kReasonMemberOld = "MEMBER_OLD";
inline constexpr absl::string_view kReasonNodeStale = "NODE_STALE";
inline constexpr absl::string_view kReasonNotAMember = "NOT_A_MEMBER";
inline constexpr absl::string_view kReasonOutcomeUnknown = "OUTCOME_UNKNOWN";
inline constexpr absl::string_view kReasonSerialOneKey = "SERIAL_ONE_KEY";
inline constexpr absl::string_view kReasonTokenAhead = "TOKEN_AHEAD";
inline constexpr absl::string_view kReasonTokenTooOld = "TOKEN_TOO_OLD";
inline constexpr absl::string_view kReasonWriteUntraceable = "WRITE_UNTRACEABLE";

}  // namespace slipstream::gossip

#endif  // SLIPSTREAM_GOSSIP_MARKS_LEVEL_H_
