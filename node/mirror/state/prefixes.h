// The prefixes that an edge mirrors, and the names of the keys that mirrors keep for themselves.
#ifndef SLIPSTREAM_NODE_MIRROR_STATE_PREFIXES_H_
#define SLIPSTREAM_NODE_MIRROR_STATE_PREFIXES_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "storage/key_list.h"

namespace slipstream::node {

enum class MirrorDirection {
  kDownload,  // The hub owns the keys.
  kUpload,    // The edge owns them.
};

struct MirroredPrefix {
  bool uploads() const { return direction == MirrorDirection::kUpload; }
  storage::ListRange range() const { return storage::RangeOfPrefix(prefix); }

  MirrorDirection direction = MirrorDirection::kDownload;
  std::string prefix;
};

// Each takes two of the grants of a certificate.
inline constexpr size_t kMirroredPrefixesMax = 8;
inline constexpr size_t kMirroredPrefixBytesMax = 256;

// At the hub, before a mirrored prefix and before the name of an edge.
inline constexpr absl::string_view kAnchorPrefix = "mirror:";
inline constexpr absl::string_view kEdgeRecordPrefix = "mirror-edge:";
inline constexpr absl::string_view kOrderPrefix = "mirror-order:";
inline constexpr absl::string_view kRenewalPrefix = "mirror-cert:";
// At the hub: the authority that is to replace the present one. No edge's name has a comma.
inline constexpr absl::string_view kNextAuthorityKey = "mirror-cert:,authority";
// At the hub. No edge has an empty name, so this is no record.
inline constexpr absl::string_view kRollCallKey = kEdgeRecordPrefix;
// At the edge, before a mirrored prefix and before a key whose value a resume has replaced.
inline constexpr absl::string_view kPairingPrefix = "mirrored:";
inline constexpr absl::string_view kReplacedPrefix = "mirror-replaced:";

inline constexpr absl::string_view kReasonNoMirror = "NO_MIRROR";
inline constexpr absl::string_view kReasonMirrorHeldUp = "MIRROR_HELD_UP";

// All functions are thread-safe.

// Returns "download" or "upload".
absl::string_view DirectionName(MirrorDirection direction);
// For people: the upload of "shop/17/".
std::string InWords(const MirroredPrefix& mirrored);

std::string AnchorKeyOf(absl::string_view prefix);
std::string PairingKeyOf(absl::string_view prefix);
// The next two begin with the anchor's key, so that the grant for that covers them. The second
// holds the anchor while it is switched off.
std::string BytesMaxKeyOf(absl::string_view prefix);
std::string RemovedAnchorKeyOf(absl::string_view prefix);
// At the hub, before the values that have lost their place there or at the edge. The grant for the
// anchor covers them.
std::string ReplacedAtHubPrefixOf(absl::string_view prefix);
// At the edge, before the notes of a stopped upload.
std::string NotePrefixOf(absl::string_view prefix);
// What waits at the hub for one stop, and for one key of a certificate.
std::string OrderKeyOf(absl::string_view edge_name, uint64_t stop_id);
std::string RenewalKeyOf(absl::string_view edge_name, absl::string_view key_id);

// Returns whether some key has both prefixes.
bool PrefixesOverlap(absl::string_view one, absl::string_view other);

// Adds the prefixes in `text`, which commas separate, to those of one edge. INVALID_ARGUMENT, which
// begins with the flag, for one that is malformed, overlaps another, or is one too many.
absl::Status AddMirroredPrefixes(MirrorDirection direction, absl::string_view text,
                                 std::vector<MirroredPrefix>& prefixes);

// Returns the keys that the clients of an edge with these prefixes may not write.
std::vector<storage::ListRange> MirrorsOwnKeys(absl::Span<const MirroredPrefix> prefixes);

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_MIRROR_STATE_PREFIXES_H_
