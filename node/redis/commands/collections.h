// The commands that hashes and sets have in common.
#ifndef SLIPSTREAM_NODE_REDIS_COMMANDS_COLLECTIONS_H_
#define SLIPSTREAM_NODE_REDIS_COMMANDS_COLLECTIONS_H_

#include <cstddef>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "base/status_macros.h"
#include "node/redis/commands/command.h"
#include "node/redis/commands/errors.h"
#include "node/redis/commands/scan_request.h"

namespace slipstream::node::redis {

template <Type kType>
absl::Status CountFields(const Call& call) {
  SLIP_ASSIGN_OR_RETURN(const Collection fields, call.keys.FindCollection(call.key(), kType));
  call.reply.Integer(fields.size());
  return absl::OkStatus();
}

template <Type kType>
absl::Status HasField(const Call& call) {
  SLIP_ASSIGN_OR_RETURN(const Collection fields, call.keys.FindCollection(call.key(), kType));
  call.reply.Integer(fields.contains(call.words[2]));
  return absl::OkStatus();
}

template <Type kType>
absl::Status DeleteFields(const Call& call) {
  SLIP_ASSIGN_OR_RETURN(Collection fields, call.keys.FindCollection(call.key(), kType));
  size_t count = 0;
  for (const absl::string_view field : call.words.subspan(2)) count += fields.erase(field);
  if (count > 0) call.keys.PutCollection(call.key(), kType, fields);
  call.reply.Integer(count);
  return absl::OkStatus();
}

// It answers in one page, as the collection is one value.
template <Type kType>
absl::Status ScanFields(const Call& call) {
  SLIP_ASSIGN_OR_RETURN(const ScanRequest request, ParseScanRequest(call.words.subspan(2)));
  if (request.type.has_value()) return SyntaxError();
  SLIP_ASSIGN_OR_RETURN(const Collection fields, call.keys.FindCollection(call.key(), kType));
  std::vector<absl::string_view> words;
  for (const auto& [field, value] : fields) {
    if (!request.pattern.Matches(field)) continue;
    words.push_back(field);
    if (kType == Type::kHash) words.push_back(value);
  }
  call.reply.Array(2);
  call.reply.Bulk("0");
  call.reply.Array(words.size());
  for (const absl::string_view word : words) call.reply.Bulk(word);
  return absl::OkStatus();
}

}  // namespace slipstream::node::redis

#endif  // SLIPSTREAM_NODE_REDIS_COMMANDS_COLLECTIONS_H_
