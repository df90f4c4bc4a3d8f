#include "node/mirror/key_plan.h"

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

Deed PlanUpload(const KeySides& key, const PlanTerms& terms) {
  const KeyRecord& own = key.at_edge;
  if (HasEnded(own, terms.now))
    return key.at_hub.has_value() || key.is_damaged_at_hub ? Deed::kDeleteAtHub : Deed::kNothing;
  if (own.state == State::kStored)
    return key.at_hub == own.content ? Deed::kNothing : Deed::kPutAtHub;
  // Absence is no delete.
  if (key.is_damaged_at_hub) return Deed::kSkipDamaged;
  if (!key.at_hub.has_value()) return Deed::kNothing;
  return terms.prunes && own.state == State::kUnknown ? Deed::kPruneAtHub : Deed::kFetch;
}

Deed PlanKeptUpload(const KeySides& key) {
  const bool is_due = key.at_edge.state == State::kStored &&
                      key.at_hub != KeyContent{.value = key.at_edge.content.value};
  return is_due ? Deed::kPutAtHub : Deed::kNothing;
}

Deed PlanMerge(const KeySides& key, const PlanTerms& terms) {
  if (key.is_damaged_at_hub) return Deed::kSkipDamaged;
  if (!key.at_hub.has_value()) return Deed::kNothing;
  const KeyRecord& own = key.at_edge;
  const bool is_stored = own.state == State::kStored;
  if (terms.keeps) {
    if (!is_stored || own.content.value == key.at_hub->value) return Deed::kNothing;
  } else if (!is_stored && !HasEnded(own, terms.now)) {
    return Deed::kFetch;
  } else if (is_stored && own.content == key.at_hub) {
    return Deed::kNothing;
  }
  // The hub has had such a write, so what it has now is newer.
  if (own.hlc <= terms.copied || terms.side == ResumeSide::kHub) return Deed::kReplace;
  return terms.side == ResumeSide::kNone ? Deed::kCount : Deed::kOverrule;
}

}  // namespace

Deed PlanKey(const KeySides& key, const PlanTerms& terms) {
  switch (terms.way) {
    case Way::kDown:
      return PlanDownload(key, terms);
    case Way::kUp:
      return terms.keeps ? PlanKeptUpload(key) : PlanUpload(key, terms);
    case Way::kMerge:
      return PlanMerge(key, terms);
    case Way::kCount:
      break;
  }
  const bool would_go = !key.at_hub.has_value() && !key.is_damaged_at_hub &&
                        LiveContent(key.at_edge, terms.now).has_value();
  return would_go ? Deed::kCount : Deed::kNothing;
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
