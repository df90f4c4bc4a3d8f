// The two values that tie a mirror's sides together: the anchor at the hub, and the pairing at the
// edge. Format: docs/internals/mirrors.md.
#ifndef SLIPSTREAM_NODE_MIRROR_STATE_ANCHOR_H_
#define SLIPSTREAM_NODE_MIRROR_STATE_ANCHOR_H_

#include <cstdint>
#include <string>

#include "absl/strings/string_view.h"
#include "absl/types/optional.h"
#include "node/mirror/state/prefixes.h"

namespace slipstream::node {

// Names one batch of an upload. Two disks with a common past reach equal counts, but not equal
// tags.
struct Generation {
  uint64_t count = 0;
  uint64_t tag = 0;

  friend bool operator==(const Generation&, const Generation&) = default;
};

// The hub's permission to mirror a prefix.
struct Anchor {
  MirrorDirection direction = MirrorDirection::kDownload;
  uint64_t id = 0;  // Drawn when the anchor is made, so that another hub has another.
  Generation generation = {};
  bool keeps = false;  // Of an upload: only puts travel, and without their expiry.

  friend bool operator==(const Anchor&, const Anchor&) = default;
};

// What a mirror has to finish first.
enum class MirrorStage {
  kCopying,   // Nothing.
  kFilling,   // A download that has lost records, or an upload's empty disk, fetches the keys.
  kPruning,   // An operator has ordered to delete at the hub what the edge lacks.
  kFetching,  // A stopped upload whose disk is not empty fetches the keys that it lacks.
  kFetched,   // A stopped upload has done so, and waits for its resume.
};

// What an edge remembers of the hub with which it mirrors a prefix.
struct Pairing {
  Anchor anchor;  // With the direction of the edge's mirror, and the edge's generation.
  uint64_t cluster_id = 0;
  uint64_t agreed_at_ms = 0;  // The copy had all changes up to then; 0: it has never caught up.
  // The next two are of an upload.
  uint64_t copied_hlc = 0;    // The hub has every write of the edge up to this HLC.
  bool is_confirmed = false;  // The hub is known to have had this generation.
  MirrorStage stage = MirrorStage::kCopying;
  // The upload needs a resume whatever its generation says, as after a loss of records.
  bool is_suspect = false;
  uint64_t resumed_hlc = 0;  // Of a history: the HLC of the anchor's version at the last resume.

  // Whether the upload is a history, for all the edge knows: only the hub can say that it is none.
  bool may_keep() const { return anchor.keeps || anchor.id == 0; }

  friend bool operator==(const Pairing&, const Pairing&) = default;
};

// The value of kNextAuthorityKey.
struct NextAuthority {
  std::string key_id;
  std::string pem;  // The authority, and its endorsement.
};

std::string ToString(const NextAuthority& next);
// Both parts are empty unless `text` is what that gives.
NextAuthority ParseNextAuthority(absl::string_view text);

std::string ToString(const Anchor& anchor);
std::string ToString(const Pairing& pairing);
std::string RemovedToString(const Anchor& anchor);

// Each returns none unless `text` is exactly what those give, or gave in version 0.4.0.
absl::optional<Anchor> ParseAnchor(absl::string_view text);
absl::optional<Pairing> ParsePairing(absl::string_view text);
absl::optional<Anchor> ParseRemoved(absl::string_view text);

// The next three look at the value too, as an application may have keys with such names.
bool IsAnchor(absl::string_view key, absl::string_view value);
bool IsPairing(absl::string_view key, absl::string_view value);  // Or one of its notes.
// Returns whether it is any of the keys that prefixes.h names, but for a replaced value.
bool IsKeptByMirrors(absl::string_view key, absl::string_view value);

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_MIRROR_STATE_ANCHOR_H_
