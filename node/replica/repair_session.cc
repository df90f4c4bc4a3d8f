#include "node/replica/repair_session.h"

#include <algorithm>
#include <cmath>
#include <set>
#include <utility>
#include <variant>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "base/check.h"
#include "base/error_reason.h"
#include "base/status_macros.h"
#include "node/store/record_check.h"
#include "storage/engine.h"

namespace slipstream::node {
namespace {

constexpr size_t kMoveCountAtFirst = 1024;
constexpr size_t kMoveCountMin = 16;
static_assert(kMoveCountAtFirst <= kFetchKeyIdsMax);

// After no answer in time, this part of the records is asked for at once.
constexpr size_t kLateDivisor = 8;
// With each late answer a request gets smaller; it is of one thing after four.
constexpr int kLateAnswersMax = 6;

absl::Status InvalidAnswer(absl::string_view what) {
  return base::WithReason(absl::InvalidArgumentError(what), base::kReasonMessageInvalid);
}

}  // namespace

RepairSession::RepairSession(ReplicaStore* store, const PeerAnswerLimits& limits, base::Random* rng)
    : store_(store),
      limits_(limits),
      view_(store),
      reconciler_(&view_, ReconcileLimitsFor(limits.message_bytes_max), rng),
      move_count_(kMoveCountAtFirst),
      move_count_max_(kMoveCountAtFirst) {}

absl::optional<RepairSession::Step> RepairSession::Next() {
  asked_.clear();
  pushed_.clear();
  pushed_record_bytes_ = 0;
  const bool is_compared = reconciler_.done();
  if (is_compared || needed_.size() >= move_count_) {
    if (absl::optional<Step> step = NextFetch(); step.has_value()) return step;
  }
  if (is_compared || offered_.size() >= move_count_) {
    if (absl::optional<Step> step = NextPush(); step.has_value()) return step;
  }
  if (is_compared) return absl::nullopt;
  merkle::ReconcileRequest request = reconciler_.NextRequest();
  return Step{.request = std::move(request), .release_lsn = store_->ExposedLsn()};
}

uint64_t RepairSession::EstimateUnmoved(uint64_t key_count) const {
  const double unseen_count = reconciler_.UnseenShare() * static_cast<double>(key_count);
  return needed_.size() + offered_.size() + asked_.size() + pushed_.size() +
         static_cast<uint64_t>(std::ceil(unseen_count));
}

absl::optional<RepairSession::Step> RepairSession::NextFetch() {
  FetchRecordsRequest request;
  while (!needed_.empty() && asked_.size() < move_count_) {
    const merkle::EntrySummary entry = needed_.front();
    needed_.pop_front();
    // A push or another session may have brought it meanwhile.
    if (store_->VersionOf(entry.key_id) >= entry.version) continue;
    asked_.push_back(entry);
    request.key_ids.push_back(entry.key_id);
  }
  if (asked_.empty()) return absl::nullopt;
  return Step{.request = std::move(request), .release_lsn = store_->ExposedLsn()};
}

absl::optional<RepairSession::Step> RepairSession::NextPush() {
  PushRecordsRequest request;
  size_t bytes = 0;
  while (bytes < limits_.message_bytes_max && !offered_.empty() && pushed_.size() < move_count_) {
    const size_t count = std::min(offered_.size(), move_count_ - pushed_.size());
    const std::vector<base::KeyId> key_ids(offered_.begin(), offered_.begin() + count);
    for (absl::StatusOr<storage::Record>& record :
         store_->engine().GetRecords(key_ids, limits_.message_bytes_max - bytes)) {
      if (record.ok()) {
        bytes += MessageBytes(*record);
        if (bytes > limits_.message_bytes_max && !pushed_.empty()) break;
        pushed_.push_back(offered_.front());
        pushed_record_bytes_ += PayloadBytes(*record);
        request.groups.push_back({*std::move(record)});
      } else {
        left_some_ = true;  // It is gone or damaged: not to be had from this side.
      }
      offered_.pop_front();
    }
  }
  if (request.groups.empty()) return absl::nullopt;
  return Step{.request = std::move(request), .release_lsn = store_->ExposedLsn()};
}

absl::Status RepairSession::OnResponse(const PeerResponse& response, const WireBytes& bytes,
                                       absl::Time now) {
  view_.Refresh();
  late_answer_count_ = 0;
  ++traffic_.round_trip_count;
  uint64_t record_bytes = pushed_record_bytes_;
  if (const auto* fetched = std::get_if<FetchRecordsResponse>(&response); fetched != nullptr) {
    for (const storage::Record& record : fetched->records) record_bytes += PayloadBytes(record);
  }
  CountBytes(bytes, record_bytes);
  if (!pushed_.empty()) {
    const auto* pushed = std::get_if<PushRecordsResponse>(&response);
    if (pushed != nullptr) return OnPushed(*pushed);
  } else if (!asked_.empty()) {
    const auto* fetched = std::get_if<FetchRecordsResponse>(&response);
    if (fetched != nullptr) return OnFetched(*fetched, now);
  } else {
    const auto* reconciled = std::get_if<merkle::ReconcileResponse>(&response);
    if (reconciled != nullptr) return OnReconciled(*reconciled, now);
  }
  return InvalidAnswer("response of another kind than its request");
}

absl::Status RepairSession::OnNoResponse(const absl::Status& error, const WireBytes& bytes) {
  view_.Refresh();
  CountBytes(bytes, pushed_record_bytes_);
  if (!absl::IsDeadlineExceeded(error) || ++late_answer_count_ > kLateAnswersMax) return error;
  if (asked_.empty() && pushed_.empty()) {
    reconciler_.HandleNoResponse();
    return absl::OkStatus();
  }
  move_count_max_ = std::max<size_t>(1, (asked_.size() + pushed_.size()) / kLateDivisor);
  move_count_ = move_count_max_;
  needed_.insert(needed_.begin(), asked_.begin(), asked_.end());
  offered_.insert(offered_.begin(), pushed_.begin(), pushed_.end());
  return absl::OkStatus();
}

absl::Status RepairSession::OnReconciled(const merkle::ReconcileResponse& response,
                                         absl::Time now) {
  SLIP_RETURN_IF_ERROR(reconciler_.HandleResponse(response));
  for (const merkle::EntrySummary& entry : reconciler_.TakeNeeded()) {
    // Its value would only be thrown away: the version tells already.
    if (IsFromFuture(entry.version, now, limits_.clock_skew_max)) {
      ++traffic_.held_back_record_count;
      left_some_ = true;
    } else {
      needed_.push_back(entry);
    }
  }
  for (const base::KeyId& key_id : reconciler_.TakeOffered()) offered_.push_back(key_id);
  return absl::OkStatus();
}

absl::Status RepairSession::OnFetched(const FetchRecordsResponse& response, absl::Time now) {
  const size_t handled_count = response.handled_count;
  if (handled_count == 0 || handled_count > asked_.size()) {
    return InvalidAnswer(absl::StrCat("fetch of ", asked_.size(), " records of which ",
                                      handled_count, " were handled"));
  }
  std::set<base::KeyId> awaited;
  for (size_t index = 0; index < handled_count; ++index) {
    awaited.insert(asked_[index].key_id);
  }
  std::vector<storage::Record> records;
  for (const storage::Record& record : response.records) {
    SLIP_RETURN_IF_ERROR(CheckRecord(record));
    if (awaited.erase(base::KeyIdOf(record.key)) == 0) {
      return InvalidAnswer("fetched record that was not asked for, or twice");
    }
    ++traffic_.received_record_count;
    traffic_.received_record_bytes += PayloadBytes(record);
    if (MustHoldBack(record, now, limits_.clock_skew_max)) {
      ++traffic_.held_back_record_count;
      left_some_ = true;
    } else {
      records.push_back(record);
    }
  }
  SLIP_ASSIGN_OR_RETURN(const storage::WriteResult result,
                        store_->Apply(records, storage::Atomicity::kEach, now));
  if (result.applied_count > 0) was_of_use_ = true;
  if (!awaited.empty()) left_some_ = true;  // The peer has lost them since, or cannot read them.
  needed_.insert(needed_.begin(), asked_.begin() + handled_count, asked_.end());
  move_count_ = std::min(std::max(2 * handled_count, kMoveCountMin), move_count_max_);
  return absl::OkStatus();
}

absl::Status RepairSession::OnPushed(const PushRecordsResponse& response) {
  if (response.applied_count > pushed_.size()) {
    return InvalidAnswer(absl::StrCat("push of ", pushed_.size(), " records of which ",
                                      response.applied_count, " were applied"));
  }
  traffic_.sent_record_count += pushed_.size();
  traffic_.sent_record_bytes += pushed_record_bytes_;
  if (response.applied_count > 0) was_of_use_ = true;
  if (response.held_back_count > 0) left_some_ = true;
  return absl::OkStatus();
}

void RepairSession::CountBytes(const WireBytes& bytes, uint64_t record_bytes) {
  const uint64_t all = bytes.request + bytes.response;
  // Nothing, or nothing counted, may have been moved.
  if (all > record_bytes) traffic_.metadata_bytes += all - record_bytes;
}

}  // namespace slipstream::node
