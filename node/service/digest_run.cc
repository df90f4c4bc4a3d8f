#include "node/service/digest_run.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "base/coding.h"
#include "base/error_reason.h"
#include "base/status_macros.h"
#include "gossip/marks/level.h"
#include "node/service/field_error.h"

namespace slipstream::node {
namespace {

// Beginning a list costs about as much as looking at so many entries.
constexpr size_t kEntriesPerList = 32;

absl::Status CheckFitForDigests(Replica& replica, const storage::ListRange& range) {
  if (replica.reads_through() || replica.store().floors().is_stale()) {
    return base::WithReason(absl::UnavailableError("the node has yet to catch up; use another"),
                            gossip::kReasonNodeStale);
  }
  return CheckKeyIndex(replica, range);
}

}  // namespace

absl::Status CheckKeyIndex(Replica& replica, const storage::ListRange& range) {
  if (range.is_empty() || replica.engine().ListKeys(range, storage::KeyOrder::kRising) != nullptr) {
    return absl::OkStatus();
  }
  return base::WithReason(absl::UnavailableError(replica.options().storage.key_index
                                                     ? "the node is building its index of keys"
                                                     : "this needs a node with --key-index=on"),
                          kReasonKeyIndexMissing);
}

void RangeHasher::Add(absl::string_view key, uint64_t expires_at_ms,
                      const base::ValueDigest& value_digest) {
  char number[sizeof(uint64_t)];
  base::StoreLittle<uint32_t>(static_cast<uint32_t>(key.size()), number);
  hash_.Add({number, sizeof(uint32_t)});
  hash_.Add(key);
  base::StoreLittle<uint64_t>(expires_at_ms, number);
  hash_.Add({number, sizeof(uint64_t)});
  hash_.Add(value_digest.view());
  ++count_;
}

RangeDigest RangeHasher::Finish() { return {std::exchange(count_, 0), hash_.Finish()}; }

absl::StatusOr<DigestRun> DigestRun::Open(const Consistency* consistency,
                                          std::vector<storage::ListRange> ranges) {
  if (ranges.size() > kDigestsMax) {
    return InvalidField("ranges", absl::StrCat("have more than ", kDigestsMax, " parts"));
  }
  for (const storage::ListRange& range : ranges) {
    SLIP_RETURN_IF_ERROR(consistency->client().grants().CheckRange(range, Access::kRead));
  }
  return DigestRun(&consistency->service(), std::move(ranges));
}

absl::StatusOr<CallStep> DigestRun::Next(size_t visited_max) {
  Replica& replica = *service_.replica;
  const absl::Time now = service_.host->Now();
  for (size_t visited = 0; visited < visited_max && digests_.size() < ranges_.size();) {
    if (!list_.has_value()) {
      const storage::ListRange& range = ranges_[digests_.size()];
      SLIP_RETURN_IF_ERROR(CheckFitForDigests(replica, range));
      list_.emplace(replica.List({.range = range, .detail = ListDetail::kKeys}));
    }
    const size_t count = std::min(ListBounds().items_max, visited_max - visited);
    SLIP_ASSIGN_OR_RETURN(const ListPage page,
                          list_->Next({.items_max = count, .visited_max = count}, now));
    SLIP_RETURN_IF_ERROR(Hash(page, now));
    visited += page.is_last ? page.items.size() + kEntriesPerList : count;
    if (!page.is_last) continue;
    digests_.push_back(hasher_.Finish());
    list_.reset();
    if (digests_.size() == ranges_.size()) SLIP_RETURN_IF_ERROR(LookForDamage());
  }
  return CallStep{.lsn = replica.store().ExposedLsn(),
                  .is_last = digests_.size() == ranges_.size()};
}

RangeDigests DigestRun::Result() const {
  const uint64_t cluster_id = service_.replica->store().scope().cluster_id;
  return {.digests = digests_,
          .clock = service_.host->Now(),
          .cluster_id = cluster_id != 0 ? cluster_id : service_.replica->engine().node_id(),
          .has_damage = has_damage_};
}

absl::Status DigestRun::LookForDamage() {
  SLIP_ASSIGN_OR_RETURN(const auto damaged, service_.replica->store().quarantine().Current());
  has_damage_ = damaged->stamp == 0;
  for (const storage::QuarantinedKey& each : damaged->keys) {
    const auto has_it = [&each](const storage::ListRange& range) {
      return range.Contains(each.key);
    };
    if (each.key.empty() || std::any_of(ranges_.begin(), ranges_.end(), has_it)) has_damage_ = true;
  }
  return absl::OkStatus();
}

absl::Status DigestRun::Hash(const ListPage& page, absl::Time now) {
  std::vector<absl::string_view> keys;
  for (const ListItem& item : page.items) keys.push_back(item.key);
  SLIP_ASSIGN_OR_RETURN(const auto entries, service_.replica->engine().GetEntries(keys));
  for (size_t index = 0; index < keys.size(); ++index) {
    const absl::optional<storage::Entry>& entry = entries[index];
    if (!entry.has_value() || storage::IsHidden(*entry, now)) continue;
    hasher_.Add(keys[index], entry->expires_at_ms, entry->value_digest);
  }
  return absl::OkStatus();
}

}  // namespace slipstream::node
