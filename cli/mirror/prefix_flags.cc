#include "cli/mirror/prefix_flags.h"

#include "absl/status/status.h"
#include "base/arguments.h"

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
}

absl::StatusOr<std::vector<node::MirroredPrefix>> PrefixFlags::Parse() const {
  std::vector<node::MirroredPrefix> prefixes;
  for (const auto& [direction, text] : given_) {
    const absl::Status added = node::AddMirroredPrefixes(direction, text, prefixes);
    if (!added.ok()) return UsageError(added.message());
  }
  return prefixes;
}

}  // namespace slipstream::cli
