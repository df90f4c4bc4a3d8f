#include "cli/mirror/prefix_flags.h"

#include <map>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/arguments.h"
#include "base/status_macros.h"
#include "cli/client/outcome.h"
#include "cli/sessions/session_records.h"

namespace slipstream::cli {

void PrefixFlags::AddTo(CLI::App& command) {
  const auto add = [&](const char* flag, node::MirrorDirection direction, const char* help) {
    command.add_option(flag)
        ->description(help)
        ->type_name("PREFIX")
        ->take_all()
        ->check(base::WhyNoValue)
        ->each(
            [this, direction](const std::string& text) { given_.emplace_back(direction, text); });
  };
  add("--download", node::MirrorDirection::kDownload,
      "Keys that edges copy from the hub; may be repeated");
  add("--upload", node::MirrorDirection::kUpload,
      "Keys that one edge copies to the hub; may be repeated");
  command.add_flag("--sessions", covers_sessions_, kSessionsHelp);
}

absl::StatusOr<std::vector<node::MirroredPrefix>> PrefixFlags::Parse() const {
  std::vector<node::MirroredPrefix> prefixes;
  for (const auto& [direction, text] : given_) {
    const absl::Status added = node::AddMirroredPrefixes(direction, text, prefixes);
    if (!added.ok()) return UsageError(added.message());
  }
  if (!covers_sessions_) return prefixes;
  for (const node::MirroredPrefix& each : std::exchange(prefixes, {})) {
    SLIP_RETURN_IF_ERROR(CheckSessionPrefix(each.prefix));
    for (const SessionRecord record : kSessionRecords) {
      const absl::Status added =
          node::AddMirroredPrefixes(each.direction, RecordKeyOf(record, each.prefix), prefixes);
      if (!added.ok())
        return UsageError(absl::StrCat(added.message(), "; --sessions makes four of each"));
    }
  }
  return prefixes;
}

std::string EdgeFlagsFor(const std::vector<node::MirroredPrefix>& prefixes) {
  std::map<node::MirrorDirection, std::vector<std::string>> lists;
  for (const node::MirroredPrefix& each : prefixes) lists[each.direction].push_back(each.prefix);
  std::vector<std::string> flags;
  for (const auto& [direction, list] : lists)
    flags.push_back(
        absl::StrCat("--", DirectionName(direction), "=", ShellWord(absl::StrJoin(list, ","))));
  return absl::StrJoin(flags, " ");
}

}  // namespace slipstream::cli
