// The elements of a stored hash, set, list or sorted set, for the two files that read and edit such
// values. Layout: docs/internals/redis.md.
#ifndef SLIPSTREAM_NODE_REDIS_FORMAT_ELEMENTS_H_
#define SLIPSTREAM_NODE_REDIS_FORMAT_ELEMENTS_H_

#include <bit>
#include <cmath>
#include <cstddef>
#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/types/optional.h"
#include "base/coding.h"
#include "base/status_macros.h"
#include "node/redis/format/resp.h"
#include "node/redis/format/stored_value.h"

namespace slipstream::node::redis {

inline constexpr absl::string_view kTagStart = kEmptyCopy.substr(0, kEmptyCopy.size() - 1);
inline constexpr absl::string_view kTagLetters = "hslz";  // In the order of Type, from kHash on.

struct Element {
  absl::string_view name;     // A field, a member, or all of a list's element.
  absl::string_view content;  // A field's value, or the bytes of a score.
  absl::string_view encoded;  // Both, as they lie in the value.
};

inline bool HasContents(Type type) { return type == Type::kHash || type == Type::kSortedSet; }
absl::Status MalformedCollection();

// Returns what comes before the elements.
std::string BeginValue(Type type, size_t element_count);
// Takes that off `value`, and returns the number of elements.
absl::StatusOr<size_t> ConsumeHead(absl::string_view& value);

void AppendWord(absl::string_view word, std::string& value);
void AppendScored(const Scored& scored, std::string& value);

// Returns NaN if `content` is no score.
inline double DecodeScore(absl::string_view content) {
  return content.size() == sizeof(double)
             ? std::bit_cast<double>(base::LoadLittle<uint64_t>(content.data()))
             : NAN;
}

enum class Visited { kGoOn, kStop, kMalformed };

template <typename Visit>
absl::Status VisitElements(absl::string_view value, Visit visit) {
  const bool has_contents = HasContents(TypeOf(value));
  SLIP_ASSIGN_OR_RETURN(size_t count, ConsumeHead(value));
  for (absl::string_view rest = value; count > 0; --count, value = rest) {
    const absl::optional<absl::string_view> name = ConsumeBulk(rest);
    const absl::optional<absl::string_view> content = has_contents ? ConsumeBulk(rest) : "";
    if (!name.has_value() || !content.has_value()) return MalformedCollection();
    const Visited visited =
        visit(Element{*name, *content, {value.data(), value.size() - rest.size()}});
    if (visited == Visited::kMalformed) return MalformedCollection();
    if (visited == Visited::kStop) return absl::OkStatus();
  }
  return value.empty() ? absl::OkStatus() : MalformedCollection();
}

}  // namespace slipstream::node::redis

#endif  // SLIPSTREAM_NODE_REDIS_FORMAT_ELEMENTS_H_
