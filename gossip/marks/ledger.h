// Ledger: a running node's own version vector, the writes that it holds beyond that, and whether it
// counts for a quorum.
//
// The ledger speaks of writes that are visible, and some of them may not be on disk yet. So what is
// read from it may leave the node only once the log is durable.
#ifndef SLIPSTREAM_GOSSIP_MARKS_LEDGER_H_
#define SLIPSTREAM_GOSSIP_MARKS_LEDGER_H_

#include <atomic>
#include <cstddef>
#include <string>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "base/version.h"
#include "gossip/marks/heartbeat.h"
#include "gossip/marks/marks.h"
#include "gossip/marks/token.h"

namespace slipstream::gossip {

// Why a node does not vote.
enum class Doubt { kNone, kNoMarks, kLostRecords, kRolledBack, kReadmitted };

// Says what has happened; empty for kNone.
std::string InWords(Doubt doubt);

// Thread-safe.
class Ledger {
 public:
  // If the node is alone, these two methods also count the writes ahead of its marks, as no peer
  // could fill the gaps. The marks stay as they are, as the node may meet a peer again.
  bool Covers(const Token& token) const;
  Token Covered() const { return is_alone_.load() ? Held() : heads(); }
  void set_alone(bool is_alone) { is_alone_.store(is_alone); }

  base::Hlc Of(base::ActorId actor) const;
  Token heads() const;
  Token ahead() const;
  // Returns the union of heads() and ahead(), read atomically.
  Token Held() const;
  Marks marks() const;
  // These call the methods of Marks with the same names.
  Token Expand(const Token& token) const;
  bool Implies(const Token& token, const Token& other) const;
  Marks Beyond(const Token& token) const;
  bool MayBeLost(const base::Version& version) const;
  // Returns a token that asks as much of a node as `token`, and is not much longer than the heads.
  Token Shorten(Token token) const;

  // To be called before a record of another actor becomes visible. Returns whether it was covered.
  bool NoteHeld(const base::Version& version);
  // These update the marks, like the methods of Marks with the same names.
  void Raise(const base::Version& mark, const Token& base = {});
  void Add(const Marks& marks);
  void RaiseOver(const Token& orphans);
  // All records of `stretch` are visible. Raises the mark now, or when it has reached the stretch.
  void Add(Stretch stretch);

  // The stable mark: this node has every write of every actor up to here. The floor of its marks
  // follows a grace later, and a peer's floor up to here is covered meanwhile.
  base::Hlc stable() const { return stable_.load(); }
  void set_stable(base::Hlc stable) { stable_.store(stable); }
  base::Hlc floor() const { return floor_.load(); }
  size_t mark_count() const;

  Doubt doubt() const { return doubt_.load(); }
  void set_doubt(Doubt doubt) { doubt_.store(doubt); }
  bool votes() const { return doubt() == Doubt::kNone; }

  // The limit on waiting stretches. Beyond it the oldest is dropped, and a catch-up brings its
  // mark.
  static constexpr size_t kWaitingStretchesMax = 256;

 private:
  // Takes up the stretches that the marks have reached, and forgets what is no longer ahead.
  void Settle() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  std::atomic<Doubt> doubt_ = Doubt::kNoMarks;
  std::atomic<bool> is_alone_ = false;
  std::atomic<base::Hlc> stable_ = 0;
  std::atomic<base::Hlc> floor_ = 0;  // A copy of the floor of `marks_`.
  mutable absl::Mutex mutex_;
  Marks marks_ ABSL_GUARDED_BY(mutex_);
  Token ahead_ ABSL_GUARDED_BY(mutex_);
  std::vector<Stretch> waiting_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace slipstream::gossip

#endif  // SLIPSTREAM_GOSSIP_MARKS_LEDGER_H_
