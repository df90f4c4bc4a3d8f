#include "tests/sim/edges/content.h"

#include <cstddef>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/types/optional.h"
#include "node/store/replica_list.h"
#include "storage/format/segment.h"
#include "storage/io/file_system.h"
#include "tests/sim/edges/edge_judge.h"

namespace slipstream::sim {

Content LongLivedContent(NodeHost& node, const storage::ListRange& range, const World& world) {
  Content content;
  node::ReplicaList list = node.replica().List({.range = range, .after = ""});
  for (bool is_last = false; !is_last;) {
    const absl::StatusOr<node::ListPage> page = list.Next({}, world.scheduler.now() + kLongLife);
    if (!page.ok()) return {{page.status().ToString(), {}}};
    for (const node::ListItem& item : page->items)
      content[item.key] = {item.value, item.expires_at_ms};
    is_last = page->is_last;
  }
  return content;
}

absl::optional<std::string> FindDifference(const Content& at_edge, const Content& at_hub,
                                           const node::MirrorReport& report) {
  for (const auto& [key, content] : at_edge) {
    const node::KeyContent wanted{content.value, report.keeps ? 0 : content.expires_at_ms};
    if (!at_hub.contains(key) || at_hub.at(key) != wanted) return key;
  }
  for (const auto& [key, content] : at_hub) {
    if (!report.keeps && !at_edge.contains(key)) return key;
  }
  return absl::nullopt;
}

void FlipRecord(NodeHost& node, const std::string& key, const std::string& value) {
  const absl::string_view directory = node.resting().directory;
  const std::vector<std::string> names = node.disk().ListDirectory(directory).value();
  for (const std::string& name : names) {
    const std::string path = storage::JoinPath(directory, name);
    const size_t offset = node.disk().Contents(path).rfind(key + value);
    if (storage::ParseSegmentFileName(name).has_value() && offset != std::string::npos)
      node.disk().FlipBit(path, offset + key.size(), 0);
  }
}

}  // namespace slipstream::sim
