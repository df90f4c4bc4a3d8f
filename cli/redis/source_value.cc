#include "cli/redis/source_value.h"

#include <algorithm>
#include <cstddef>
#include <optional>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/status_macros.h"
#include "node/redis/format/floats.h"
#include "storage/ceilings.h"

namespace slipstream::cli {
namespace {

using node::redis::Type;

constexpr int kPassesMax = 4;
constexpr int64_t kWordBytesMin = 6;

constexpr SourceType kSourceTypes[] = {
    {Type::kString, "STRLEN", "GET", "GETRANGE", 1},
    {Type::kHash, "HLEN", "HGETALL", "HSCAN", 2 * kWordBytesMin},
    {Type::kSet, "SCARD", "SMEMBERS", "SSCAN", kWordBytesMin},
    {Type::kList, "LLEN", nullptr, "LRANGE", kWordBytesMin},
    {Type::kSortedSet, "ZCARD", nullptr, "ZRANGE", 2 * kWordBytesMin + sizeof(double)},
};

RedisLink::Texts CommandForRange(const SourceType& type, const std::string& name, int64_t first,
                                 int64_t last) {
  RedisLink::Texts command = {type.piece, name, absl::StrCat(first), absl::StrCat(last)};
  if (type.type == Type::kSortedSet) command.push_back("WITHSCORES");
  return command;
}

absl::StatusOr<std::string> EncodeTexts(Type type, const RedisLink::Texts& texts) {
  if (type == Type::kString) return absl::StrJoin(texts, "");
  if (type == Type::kList)
    return node::redis::EncodeList(node::redis::List(texts.begin(), texts.end()));
  // Pieces may repeat a member.
  node::redis::Collection collection;
  for (size_t index = 0; index < texts.size(); ++index) {
    absl::string_view& value = collection[texts[index]];
    if (type != Type::kSet && ++index < texts.size()) value = texts[index];
  }
  if (type != Type::kSortedSet) return EncodeCollection(type, collection);
  node::redis::SortedSet set;
  for (const auto& [member, text] : collection) {
    const absl::optional<double> score = node::redis::ParseScore(text);
    if (!score.has_value()) return absl::OutOfRangeError("with a score that is no number");
    set.push_back({*score, member});
  }
  absl::c_sort(set);
  return EncodeSortedSet(set);
}

// The sizes of elements are not known before, so a piece has more of them while they are small.
absl::StatusOr<std::string> ReadOnePass(const SourceType& type, const std::string& name,
                                        RedisLink& link) {
  const bool is_string = type.type == Type::kString;
  const bool has_cursor = type.type == Type::kHash || type.type == Type::kSet;
  RedisLink::Texts texts;
  std::string cursor = "0";
  int64_t step = is_string ? kPieceBytesMax : 1;
  for (int64_t index = 0, bytes = 0; bytes <= storage::kValueBytesCeiling + kPieceBytesMax;) {
    const RedisLink::Texts command =
        has_cursor ? RedisLink::Texts{type.piece, name, cursor, "COUNT", absl::StrCat(step)}
                   : CommandForRange(type, name, index, index + step - 1);
    SLIP_ASSIGN_OR_RETURN(RedisLink::Texts piece, link.Ask(command));
    if (has_cursor) {
      if (piece.empty()) return link.Fault("a reply has no cursor");
      cursor = piece.front();
      piece.erase(piece.begin());
    }
    const bool is_last =
        has_cursor ? cursor == "0" : piece.empty() || (is_string && std::ssize(piece[0]) < step);
    int64_t piece_bytes = 1;
    for (std::string& text : piece) {
      piece_bytes += std::ssize(text) + kWordBytesMin;
      texts.push_back(std::move(text));
    }
    if (is_last) return StoredValueOf(type, texts);
    index += step;
    bytes += piece_bytes;
    if (!is_string)
      step = std::clamp<int64_t>(step * kPieceBytesMax / piece_bytes, 1,
                                 std::min(2 * step, kPieceElementsMax));
  }
  return TooLargeError();
}

}  // namespace

const SourceType* FindSourceType(absl::string_view name) {
  for (const SourceType& each : kSourceTypes) {
    if (NameOf(each.type) == name) return &each;
  }
  return nullptr;
}

RedisLink::Texts CommandForWhole(const SourceType& type, const std::string& name) {
  return type.whole == nullptr ? CommandForRange(type, name, 0, -1)
                               : RedisLink::Texts{type.whole, name};
}

absl::StatusOr<std::string> StoredValueOf(const SourceType& type, const RedisLink::Texts& texts) {
  if (texts.empty()) return absl::NotFoundError("the key is gone");
  SLIP_ASSIGN_OR_RETURN(std::string value, EncodeTexts(type.type, texts));
  if (value.size() > storage::kValueBytesCeiling) return TooLargeError();
  if (node::redis::TypeOf(value) != type.type)
    return absl::OutOfRangeError("with a reserved beginning");
  return value;
}

// A write between two pieces would make a value that never was, so two passes must agree.
absl::StatusOr<std::string> ReadInPieces(const SourceType& type, const std::string& name,
                                         RedisLink& link) {
  std::optional<std::string> before;
  for (int pass = 0; pass < kPassesMax; ++pass) {
    SLIP_ASSIGN_OR_RETURN(std::string value, ReadOnePass(type, name, link));
    if (value == before) return value;
    before = std::move(value);
  }
  return absl::AbortedError("the value keeps changing");
}

absl::Status TooLargeError() { return absl::OutOfRangeError("too large"); }

}  // namespace slipstream::cli
