#include "tests/linearizability/state.h"

#include <cstdint>

namespace slipstream::linearizability {

absl::optional<State> Apply(const Request& request, const State& state) {
  switch (request.kind) {
    case Kind::kGet:
      return state;
    case Kind::kDelete:
      return State{};
    case Kind::kCompareAndSet:
      if (state.value != request.expected) return absl::nullopt;
      [[fallthrough]];
    case Kind::kPut:
      return State{request.value, request.has_ttl && request.value.has_value()};
    case Kind::kIncrement: {
      int64_t sum = 0;
      if (__builtin_add_overflow(state.value.value_or(0), *request.value, &sum)) break;
      return State{sum, state.value.has_value() ? state.has_ttl : request.has_ttl};
    }
    case Kind::kTouch:
      if (state.value.has_value()) return State{state.value, request.has_ttl};
      break;
  }
  return absl::nullopt;
}

absl::optional<State> Explain(const Call& call, const State& state) {
  const absl::optional<State> after = Apply(call.request, state);
  if (call.outcome == Outcome::kFailed) {
    return after.has_value() ? absl::nullopt : absl::make_optional(state);
  }
  const bool has_result = call.request.kind == Kind::kGet || call.request.kind == Kind::kIncrement;
  if (after.has_value() && has_result && after->value != call.result) return absl::nullopt;
  return after;
}

}  // namespace slipstream::linearizability
