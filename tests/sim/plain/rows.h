// The rows of the judge: each is a kind of user, with what that user does and demands.
#ifndef SLIPSTREAM_TESTS_SIM_PLAIN_ROWS_H_
#define SLIPSTREAM_TESTS_SIM_PLAIN_ROWS_H_

#include <cstddef>
#include <memory>
#include <vector>

#include "absl/strings/string_view.h"
#include "tests/sim/plain/users.h"

namespace slipstream::sim::plain {

// Of the keys that make a backlog. They are read and listed like the others.
inline constexpr absl::string_view kLoadPrefix = "key/load/";

// Not thread-safe; owned by the run, which must outlive all that was scheduled.
class Row {
 public:
  // `users` must outlive the row.
  explicit Row(Users* users) : users_(*users), promises_(users->promises()), rng_(users->rng()) {}
  virtual ~Row() = default;

  // Its users go on for ever, and take each step by Users::Soon or Users::After.
  virtual void Start() = 0;
  // Makes each of its calls at `node` at once, and with them reads and judges all its keys.
  virtual void Tour(size_t node) = 0;

 protected:
  Users& users_;
  Promises& promises_;
  base::Random& rng_;
};

std::vector<std::unique_ptr<Row>> MakeRows(Users* users);

}  // namespace slipstream::sim::plain

#endif  // SLIPSTREAM_TESTS_SIM_PLAIN_ROWS_H_
