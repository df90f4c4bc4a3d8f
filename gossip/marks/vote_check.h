// Whether every member counts for a level at every other one. Only then may any of them be stopped
// without taking the majority from the rest, so this is what operators wait for between two steps.
#ifndef SLIPSTREAM_GOSSIP_MARKS_VOTE_CHECK_H_
#define SLIPSTREAM_GOSSIP_MARKS_VOTE_CHECK_H_

#include <string>

#include "absl/types/span.h"
#include "gossip/contact.h"
#include "gossip/marks/heartbeat.h"

namespace slipstream::gossip {

struct NamedHeartbeat {
  std::string name;
  Heartbeat heartbeat;
  MemberRole role = MemberRole::kVoter;
};

// Returns the first reason why some member does not count, in words; empty if all count. `members`
// is one node's full list of members, including itself.
std::string WhyNotAllCount(absl::Span<const NamedHeartbeat> members);

// Whether the node of `heartbeat` can call the present life, `actor`, of another one.
bool Reaches(const Heartbeat& heartbeat, base::ActorId actor);

}  // namespace slipstream::gossip

#endif  // SLIPSTREAM_GOSSIP_MARKS_VOTE_CHECK_H_
