#include "node/mirror/key_plan.h"

#include "base/digest.h"
#include "storage/entry.h"

namespace slipstream::node {
namespace {

using State = KeyRecord::State;

// Whether the edge's last write of the key has ended it.
bool HasEnded(const KeyRecord& record, absl::Time now) {
  return record.state == State::kDeleted || storage::IsExpired(record.content.expires_at_ms, now);
}

Deed PlanDownload(const KeySides& key, const PlanTerms& terms) {
  if (key.is_damaged_at_hub) return Deed::kSkipDamaged;
  const uint64_t expires_at_ms = key.at_hub.has_value() ? key.at_hub->expires_at_ms : 0;
  if (storage::IsExpired(expires_at_ms, terms.now - terms.clock_skew_max))
    return Deed::kSkipExpired;
  const MaybeContent held = LiveContent(key.at_edge, terms.now);
  if (key.at_hub.has_value() && !storage::IsExpired(expires_at_ms, terms.now))
    return key.at_hub == held ? Deed::kNothing : Deed::kPutAtEdge;
  return held.has_value() || key.at_edge.state == State::kDamaged ? Deed::kDeleteAtEdge
                                                                  : Deed::kNothing;
}

// Whether the edge has a damaged value that is not the hub's. To fetch that would take an
// acknowledged write back, although its record may be read again in a moment.
bool HasOtherDamagedValue(const KeySides& key) {
  const absl::optional<base::ValueDigest>& digest = key.at_edge.digest;
  return digest.has_value() && key.at_hub.has_value() &&
         *digest != base::DigestOfValue(key.at_hub->value);
}

Deed PlanUpload(const KeySides& key, const PlanTerms& terms) {
  const KeyRecord& own = key.at_edge;
  if (HasEnded(own, terms.now))
    return key.at_hub.has_value() || key.is_damaged_at_hub ? Deed::kDeleteAtHub : Deed::kNothing;
  if (own.state == State::kStored)
    return key.at_hub == own.content ? Deed::kNothing : Deed::kPutAtHub;
  // Absence is no delete.
  if (key.is_damaged_at_hub) return Deed::kSkipDamaged;
  if (!key.at_hub.has_value() || HasOtherDamagedValue(key)) return Deed::kNothing;
  return terms.prunes && own.state == State::kUnknown ? Deed::kPruneAtHub : Deed::kFetch;
}

// A value from before the last resume may be of another disk, whose keys this one uses again.
bool IsOfEarlierDisk(const KeySides& key, const PlanTerms& terms) {
  return terms.keeps && key.at_hub.has_value() && key.at_hub->hlc < terms.resumed;
}

Deed PlanKeptUpload(const KeySides& key, const PlanTerms& terms) {
  const KeyRecord& own = key.at_edge;
  if (own.state == State::kDamaged && !HasEnded(own, terms.now))
    return key.at_hub.has_value() && !HasOtherDamagedValue(key) ? Deed::kFetch : Deed::kSkipUnsent;
  const bool is_due =
      own.state == State::kStored && key.at_hub != KeyContent{.value = own.content.value};
  if (!is_due) return Deed::kNothing;
  const bool replaces = IsOfEarlierDisk(key, terms) && key.at_hub->value != own.content.value;
  return replaces ? Deed::kSupersede : Deed::kPutAtHub;
}

// Whether the edge knows neither a value of the key nor its end.
bool Lacks(const KeyRecord& record, absl::Time now) {
  return record.state != State::kStored && !HasEnded(record, now);
}

Deed PlanFetch(const KeySides& key, const PlanTerms& terms) {
  if (!Lacks(key.at_edge, terms.now)) {
    if (!key.at_hub.has_value()) return Deed::kNothing;
    if (key.at_hub == LiveContent(key.at_edge, terms.now))
      return key.is_hub_noted ? Deed::kNothing : Deed::kNote;
    // The hub has had a clean record, so a client must not go on from that.
    if (key.at_edge.hlc <= terms.copied) return Deed::kRefresh;
    // A record from before a restore or a loss may have been sent, and replaced, since.
    const bool may_be_old = key.at_edge.hlc <= terms.own_after && !key.is_hub_noted && !terms.keeps;
    return may_be_old ? Deed::kSkipConflict : Deed::kNothing;
  }
  if (key.is_damaged_at_hub) return Deed::kSkipDamaged;
  return key.at_hub.has_value() && !HasOtherDamagedValue(key) ? Deed::kFetch : Deed::kNothing;
}

bool AreEqual(const KeySides& key, const PlanTerms& terms) {
  if (!terms.keeps) return key.at_hub == LiveContent(key.at_edge, terms.now);
  // A history leaves a key alone unless both sides have a value.
  return !key.at_hub.has_value() || key.at_edge.state != State::kStored ||
         key.at_hub->value == key.at_edge.content.value;
}

// The upload sets a value of an earlier disk aside when it replaces that.
Deed Overrule(const KeySides& key, const PlanTerms& terms) {
  return IsOfEarlierDisk(key, terms) ? Deed::kNothing : Deed::kOverrule;
}

// The edge has held the hub's value, so its own record wins. But a value that was fetched may have
// been put over unseen, as by a till that counts too low. A tombstone may be the end of such a put.
Deed Succeed(const KeySides& key) { return key.may_be_unseen ? Deed::kOverrule : Deed::kNothing; }

Deed PlanEdgeOnly(const KeySides& key, const PlanTerms& terms) {
  if (key.is_edge_noted && key.is_fetched) return Deed::kDrop;
  if (!key.at_hub.has_value() || Lacks(key.at_edge, terms.now)) return Deed::kNothing;
  if (AreEqual(key, terms)) return Deed::kNothing;
  return key.is_hub_noted ? Succeed(key) : Overrule(key, terms);
}

Deed PlanMerge(const KeySides& key, const PlanTerms& terms) {
  if (terms.side == ResumeSide::kEdgeOnly) return PlanEdgeOnly(key, terms);
  if (key.is_damaged_at_hub) return Deed::kSkipDamaged;
  if (AreEqual(key, terms)) return Deed::kNothing;
  if (Lacks(key.at_edge, terms.now)) return Deed::kFetch;
  // The hub has had a clean record, so whatever it has now is newer.
  const bool is_clean = key.at_edge.hlc <= terms.copied || key.is_edge_noted;
  if (!key.at_hub.has_value()) {
    if (!is_clean) return Deed::kNothing;
    return terms.asks_first ? Deed::kCountDoomed : Deed::kReplace;
  }
  if (is_clean) return Deed::kReplace;
  if (key.is_hub_noted) return Succeed(key);
  if (terms.side == ResumeSide::kNone) return Deed::kCountConflict;
  return terms.side == ResumeSide::kHub ? Deed::kYield : Overrule(key, terms);
}

}  // namespace

Deed PlanKey(const KeySides& key, const PlanTerms& terms) {
  switch (terms.way) {
    case Way::kDown:
      return PlanDownload(key, terms);
    case Way::kUp:
      return terms.keeps ? PlanKeptUpload(key, terms) : PlanUpload(key, terms);
    case Way::kFetch:
      return PlanFetch(key, terms);
    case Way::kMerge:
      return PlanMerge(key, terms);
    case Way::kCount:
      break;
  }
  const bool would_go = !key.at_hub.has_value() && !key.is_damaged_at_hub &&
                        LiveContent(key.at_edge, terms.now).has_value();
  return would_go ? Deed::kCountDoomed : Deed::kNothing;
}

MaybeContent LiveContent(const KeyRecord& record, absl::Time now) {
  if (record.state != State::kStored || storage::IsExpired(record.content.expires_at_ms, now))
    return absl::nullopt;
  return record.content;
}

bool HasExpiredUnsent(const KeyRecord& record, const PlanTerms& terms) {
  if (terms.way != Way::kUp || record.hlc <= terms.copied) return false;
  if (terms.keeps) return record.state == State::kDropped;
  return storage::IsExpired(record.content.expires_at_ms, terms.now);
}

}  // namespace slipstream::node
