#include "node/repair/fetcher.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/key_id.h"
#include "base/status_macros.h"
#include "node/record/record_check.h"
#include "node/store/change_index.h"
#include "storage/engine.h"
#include "storage/entry.h"
#include "storage/io/disk_full.h"

namespace slipstream::node {
namespace {

// The peer reads for one while this node applies another.
constexpr size_t kCallsMax = 2;
constexpr size_t kBatchSizeMin = 16;
// So many records are worth a call before the search is over.
constexpr size_t kWorthACall = 1024;
// The search runs ahead of the fetches by so many entries, 8 MiB, beside as many that are queued.
constexpr size_t kFoundMax = 1 << 18;
// Of a smaller share of the key_ids, two records seldom stand in one page of the log.
constexpr double kDenseShareMin = 1.0 / 16;

bool IsBefore(const merkle::EntrySummary& left, const merkle::EntrySummary& right) {
  // Of two with one key_id, the newer comes first.
  return std::tie(left.key_id, right.version) < std::tie(right.key_id, left.version);
}

// Checks the answer to FetchOf(asked), counts it in `fetched`, and leaves only the records to
// apply.
absl::Status Sift(FetchRecordsResponse& response, const PeerAnswerLimits& limits, absl::Time wall,
                  const FetchBatch& asked, Fetched& fetched) {
  const size_t count = response.handled_count;
  if (count == 0 || count > asked.size()) {
    return merkle::InvalidMessage(
        absl::StrCat("fetch of ", asked.size(), " records of which ", count, " were handled"));
  }
  // The records come in the order of the request, but for those that the peer lacks.
  const auto end = asked.begin() + count;
  auto next = asked.begin();
  for (const storage::Record& record : response.records) {
    SLIP_RETURN_IF_ERROR(CheckRecord(record));
    const base::KeyId key_id = base::KeyIdOf(record.key);
    while (next != end && next->key_id != key_id) ++next;
    if (next == end)
      return merkle::InvalidMessage("fetched record that was not asked for, or twice");
    if (record.version < next++->version) ++fetched.lost_count;
    fetched.record_bytes += PayloadBytes(record);
  }
  fetched.record_count += response.records.size();
  fetched.lost_count += count - response.records.size();
  fetched.held_back_count += std::erase_if(response.records, [&](const storage::Record& record) {
    return MustHoldBack(record, wall, limits.clock_skew_max);
  });
  return absl::OkStatus();
}

}  // namespace

FetchRecordsRequest FetchOf(absl::Span<const merkle::EntrySummary> entries) {
  FetchRecordsRequest request;
  for (const merkle::EntrySummary& entry : entries) request.key_ids.push_back(entry.key_id);
  return request;
}

absl::Status Fetched::Shortfall() const {
  if (lost_count > 0) return absl::DataLossError("the peer has lost a record that it named");
  if (held_back_count == 0) return absl::OkStatus();
  return absl::UnavailableError("a record is held back, as two clocks are too far apart");
}

absl::Status ApplyFetched(ReplicaStore& store, FetchRecordsResponse response,
                          const PeerAnswerLimits& limits, absl::Time wall, FetchBatch& asked,
                          Fetched& fetched) {
  SLIP_RETURN_IF_ERROR(Sift(response, limits, wall, asked, fetched));
  SLIP_ASSIGN_OR_RETURN(
      const storage::WriteResult result,
      store.Apply(response.records, storage::Atomicity::kEach, wall, limits.scope));
  fetched.applied_count += result.applied_count;
  asked.erase(asked.begin(), asked.begin() + response.handled_count);
  return absl::OkStatus();
}

void Fetcher::Want(absl::Span<const merkle::EntrySummary> entries, absl::Time wall) {
  for (const merkle::EntrySummary& entry : entries) {
    // Its value would only be thrown away: the version tells already.
    if (IsFromFuture(entry.version, wall, limits_.clock_skew_max)) {
      ++fetched_.held_back_count;
    } else {
      found_.push_back(entry);
    }
  }
}

bool Fetcher::is_full() const { return found_.size() >= kFoundMax; }

FetchBatch Fetcher::Next(Gather gather) {
  if (call_count_ == kCallsMax) return {};
  const size_t batch_size = std::min(batch_size_, batch_size_max_);
  const size_t worth = gather == Gather::kNoMore ? 1 : std::min(kWorthACall, batch_size);
  FetchBatch batch;
  while (batch.empty() && (!queued_.empty() || found_.size() >= worth)) {
    if (queued_.empty()) QueueFound();
    const auto end = queued_.begin() + std::min(queued_.size(), batch_size);
    batch.assign(queued_.begin(), end);
    queued_.erase(queued_.begin(), end);
    // A push or an earlier fetch may have brought some. Where many fit a call, each is small, and
    // to look them up would cost more than to get them again.
    if (batch.size() >= kWorthACall && no_room_.ok()) break;
    std::erase_if(batch, [this](const merkle::EntrySummary& entry) {
      const base::Version held = store_.VersionOf(entry.key_id);
      return held >= entry.version || (!no_room_.ok() && held.hlc == 0);
    });
  }
  // The order of the entries on disk, on both sides.
  std::sort(batch.begin(), batch.end(), IsBefore);
  if (!batch.empty()) ++call_count_;
  asked_count_ += batch.size();
  return batch;
}

void Fetcher::QueueFound() {
  queued_.swap(found_);
  // A list comes in order. A descent does not, and may find again what a list has.
  if (!std::is_sorted(queued_.begin(), queued_.end(), IsBefore)) {
    std::sort(queued_.begin(), queued_.end(), IsBefore);
  }
  const auto is_same_key = [](const auto& left, const auto& right) {
    return left.key_id == right.key_id;
  };
  queued_.erase(std::unique(queued_.begin(), queued_.end(), is_same_key), queued_.end());
  const double share = ShareBefore(queued_.back().key_id) - ShareBefore(queued_.front().key_id);
  if (share < kDenseShareMin) return;
  // Records of one age stand side by side in the peer's log, so that one read brings many.
  std::sort(queued_.begin(), queued_.end(), [](const auto& left, const auto& right) {
    return std::tie(left.version, left.key_id) < std::tie(right.version, right.key_id);
  });
}

absl::Status Fetcher::OnFetched(FetchBatch asked, FetchRecordsResponse response, absl::Time wall) {
  --call_count_;
  asked_count_ -= asked.size();
  const size_t handled_count = response.handled_count;
  SLIP_RETURN_IF_ERROR(Sift(response, limits_, wall, asked, fetched_));
  SLIP_RETURN_IF_ERROR(ApplyWhatFits(std::move(response.records), wall));
  asked.erase(asked.begin(), asked.begin() + handled_count);
  batch_size_ =
      std::clamp(2 * (asked.empty() ? batch_size_ : handled_count), kBatchSizeMin, kFetchKeyIdsMax);
  queued_.insert(queued_.begin(), asked.begin(), asked.end());
  return absl::OkStatus();
}

absl::Status Fetcher::ApplyWhatFits(std::vector<storage::Record> records, absl::Time wall) {
  if (!no_room_.ok()) {
    std::erase_if(records, [this](const storage::Record& record) {
      return !record.tombstone || store_.VersionOf(base::KeyIdOf(record.key)).hlc == 0;
    });
  }
  const absl::StatusOr<storage::WriteResult> result =
      store_.Apply(records, storage::Atomicity::kEach, wall, limits_.scope);
  if (result.ok()) fetched_.applied_count += result->applied_count;
  if (!no_room_.ok() || !storage::IsDiskFull(result.status())) return result.status();
  no_room_ = result.status();
  return ApplyWhatFits(std::move(records), wall);
}

absl::Status Fetcher::OnCopied(std::vector<storage::Record> records, absl::Time wall) {
  for (const storage::Record& record : records) {
    SLIP_RETURN_IF_ERROR(CheckRecord(record));
    fetched_.record_bytes += PayloadBytes(record);
  }
  fetched_.record_count += records.size();
  std::erase_if(records, [&](const storage::Record& record) {
    return MustHoldBack(record, wall, limits_.clock_skew_max);
  });
  SLIP_ASSIGN_OR_RETURN(const storage::WriteResult result,
                        store_.Apply(records, storage::Atomicity::kEach, wall, limits_.scope));
  fetched_.applied_count += result.applied_count;
  return absl::OkStatus();
}

uint64_t Fetcher::memory_bytes() const {
  // An answer is there twice: as bytes, and as records.
  return size() * sizeof(merkle::EntrySummary) + 2 * kCallsMax * limits_.message_bytes_max;
}

void Fetcher::OnLate(const FetchBatch& asked) {
  --call_count_;
  asked_count_ -= asked.size();
  batch_size_max_ = std::clamp<size_t>(asked.size() / kLateDivisor, 1, batch_size_max_);
  queued_.insert(queued_.begin(), asked.begin(), asked.end());
}

}  // namespace slipstream::node
