// How strings, hashes and sets lie in the values of records. Layout: docs/internals/redis.md.
#ifndef SLIPSTREAM_NODE_REDIS_FORMAT_STORED_VALUE_H_
#define SLIPSTREAM_NODE_REDIS_FORMAT_STORED_VALUE_H_

#include <string>

#include "absl/container/btree_map.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace slipstream::node::redis {

enum class Type { kString, kHash, kSet, kUnknown };

// What a keep-alive holds in place of an empty string.
inline constexpr absl::string_view kEmptyCopy("\xff\0slip1e", 8);

// The fields of a hash with their values, or the members of a set with empty ones. It refers to
// bytes that others own.
using Collection = absl::btree_map<absl::string_view, absl::string_view>;

Type TypeOf(absl::string_view value);
// As the command TYPE answers.
absl::string_view NameOf(Type type);

// `type` is that of a hash or a set.
std::string EncodeCollection(Type type, const Collection& collection);
// DATA_LOSS if `value` is not what that returns.
absl::StatusOr<Collection> DecodeCollection(absl::string_view value);

}  // namespace slipstream::node::redis

#endif  // SLIPSTREAM_NODE_REDIS_FORMAT_STORED_VALUE_H_
