// ExpirySchedule: the keys that expire next, as many as fit in some bytes. It knows from which time
// on it has had to leave keys out; ExpiryWatch finds those again.
#ifndef SLIPSTREAM_NODE_STORE_EXPIRY_SCHEDULE_H_
#define SLIPSTREAM_NODE_STORE_EXPIRY_SCHEDULE_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "absl/strings/string_view.h"
#include "base/version.h"
#include "storage/entry.h"

namespace slipstream::node {

// Thread-compatible. Times are Unix milliseconds.
class ExpirySchedule {
 public:
  static constexpr uint64_t kNever = UINT64_MAX;
  // What a key takes beside its own bytes, about.
  static constexpr size_t kBytesPerKey = 176;

  explicit ExpirySchedule(size_t bytes_max) : bytes_max_(bytes_max) {}
  ExpirySchedule(const ExpirySchedule&) = delete;
  ExpirySchedule& operator=(const ExpirySchedule&) = delete;

  // Replaces what it has of `key`, which does not expire if `expires_at_ms` is 0. Where room is
  // short, the keys that expire last are left out.
  void Set(const std::string& key, const base::Version& version, uint64_t expires_at_ms);
  // Takes out the key that expires first, of which there must be one. The record has no value.
  storage::Record TakeFirst();

  // When that key expires; kNever if there is none.
  uint64_t first_ms() const { return by_time_.empty() ? kNever : by_time_.begin()->first; }
  // The keys that expire at this time or later are left out; kNever if none is.
  uint64_t cut_ms() const { return cut_ms_; }
  // Takes such keys again. The caller has to set those that were left out.
  void ForgetCut() { cut_ms_ = kNever; }

  size_t bytes() const { return bytes_; }

 private:
  struct Value {
    base::Version version;
    uint64_t expires_at_ms = 0;
  };

  void Remove(absl::string_view key);

  const size_t bytes_max_;
  std::map<std::string, Value, std::less<>> by_key_;
  std::set<std::pair<uint64_t, absl::string_view>> by_time_;  // Views the keys of `by_key_`.
  size_t bytes_ = 0;
  uint64_t cut_ms_ = kNever;
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_STORE_EXPIRY_SCHEDULE_H_
