#include "node/replica/merger.h"

#include <cstddef>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "base/key_id.h"
#include "base/status_macros.h"
#include "node/replica/calls.h"
#include "node/replica/peer_messages.h"

namespace slipstream::node {
namespace {

constexpr size_t kKeysPerCall = 1024;

}  // namespace

absl::optional<absl::Status> Merger::Advance() {
  if (conversation_.call_count() > 0) return absl::nullopt;
  if (!error_.ok() || !next_.has_value()) return error_;
  std::vector<base::KeyId> key_ids;
  const bool is_adopted = state_.store.members().saved()->is_adopted;
  size_t visited_count = 0;
  const base::KeyRange range{.first = *std::exchange(next_, absl::nullopt),
                             .last = base::RangeOf({}).last};
  state_.store.VisitEntries(range, kKeysPerCall, [&](const storage::Entry& entry) {
    if (++visited_count > kKeysPerCall) next_ = entry.key_id;
    if (next_.has_value()) return false;
    if (is_adopted && !state_.store.keeper().IsOwn(entry.version.actor)) return true;
    if (!entry.tombstone && entry.version.hlc <= *scope_.floor) key_ids.push_back(entry.key_id);
    return true;
  });
  SLIP_RETURN_IF_ERROR(state_.store.engine().status());
  conversation_.Call(
      state_.RouteTo(node_id_, /*release_lsn=*/0, scope_), ReadVersionsRequest{key_ids},
      [this, key_ids](const Reply<ReadVersionsResponse>& reply) {
        error_ = reply.response.ok() ? OnVersions(key_ids, *reply.response, reply.at.wall)
                                     : reply.response.status();
      });
  return absl::nullopt;
}

absl::Status Merger::OnVersions(const std::vector<base::KeyId>& key_ids,
                                const ReadVersionsResponse& theirs, absl::Time wall) {
  if (theirs.versions.size() != key_ids.size()) {
    return merkle::InvalidMessage(
        absl::StrCat(theirs.versions.size(), " versions of ", key_ids.size(), " keys"));
  }
  for (size_t index = 0; index < key_ids.size(); ++index) {
    const absl::StatusOr<storage::Record> own =
        state_.store.engine().GetRecord(key_ids[index], nullptr);
    if (absl::IsNotFound(own.status()) || absl::IsDataLoss(own.status())) continue;
    SLIP_RETURN_IF_ERROR(own.status());
    if (own->version <= theirs.versions[index].version || own->version.hlc > *scope_.floor)
      continue;
    if (storage::IsHidden(*own, wall)) continue;
    // If a client has written the key meanwhile, that is as good.
    if (const absl::Status status = state_.rewrite(*own, wall); !absl::IsAborted(status)) {
      SLIP_RETURN_IF_ERROR(status);
    }
  }
  return absl::OkStatus();
}

}  // namespace slipstream::node
