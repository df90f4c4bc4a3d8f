#include "node/replica/peer_answer.h"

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
#include "node/replica/repair_view.h"
#include "node/store/record_check.h"
#include "storage/engine.h"

namespace slipstream::node {
namespace {

// At least what an entry takes in a message.
constexpr size_t kEntryBytes = 64;
// Pushed records that are applied at once. Readers of their shards wait meanwhile.
constexpr size_t kJoinedMax = 128;

absl::Status CheckKeyCount(size_t count) {
  if (count <= kFetchKeyIdsMax) return absl::OkStatus();
  return base::WithReason(absl::InvalidArgumentError(absl::StrCat(
                              "fetch of ", count, " key_ids, of at most ", kFetchKeyIdsMax)),
                          base::kReasonMessageInvalid);
}

void NoteSuperseded(ReplicaStore& store, const std::vector<storage::Record>& group,
                    PushRecordsResponse& response) {
  for (const storage::Record& record : group) {
    const base::Version stored = store.VersionOf(base::KeyIdOf(record.key));
    if (stored > record.version) response.superseded.push_back({record.version.hlc, stored});
  }
}

// Moves into the first of `groups` those behind it that the engine can take in the same call:
// single records of different keys. Returns how many groups it holds then.
size_t JoinSingles(absl::Span<std::vector<storage::Record>> groups) {
  absl::flat_hash_set<absl::string_view> keys;
  for (const std::vector<storage::Record>& group : groups.subspan(0, kJoinedMax)) {
    if (group.size() > 1 || !keys.insert(group.front().key).second) break;
  }
  const size_t count = std::max<size_t>(keys.size(), 1);
  groups[0].reserve(count);
  for (size_t index = 1; index < count; ++index) groups[0].push_back(std::move(groups[index][0]));
  return count;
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
                                                      PushRecordsRequest request,
                                                      const PeerAnswerLimits& limits,
                                                      absl::Time now) {
  for (const std::vector<storage::Record>& group : request.groups) {
    SLIP_RETURN_IF_ERROR(CheckGroup(group));
  }
  PushRecordsResponse response;
  std::erase_if(request.groups, [&](const std::vector<storage::Record>& group) {
    const bool is_held_back = std::any_of(group.begin(), group.end(), [&](const auto& record) {
      return MustHoldBack(record, now, limits.clock_skew_max);
    });
    if (is_held_back) response.held_back_count += group.size();
    return is_held_back;
  });
  for (auto rest = absl::MakeSpan(request.groups); !rest.empty();) {
    const std::vector<storage::Record>& group = rest.front();
    const auto atomicity = group.size() > 1 ? storage::Atomicity::kAll : storage::Atomicity::kEach;
    rest.remove_prefix(JoinSingles(rest));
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
  }
  ChangeQuery query = request;
  query.known = store.ledger().Expand(request.known);
  query.entries_max = std::min(request.entries_max, limits.message_bytes_max / kEntryBytes);
  const bool was_damaged = !store.CheckUndamaged().ok();
  SLIP_ASSIGN_OR_RETURN(response.page, store.changes().List(store.engine(), query));
  response.is_partial = was_damaged || !store.CheckUndamaged().ok();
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
    store.SettleTree(ReplicaStore::Effort::kMuch);
  }
  const bool was_damaged = !store.CheckUndamaged().ok();
  RepairView view(&store);
  SLIP_ASSIGN_OR_RETURN(
      merkle::ReconcileResponse response,
      merkle::Respond(view, request, ReconcileLimitsFor(limits.message_bytes_max)));
  response.is_partial = was_damaged || !store.CheckUndamaged().ok();
  return response;
}

absl::StatusOr<ReadVersionsResponse> AnswerReadVersions(ReplicaStore& store,
                                                        const ReadVersionsRequest& request) {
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
    // Only this tells an absent key from one in quarantine.
    const absl::StatusOr<storage::Record> record = store.engine().GetRecord(key_id, nullptr);
    if (record.ok()) take(*record);
    if (!record.ok() && !absl::IsNotFound(record.status())) return record.status();
  }
  response.floor = store.engine().floor().hlc;
  return response;
}

}  // namespace slipstream::node
