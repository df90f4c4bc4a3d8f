// The rules of docs/internals/replication.md: what each event does. They share no code with node/.
#ifndef SLIPSTREAM_TESTS_MODEL_PROTOCOL_H_
#define SLIPSTREAM_TESTS_MODEL_PROTOCOL_H_

#include "tests/model/event.h"
#include "tests/model/state.h"

namespace slipstream::model {

// Returns what becomes of `state` by `event`, which must be possible in it.
State After(State state, const Event& event, Flaw flaw);

}  // namespace slipstream::model

#endif  // SLIPSTREAM_TESTS_MODEL_PROTOCOL_H_
