// WatchClient: follows a range, and resumes with its token on one node after the other.
//
// It is both ends of the stream, and takes turns as node/rpc/watch_stream.cc does. A stream loses
// nothing but its end, so it does not go through the network.
#ifndef SLIPSTREAM_TESTS_SIM_WATCH_CLIENT_H_
#define SLIPSTREAM_TESTS_SIM_WATCH_CLIENT_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "base/random.h"
#include "gossip/marks/token.h"
#include "node/service/ranges/watch_run.h"
#include "node/store/watcher.h"
#include "storage/key_list.h"
#include "tests/sim/network.h"
#include "tests/sim/node_host.h"
#include "tests/sim/world.h"

namespace slipstream::sim {

// Not thread-safe; owned by the simulation, which must outlive all that was scheduled.
class WatchClient {
 public:
  // `world` must outlive the client; so must `hosts`. `endpoint` is its own.
  WatchClient(Endpoint endpoint, std::vector<NodeHost*> hosts, World* world, base::Random rng);

  void Start() { Review(); }
  // From now on it sometimes has no stream for up to `away_max`.
  void set_away_max(absl::Duration away_max) { away_max_ = away_max; }
  // From now on it leaves no stream that works.
  void Stay() { stays_ = true; }
  // Whether its node has nothing more for it.
  bool is_current() const { return IsOpen() && !has_turn_; }

 private:
  bool IsOpen() const { return host_ != nullptr && host_->life() == life_; }
  // From time to time: opens another stream if it must, or likes to.
  void Review();
  void Open(NodeHost* host);
  void Close();
  void OnAdmitted(const node::WatchPlan& plan, const absl::Status& status);
  void Wake();
  void TakeTurn();
  void OnPage(const node::WatchPage& page);

  const Endpoint endpoint_;
  const std::vector<NodeHost*> hosts_;
  World* const world_;
  base::Random rng_;
  const std::string prefix_;
  absl::optional<gossip::Token> token_;  // None: it needs the present state.
  int refusal_count_ = 0;                // Of that token.
  bool stays_ = false;
  absl::Duration away_max_;

  uint64_t stream_ = 0;  // Counts them: what was meant for an earlier one is dropped.
  NodeHost* host_ = nullptr;
  uint64_t life_ = 0;
  bool has_turn_ = false;
  bool is_woken_ = false;  // During the turn.
};

}  // namespace slipstream::sim

#endif  // SLIPSTREAM_TESTS_SIM_WATCH_CLIENT_H_
