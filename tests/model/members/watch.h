// A watch that is resumed with a token, at any node.
#ifndef SLIPSTREAM_TESTS_MODEL_MEMBERS_WATCH_H_
#define SLIPSTREAM_TESTS_MODEL_MEMBERS_WATCH_H_

#include "tests/model/members/cluster.h"
#include "tests/model/members/state.h"

namespace slipstream::model::members {

// Tells the watcher what its token does not cover, or all entries if the token is too old, and
// gives it a new token. A stale node refuses.
void ResumeWatch(Cluster& cluster, Host host);

}  // namespace slipstream::model::members

#endif  // SLIPSTREAM_TESTS_MODEL_MEMBERS_WATCH_H_
