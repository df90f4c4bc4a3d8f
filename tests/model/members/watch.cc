#include "tests/model/members/watch.h"

#include <algorithm>

#include "tests/model/members/cluster.h"
#include "tests/model/members/flaw.h"
#include "tests/model/members/property.h"
#include "tests/model/members/state.h"

namespace slipstream::model::members {

void ResumeWatch(Cluster& cluster, Host host) {
  if (cluster.IsStale(host)) return;
  const Node& node = cluster.nodes[host];
  Watcher& watcher = cluster.watcher;
  const bool starts_over =
      watcher.stable_mark < node.floor && !cluster.Breaks(Flaw::kWatchTokenUnchecked);
  cluster.Trace("the watcher %s at n%d", starts_over ? "starts over" : "resumes", host);
  for (int key = 0; key < kKeyCount; ++key) {
    const WriteId id = node.entries[key].is_discarded ? 0 : node.entries[key].id;
    const Write& write = cluster.writes[id];
    const bool is_news = write.hlc > std::max(watcher.marks[write.actor], watcher.stable_mark);
    if (starts_over || (is_news && cluster.IsOlder(watcher.seen[key], id))) watcher.seen[key] = id;
  }
  watcher.marks = node.marks;
  watcher.stable_mark = node.stable_mark;
  CheckWatcher(cluster, host);
}

}  // namespace slipstream::model::members
