#include "node/mirror/anchor.h"

#include <cstddef>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"

namespace slipstream::node {

std::string ToString(const Anchor& anchor) {
  return absl::StrCat("m1 ", DirectionName(anchor.direction), " ", anchor.id, " ",
                      anchor.generation.count, " ", anchor.generation.tag);
}

std::string ToString(const Pairing& pairing) {
  return absl::StrCat(ToString(pairing.anchor), " ", pairing.cluster_id, " ", pairing.agreed_at_ms);
}

absl::optional<Anchor> ParseAnchor(absl::string_view text) {
  const absl::optional<Pairing> pairing = ParsePairing(absl::StrCat(text, " 0 0"));
  if (!pairing.has_value()) return absl::nullopt;
  return pairing->anchor;
}

absl::optional<Pairing> ParsePairing(absl::string_view text) {
  constexpr size_t kWordCount = 7;
  const std::vector<absl::string_view> words =
      absl::StrSplit(text, absl::MaxSplits(' ', kWordCount));
  if (words.size() != kWordCount) return absl::nullopt;
  Pairing pairing;
  Anchor& anchor = pairing.anchor;
  if (words[1] == DirectionName(MirrorDirection::kUpload))
    anchor.direction = MirrorDirection::kUpload;
  size_t index = 2;
  for (uint64_t* const number : {&anchor.id, &anchor.generation.count, &anchor.generation.tag,
                                 &pairing.cluster_id, &pairing.agreed_at_ms}) {
    if (!absl::SimpleAtoi(words[index++], number)) return absl::nullopt;
  }
  if (ToString(pairing) != text) return absl::nullopt;
  return pairing;
}

bool IsPairing(absl::string_view key, absl::string_view value) {
  return absl::StartsWith(key, kPairingPrefix) && ParsePairing(value).has_value();
}

bool IsKeptByMirrors(absl::string_view key, absl::string_view value) {
  return IsPairing(key, value) ||
         (absl::StartsWith(key, kAnchorPrefix) && ParseAnchor(value).has_value()) ||
         (absl::StartsWith(key, kEdgeRecordPrefix) && absl::StrContains(value, R"("seenAtMs")"));
}

}  // namespace slipstream::node
