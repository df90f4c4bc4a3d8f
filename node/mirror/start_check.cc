#include "node/mirror/start_check.h"

#include <string>

#include "absl/strings/str_cat.h"
#include "base/coding.h"
#include "base/key_id.h"

namespace slipstream::node {
namespace {

absl::Status CheckUploadStart(const MirrorStart& start) {
  const Generation& at_hub = start.anchor.generation;
  if (IsPaired(start) && !start.pairing->is_suspect) {
    const Generation& own = start.pairing->anchor.generation;
    if (own == at_hub || own.count > at_hub.count) return absl::OkStatus();
    if (own != Generation()) {
      return absl::FailedPreconditionError(
          "the hub has uploads that this disk does not know of, so the disk is an old copy or a "
          "clone");
    }
  }
  // The tag is 0 until somebody uploads. A count without it says that the hub had keys.
  const bool is_unused = at_hub == Generation() && start.roots.hub.count == 0;
  const bool is_equal = at_hub.tag == 0 && start.roots.hub == start.roots.edge;
  if (is_unused || is_equal) return absl::OkStatus();
  return absl::FailedPreconditionError(
      "the prefix is in use at the hub, and this disk is new, has lost data, or knows another hub");
}

// How much of a download the hub may delete.
enum class HubTrust { kNone, kPartial, kFull };

HubTrust TrustOf(const MirrorStart& start) {
  const MirrorRoots& roots = start.roots;
  if (roots.edge.count == 0 || roots.edge == roots.hub) return HubTrust::kFull;
  const bool is_same_cluster = start.pairing.has_value() &&
                               start.pairing->cluster_id == roots.cluster_id &&
                               start.pairing->anchor.direction == MirrorDirection::kDownload;
  if (IsPaired(start) && is_same_cluster) return HubTrust::kFull;
  return IsPaired(start) || is_same_cluster || start.is_inherited ? HubTrust::kPartial
                                                                  : HubTrust::kNone;
}

absl::Status CheckDownloadStart(const MirrorStart& start) {
  const HubTrust trust = TrustOf(start);
  const uint64_t count = start.roots.edge.count;
  // A stop must not end halfway through the import that refills the hub.
  const bool keeps_half = !start.was_stopped && 2 * start.doomed_count.value_or(count) <= count;
  if (trust == HubTrust::kFull || (trust == HubTrust::kPartial && keeps_half))
    return absl::OkStatus();
  const std::string lacked =
      start.doomed_count.has_value() ? absl::StrCat(", lacked there: ", *start.doomed_count) : "";
  return absl::FailedPreconditionError(absl::StrCat(
      trust == HubTrust::kNone ? "this node's keys did not come from this hub, or it has lost its "
                                 "record of their source; they would be replaced"
                               : "the hub was restored or set up anew, and lacks many keys",
      " (keys here: ", count, ", at the hub: ", start.roots.hub.count, lacked, ")"));
}

}  // namespace

bool IsPaired(const MirrorStart& start) {
  return start.pairing.has_value() && start.pairing->anchor.id == start.anchor.id &&
         start.pairing->anchor.direction == start.direction;
}

bool NeedsDoomedCount(const MirrorStart& start) {
  return start.direction == MirrorDirection::kDownload && TrustOf(start) == HubTrust::kPartial &&
         !start.was_stopped && !start.doomed_count.has_value();
}

absl::Status CheckStart(const MirrorStart& start) {
  return start.direction == MirrorDirection::kUpload ? CheckUploadStart(start)
                                                     : CheckDownloadStart(start);
}

bool HasHubGoneBack(const MirrorStart& start) {
  const Pairing& own = *start.pairing;
  // Even with the same generation, as a snapshot may have that without its batch.
  if (own.cluster_id != start.roots.cluster_id) return true;
  if (own.anchor.generation.count <= start.anchor.generation.count) return false;
  return own.is_confirmed || own.anchor.generation.count > start.anchor.generation.count + 1;
}

bool NeedsFetch(const MirrorStart& start) {
  if (!start.pairing.has_value()) return !CheckStart(start).ok();
  // The hub may be the wrong one, whose keys must not get in.
  if (!IsPaired(start)) return false;
  const MirrorStage stage = start.pairing->stage;
  if (stage == MirrorStage::kFilling || stage == MirrorStage::kFetching) return true;
  return stage != MirrorStage::kFetched && !CheckStart(start).ok();
}

MirrorStage FetchStageOf(const MirrorStart& start) {
  // A history fetches no key, and so has no gap.
  if (start.anchor.keeps || (IsPaired(start) && start.pairing->anchor.keeps))
    return MirrorStage::kCopying;
  const bool is_empty = start.pairing.has_value() ? start.pairing->stage == MirrorStage::kFilling
                                                  : start.roots.edge.count == 0;
  return is_empty ? MirrorStage::kFilling : MirrorStage::kFetching;
}

uint64_t StopIdOf(const MirrorStart& start, absl::string_view prefix, uint64_t node_id) {
  const Pairing own = start.pairing.value_or(Pairing());
  // An order for an upload names the hub's generation, which says more than its cluster.
  const uint64_t cluster_id =
      start.direction == MirrorDirection::kDownload ? start.roots.cluster_id : 0;
  const base::KeyId hash = base::KeyIdOf(absl::StrCat(
      node_id, " ", ToString(own.anchor), " ", start.anchor.id, " ", cluster_id, " ", prefix));
  return base::LoadLittle<uint64_t>(hash.view().data());
}

}  // namespace slipstream::node
