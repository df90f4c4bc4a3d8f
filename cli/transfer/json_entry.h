// JsonEntry: what a JSON object that stands for one key means, be it ours, Consul's or etcd's
// (docs/import.md).
#ifndef SLIPSTREAM_CLI_TRANSFER_JSON_ENTRY_H_
#define SLIPSTREAM_CLI_TRANSFER_JSON_ENTRY_H_

#include <cstdint>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "cli/transfer/json_cursor.h"
#include "cli/transfer/pair.h"

namespace slipstream::cli {

// Not thread-safe.
class JsonEntry {
 public:
  // `columns` names the members with key and value, if they are not those of `format`.
  JsonEntry(ImportFormat format, ImportMode mode, ColumnChoice columns = {})
      : format_(format), mode_(mode), columns_(std::move(columns)) {}

  // The pair's bytes are those of `members` or of this object, until the next call.
  // INVALID_ARGUMENT, as what could follow "line 7 ".
  absl::Status Read(const JsonMembers& members, Pair& pair);

  // Says what the entries had that a key cannot keep; empty if nothing.
  std::string Remark() const;

 private:
  absl::Status ReadOurs(const JsonMembers& members, Pair& pair);
  absl::Status ReadChosen(const JsonMembers& members, Pair& pair) const;
  absl::Status ReadConsul(const JsonMembers& members, Pair& pair);
  absl::Status ReadEtcd(const JsonMembers& members, Pair& pair);

  ImportFormat format_;
  ImportMode mode_;
  ColumnChoice columns_;
  std::string key_;  // What was decoded from base64.
  std::string value_;
  uint64_t lossy_count_ = 0;  // Entries with flags, a session or a lease.
};

// Returns whether the JSON Lines of export can have a member of this name.
bool IsOurMember(absl::string_view name);

// Returns whether `text` is base64 with its padding, as Consul and etcd write it.
bool DecodePaddedBase64(absl::string_view text, std::string& bytes);

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_TRANSFER_JSON_ENTRY_H_
