// Where the four records of a login session are: its saved value under its key, and three further
// ones under prefixes before that key. Layout: docs/internals/sessions.md.
#ifndef SLIPSTREAM_CLI_SESSIONS_SESSION_RECORDS_H_
#define SLIPSTREAM_CLI_SESSIONS_SESSION_RECORDS_H_

#include <array>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "cli/terminal/session.h"
#include "slipstream/v1/kv.pb.h"

namespace slipstream::cli {

inline constexpr char kSessionsHelp[] = "Cover all four records of each login session";

// In the order in which they are listed and written. A listing thus finds the deadline or the
// marker of each value that it has found, and a deadline is newer than its value.
enum SessionRecord { kSavedValue, kDeadlineRecord, kKeepAliveRecord, kMarkerRecord };
inline constexpr std::array kSessionRecords = {kSavedValue, kDeadlineRecord, kKeepAliveRecord,
                                               kMarkerRecord};

// Returns where the session `key` has `record`. It does the same for a prefix of sessions.
std::string RecordKeyOf(SessionRecord record, absl::string_view key);

struct RecordOfSession {
  SessionRecord record;
  absl::string_view key;
};
// The reverse of RecordKeyOf. Any key may be a saved value.
RecordOfSession SplitRecordKey(absl::string_view record_key);

// A usage error if `prefix` itself can hold further records.
absl::Status CheckSessionPrefix(absl::string_view prefix);

bool IsAllKeys(const v1::KeyRange& range);

// Returns the ranges that hold the records of the sessions of `range`, which is the first of them.
// Errors as CheckSessionPrefix, unless that is all keys.
absl::StatusOr<std::vector<v1::KeyRange>> SessionRangesOf(const v1::KeyRange& range);

// Returns whether `record_key` is a further record of a session of `range`.
bool IsFurtherRecordOf(const v1::KeyRange& range, absl::string_view record_key);

// Returns whether the node at `endpoint` has such a record, asking over a connection of its own. It
// is false too if the node cannot tell at little cost.
bool HasFurtherRecords(const v1::KeyRange& range, const std::string& endpoint,
                       const Session& session);

// Returns the line, without its end, for a command that has seen such records and leaves them out.
std::string SessionsWarning(absl::string_view consequence);

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_SESSIONS_SESSION_RECORDS_H_
