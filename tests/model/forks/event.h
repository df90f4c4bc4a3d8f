// The events of a run, and how a seed draws them. An event that cannot happen changes nothing, so
// any part of a run is a run too.
#ifndef SLIPSTREAM_TESTS_MODEL_FORKS_EVENT_H_
#define SLIPSTREAM_TESTS_MODEL_FORKS_EVENT_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "tests/model/forks/state.h"

namespace slipstream::model::forks {

enum class Action {
  kPut,
  kDelete,
  kStabilize,
  kCollect,
  kElect,
  kAdmit,
  kPromote,
  kAddVoter,
  kAddNonVoter,
  kRemove,
  kHear,
  kRepair,
  kGossip,
  kCutOff,
  kMend,
  kCopy,
  kPutBack,
  kPutBackWithoutMarks,
  kPutBackClone,
  kWipe
};

struct Event {
  Action action;
  Host host = 0;
  Host peer = 0;
  int key = 0;
};

std::vector<Event> DrawEvents(uint64_t seed);

std::string InWords(const Event& event);

// Reads events in those words, each followed by a semicolon. Returns nothing if one is unknown.
std::optional<std::vector<Event>> ParseEvents(const std::string& script);

}  // namespace slipstream::model::forks

#endif  // SLIPSTREAM_TESTS_MODEL_FORKS_EVENT_H_
