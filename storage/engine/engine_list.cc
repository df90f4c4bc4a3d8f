// The engine's side of lists: which keys there are in byte order, and what is known of many keys
// without their values.

#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "base/status_macros.h"
#include "storage/ceilings.h"
#include "storage/engine/engine_impl.h"
#include "storage/key_index/key_merge.h"

namespace slipstream::storage {
namespace {

// Returns what VisitEntries would show of `located`.
absl::optional<Entry> Undamaged(const absl::optional<LocatedEntry>& located) {
  if (!located.has_value() || located->damaged) return absl::nullopt;
  return located->entry;
}

// Keys that one Next looks at at most, if they are gone.
constexpr size_t kLookedAtMax = 10'000;

// Walks what the index says, and asks the engine about keys that may have expired.
class IndexedList final : public KeyList {
 public:
  IndexedList(Engine* engine, KeyIndexer* indexer, KeyIndexer::Cut cut, KeyOrder order)
      : engine_(engine),
        indexer_(indexer),
        floor_(engine->floor()),
        build_number_(cut.build_number),
        has_holes_(cut.has_holes),
        keys_(std::move(cut.newest_first), order) {}

  absl::StatusOr<KeyBatch> Next(size_t count_max, size_t bytes_max, absl::Time now) override {
    KeyBatch batch;
    std::vector<size_t> may_expire;  // Of the batch.
    SLIP_RETURN_IF_ERROR(Take(std::max<size_t>(count_max, 1), bytes_max, batch, may_expire));
    if (!may_expire.empty()) SLIP_RETURN_IF_ERROR(LeaveOutExpired(may_expire, now, batch));
    return batch;
  }

  bool has_ended() const override { return has_ended_; }
  const std::string& last_key() const override { return last_key_; }

 private:
  absl::Status Take(size_t count_max, size_t bytes_max, KeyBatch& batch,
                    std::vector<size_t>& may_expire) {
    for (size_t looked_at = 0; looked_at < kLookedAtMax && batch.size() < count_max &&
                               (batch.empty() || batch.bytes() < bytes_max);
         ++looked_at) {
      if (const absl::Status status = keys_.Next(); !status.ok()) {
        if (absl::IsResourceExhausted(status)) return status;
        indexer_->Distrust(build_number_);
        return absl::UnavailableError(
            absl::StrCat("the index of keys is built anew: ", status.message()));
      }
      has_ended_ = !keys_.valid();
      if (has_ended_) return absl::OkStatus();
      const KeyState state = keys_.state();
      if (state == KeyState::kGone || (IsBound(state) && HasLapsed(state, floor_))) continue;
      // The delete of a collected key may stand in a hole.
      if (MayExpire(state) || has_holes_) may_expire.push_back(batch.size());
      batch.Add(keys_.key());
    }
    last_key_.assign(keys_.key().data(), keys_.key().size());
    return absl::OkStatus();
  }

  absl::Status LeaveOutExpired(absl::Span<const size_t> may_expire, absl::Time now,
                               KeyBatch& batch) const {
    std::vector<absl::string_view> asked;
    for (const size_t index : may_expire) asked.push_back(batch[index]);
    SLIP_ASSIGN_OR_RETURN(const std::vector<absl::optional<Entry>> entries,
                          engine_->GetEntries(asked));
    KeyBatch live;
    size_t next = 0;  // Of those asked about.
    for (size_t i = 0; i < batch.size(); ++i) {
      const bool was_asked = next < may_expire.size() && may_expire[next] == i;
      const absl::optional<Entry>* const entry = was_asked ? &entries[next++] : nullptr;
      if (entry != nullptr && (!entry->has_value() || IsHidden(**entry, now))) continue;
      live.Add(batch[i]);
    }
    batch = std::move(live);
    return absl::OkStatus();
  }

  Engine* const engine_;
  KeyIndexer* const indexer_;
  const Floor floor_;
  const uint64_t build_number_;
  const bool has_holes_;
  KeyMerge keys_;
  bool has_ended_ = false;
  std::string last_key_;
};

}  // namespace

std::unique_ptr<KeyList> EngineImpl::ListKeys(const ListRange& range, KeyOrder order) {
  absl::optional<KeyIndexer::Cut> cut = key_indexer_.CutOf(range, order);
  if (!cut.has_value()) return nullptr;
  return std::make_unique<IndexedList>(this, &key_indexer_, *std::move(cut), order);
}

// Tells the index of keys what `key` is now.
absl::Status EngineImpl::SettleKey(absl::string_view key) {
  const base::KeyId key_id = base::KeyIdOf(key);
  for (;;) {
    SLIP_ASSIGN_OR_RETURN(const Known known, MakeKnown({key_id}));
    KeyDir::Exclusive locked(&keydir_, StripeOf(key_id.shard()));
    if (!IsKnown({key_id}, known, locked)) continue;
    const absl::optional<LocatedEntry> located = locked.shard(key_id.shard()).table.Find(key_id);
    key_indexer_.Note(key_id.shard(), key, absl::nullopt,
                      located.has_value() ? StateOf(located->entry) : KeyState::kGone);
    return absl::OkStatus();
  }
}

absl::StatusOr<std::vector<absl::optional<Entry>>> EngineImpl::GetEntries(
    absl::Span<const absl::string_view> keys, Quarantined quarantined) {
  std::vector<base::KeyId> key_ids;
  key_ids.reserve(keys.size());
  for (const absl::string_view key : keys) {
    SLIP_RETURN_IF_ERROR(CheckKeySize(key, kKeyBytesCeiling));
    key_ids.push_back(base::KeyIdOf(key));
  }
  SLIP_ASSIGN_OR_RETURN(const FoundEntries found, FindEntries(key_ids));
  std::vector<absl::optional<Entry>> entries;
  entries.reserve(found.size());
  for (const absl::optional<LocatedEntry>& located : found) {
    const bool shows_any = located.has_value() && quarantined == Quarantined::kShown;
    entries.push_back(shows_any ? located->entry : Undamaged(located));
  }
  return entries;
}

}  // namespace slipstream::storage
