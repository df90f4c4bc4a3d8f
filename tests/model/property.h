// Property: what must be true in every state.
#ifndef SLIPSTREAM_TESTS_MODEL_PROPERTY_H_
#define SLIPSTREAM_TESTS_MODEL_PROPERTY_H_

#include <optional>
#include <string>

#include "tests/model/event.h"
#include "tests/model/state.h"

namespace slipstream::model {

enum class Property {
  // A node holds each write that it covers, or a newer one of its key.
  kMarks,
  // After a catch-up the node holds all that the peer held when it began, covered or not. So after
  // a round it holds all that its peers held when the round began.
  kCatchUp,
  // A node that covers the client's token has nothing older than the client saw.
  kToken,
  // No fault is counted. Nodes with the same heads and nothing ahead have the same entries.
  kAudit,
  // Of any two nodes that would serve a QUORUM read, one holds each acknowledged write.
  kQuorum,
  // Once writes and failures stop, catch-ups and rounds alone give every node the newest values,
  // the same marks and heads and a vote, and leave nothing ahead.
  kHeal,
};

// Returns in words how `state` violates `property`, if it does.
std::optional<std::string> FindViolation(const State& state, Property property, Flaw flaw);

}  // namespace slipstream::model

#endif  // SLIPSTREAM_TESTS_MODEL_PROPERTY_H_
