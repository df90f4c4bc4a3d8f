#include "tests/sim/checkers/watch_checker.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "tests/sim/checkers/dump.h"

namespace slipstream::sim {

void WatchChecker::OnWatchOpened(size_t client, const storage::ListRange& range) {
  watches_[client].range = range;
  watches_[client].of_stream.clear();
}

void WatchChecker::OnWatched(size_t client, const storage::Record& record) {
  Watch& watch = watches_.at(client);
  if (!watch.range.Contains(record.key)) {
    failures_->Report("watch", absl::StrCat("client ", client, " gets ", Describe(record),
                                            ", which it does not watch"));
  }
  const base::Version last = std::exchange(watch.of_stream[record.key], record.version);
  if (record.version < last) {
    failures_->Report("watch", absl::StrCat("client ", client, " gets ", Describe(record),
                                            " after ", base::ToString(last)));
  }
  base::Version& greatest = watch.greatest[record.key];
  greatest = std::max(greatest, record.version);
}

void WatchChecker::OnQuiesced(const std::vector<RestingNode>& nodes) {
  const auto records = RecordsOf(nodes[0].replica->engine());
  if (!records.ok()) return;  // FinalStateChecker reports it.
  for (const storage::Record& record : *records) {
    // No event takes back a write that was lost.
    const auto& lost = copies_->Of(record.key).lost;
    if (lost.lower_bound(record.version) != lost.end()) continue;
    for (auto& [client, watch] : watches_) {
      const base::Version seen = watch.greatest[record.key];
      if (!watch.range.Contains(record.key) || seen == record.version) continue;
      // The present state, with which a watch begins, has only live keys.
      if (seen.hlc == 0 && (record.tombstone || record.expires_at_ms != 0)) continue;
      failures_->Report("watch",
                        absl::StrCat("client ", client, " ends with ", base::ToString(seen),
                                     " in place of ", Describe(record)));
    }
  }
}

}  // namespace slipstream::sim
