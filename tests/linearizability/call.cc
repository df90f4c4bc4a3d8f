#include "tests/linearizability/call.h"

#include <algorithm>
#include <cstddef>
#include <iterator>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/types/span.h"

namespace slipstream::linearizability {
namespace {

// In the order of their enums.
constexpr absl::string_view kKindNames[] = {"get",       "put",  "delete", "compare-and-set",
                                            "increment", "touch"};
constexpr absl::string_view kOutcomeNames[] = {"ok", "failed", "refused", "unknown"};

bool HasValue(Kind kind) {
  return kind == Kind::kPut || kind == Kind::kCompareAndSet || kind == Kind::kIncrement;
}

bool HasResult(const Call& call) {
  return call.outcome == Outcome::kOk &&
         (call.request.kind == Kind::kGet || call.request.kind == Kind::kIncrement);
}

bool MakesSense(const Call& call) {
  const Kind kind = call.request.kind;
  if (call.end < call.begin) return false;
  if (call.outcome == Outcome::kFailed) return kind == Kind::kCompareAndSet || kind == Kind::kTouch;
  return call.request.value.has_value() || (kind != Kind::kPut && kind != Kind::kIncrement);
}

// Takes `words` as they come. What is wrong with them shows when the call is written again.
Call Guess(const std::vector<absl::string_view>& words) {
  size_t next = 0;
  const auto take = [&] { return next < words.size() ? words[next++] : ""; };
  const auto take_value = [&] {
    int64_t number = 0;
    return absl::SimpleAtoi(take(), &number) ? Value(number) : Value();
  };
  const auto take_index = [&](absl::Span<const absl::string_view> names) {
    const auto found = std::find(names.begin(), names.end(), take());
    return found == names.end() ? 0 : std::distance(names.begin(), found);
  };
  Call call{.client = std::string(take()),
            .begin = take_value().value_or(0),
            .end = take_value().value_or(0),
            .request = {.kind = static_cast<Kind>(take_index(kKindNames))}};
  if (call.request.kind == Kind::kCompareAndSet) call.request.expected = take_value();
  if (HasValue(call.request.kind)) call.request.value = take_value();
  call.request.has_ttl = take() == "ttl";
  if (call.request.has_ttl) take();
  call.outcome = static_cast<Outcome>(take_index(kOutcomeNames));
  if (HasResult(call)) call.result = take_value();
  return call;
}

}  // namespace

std::string ToString(const Value& value) {
  return value.has_value() ? absl::StrCat(*value) : "absent";
}

std::string ToString(const Call& call) {
  const Request& request = call.request;
  std::string text = absl::StrCat(call.client, " ", call.begin, " ", call.end, " ",
                                  kKindNames[static_cast<size_t>(request.kind)]);
  if (request.kind == Kind::kCompareAndSet) absl::StrAppend(&text, " ", ToString(request.expected));
  if (HasValue(request.kind)) absl::StrAppend(&text, " ", ToString(request.value));
  absl::StrAppend(&text, request.has_ttl ? " ttl" : "", " -> ",
                  kOutcomeNames[static_cast<size_t>(call.outcome)]);
  if (HasResult(call)) absl::StrAppend(&text, " ", ToString(call.result));
  return text;
}

absl::StatusOr<std::vector<Call>> ParseHistory(absl::string_view text) {
  std::vector<Call> history;
  for (const absl::string_view line : absl::StrSplit(text, '\n', absl::SkipWhitespace())) {
    const std::vector<absl::string_view> words = absl::StrSplit(line, ' ', absl::SkipEmpty());
    Call call = Guess(words);
    if (ToString(call) != absl::StrJoin(words, " ") || !MakesSense(call)) {
      return absl::InvalidArgumentError(absl::StrCat("not a call: ", line));
    }
    history.push_back(std::move(call));
  }
  return history;
}

}  // namespace slipstream::linearizability
