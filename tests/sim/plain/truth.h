// Truth: which machines run and reach each other, and what was done to them. From that alone
// follows which writes a node must know of, and which calls it must serve. Every allowance of the
// judge is here, or in promises.h.
#ifndef SLIPSTREAM_TESTS_SIM_PLAIN_TRUTH_H_
#define SLIPSTREAM_TESTS_SIM_PLAIN_TRUTH_H_

#include <array>
#include <bitset>
#include <cstddef>
#include <vector>

#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "node/replica/replica.h"
#include "tests/sim/checkers/checker.h"
#include "tests/sim/scheduler.h"

namespace slipstream::sim::plain {

inline constexpr size_t kNodesMax = 6;
using Nodes = std::bitset<kNodesMax>;

// Five gossip intervals: for so long a write is on its way, and a peer's return may go unnoticed.
inline constexpr absl::Duration kNewsTime = absl::Seconds(5);

// A call at a node, which has just ended.
struct Visit {
  size_t node = 0;
  absl::Time begin;
  bool is_range = false;
};

// What an accident does to a node, beside keeping it away.
enum class Harm {
  kNone,
  kSlow,      // Its answers take longer than a soft debt waits.
  kBadDisk,   // It cannot read records, for a while or for good.
  kLostDisk,  // It has none left.
};

// Not thread-safe; owned by the world, which tells it of starts and crashes.
class Truth final : public Checker {
 public:
  // The first `voter_count` nodes vote. `scheduler` must outlive this object.
  Truth(const Scheduler* scheduler, size_t node_count, size_t voter_count);

  // What happens. A node counts as struck until the next rest, when all have all writes again.

  void Strike(size_t node, Harm harm);
  // The nodes of `side` reach only each other; none: all links work.
  void NoteCut(Nodes side);
  // No node reaches another, until the next NoteCut.
  void NoteAllCut();
  void NoteRunning(size_t node, bool runs);
  void NoteRest();
  void OnStarted(size_t node, node::Replica&) override { NoteRunning(node, true); }
  void OnCrashed(size_t node) override { NoteRunning(node, false); }

  // What follows.

  // Whether `visit` must either see an old write that is known to be at `holders`, or fail.
  bool MustSee(const Visit& visit, Nodes holders) const;
  bool MustPut(const Visit& visit) const;
  bool MustServeAlone(const Visit& visit) const;
  bool MustServeInMajority(const Visit& visit) const;

  Nodes all() const { return all_; }
  Nodes unstruck() const { return all_ & ~struck_; }
  bool runs(size_t node) const { return machines_[node].runs_since != absl::InfiniteFuture(); }

 private:
  // How one node stands to another.
  struct Link {
    absl::Time known_since = absl::InfiniteFuture();  // From then on it must know the other's news.
    bool is_soft = false;                             // It has had a majority without the other.
  };
  struct Machine {
    absl::Time runs_since = absl::InfiniteFuture();
    absl::Time alone_since = absl::InfiniteFuture();  // From then on it must know that it is alone.
    size_t side = 0;
    Harm harm = Harm::kNone;
    bool may_be_behind = false;  // It has returned since the last rest.
    Nodes reached;
    std::array<Link, kNodesMax> links;
  };

  // Finds who reaches whom now. `returned` has just started or woken.
  void Review(absl::optional<size_t> returned);
  bool IsMajority(Nodes nodes) const { return 2 * (nodes & voters_).count() > voters_.count(); }
  bool MustAsk(const Visit& visit, size_t holder) const;

  const Scheduler& scheduler_;
  Nodes all_;
  Nodes voters_;
  Nodes struck_;
  std::vector<Machine> machines_;
};

}  // namespace slipstream::sim::plain

#endif  // SLIPSTREAM_TESTS_SIM_PLAIN_TRUTH_H_
