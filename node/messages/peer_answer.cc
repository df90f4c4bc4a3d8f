#include "node/messages/peer_answer.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_set.h"
#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "base/error_reason.h"
#include "base/key_id.h"
#include "base/status_macros.h"
#include "node/record/record_check.h"
#include "node/store/repair_view.h"
#include "storage/engine.h"
#include "storage/format/record.h"

namespace slipstream::node {
namespace {

using Form = RecordGroups::Form;

// At least what an entry takes in a message.
constexpr size_t kEntryBytes = 64;
// Pushed records that are applied at once. Readers of their shards wait meanwhile.
constexpr size_t kJoinedMax = 128;
constexpr size_t kSampleEntriesMax = 64;
constexpr size_t kBriefVisitedMax = 256;

absl::Status CheckKeyCount(size_t count) {
  if (count <= kFetchKeyIdsMax) return absl::OkStatus();
  return base::WithReason(absl::InvalidArgumentError(absl::StrCat(
                              "fetch of ", count, " key_ids, of at most ", kFetchKeyIdsMax)),
                          base::kReasonMessageInvalid);
}

void NoteSuperseded(ReplicaStore& store, absl::Span<const storage::Record> group,
                    PushRecordsResponse& response) {
  for (const storage::Record& record : group) {
    const base::Version stored = store.VersionOf(base::KeyIdOf(record.key));
    if (stored > record.version) response.superseded.push_back({record.version.hlc, stored});
  }
}

// Records that are unpacked into the memory of earlier ones. Not thread-safe.
class Unpacked {
 public:
  void Add(const RecordGroups& groups, size_t index) {
    groups.Visit(index, [this](const RecordRef& record) {
      if (count_ == records_.size()) records_.emplace_back();
      Assign(record, records_[count_++]);
    });
  }
  void Clear() { count_ = 0; }

  absl::Span<const storage::Record> records() const { return {records_.data(), count_}; }

 private:
  std::vector<storage::Record> records_;
  size_t count_ = 0;
};

// Unpacks the first of the groups with these `indexes`, and those behind it that the engine can
// take in the same call: single records of different keys. Returns how many groups that are.
size_t JoinSingles(const RecordGroups& groups, absl::Span<const size_t> indexes,
                   Unpacked& unpacked) {
  indexes = indexes.subspan(0, kJoinedMax);
  absl::flat_hash_set<absl::string_view> keys;
  if (indexes.size() > 1) keys.reserve(indexes.size());
  for (const size_t index : indexes) {
    const RecordGroups::Group& group = groups[index];
    if (group.record_count > 1 || group.form != Form::kPlain || indexes.size() == 1) break;
    bool is_new = false;
    groups.Visit(index, [&](const RecordRef& record) { is_new = keys.insert(record.key).second; });
    if (!is_new) break;
  }
  const size_t count = std::max<size_t>(keys.size(), 1);
  unpacked.Clear();
  for (const size_t index : indexes.first(count)) unpacked.Add(groups, index);
  return count;
}

// Returns the records of the first of the stored groups with these `indexes`, and of those behind
// it that need not be applied apart. Takes them off `indexes`.
std::vector<storage::RecordView> TakeStored(const RecordGroups& groups,
                                            absl::Span<const size_t>& indexes) {
  const Form form = groups[indexes[0]].form;
  size_t count = 0;
  size_t record_count = 0;
  do {
    record_count += groups[indexes[count++]].record_count;
  } while (form == Form::kStoredEach && count < indexes.size() &&
           groups[indexes[count]].form == form);
  std::vector<storage::RecordView> records;
  records.reserve(record_count);
  for (const size_t index : indexes.first(count)) {
    for (absl::string_view rest = groups.StoredAt(index); !rest.empty();)
      rest.remove_prefix(records.emplace_back(storage::ViewRecord(rest)).bytes());
  }
  indexes.remove_prefix(count);
  return records;
}

// Returns how many of these single writes are applied at once. The parts are even, as a short last
// one would not pass for a bulk load. A watch is to see each value of a key.
size_t CountJoined(absl::Span<const storage::RecordView> records, const Feed& feed) {
  const size_t count = records.size() / (1 + (records.size() - 1) / kJoinedMax);
  absl::flat_hash_set<absl::string_view> watched;
  for (size_t index = 0; index < count && feed.size() > 0; ++index) {
    const absl::string_view key = records[index].key;
    if (feed.Watches(key) && !watched.insert(key).second) return index;
  }
  return count;
}

absl::Status ApplyStored(ReplicaStore& store, absl::Span<const storage::RecordView> records,
                         const PeerAnswerLimits& limits, absl::Time now,
                         PushRecordsResponse& response) {
  const bool is_atomic = records.front().header.tx_id != 0;
  while (!records.empty()) {
    const auto part =
        records.first(is_atomic ? records.size() : CountJoined(records, store.feed()));
    records.remove_prefix(part.size());
    SLIP_ASSIGN_OR_RETURN(
        const storage::WriteResult result,
        store.ApplyStored(part, is_atomic ? storage::Atomicity::kAll : storage::Atomicity::kEach,
                          now, limits.scope));
    response.applied_count += result.applied_count;
    if (result.applied_count == part.size()) continue;
    for (const storage::RecordView& record : part) {
      const base::Version stored = store.VersionOf(base::KeyIdOf(record.key));
      // A later write of the same part had not come before this one.
      const bool is_of_part =
          stored.actor == record.version().actor && stored <= part.back().version();
      if (stored > record.version() && !is_of_part)
        response.superseded.push_back({record.header.hlc, stored});
    }
  }
  return absl::OkStatus();
}

}  // namespace

merkle::ReconcileLimits ReconcileLimitsFor(size_t message_bytes_max) {
  merkle::ReconcileLimits limits;
  limits.message_bytes_max = std::min(limits.message_bytes_max, message_bytes_max / 2);
  return limits;
}

absl::StatusOr<FetchRecordsResponse> AnswerFetchRecords(ReplicaStore& store,
                                                        const FetchRecordsRequest& request,
                                                        const PeerAnswerLimits& limits) {
  SLIP_RETURN_IF_ERROR(CheckKeyCount(request.key_ids.size()));
  if (request.copy_id != 0) {
    SLIP_ASSIGN_OR_RETURN(BulkSource::Page page,
                          store.bulk_source().Next(store.engine(), request.copy_id,
                                                   {.count_max = kFetchKeyIdsMax,
                                                    .bytes_max = limits.message_bytes_max}));
    return FetchRecordsResponse{.records = std::move(page.records), .has_more = page.has_more};
  }
  FetchRecordsResponse response;
  size_t bytes = 0;
  for (absl::StatusOr<storage::Record>& record :
       store.engine().GetRecords(request.key_ids, limits.message_bytes_max)) {
    if (!record.ok() && !absl::IsNotFound(record.status()) && !absl::IsDataLoss(record.status())) {
      return record.status();
    }
    if (record.ok()) {
      bytes += MessageBytes(*record);
      if (bytes > limits.message_bytes_max && !response.records.empty()) break;
      response.records.push_back(*std::move(record));
    }
    ++response.handled_count;
  }
  return response;
}

absl::StatusOr<PushRecordsResponse> AnswerPushRecords(ReplicaStore& store,
                                                      const PushRecordsRequest& request,
                                                      const PeerAnswerLimits& limits,
                                                      absl::Time now) {
  const RecordGroups& groups = request.groups;
  PushRecordsResponse response;
  Unpacked unpacked;
  std::vector<size_t> taken;  // The groups that are not held back.
  const auto must_hold_back = [&](const storage::Record& record) {
    return MustHoldBack(record, now, limits.clock_skew_max);
  };
  for (size_t index = 0; index < groups.size(); ++index) {
    bool is_held_back = IsFromFuture({.hlc = groups[index].last_hlc}, now, limits.clock_skew_max);
    if (groups[index].form == Form::kPlain) {
      unpacked.Clear();
      unpacked.Add(groups, index);
      SLIP_RETURN_IF_ERROR(CheckGroup(unpacked.records()));
      is_held_back = std::ranges::any_of(unpacked.records(), must_hold_back);
    }
    if (is_held_back) {
      response.held_back_count += groups[index].record_count;
    } else {
      taken.push_back(index);
    }
  }
  for (auto rest = absl::MakeConstSpan(taken); !rest.empty();) {
    if (groups[rest[0]].form != Form::kPlain) {
      SLIP_RETURN_IF_ERROR(ApplyStored(store, TakeStored(groups, rest), limits, now, response));
      continue;
    }
    const auto atomicity =
        groups[rest[0]].record_count > 1 ? storage::Atomicity::kAll : storage::Atomicity::kEach;
    rest.remove_prefix(JoinSingles(groups, rest, unpacked));
    const absl::Span<const storage::Record> group = unpacked.records();
    SLIP_ASSIGN_OR_RETURN(const storage::WriteResult result,
                          store.Apply(group, atomicity, now, limits.scope));
    response.applied_count += result.applied_count;
    if (request.stretch.through != 0 && result.applied_count < group.size()) {
      NoteSuperseded(store, group, response);
    }
  }
  if (response.held_back_count == 0) store.ledger().Add(request.stretch);
  response.actor = store.engine().actor();
  response.mark = store.ledger().Of(request.stretch.actor);
  response.lsn = store.ToldLsn();
  response.is_unsynced = store.ShowsUnsynced();
  return response;
}

absl::StatusOr<ListChangesResponse> AnswerListChanges(ReplicaStore& store,
                                                      const ListChangesRequest& request,
                                                      const PeerAnswerLimits& limits) {
  ListChangesResponse response{.actor = store.engine().actor()};
  if (request.from == base::KeyId{}) {
    response.stable = store.ledger().stable();
    // The clock never gives a version at or below its last again.
    response.closed = store.engine().last_hlc();
    store.order().AwaitWritten(response.closed);
    response.marks = store.ledger().Beyond(request.known);
    response.stamp = store.BeginRepair();
    if (store.keeper().is_surveyed()) response.held = store.keeper().Held();
  }
  ChangeQuery query = request;
  query.known = store.ledger().Expand(request.known);
  query.entries_max = std::min(request.entries_max, limits.message_bytes_max / kEntryBytes);
  SLIP_ASSIGN_OR_RETURN(const auto before, store.quarantine().Current());
  // The caller of a sample's first page may learn from it that it only has to wait for pushes.
  const bool is_brief = request.from == base::KeyId{} && request.entries_max <= kSampleEntriesMax;
  SLIP_ASSIGN_OR_RETURN(
      response.page,
      store.changes().List(store.engine(), query, is_brief ? kBriefVisitedMax : SIZE_MAX));
  SLIP_ASSIGN_OR_RETURN(const auto after, store.quarantine().Current());
  response.is_partial = !before->is_empty() || !after->is_empty();
  if (before->stamp == after->stamp) response.quarantine_stamp = after->stamp;
  if (request.from == base::KeyId{} && response.quarantine_stamp != 0)
    response.quarantined = after->keys;
  if (!response.page.next.has_value()) response.held = {};
  response.floor = store.engine().floor().hlc;
  return response;
}

absl::StatusOr<merkle::ReconcileResponse> AnswerReconcile(ReplicaStore& store,
                                                          const merkle::ReconcileRequest& request,
                                                          const PeerAnswerLimits& limits) {
  // A descent begins. It would go down every subtree that is not settled; that of a caller without
  // entries goes down all of them anyway.
  if (!request.subtrees.empty() && request.subtrees[0].prefix.bit_count == 0 &&
      request.subtrees[0].present != 0) {
    store.roots().Settle(RootKeeper::kMuch);
  }
  SLIP_ASSIGN_OR_RETURN(const auto before, store.quarantine().Current());
  RepairView view(&store);
  SLIP_ASSIGN_OR_RETURN(
      merkle::ReconcileResponse response,
      merkle::Respond(view, request, ReconcileLimitsFor(limits.message_bytes_max)));
  SLIP_ASSIGN_OR_RETURN(const auto after, store.quarantine().Current());
  response.is_partial = !before->is_empty() || !after->is_empty();
  return response;
}

absl::StatusOr<ReadVersionsResponse> AnswerReadVersions(ReplicaStore& store,
                                                        const ReadVersionsRequest& request,
                                                        absl::Time now, IfDamaged if_damaged) {
  SLIP_RETURN_IF_ERROR(CheckKeyCount(request.key_ids.size()));
  ReadVersionsResponse response{.actor = store.engine().actor(), .votes = store.ledger().votes()};
  for (const base::KeyId& key_id : request.key_ids) {
    KeyVersion& found = response.versions.emplace_back();
    const auto take = [&](const auto& entry) {
      found = {.version = entry.version,
               .expires_at_ms = entry.expires_at_ms,
               .tombstone = entry.tombstone,
               .is_own = store.keeper().IsOwn(entry.version.actor)};
      return false;
    };
    store.VisitEntries({.first = key_id, .last = key_id}, 1, take);
    if (found.version.hlc != 0) continue;
    found.version = store.quarantine().ExpiredVersion(key_id, now);
    if (found.version.hlc != 0) {
      found.expires_at_ms = static_cast<uint64_t>(absl::ToUnixMillis(now));
      continue;
    }
    // Only this tells an absent key from one in quarantine.
    absl::StatusOr<storage::Record> record = store.engine().GetRecord(key_id, nullptr);
    if (const absl::Status hidden = store.quarantine().Check(key_id); !hidden.ok()) record = hidden;
    if (absl::IsDataLoss(record.status()) && if_damaged == IfDamaged::kBeatsAll) {
      found.version = {store.engine().last_hlc(), store.engine().actor()};
      continue;
    }
    if (record.ok()) take(*record);
    if (!record.ok() && !absl::IsNotFound(record.status())) return record.status();
  }
  response.floor = store.engine().floor().hlc;
  return response;
}

}  // namespace slipstream::node
