#include "node/read/read_view.h"

#include "base/error_reason.h"
#include "base/status_macros.h"
#include "gossip/condition.h"
#include "gossip/marks/level.h"
#include "storage/entry.h"
#include "storage/io/shared_thread.h"

namespace slipstream::node {

using storage::ReadResult;

absl::string_view Describe(Shortfall shortfall) {
  switch (shortfall) {
    case Shortfall::kNone:
      break;
    case Shortfall::kHeldBack:
      return "this node holds back writes of a member whose clock was ahead";
    case Shortfall::kCatchingUp:
      return "this node may lack writes, as it has yet to catch up with its cluster";
    case Shortfall::kMirrorGap:
      return "this node is an edge, and has yet to get some of these keys from its hub";
    case Shortfall::kDamage:
      return "this node cannot read some keys, as their records are damaged or their values were "
             "dropped by a clock that was ahead; slipctl status says more";
  }
  return "";
}

absl::Status RefusalOf(Shortfall shortfall) {
  if (shortfall == Shortfall::kNone) return absl::OkStatus();
  if (shortfall == Shortfall::kDamage)
    return base::WithReason(absl::DataLossError(Describe(shortfall)), base::kReasonRecordDamaged);
  return base::WithReason(absl::UnavailableError(Describe(shortfall)),
                          shortfall == Shortfall::kMirrorGap ? base::kReasonMirrorIncomplete
                                                             : gossip::kReasonNodeStale);
}

ReadView ReadView::With(Behind behind) const {
  ReadView view = *this;
  view.parts_.behind = behind;
  return view;
}

absl::StatusOr<ReadResult> ReadView::Get(absl::string_view key) const {
  storage::NoteDiskWait("reading a value");
  const absl::Status gap = FindGap(key);
  return Judge(key, gap, parts_.engine->Get(key, clock_.time()));
}

std::vector<absl::StatusOr<ReadResult>> ReadView::GetMany(absl::Span<const absl::string_view> keys,
                                                          size_t bytes_max) const {
  storage::NoteDiskWait("reading values");
  std::vector<absl::Status> gaps;
  gaps.reserve(keys.size());
  for (const absl::string_view key : keys) gaps.push_back(FindGap(key));
  auto reads = parts_.engine->GetMany(keys, clock_.time(), bytes_max);
  for (size_t index = 0; index < reads.size(); ++index)
    reads[index] = Judge(keys[index], gaps[index], std::move(reads[index]));
  return reads;
}

absl::optional<ReadResult> ReadView::GetInMemory(absl::string_view key) const {
  if (reads_through()) return absl::nullopt;
  const absl::Status gap = FindGap(key);
  absl::optional<ReadResult> known = parts_.engine->GetInMemory(key, clock_.time());
  if (!known.has_value()) return absl::nullopt;
  absl::StatusOr<ReadResult> read = Judge(key, gap, *std::move(known));
  return read.ok() ? absl::make_optional(*std::move(read)) : absl::nullopt;
}

absl::StatusOr<std::vector<absl::optional<storage::Entry>>> ReadView::GetEntries(
    absl::Span<const absl::string_view> keys) const {
  SLIP_ASSIGN_OR_RETURN(auto entries, parts_.engine->GetEntries(keys));
  for (absl::optional<storage::Entry>& entry : entries) {
    if (entry.has_value() && Hides(entry->key_id, entry->version)) entry.reset();
    if (entry.has_value()) SLIP_RETURN_IF_ERROR(clock_.Check(entry->expires_at_ms));
  }
  return entries;
}

absl::StatusOr<absl::optional<storage::Entry>> ReadView::GetDamaged(absl::string_view key) const {
  SLIP_ASSIGN_OR_RETURN(const auto entries,
                        parts_.engine->GetEntries({key}, storage::Quarantined::kShown));
  const absl::optional<storage::Entry>& entry = entries[0];
  return entry.has_value() && Hides(entry->key_id, entry->version) ? absl::nullopt : entry;
}

absl::StatusOr<ReadResult> ReadView::GetExpired(absl::string_view key) const {
  return parts_.engine->Get(key, absl::UnixEpoch());
}

storage::Transaction ReadView::BeginTransaction() const {
  return storage::Transaction::Begin(parts_.engine, clock_.time());
}

absl::StatusOr<ReadResult> ReadView::Get(storage::Transaction& transaction,
                                         absl::string_view key) const {
  if (transaction.HasWritten(key)) return transaction.Get(key);
  const absl::Status gap = FindGap(key);
  return Judge(key, gap, transaction.Get(key));
}

absl::Status ReadView::CheckKnown(absl::string_view key) const {
  return FindGap(key).ok() ? absl::OkStatus() : Get(key).status();
}

absl::Status ReadView::CheckConditions(absl::Span<const storage::Precondition> conditions) const {
  // The engine refuses a condition on a lost value only once that is in quarantine.
  const bool may_hide_lost = parts_.clock->NeedsSearch(clock_);
  for (const storage::Precondition& each : conditions) {
    const bool needs_read = may_hide_lost && each.kind == storage::Precondition::Kind::kAbsent;
    SLIP_RETURN_IF_ERROR(needs_read ? Get(each.key).status() : CheckKnown(each.key));
  }
  return absl::OkStatus();
}

absl::StatusOr<std::vector<base::KeyId>> ReadView::FindKeyIds(const base::KeyRange& range,
                                                              size_t count_max) const {
  std::vector<base::KeyId> key_ids;
  const auto visit = [&](const storage::Entry& entry) {
    key_ids.push_back(entry.key_id);
    return key_ids.size() < count_max;
  };
  SLIP_RETURN_IF_ERROR(parts_.engine->VisitEntries(range, visit, count_max));
  return key_ids;
}

absl::StatusOr<std::string> ReadView::KeyOf(const base::KeyId& key_id) const {
  SLIP_ASSIGN_OR_RETURN(storage::Record record, parts_.engine->GetRecord(key_id, nullptr));
  return std::move(record.key);
}

absl::Status ReadView::CheckKnown(const storage::ListRange& range) const {
  return parts_.gaps == nullptr ? absl::OkStatus() : parts_.gaps->Check(range);
}

Shortfall ReadView::lag() const {
  if (parts_.debt == gossip::DebtKind::kHeldBack) return Shortfall::kHeldBack;
  return IsBehind(parts_.debt) || parts_.is_blank ? Shortfall::kCatchingUp : Shortfall::kNone;
}

Shortfall ReadView::ShortfallOf(const storage::ListRange& range) const {
  if (range.is_empty()) return Shortfall::kNone;
  if (MayHaveLost(range)) return Shortfall::kDamage;
  return CheckKnown(range).ok() ? lag() : Shortfall::kMirrorGap;
}

absl::StatusOr<bool> ReadView::SearchLostValues() const {
  if (!parts_.clock->NeedsSearch(clock_)) return false;
  return parts_.clock->Search(*parts_.engine, now_);
}

absl::Status ReadView::FindDamage(const storage::ListRange& range, RangeDamage& damage) const {
  if (range.is_empty()) return absl::OkStatus();
  SLIP_ASSIGN_OR_RETURN(const auto list, parts_.quarantine->Recent());
  damage.has_unnamed = damage.has_unnamed || list->stamp == 0 || MayHaveLost(range);
  for (const storage::QuarantinedKey& each : list->keys) {
    const bool is_tombstone = each.ends_at_ms == 1;
    if (is_tombstone || storage::IsExpired(each.ends_at_ms, clock_.time())) continue;
    const bool is_news = each.key.empty()
                             ? !damage.has_unnamed
                             : range.Contains(each.key) && !damage.keys.contains(each.key);
    if (!is_news || !parts_.quarantine->Has(each.key_id)) continue;
    if (each.key.empty()) {
      damage.has_unnamed = true;
    } else {
      damage.keys.insert(each.key);
    }
  }
  return absl::OkStatus();
}

bool ReadView::HasKeyIndex(const storage::ListRange& range) const {
  return range.is_empty() || parts_.engine->ListKeys(range, storage::KeyOrder::kRising) != nullptr;
}

bool ReadView::trusts_key_index() const {
  return !clock_.is_disputed() && parts_.quarantine->inherited_count() == 0;
}

bool ReadView::trusts_values() const {
  if (!trusts_key_index() || parts_.gaps != nullptr) return false;
  const auto list = parts_.quarantine->Recent();
  return list.ok() && (*list)->is_empty();
}

absl::Status ReadView::FindGap(absl::string_view key) const {
  if (parts_.behind == Behind::kAllowed) return absl::OkStatus();
  if (parts_.gaps != nullptr) SLIP_RETURN_IF_ERROR(parts_.gaps->Check(key));
  return FindLack(key);
}

bool ReadView::MayHaveLost(const storage::ListRange& range) const {
  return parts_.lacks_records && (parts_.gaps == nullptr || !parts_.gaps->AnswersForLoss(range));
}

absl::Status ReadView::FindLack(absl::string_view key) const {
  if (parts_.behind == Behind::kVouched) return absl::OkStatus();
  if (parts_.lacks_records && MayHaveLost({std::string(key), std::string(key) + '\0'}))
    return RefusalOf(Shortfall::kDamage);
  return parts_.is_blank ? gossip::RefusalFor({gossip::Condition::Kind::kBlank}) : absl::OkStatus();
}

absl::StatusOr<ReadResult> ReadView::Judge(absl::string_view key, const absl::Status& gap,
                                           absl::StatusOr<ReadResult> read) const {
  if (!read.ok()) return read;
  if (const absl::Status hidden = parts_.quarantine->Check(key, read->version); !hidden.ok()) {
    read = ReadResult{.version = ExpiredVersion(base::KeyIdOf(key))};
    if (read->version == base::Version()) return hidden;
  }
  SLIP_RETURN_IF_ERROR(parts_.clock->Check(*read, clock_));
  // A lost record may have replaced or deleted the value that is left.
  const bool may_be_replaced = parts_.lacks_records && parts_.behind != Behind::kVouched;
  if (!gap.ok() && (!read->found || parts_.reading == Reading::kForWrite || may_be_replaced)) {
    const bool is_of_mirror = base::ReasonOf(gap) == base::kReasonMirrorIncomplete;
    if (is_of_mirror && !parts_.gaps->IsOwn(key, read->version)) return gap;
    // What this life has written is newer than all that the node may lack.
    const bool is_own = read->version.actor == parts_.engine->actor();
    if (!is_own) SLIP_RETURN_IF_ERROR(FindLack(key));
  }
  if (!parts_.awaits_sync) read->lsn = 0;
  return read;
}

}  // namespace slipstream::node
