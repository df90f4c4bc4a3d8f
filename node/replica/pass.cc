#include "node/replica/pass.h"

#include <algorithm>
#include <tuple>
#include <utility>
#include <variant>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "base/coding.h"
#include "base/error_reason.h"
#include "base/status_macros.h"
#include "node/store/record_check.h"
#include "storage/engine.h"
#include "storage/entry.h"

namespace slipstream::node {
namespace {

// The peer reads for one while this node applies another.
constexpr size_t kFetchesMax = 2;
constexpr size_t kFetchSizeMin = 16;
// After no answer in time, this part is asked for; so often in a row.
constexpr size_t kLateDivisor = 8;
constexpr int kLateAnswersMax = 8;
// So many entries are walked over in the time of one look-up.
constexpr double kWalkedPerLookUp = 16;
// The list runs ahead of the fetches by so many entries, 8 MiB, beside as many that are wanted.
constexpr size_t kListedMax = 1 << 18;
// Of a smaller share of the key_ids, two records seldom stand in one page of the log.
constexpr double kDenseShareMin = 1.0 / 16;

absl::Status InvalidAnswer(absl::string_view what) {
  return base::WithReason(absl::InvalidArgumentError(what), base::kReasonMessageInvalid);
}

// Returns which share of all key_ids lies before `key_id`.
double ShareBefore(const base::KeyId& key_id) {
  return static_cast<double>(base::LoadBig64(key_id.bytes.data())) * 0x1p-64;
}

}  // namespace

FetchRecordsRequest FetchOf(absl::Span<const merkle::EntrySummary> entries) {
  FetchRecordsRequest request;
  for (const merkle::EntrySummary& entry : entries) request.key_ids.push_back(entry.key_id);
  return request;
}

absl::Status ApplyFetched(ReplicaStore& store, const FetchRecordsResponse& response,
                          const PeerAnswerLimits& limits, absl::Time now,
                          std::vector<merkle::EntrySummary>& asked) {
  const size_t count = response.handled_count;
  if (count == 0 || count > asked.size() || response.records.size() > count) {
    return InvalidAnswer(absl::StrCat("fetch of ", asked.size(), " records of which ", count,
                                      " were handled and ", response.records.size(), " came"));
  }
  constexpr absl::string_view kLost = "the peer has lost a record that it named";
  if (response.records.size() < count) return absl::DataLossError(kLost);
  for (size_t index = 0; index < count; ++index) {
    const storage::Record& record = response.records[index];
    SLIP_RETURN_IF_ERROR(CheckRecord(record));
    if (base::KeyIdOf(record.key) != asked[index].key_id)
      return InvalidAnswer("fetched record that was not asked for");
    if (record.version < asked[index].version) return absl::DataLossError(kLost);
    if (MustHoldBack(record, now, limits.clock_skew_max)) {
      return absl::UnavailableError("a record is held back, as two clocks are too far apart");
    }
  }
  SLIP_RETURN_IF_ERROR(store.Apply(response.records, storage::Atomicity::kEach, now).status());
  asked.erase(asked.begin(), asked.begin() + count);
  return absl::OkStatus();
}

Pass::Pass(ReplicaStore* store, const gossip::Standing& peer, Scope scope,
           const PeerAnswerLimits& limits)
    : store_(*store),
      limits_(limits),
      peer_actor_(peer.actor),
      peer_heads_(peer.heads),
      scope_(scope) {}

absl::optional<PeerRequest> Pass::Next(CallId call_id) {
  if (wanted_.empty() && !listed_.empty() && fetches_.size() < kFetchesMax) TakeListed();
  if (!wanted_.empty() && fetches_.size() < kFetchesMax) {
    const auto end = wanted_.begin() + std::min({wanted_.size(), fetch_size_, fetch_size_max_});
    std::vector<merkle::EntrySummary>& asked = fetches_[call_id] = {wanted_.begin(), end};
    wanted_.erase(wanted_.begin(), end);
    // The order of the entries on disk, on both sides.
    std::sort(asked.begin(), asked.end(),
              [](const auto& left, const auto& right) { return left.key_id < right.key_id; });
    return FetchOf(asked);
  }
  if (!next_.has_value() || list_call_.has_value() || listed_.size() >= kListedMax)
    return absl::nullopt;
  list_call_ = call_id;
  if (scope_ == Scope::kAll) return ListChangesRequest{.from = *next_};
  return ListChangesRequest{.known = store_.ledger().Beyond(peer_heads_).All(), .from = *next_};
}

void Pass::TakeListed() {
  wanted_.swap(listed_);
  const double share = ShareBefore(wanted_.back().key_id) - ShareBefore(wanted_.front().key_id);
  if (share < kDenseShareMin) return;
  // Records of one age stand side by side in the peer's log, so that one read brings many.
  std::sort(wanted_.begin(), wanted_.end(), [](const auto& left, const auto& right) {
    return std::tie(left.version, left.key_id) < std::tie(right.version, right.key_id);
  });
}

absl::Status Pass::OnResponse(CallId call_id, PeerResponse response, const WireBytes& bytes,
                              absl::Time now) {
  const uint64_t record_bytes_before = traffic_.received_record_bytes;
  auto* const listed = std::get_if<ListChangesResponse>(&response);
  const auto* const fetched = std::get_if<FetchRecordsResponse>(&response);
  if (call_id == list_call_ ? listed == nullptr : fetched == nullptr) {
    return InvalidAnswer("response of another kind than its request");
  }
  SLIP_RETURN_IF_ERROR(listed != nullptr ? OnListed(std::move(*listed))
                                         : OnFetched(call_id, *fetched, now));
  late_count_ = 0;
  ++traffic_.round_trip_count;
  const uint64_t all = bytes.request + bytes.response;
  traffic_.metadata_bytes +=
      all - std::min(all, traffic_.received_record_bytes - record_bytes_before);
  if (!is_complete()) return absl::OkStatus();
  if (is_partial_) return absl::DataLossError("the peer has keys in quarantine");
  store_.ledger().Add(marks_);
  return absl::OkStatus();
}

absl::Status Pass::OnNoResponse(CallId call_id, const absl::Status& error) {
  if (!absl::IsDeadlineExceeded(error) || ++late_count_ > kLateAnswersMax) return error;
  if (call_id == list_call_) {
    list_call_.reset();
    return absl::OkStatus();
  }
  const std::vector<merkle::EntrySummary> asked = std::move(fetches_.extract(call_id).mapped());
  fetch_size_max_ = std::clamp<size_t>(asked.size() / kLateDivisor, 1, fetch_size_max_);
  wanted_.insert(wanted_.begin(), asked.begin(), asked.end());
  return absl::OkStatus();
}

absl::Status Pass::OnListed(ListChangesResponse response) {
  list_call_.reset();
  if (response.actor != peer_actor_) return absl::AbortedError("the peer has restarted");
  if (response.page.next.has_value() && response.page.next <= next_) {
    return InvalidAnswer("list of changes that does not get on");
  }
  if (next_ == base::KeyId{}) marks_ = std::move(response.marks);
  if (response.is_partial) is_partial_ = true;
  next_ = response.page.next;
  const size_t count_before = listed_.size();
  if (!response.page.entries.empty()) WantNewer(response.page.entries);
  found_count_ += listed_.size() - count_before;
  return absl::OkStatus();
}

void Pass::WantNewer(absl::Span<const merkle::EntrySummary> entries) {
  const base::KeyRange range{.first = entries.front().key_id, .last = entries.back().key_id};
  const double own_count = (ShareBefore(range.last) - ShareBefore(range.first)) *
                           static_cast<double>(store_.tree().leaf_count());
  if (own_count > kWalkedPerLookUp * static_cast<double>(entries.size())) {
    for (const merkle::EntrySummary& entry : entries) {
      if (store_.VersionOf(entry.key_id) < entry.version) listed_.push_back(entry);
    }
    return;
  }
  auto next = entries.begin();
  store_.VisitEntries(range, storage::Engine::kVisitLookEntriesMax, [&](const storage::Entry& own) {
    for (; next != entries.end() && next->key_id <= own.key_id; ++next) {
      if (next->key_id != own.key_id || next->version > own.version) listed_.push_back(*next);
    }
    return true;
  });
  listed_.insert(listed_.end(), next, entries.end());
}

absl::Status Pass::OnFetched(CallId call_id, const FetchRecordsResponse& response, absl::Time now) {
  std::vector<merkle::EntrySummary> asked = std::move(fetches_.extract(call_id).mapped());
  SLIP_RETURN_IF_ERROR(ApplyFetched(store_, response, limits_, now, asked));
  traffic_.received_record_count += response.records.size();
  for (const storage::Record& record : response.records)
    traffic_.received_record_bytes += PayloadBytes(record);
  fetch_size_ = std::clamp(2 * (asked.empty() ? fetch_size_ : response.records.size()),
                           kFetchSizeMin, kFetchKeyIdsMax);
  wanted_.insert(wanted_.begin(), asked.begin(), asked.end());
  return absl::OkStatus();
}

uint64_t Pass::EstimateUnmoved() const {
  const double listed_share = next_.has_value() ? std::max(ShareBefore(*next_), 0x1p-20) : 1;
  return static_cast<uint64_t>(static_cast<double>(found_count_) / listed_share) -
         traffic_.received_record_count;
}

}  // namespace slipstream::node
