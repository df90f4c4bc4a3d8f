// SessionSorter: brings the records of each session together, from a source and from a node.
#ifndef SLIPSTREAM_CLI_SESSIONS_SESSION_SORTER_H_
#define SLIPSTREAM_CLI_SESSIONS_SESSION_SORTER_H_

#include <array>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "cli/client/client.h"
#include "cli/offline/external_sorter.h"
#include "cli/sessions/session_records.h"
#include "slipstream/v1/kv.pb.h"

namespace slipstream::cli {

// By SessionRecord.
using SessionItems = std::array<std::optional<v1::ScanResponse::Item>, kSessionRecords.size()>;

// Returns the saved value, or else the copy in the keep-alive.
std::optional<absl::string_view> SessionValueOf(const SessionItems& items);
// Returns whether there is a value that no marker hides. Its deadline may have passed.
bool HasUnhiddenValue(const SessionItems& items);

struct SortedSession {
  std::string key;
  SessionItems wanted = {};    // What the source has.
  SessionItems unwanted = {};  // What the source names, but gives no value for.
  SessionItems held = {};      // What the node has.
};

// Memory and errors are those of ExternalSorter. Not thread-safe.
class SessionSorter {
 public:
  enum class Side : char { kWanted, kUnwanted, kHeld };

  // Of what the source says about one record, the last counts. Not after Next.
  absl::Status Add(Side side, const v1::ScanResponse::Item& item);
  absl::Status Add(Side side, const Client::Items& items);

  // Returns the sessions in the byte order of their keys; then nothing.
  absl::StatusOr<std::optional<SortedSession>> Next();

 private:
  ExternalSorter rows_;
  absl::optional<ExternalSorter::Row> row_;  // Fetched, and in no session yet.
};

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_SESSIONS_SESSION_SORTER_H_
