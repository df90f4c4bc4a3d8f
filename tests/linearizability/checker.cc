#include "tests/linearizability/checker.h"

#include <algorithm>
#include <cstdint>
#include <string>
#include <tuple>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/types/optional.h"
#include "tests/linearizability/search.h"

namespace slipstream::linearizability {
namespace {

constexpr size_t kShownValuesMax = 4;
// Of the calls that have written what the unexplained call names, or were meant to.
constexpr size_t kShownSourcesMax = 2;

// Returns the value that `call` has found in the key, or has looked for.
Value NamedBy(const Call& call) {
  if (call.request.kind == Kind::kCompareAndSet) return call.request.expected;
  if (call.request.kind != Kind::kIncrement || !call.result.has_value()) return call.result;
  int64_t before = 0;
  return __builtin_sub_overflow(*call.result, *call.request.value, &before) ? Value() : before;
}

bool Writes(const Call& call, const Value& value) {
  const Kind kind = call.request.kind;
  if (kind == Kind::kIncrement) return call.outcome == Outcome::kOk && call.result == value;
  return kind != Kind::kGet && kind != Kind::kTouch && call.request.value == value;
}

// Returns `unexplained`, the calls that its value may have come from, and the last calls of known
// outcome back to a write that had ended before it. They are in the order of their begins.
std::vector<const Call*> CallsAround(absl::Span<const Call> history, const Call& unexplained) {
  std::vector<const Call*> latest_first;
  for (const Call& call : history) {
    if (call.begin <= unexplained.end && &call != &unexplained) latest_first.push_back(&call);
  }
  std::stable_sort(latest_first.begin(), latest_first.end(),
                   [](const Call* left, const Call* right) { return left->end > right->end; });
  std::vector<const Call*> shown = {&unexplained};
  for (const Call* const call : latest_first) {
    if (shown.size() <= kShownSourcesMax && Writes(*call, NamedBy(unexplained))) {
      shown.push_back(call);
    }
  }
  for (const Call* const call : latest_first) {
    if (shown.size() == kShownCallsMax) break;
    if (call->outcome != Outcome::kOk && call->outcome != Outcome::kFailed) continue;
    if (std::find(shown.begin(), shown.end(), call) == shown.end()) shown.push_back(call);
    const bool is_write = call->outcome == Outcome::kOk && call->request.kind != Kind::kGet;
    if (is_write && call->end < unexplained.begin) break;
  }
  std::sort(shown.begin(), shown.end(), [](const Call* left, const Call* right) {
    return std::tie(left->begin, left) < std::tie(right->begin, right);
  });
  return shown;
}

std::string CounterExample(absl::Span<const Call> history, const DeadEnd& dead_end) {
  std::vector<std::string> values;
  for (const Value& value : dead_end.values) values.push_back(ToString(value));
  if (values.size() > kShownValuesMax) {
    values.resize(kShownValuesMax);
    values.push_back("others");
  }
  std::string text = absl::StrCat("no order explains the marked call, before which the key was ",
                                  absl::StrJoin(values, " or "), ":");
  const Call& unexplained = history[dead_end.call_index];
  for (const Call* const call : CallsAround(history, unexplained)) {
    absl::StrAppend(&text, call == &unexplained ? "\n> " : "\n  ", ToString(*call));
  }
  return text;
}

}  // namespace

absl::Status Check(absl::Span<const Call> history, size_t orders_max) {
  // Once no point has more orders than the limit, both passes are exact, and one of them decides.
  for (size_t limit = 1; limit <= orders_max; limit *= 2) {
    if (!Search(history, {.orders_max = limit, .surplus = Surplus::kDropped}).has_value()) {
      return absl::OkStatus();
    }
    if (const auto dead_end = Search(history, {.orders_max = limit, .surplus = Surplus::kMerged})) {
      return absl::FailedPreconditionError(CounterExample(history, *dead_end));
    }
  }
  return absl::ResourceExhaustedError(
      absl::StrCat("cannot tell by ", orders_max, " orders at each point"));
}

}  // namespace slipstream::linearizability
