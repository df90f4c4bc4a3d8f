#include "node/page/shard_comparison.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/status_macros.h"
#include "merkle/reconcile_view.h"

namespace slipstream::node {
namespace {

constexpr int kRowBits = merkle::kChildBits;
constexpr int kShardBits = 2 * merkle::kChildBits;
static_assert(1 << kShardBits == base::kShardCount);

// As much of a replica as the fingerprints of rows take.
class DigestsView final : public merkle::ReconcileView {
 public:
  explicit DigestsView(const ShardDigests* digests) : digests_(digests) {}

  base::Digest DigestOf(const base::KeyPrefix& prefix) override {
    SLIP_CHECK(prefix.bit_count == kShardBits);
    return (*digests_)[prefix.bits.shard()];
  }
  std::vector<merkle::EntrySummary> ListEntries(const base::KeyRange&, size_t) override {
    return {};
  }

 private:
  const ShardDigests* const digests_;
};

template <typename Item>
const Item* Find(const std::vector<Item>& items, const base::KeyPrefix& prefix) {
  const auto found = std::find_if(items.begin(), items.end(),
                                  [&prefix](const Item& item) { return item.prefix == prefix; });
  return found == items.end() ? nullptr : &*found;
}

// Returns the subtrees that `response` says to differ.
std::vector<base::KeyPrefix> PrefixesIn(const merkle::ReconcileResponse& response) {
  std::vector<base::KeyPrefix> prefixes;
  for (const auto& subtree : response.subtrees) prefixes.push_back(subtree.prefix);
  for (const auto& list : response.lists) prefixes.push_back(list.prefix);
  return prefixes;
}

}  // namespace

ShardComparison::ShardComparison(const ShardDigests& own, base::Random& rng) {
  for (uint8_t& byte : salt_) byte = static_cast<uint8_t>(rng.Next());
  DigestsView view(&own);
  for (uint32_t row = 0; row < merkle::kChildCount; ++row) {
    open_rows_.push_back(
        merkle::FingerprintChildren(view, salt_, base::ExtendPrefix({}, row, kRowBits)));
  }
}

merkle::ReconcileRequest ShardComparison::NextRequest() const {
  SLIP_CHECK(!done());
  if (knows_rows_) return {.salt = salt_, .subtrees = open_rows_};
  return {.salt = salt_, .subtrees = {merkle::ChildFingerprints{}}};
}

absl::Status ShardComparison::HandleResponse(const merkle::ReconcileResponse& response) {
  SLIP_RETURN_IF_ERROR(merkle::CheckForm(response));
  const size_t asked_count = knows_rows_ ? open_rows_.size() : 1;
  if (response.handled_count == 0 || response.handled_count > asked_count) {
    return merkle::InvalidMessage(
        absl::StrCat(response.handled_count, " items handled of ", asked_count, " asked"));
  }
  const std::vector<base::KeyPrefix> prefixes = PrefixesIn(response);
  for (const base::KeyPrefix& prefix : prefixes) {
    if (prefix.bit_count == (knows_rows_ ? kShardBits : kRowBits)) continue;
    return merkle::InvalidMessage(
        absl::StrCat("the subtree ", ToString(prefix), " was not asked about"));
  }
  if (knows_rows_) {
    for (const base::KeyPrefix& shard : prefixes) differing_.set(shard.bits.shard());
    open_rows_.erase(open_rows_.begin(), open_rows_.begin() + response.handled_count);
  } else {
    HandleRows(response);
  }
  return absl::OkStatus();
}

void ShardComparison::HandleRows(const merkle::ReconcileResponse& response) {
  knows_rows_ = true;
  for (merkle::ChildFingerprints& mine : std::exchange(open_rows_, {})) {
    // A list does not tell which of its entries are tombstones, and so are in no digest.
    if (Find(response.lists, mine.prefix) != nullptr) {
      open_rows_.push_back(std::move(mine));
      continue;
    }
    const merkle::ChildFingerprints empty{.prefix = mine.prefix};
    const merkle::ChildFingerprints* theirs = Find(response.subtrees, mine.prefix);
    if (theirs == nullptr) theirs = &empty;
    for (const base::KeyPrefix& shard : merkle::DifferingChildren(mine, *theirs)) {
      differing_.set(shard.bits.shard());
    }
  }
}

}  // namespace slipstream::node
