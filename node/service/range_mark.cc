#include "node/service/range_mark.h"

#include <cstdint>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "base/coding.h"
#include "base/digest.h"
#include "storage/ceilings.h"
#include "storage/key_list.h"

namespace slipstream::node {
namespace {

// The low bits of a mark are one more than the size of the range's first key. The others are of a
// digest of the range.
constexpr uint64_t kMarkSizeMask = 0xFFFF;
static_assert(storage::kKeyBytesCeiling < kMarkSizeMask);

}  // namespace

gossip::Token WithoutRangeMark(gossip::Token token) {
  const base::Version mark{token.Of(kRangeActor), kRangeActor};
  if (mark.hlc != 0) token.RemoveThrough(mark);
  return token;
}

uint64_t RangeMarkOf(const storage::ListRange& range) {
  const base::Digest digest = base::Sha256(
      absl::StrCat(range.first, range.end.has_value() ? "<" : "*", range.end.value_or("")));
  const uint64_t digest_bits = base::ByteReader(digest.view()).ReadLittle<uint64_t>();
  return (digest_bits & ~kMarkSizeMask) | (range.first.size() + 1);
}

bool RangeMarkCovers(uint64_t mark, const storage::ListRange& range) {
  if (mark == 0 || mark == RangeMarkOf(range)) return true;
  const storage::ListRange wider =
      storage::RangeOfPrefix(absl::string_view(range.first).substr(0, (mark & kMarkSizeMask) - 1));
  return mark == RangeMarkOf(wider) && storage::Intersect(wider, range) == range;
}

}  // namespace slipstream::node
