#include "node/redis/commands/census.h"

#include <algorithm>
#include <utility>

#include "base/status_macros.h"

namespace slipstream::node::redis {
namespace {

constexpr absl::Duration kCountingTimeMax = absl::Milliseconds(50);
constexpr int kPausePerCountingTime = 20;
constexpr absl::Duration kCensusPauseMax = absl::Minutes(1);  // The clock may have leapt.
constexpr ListBounds kCensusPage = {.items_max = 500};

}  // namespace

absl::Status Census::Advance(const Service& service, const KeyRules& rules) {
  const auto time_since = [&service](absl::Time then) {
    return absl::AbsDuration(service.host->Now() - then);
  };
  {
    absl::MutexLock lock(&mutex_);
    if (time_since(paused_at_) < pause_) return absl::OkStatus();
    pause_ = absl::InfiniteDuration();
  }
  const absl::Time began_at = service.host->Now();
  absl::Status status;
  do {
    status = CountPage(service, rules);
  } while (status.ok() && (database_ != 0 || !last_key_.empty()) &&
           time_since(began_at) < kCountingTimeMax);
  absl::MutexLock lock(&mutex_);
  paused_at_ = service.host->Now();
  pause_ = std::min(kPausePerCountingTime * time_since(began_at), kCensusPauseMax);
  return status;
}

std::map<int64_t, Census::Count> Census::counts() const {
  absl::MutexLock lock(&mutex_);
  return counts_;
}

absl::Status Census::CountPage(const Service& service, const KeyRules& rules) {
  const absl::Time now = service.host->Now();
  ReplicaList list =
      service.replica->List({.range = storage::RangeOfPrefix(rules.databases().at(database_)),
                             .detail = ListDetail::kVersions,
                             .after = last_key_});
  SLIP_ASSIGN_OR_RETURN(const ListPage page, list.Next(kCensusPage, now));
  partial_.key_count += page.items.size();
  for (const ListItem& item : page.items) {
    if (item.expires_at_ms == 0) continue;
    ++partial_.expiring_count;
    partial_.ttl_ms_sum += static_cast<double>(item.expires_at_ms) - absl::ToUnixMillis(now);
  }
  last_key_ = page.is_last ? "" : std::max(last_key_, page.last_key);
  if (!page.is_last) return absl::OkStatus();
  absl::MutexLock lock(&mutex_);
  counts_[database_] = std::exchange(partial_, {});
  const auto next = rules.databases().upper_bound(database_);
  database_ = next == rules.databases().end() ? 0 : next->first;
  return absl::OkStatus();
}

}  // namespace slipstream::node::redis
