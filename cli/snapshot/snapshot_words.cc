#include "cli/snapshot/snapshot_words.h"

#include <filesystem>
#include <system_error>

#include "absl/strings/str_cat.h"
#include "base/digest.h"
#include "cli/terminal/exit_code.h"
#include "cli/terminal/text.h"
#include "node/backup/origin_file.h"

namespace slipstream::cli {

absl::StatusOr<std::string> AbsolutePath(const std::string& path) {
  std::error_code error;
  const std::filesystem::path absolute = std::filesystem::absolute(path, error);
  if (path.empty() || error) return UsageError(absl::StrCat(Quote(path), " is no path"));
  std::string normal = absolute.lexically_normal().string();
  while (normal.size() > 1 && normal.back() == '/') normal.pop_back();
  return normal;
}

std::string DescribeMoment(const node::SnapshotInfo& info) {
  return absl::FormatTime("%Y-%m-%d %H:%M:%S UTC", info.created_at(), absl::UTCTimeZone());
}

std::string DescribeOrigin(const node::SnapshotInfo& info) {
  const node::OriginFile origin = info.origin.value_or(node::OriginFile());
  std::string text = absl::StrCat("made ", DescribeMoment(info), " by node ", info.file.node_name);
  if (!origin.endpoint.empty() && origin.endpoint != info.file.node_name) {
    absl::StrAppend(&text, " at ", origin.endpoint);
  }
  if (!origin.host_name.empty()) absl::StrAppend(&text, " on host ", origin.host_name);
  absl::StrAppend(&text, ", of ",
                  info.cluster_name.empty() ? "a cluster without a name"
                                            : absl::StrCat("cluster ", info.cluster_name));
  if (origin.cluster_id != 0) absl::StrAppend(&text, " (id ", FormatId(origin.cluster_id), ")");
  return Escape(text);
}

void WarnOfLostRecords(const std::string& path, uint64_t count, std::ostream& error) {
  if (count == 0) return;
  error << "slipctl: warning: " << Escape(path)
        << " may lack keys or hold old values. Its node had lost "
        << FormatCount(count, "record", "records")
        << " to damage; keys that were healed or written since are whole\n";
}

void WarnIfIncomplete(const node::SnapshotInfo& info, std::ostream& error) {
  WarnOfLostRecords(info.path, info.file.header.lost_record_count, error);
  if (!info.was_forced()) return;
  error << "slipctl: warning: " << Escape(info.path)
        << " may lack keys or hold deleted ones. It was made although its node said: "
        << Escape(info.origin->problem) << "\n";
}

Json SnapshotJson(const node::SnapshotInfo& info) {
  const storage::SnapshotHeader& header = info.file.header;
  Json json;
  json["path"] = info.path;
  json["root"] = base::ToHex(header.root);
  json["keys"] = header.key_count;
  json["bytes"] = info.bytes();
  json["created_at_ms"] = header.created_at_ms;
  json["node"] = info.file.node_name;
  if (!info.cluster_name.empty()) json["cluster_name"] = info.cluster_name;
  if (!info.origin.has_value()) return json;
  if (info.origin->cluster_id != 0) json["cluster_id"] = FormatId(info.origin->cluster_id);
  json["host"] = info.origin->host_name;
  json["endpoint"] = info.origin->endpoint;
  if (info.was_forced()) json["problem"] = info.origin->problem;
  return json;
}

}  // namespace slipstream::cli
