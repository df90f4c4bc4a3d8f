#include "node/store/expiry_schedule.h"

#include "base/check.h"

namespace slipstream::node {

void ExpirySchedule::Set(const std::string& key, const base::Version& version,
                         uint64_t expires_at_ms) {
  Remove(key);
  if (expires_at_ms == 0 || expires_at_ms >= cut_ms_) return;
  const auto added = by_key_.emplace(key, Value{version, expires_at_ms}).first;
  by_time_.emplace(expires_at_ms, added->first);
  bytes_ += kBytesPerKey + key.size();
  // Keys of one millisecond leave together, so that none is both kept and found again.
  while (!by_time_.empty() && (bytes_ > bytes_max_ || by_time_.rbegin()->first == cut_ms_)) {
    cut_ms_ = by_time_.rbegin()->first;
    Remove(by_time_.rbegin()->second);
  }
}

storage::Record ExpirySchedule::TakeFirst() {
  SLIP_CHECK(!by_time_.empty());
  const auto& [key, value] = *by_key_.find(by_time_.begin()->second);
  storage::Record record{
      .key = key, .version = value.version, .expires_at_ms = value.expires_at_ms};
  Remove(record.key);
  return record;
}

void ExpirySchedule::Remove(absl::string_view key) {
  const auto found = by_key_.find(key);
  if (found == by_key_.end()) return;
  bytes_ -= kBytesPerKey + key.size();
  by_time_.erase({found->second.expires_at_ms, key});
  by_key_.erase(found);
}

}  // namespace slipstream::node
