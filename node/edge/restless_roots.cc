#include "node/edge/restless_roots.h"

namespace slipstream::node {
namespace {

constexpr absl::Duration kRootLifeMin = absl::Seconds(3);

}  // namespace

void RestlessRoots::Drop(v1::EdgeReport& report, absl::Duration now) {
  for (v1::MirrorStatus& mirror : *report.mutable_mirrors()) {
    if (mirror.uploads() || mirror.root().empty()) continue;
    SeenRoot& seen = roots_[mirror.prefix()];
    if (mirror.root() != seen.root)
      seen = {.root = mirror.root(), .first_seen = now, .follows_lasting = seen.has_lasted};
    seen.has_lasted = now - seen.first_seen >= kRootLifeMin;
    if (!seen.has_lasted && !seen.follows_lasting) mirror.clear_root();
  }
}

}  // namespace slipstream::node
