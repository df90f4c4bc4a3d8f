// Users: what all plain users share. It brings their calls to the nodes, ends each by its deadline,
// and judges whether it was allowed to fail. What an answer may say is for the rows to judge.
#ifndef SLIPSTREAM_TESTS_SIM_PLAIN_USERS_H_
#define SLIPSTREAM_TESTS_SIM_PLAIN_USERS_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/time/time.h"
#include "base/random.h"
#include "tests/sim/node_host.h"
#include "tests/sim/plain/calls.h"
#include "tests/sim/plain/promises.h"
#include "tests/sim/plain/truth.h"
#include "tests/sim/world.h"

namespace slipstream::sim::plain {

// Not thread-safe; owned by the run, which must outlive all that was scheduled.
class Users {
 public:
  using Action = std::function<void()>;
  using Judge = std::function<void(const Visit&, const Answer&)>;

  // All must outlive this object.
  Users(std::vector<NodeHost*> hosts, World* world, const Truth* truth, base::Random rng)
      : hosts_(std::move(hosts)), world_(*world), truth_(*truth), rng_(rng) {}

  // Runs `judge` once, and never at once. Nothing is tried again.
  void Ask(size_t node, Request request, Judge judge);
  // Writes `number` to the keys of `request`, with `padding_bytes` behind it, or deletes them if it
  // is 0. Notes that among the promises, and then runs `then`.
  void Write(size_t node, Request request, uint64_t number, Action then, size_t padding_bytes = 0);
  // Returns the numbers of the values that were found.
  static Contents ContentsOf(const Answer& answer);

  // Runs `action` after a time of up to `pause_max`, and not while the users rest.
  void Soon(absl::Duration pause_max, Action action);
  void After(absl::Duration pause, Action action);
  void set_rest(bool rests) { rests_ = rests; }

  // Half of the time it is one that was struck, if there is any.
  size_t DrawNode();
  // Each is greater than the last.
  uint64_t NextNumber() { return ++last_number_; }

  absl::Time now() const { return world_.scheduler.now(); }
  size_t node_count() const { return hosts_.size(); }
  base::Random& rng() { return rng_; }
  Promises& promises() { return promises_; }

  // Calls are numbered from 1.
  uint64_t last_call() const { return last_call_; }
  bool HaveEnded(uint64_t last) const { return open_.empty() || open_.begin()->first > last; }
  uint64_t answered_count() const { return answered_count_; }
  // Returns the last failure of a call, in words, and forgets it; empty if there was none.
  std::string TakeRefusal() { return std::exchange(refusal_, ""); }

 private:
  struct OpenCall {
    Request request;
    Visit visit;
    Judge judge;
  };

  void Deliver(uint64_t id, absl::Time deadline);
  void End(uint64_t id, const Answer& answer);
  void JudgeRefusal(const OpenCall& call, const absl::Status& status);

  const std::vector<NodeHost*> hosts_;
  World& world_;
  const Truth& truth_;
  base::Random rng_;
  Promises promises_{&world_, &truth_};
  std::map<uint64_t, OpenCall> open_;
  std::map<uint64_t, std::shared_ptr<void>> connections_;  // Of Redis, until the node has answered.
  uint64_t last_call_ = 0;
  uint64_t last_number_ = 0;
  uint64_t answered_count_ = 0;
  std::string refusal_;
  bool rests_ = true;
};

}  // namespace slipstream::sim::plain

#endif  // SLIPSTREAM_TESTS_SIM_PLAIN_USERS_H_
