// How the types of Redis lie in the values of records. Layout: docs/internals/redis.md.
#ifndef SLIPSTREAM_NODE_REDIS_FORMAT_STORED_VALUE_H_
#define SLIPSTREAM_NODE_REDIS_FORMAT_STORED_VALUE_H_

#include <cstddef>
#include <string>
#include <vector>

#include "absl/container/btree_map.h"
#include "absl/container/flat_hash_map.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/types/optional.h"

namespace slipstream::node::redis {

enum class Type { kString, kHash, kSet, kList, kSortedSet, kUnknown };

// What a keep-alive holds in place of an empty string.
inline constexpr absl::string_view kEmptyCopy("\xff\0slip1e", 8);

// The next three types refer to bytes that others own.

// The fields of a hash with their values, or the members of a set with empty ones.
using Collection = absl::btree_map<absl::string_view, absl::string_view>;

using List = std::vector<absl::string_view>;

struct Scored {
  double score;  // Never NaN.
  absl::string_view member;

  friend bool operator<(const Scored& one, const Scored& other) {
    return one.score != other.score ? one.score < other.score : one.member < other.member;
  }
};
// In rising order. It has each member once.
using SortedSet = std::vector<Scored>;

// What an element of those takes at most, with the room that their growth needs.
inline constexpr size_t kDecodedElementBytes = 64;

Type TypeOf(absl::string_view value);
// As the command TYPE answers.
absl::string_view NameOf(Type type);

// `type` is that of a hash or a set.
std::string EncodeCollection(Type type, const Collection& collection);
std::string EncodeList(const List& list);
std::string EncodeSortedSet(const SortedSet& set);
// Stands for an absent key, and is never stored.
absl::string_view EmptyValue(Type type);

// The remaining functions return DATA_LOSS if `value` is not what those return.
absl::StatusOr<Collection> DecodeCollection(absl::string_view value);
absl::StatusOr<List> DecodeList(absl::string_view value);
absl::StatusOr<SortedSet> DecodeSortedSet(absl::string_view value);

// These read no further than they must, and allocate nothing.
absl::StatusOr<size_t> CountElements(absl::string_view value);
// Returns the value of a hash's field, or an empty one for a set's member.
absl::StatusOr<absl::optional<absl::string_view>> FindField(absl::string_view value,
                                                            absl::string_view field);
// Fills in the scores of those members that the sorted set has.
using ScoresByMember = absl::flat_hash_map<absl::string_view, absl::optional<double>>;
absl::Status FindScores(absl::string_view value, ScoresByMember& scores);

}  // namespace slipstream::node::redis

#endif  // SLIPSTREAM_NODE_REDIS_FORMAT_STORED_VALUE_H_
