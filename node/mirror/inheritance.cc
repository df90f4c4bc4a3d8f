#include "node/mirror/inheritance.h"

#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/strip.h"
#include "node/mirror/state/anchor.h"

namespace slipstream::node {
namespace {

// `keys` rise, so a prefix comes before those that lie within it.
std::vector<storage::ListRange> InheritedParts(const std::vector<std::string>& keys,
                                               const std::vector<MaybeContent>& pairings,
                                               const MirroredPrefix& mirrored,
                                               uint64_t cluster_id) {
  std::vector<storage::ListRange> parts;
  for (size_t index = 0; index < pairings.size(); ++index) {
    const absl::optional<Pairing> pairing =
        pairings[index].has_value() ? ParsePairing(pairings[index]->value) : absl::nullopt;
    if (!pairing.has_value() || pairing->cluster_id != cluster_id ||
        pairing->anchor.direction != MirrorDirection::kDownload) {
      continue;
    }
    const storage::ListRange part = storage::Intersect(
        mirrored.range(), storage::RangeOfPrefix(absl::StripPrefix(keys[index], kPairingPrefix)));
    if (!part.is_empty() && (parts.empty() || !parts.back().Contains(part.first)))
      parts.push_back(part);
  }
  return parts;
}

}  // namespace

void FindInheritance(const MirrorSides& sides, const MirroredPrefix& mirrored,
                     const MirrorRoots& roots, std::function<void(bool)> then) {
  const auto count = [roots, then](const RangeDigests& edge) {
    uint64_t inherited_count = 0;
    for (const RangeDigest& part : edge.digests) inherited_count += part.count;
    then(inherited_count >= roots.edge.count);
  };
  const auto read = [=](const MirrorSide::Page& page) {
    if (page.keys.empty()) return then(false);
    const auto hash = [=](const absl::StatusOr<std::vector<MaybeContent>>& pairings) {
      if (absl::IsDataLoss(pairings.status())) return then(false);
      if (!pairings.ok()) return sides.callbacks.End(pairings.status());
      sides.edge.Digest(InheritedParts(page.keys, *pairings, mirrored, roots.cluster_id),
                        gossip::Level::kOne, sides.callbacks.OnSuccess(count));
    };
    sides.edge.Read(page.keys, gossip::Level::kQuorum, sides.callbacks.OnOutcome(hash));
  };
  sides.edge.List(storage::RangeOfPrefix(kPairingPrefix), kDigestsMax,
                  sides.callbacks.OnSuccess(read));
}

}  // namespace slipstream::node
