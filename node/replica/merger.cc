#include "node/replica/merger.h"

#include <cstddef>
#include <functional>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "base/key_id.h"
#include "base/status_macros.h"
#include "base/version.h"
#include "node/messages/peer_messages.h"
#include "node/replica/calls.h"

namespace slipstream::node {
namespace {

constexpr size_t kKeysPerCall = 1024;

struct OldKeys {
  std::vector<base::KeyId> key_ids;
  absl::optional<base::KeyId> next;
};

absl::StatusOr<OldKeys> FindOldKeys(ReplicaStore& store, base::Hlc floor,
                                    const base::KeyId& first) {
  OldKeys found;
  const bool is_adopted = store.members().saved()->is_adopted;
  size_t visited_count = 0;
  const base::KeyRange range{.first = first, .last = base::RangeOf({}).last};
  store.VisitEntries(range, kKeysPerCall, [&](const storage::Entry& entry) {
    if (++visited_count > kKeysPerCall) found.next = entry.key_id;
    if (found.next.has_value()) return false;
    if (is_adopted && !store.keeper().IsOwn(entry.version.actor)) return true;
    if (!entry.tombstone && entry.version.hlc <= floor) found.key_ids.push_back(entry.key_id);
    return true;
  });
  SLIP_RETURN_IF_ERROR(store.engine().status());
  return found;
}

// Writes those of `key_ids` anew that are newer than `theirs`. Uses the thread-safe part of
// `state`.
absl::Status Rewrite(ProtocolState& state, base::Hlc floor, const std::vector<base::KeyId>& key_ids,
                     const ReadVersionsResponse& theirs, absl::Time wall) {
  if (theirs.versions.size() != key_ids.size()) {
    return merkle::InvalidMessage(
        absl::StrCat(theirs.versions.size(), " versions of ", key_ids.size(), " keys"));
  }
  for (size_t index = 0; index < key_ids.size(); ++index) {
    const absl::StatusOr<storage::Record> own =
        state.store.engine().GetRecord(key_ids[index], nullptr);
    if (absl::IsNotFound(own.status()) || absl::IsDataLoss(own.status())) continue;
    SLIP_RETURN_IF_ERROR(own.status());
    if (own->version <= theirs.versions[index].version || own->version.hlc > floor) continue;
    if (storage::IsHidden(*own, wall)) continue;
    // If a client has written the key meanwhile, that is as good.
    if (const absl::Status status = state.rewrite(*own, wall); !absl::IsAborted(status)) {
      SLIP_RETURN_IF_ERROR(status);
    }
  }
  return absl::OkStatus();
}

}  // namespace

absl::optional<absl::Status> Merger::Advance() {
  if (conversation_.call_count() > 0) return absl::nullopt;
  if (!error_.ok() || !next_.has_value()) return error_;
  conversation_.Offload(
      Task::Lane::kRepair,
      std::bind_front(&FindOldKeys, std::ref(state_.store), *scope_.floor, *next_),
      [this](const absl::StatusOr<OldKeys>& found, const Moment&) {
        error_ = found.status();
        if (!found.ok()) return;
        next_ = found->next;
        Merge(found->key_ids);
      });
  return absl::nullopt;
}

void Merger::Merge(const std::vector<base::KeyId>& key_ids) {
  const auto on_versions = [this, key_ids](const Reply<ReadVersionsResponse>& reply) {
    error_ = reply.response.status();
    if (!error_.ok()) return;
    conversation_.Offload(Task::Lane::kRepair,
                          std::bind_front(&Rewrite, std::ref(state_), *scope_.floor, key_ids,
                                          *reply.response, reply.at.wall),
                          [this](const absl::Status& status, const Moment&) { error_ = status; });
  };
  conversation_.Call(state_.RouteTo(node_id_, /*release_lsn=*/0, scope_),
                     ReadVersionsRequest{key_ids}, on_versions);
}

}  // namespace slipstream::node
