// How a value of each type is read from a Redis, and turned into what our Redis port stores.
//
// A Redis counts the replies that it holds as its memory, and evicts keys for them. So a large
// value comes in pieces.
#ifndef SLIPSTREAM_CLI_REDIS_SOURCE_VALUE_H_
#define SLIPSTREAM_CLI_REDIS_SOURCE_VALUE_H_

#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "cli/redis/redis_link.h"
#include "node/redis/format/stored_value.h"

namespace slipstream::cli {

// What is asked of a Redis at a time. One element of a collection may be larger.
inline constexpr int64_t kPieceBytesMax = 128 << 10;
inline constexpr int64_t kPieceElementsMax = 256;

struct SourceType {
  node::redis::Type type;
  const char* count;  // The command that counts the elements, which for a string are its bytes.
  const char* whole;  // The one that reads all; null if that is a piece like any other.
  const char* piece;
  int64_t element_bytes_min;  // As it is stored here.
};

// `name` is as the command TYPE answers. Returns null if the port lacks that type.
const SourceType* FindSourceType(absl::string_view name);

RedisLink::Texts CommandForWhole(const SourceType& type, const std::string& name);

// Returns the value for the reply to that command. NOT_FOUND if the key is gone, and OUT_OF_RANGE,
// in words that can follow "3 keys ", if it cannot be stored.
absl::StatusOr<std::string> StoredValueOf(const SourceType& type, const RedisLink::Texts& texts);

// Reads a value piece by piece. Errors as StoredValueOf and RedisLink::Ask; ABORTED too if it keeps
// changing.
absl::StatusOr<std::string> ReadInPieces(const SourceType& type, const std::string& name,
                                         RedisLink& link);

absl::Status TooLargeError();

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_REDIS_SOURCE_VALUE_H_
