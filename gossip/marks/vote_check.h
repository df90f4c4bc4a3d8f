// Whether every member counts for a level at every other one. Only then may any of them be stopped
// without taking the majority from the rest, so this is what operators wait for between two steps.
#ifndef SLIPSTREAM_GOSSIP_MARKS_VOTE_CHECK_H_
#define SLIPSTREAM_GOSSIP_MARKS_VOTE_CHECK_H_

#include <string>

#include "absl/types/span.h"
#include "gossip/contact.h"
#include "gossip/marks/standing.h"

namespace slipstream::gossip {

struct NamedStanding {
  std::string name;
  Standing standing;
  MemberRole role = MemberRole::kVoter;
};

// Returns the first reason why not, in words; empty if they do. `members` are all that one of them
// knows, itself too.
std::string WhyNotAllCount(absl::Span<const NamedStanding> members);

// Whether the node of `standing` can call the present life, `actor`, of another one.
bool Reaches(const Standing& standing, base::ActorId actor);

}  // namespace slipstream::gossip

#endif  // SLIPSTREAM_GOSSIP_MARKS_VOTE_CHECK_H_
