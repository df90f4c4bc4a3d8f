// Call: what a client asked of one key, when, and what it was told. A history is a list of them.
//
// As text, a call is one line: the client, the times of its begin and its end, the request, and the
// outcome. Values are numbers of 64 bits, or "absent". "ttl" says that there is a time to live.
//
//   ann 10 25 put 7 ttl -> ok
//   bob 12 30 get -> ok 7
//   ann 31 40 compare-and-set absent 8 -> failed
//   bob 35 90 increment 2 -> ok 9
//   eve 36 50 touch ttl -> refused
//   ann 41 99 delete -> unknown
#ifndef SLIPSTREAM_TESTS_LINEARIZABILITY_CALL_H_
#define SLIPSTREAM_TESTS_LINEARIZABILITY_CALL_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/types/optional.h"

namespace slipstream::linearizability {

// Without a number, the key is absent.
using Value = absl::optional<int64_t>;

enum class Kind { kGet, kPut, kDelete, kCompareAndSet, kIncrement, kTouch };

struct Request {
  friend bool operator==(const Request&, const Request&) = default;

  Kind kind = Kind::kGet;
  Value expected;  // Of a compare-and-set.
  Value value;     // What a put or a compare-and-set writes, or an increment adds.
  bool has_ttl = false;
};

enum class Outcome {
  kOk,       // It took effect between its begin and its end.
  kFailed,   // At such a moment, a compare-and-set found another value, or a touch found none.
  kRefused,  // It has no effect, and tells nothing.
  kUnknown,  // It takes effect once, at any time after its begin, or never.
};

struct Call {
  std::string client;  // One word; only for people.
  // On one clock for all clients, in any unit. Calls that share an instant overlap.
  int64_t begin = 0;
  int64_t end = 0;
  Request request;
  Outcome outcome = Outcome::kUnknown;
  Value result;  // Of a get or an increment that is kOk.
};

std::string ToString(const Value& value);
std::string ToString(const Call& call);

// Reads a call from each line that is not blank. INVALID_ARGUMENT names the first that is none.
absl::StatusOr<std::vector<Call>> ParseHistory(absl::string_view text);

}  // namespace slipstream::linearizability

#endif  // SLIPSTREAM_TESTS_LINEARIZABILITY_CALL_H_
