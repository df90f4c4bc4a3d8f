// Runs that are written down, because chance seldom makes them. Each is harmless unless one rule is
// broken.
#ifndef SLIPSTREAM_TESTS_MODEL_MEMBERS_SCRIPT_H_
#define SLIPSTREAM_TESTS_MODEL_MEMBERS_SCRIPT_H_

#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "tests/model/members/cluster.h"

namespace slipstream::model::members {

struct Script {
  absl::string_view name;
  void (*play)(Cluster& cluster);
};

absl::Span<const Script> Scripts();

// Plays the script on a cluster that has not been started, checks its end, and heals.
void RunByScript(Cluster& cluster, const Script& script);

}  // namespace slipstream::model::members

#endif  // SLIPSTREAM_TESTS_MODEL_MEMBERS_SCRIPT_H_
