#include "node/mirror/state/anchor.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "absl/types/optional.h"

namespace slipstream::node {
namespace {

constexpr size_t kFormatOneWordCount = 7;
constexpr size_t kLongWordCount = 10;
constexpr size_t kWordCountMax = 12;
constexpr absl::string_view kSuspect = "suspect";
constexpr absl::string_view kConfirmed = "confirmed";
constexpr absl::string_view kRemoved = "removed ";
// In the order of MirrorStage.
constexpr absl::string_view kStageNames[] = {"copying", "filling", "pruning", "fetching",
                                             "fetched"};

std::string InFormatOne(const Pairing& pairing) {
  return absl::StrCat(ToString(pairing.anchor), " ", pairing.cluster_id, " ", pairing.agreed_at_ms);
}

}  // namespace

std::string ToString(const NextAuthority& next) {
  return absl::StrCat("a1 ", next.key_id, "\n", next.pem);
}

NextAuthority ParseNextAuthority(absl::string_view text) {
  if (!absl::ConsumePrefix(&text, "a1 ")) return {};
  const std::pair<std::string, std::string> parts = absl::StrSplit(text, absl::MaxSplits('\n', 1));
  return {parts.first, parts.second};
}

std::string ToString(const Anchor& anchor) {
  const std::string kind =
      anchor.keeps ? "m2 keep" : absl::StrCat("m1 ", DirectionName(anchor.direction));
  return absl::StrCat(kind, " ", anchor.id, " ", anchor.generation.count, " ",
                      anchor.generation.tag);
}

std::string ToString(const Pairing& pairing) {
  if (pairing.anchor.direction == MirrorDirection::kDownload &&
      pairing.stage != MirrorStage::kFilling)
    return InFormatOne(pairing);
  std::string text = absl::StrCat(InFormatOne(pairing), " ", pairing.copied_hlc, " ",
                                  pairing.is_confirmed ? kConfirmed : "sent", " ",
                                  kStageNames[static_cast<size_t>(pairing.stage)]);
  if (pairing.is_suspect || pairing.resumed_hlc != 0)
    absl::StrAppend(&text, " ", pairing.is_suspect ? kSuspect : "sound", " ", pairing.resumed_hlc);
  return text;
}

std::string RemovedToString(const Anchor& anchor) {
  return absl::StrCat(kRemoved, ToString(anchor));
}

absl::optional<Anchor> ParseAnchor(absl::string_view text) {
  const absl::optional<Pairing> pairing = ParsePairing(absl::StrCat(text, " 0 0"));
  if (!pairing.has_value() || ToString(pairing->anchor) != text) return absl::nullopt;
  return pairing->anchor;
}

absl::optional<Pairing> ParsePairing(absl::string_view text) {
  const std::vector<absl::string_view> words =
      absl::StrSplit(text, absl::MaxSplits(' ', kWordCountMax));
  const bool is_long = words.size() == kLongWordCount || words.size() == kWordCountMax;
  if (!is_long && words.size() != kFormatOneWordCount) return absl::nullopt;
  Pairing pairing;
  Anchor& anchor = pairing.anchor;
  anchor.keeps = words[1] == "keep";
  if (anchor.keeps || words[1] == DirectionName(MirrorDirection::kUpload))
    anchor.direction = MirrorDirection::kUpload;
  size_t index = 2;
  for (uint64_t* const number : {&anchor.id, &anchor.generation.count, &anchor.generation.tag,
                                 &pairing.cluster_id, &pairing.agreed_at_ms}) {
    if (!absl::SimpleAtoi(words[index++], number)) return absl::nullopt;
  }
  if (is_long) {
    if (!absl::SimpleAtoi(words[index++], &pairing.copied_hlc)) return absl::nullopt;
    pairing.is_confirmed = words[index++] == kConfirmed;
    const auto* const name =
        std::find(std::begin(kStageNames), std::end(kStageNames), words[index]);
    if (name == std::end(kStageNames)) return absl::nullopt;
    pairing.stage = static_cast<MirrorStage>(name - kStageNames);
  }
  if (words.size() == kWordCountMax) {
    pairing.is_suspect = words[kLongWordCount] == kSuspect;
    if (!absl::SimpleAtoi(words.back(), &pairing.resumed_hlc)) return absl::nullopt;
  }
  if ((is_long ? ToString(pairing) : InFormatOne(pairing)) != text) return absl::nullopt;
  return pairing;
}

absl::optional<Anchor> ParseRemoved(absl::string_view text) {
  return absl::ConsumePrefix(&text, kRemoved) ? ParseAnchor(text) : absl::nullopt;
}

bool IsAnchor(absl::string_view key, absl::string_view value) {
  return absl::StartsWith(key, kAnchorPrefix) && ParseAnchor(value).has_value();
}

bool IsPairing(absl::string_view key, absl::string_view value) {
  if (!absl::ConsumePrefix(&key, kPairingPrefix)) return false;
  return absl::StrContains(key, ",note:") || ParsePairing(value).has_value();
}

bool IsKeptByMirrors(absl::string_view key, absl::string_view value) {
  const auto is = [key, value](absl::string_view prefix, absl::string_view mark) {
    return absl::StartsWith(key, prefix) && absl::StrContains(value, mark);
  };
  const absl::string_view prefix = absl::StripPrefix(key.substr(0, key.find(',')), kAnchorPrefix);
  return IsPairing(key, value) || IsAnchor(key, value) || key == BytesMaxKeyOf(prefix) ||
         key == RemovedAnchorKeyOf(prefix) || key == kRollCallKey ||
         is(kEdgeRecordPrefix, R"("seenAtMs")") || is(kOrderPrefix, R"("stopId")") ||
         is(kRenewalPrefix, "-----BEGIN CERTIFICATE-----");
}

}  // namespace slipstream::node
