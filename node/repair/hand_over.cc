#include "node/repair/hand_over.h"

#include <algorithm>
#include <utility>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "merkle/reconcile_message.h"
#include "node/messages/peer_answer.h"
#include "node/record/record_check.h"
#include "storage/entry.h"

namespace slipstream::node {

void HandOver::Offer(absl::Span<const base::KeyId> key_ids) {
  offered_.insert(offered_.end(), key_ids.begin(), key_ids.end());
}

absl::optional<PushRecordsRequest> HandOver::Next(Gather gather) {
  const bool waits = gather == Gather::kMore && offered_.size() < batch_size_;
  if (waits || !sent_.empty()) return absl::nullopt;
  PushRecordsRequest request;
  size_t bytes = 0;
  while (bytes < message_bytes_max_ && !offered_.empty() && sent_.size() < batch_size_) {
    const size_t count = std::min(offered_.size(), batch_size_ - sent_.size());
    const std::vector<base::KeyId> key_ids(offered_.begin(), offered_.begin() + count);
    for (absl::StatusOr<storage::Record>& record :
         store_.engine().GetRecords(key_ids, message_bytes_max_ - bytes)) {
      if (record.ok()) {
        bytes += MessageBytes(*record);
        if (bytes > message_bytes_max_ && !sent_.empty()) break;
        sent_.push_back(offered_.front());
        handed_.record_bytes += PayloadBytes(*record);
        request.groups.Add({RefTo(*record)});
      } else {
        handed_.left_some = true;
      }
      offered_.pop_front();
    }
  }
  handed_.record_count += sent_.size();
  if (sent_.empty()) return absl::nullopt;
  return request;
}

absl::Status HandOver::OnPushed(const PushRecordsResponse& response) {
  const size_t count = std::exchange(sent_, {}).size();
  if (response.applied_count > count) {
    return merkle::InvalidMessage(absl::StrCat("push of ", count, " records of which ",
                                               response.applied_count, " were applied"));
  }
  handed_.applied_count += response.applied_count;
  if (response.held_back_count > 0) handed_.left_some = true;
  return absl::OkStatus();
}

void HandOver::OnLate() {
  batch_size_ = std::max<size_t>(1, sent_.size() / kLateDivisor);
  offered_.insert(offered_.begin(), sent_.begin(), sent_.end());
  sent_.clear();
}

}  // namespace slipstream::node
