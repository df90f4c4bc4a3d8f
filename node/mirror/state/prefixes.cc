#include "node/mirror/state/prefixes.h"

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "storage/quoted_key.h"

namespace slipstream::node {
namespace {

// Returns why `prefix` cannot be mirrored beside `others`; empty if it can.
std::string WhyNotMirrorable(absl::string_view prefix, absl::Span<const MirroredPrefix> others) {
  if (prefix.empty() || prefix.size() > kMirroredPrefixBytesMax) {
    return absl::StrCat("must have 1 to ", kMirroredPrefixBytesMax, " bytes");
  }
  if (std::any_of(prefix.begin(), prefix.end(), absl::ascii_iscntrl))
    return "has a control character";
  if (prefix.back() == '*') return "ends in a star, but a prefix is no pattern";
  for (const absl::string_view own :
       {kAnchorPrefix, kEdgeRecordPrefix, kPairingPrefix, kReplacedPrefix}) {
    if (PrefixesOverlap(prefix, own)) {
      return absl::StrCat("overlaps \"", own, "\", where mirrors keep keys of their own");
    }
  }
  for (const MirroredPrefix& other : others) {
    if (PrefixesOverlap(prefix, other.prefix)) return absl::StrCat("overlaps ", InWords(other));
  }
  if (others.size() < kMirroredPrefixesMax) return "";
  return absl::StrCat("is one too many: an edge mirrors at most ", kMirroredPrefixesMax,
                      " prefixes");
}

}  // namespace

absl::string_view DirectionName(MirrorDirection direction) {
  return direction == MirrorDirection::kUpload ? "upload" : "download";
}

std::string InWords(const MirroredPrefix& mirrored) {
  return absl::StrCat("the ", DirectionName(mirrored.direction), " of ",
                      storage::QuotedKey(mirrored.prefix));
}

std::string AnchorKeyOf(absl::string_view prefix) { return absl::StrCat(kAnchorPrefix, prefix); }
std::string PairingKeyOf(absl::string_view prefix) { return absl::StrCat(kPairingPrefix, prefix); }

// No prefix has a comma.
std::string BytesMaxKeyOf(absl::string_view prefix) { return AnchorKeyOf(prefix) + ",bytes-max"; }
std::string RemovedAnchorKeyOf(absl::string_view prefix) {
  return AnchorKeyOf(prefix) + ",removed";
}

std::string ReplacedAtHubPrefixOf(absl::string_view prefix) {
  return AnchorKeyOf(prefix) + ",replaced:";
}

std::string NotePrefixOf(absl::string_view prefix) { return PairingKeyOf(prefix) + ",note:"; }

std::string OrderKeyOf(absl::string_view edge_name, uint64_t stop_id) {
  return absl::StrCat(kOrderPrefix, edge_name, "/", absl::Hex(stop_id, absl::kZeroPad16));
}

std::string RenewalKeyOf(absl::string_view edge_name, absl::string_view key_id) {
  return absl::StrCat(kRenewalPrefix, edge_name, "/", key_id);
}

bool PrefixesOverlap(absl::string_view one, absl::string_view other) {
  return absl::StartsWith(one, other) || absl::StartsWith(other, one);
}

absl::Status AddMirroredPrefixes(MirrorDirection direction, absl::string_view text,
                                 std::vector<MirroredPrefix>& prefixes) {
  if (text.empty()) return absl::OkStatus();
  for (const absl::string_view word : absl::StrSplit(text, ',')) {
    const absl::string_view prefix = absl::StripAsciiWhitespace(word);
    if (const std::string why = WhyNotMirrorable(prefix, prefixes); !why.empty()) {
      return absl::InvalidArgumentError(absl::StrCat(
          "--", DirectionName(direction), ": the prefix ", storage::QuotedKey(prefix), " ", why));
    }
    prefixes.push_back({direction, std::string(prefix)});
  }
  return absl::OkStatus();
}

std::vector<storage::ListRange> MirrorsOwnKeys(absl::Span<const MirroredPrefix> prefixes) {
  std::vector<storage::ListRange> ranges;
  for (const MirroredPrefix& each : prefixes) {
    if (!each.uploads()) ranges.push_back(each.range());
    const std::string pairing_key = PairingKeyOf(each.prefix);
    ranges.push_back({.first = pairing_key, .end = pairing_key + '\0'});
    if (each.uploads()) ranges.push_back(storage::RangeOfPrefix(NotePrefixOf(each.prefix)));
  }
  return ranges;
}

}  // namespace slipstream::node
