// SerialChecker: level SERIAL keeps its promise (P11), by the rules of docs/internals/leader.md.
//
// The promise is that the history of each key is linearizable. A broken rule shows there only if
// several faults come at the right moments, so four rules are also looked at directly:
//
// * A leader signs above all that leaders of earlier terms sign.
// * A node that is ready in an epoch has, on its disk, the end of a window above all that is signed
//   in earlier epochs.
// * No write is answered in an earlier term than an answer that a client had before.
// * No write is answered that had yet to leave its leader when a later one began to sign.
//
// And before the first serial call, nobody is elected, and nothing is forwarded or confirmed.
#ifndef SLIPSTREAM_TESTS_SIM_CHECKERS_SERIAL_CHECKER_H_
#define SLIPSTREAM_TESTS_SIM_CHECKERS_SERIAL_CHECKER_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <vector>

#include "base/version.h"
#include "gossip/members/epoch.h"
#include "node/messages/peer_messages.h"
#include "storage/entry.h"
#include "tests/sim/checkers/checker.h"
#include "tests/sim/checkers/tolerance.h"
#include "tests/sim/failure.h"

namespace slipstream::sim {

class SerialChecker final : public Checker {
 public:
  // Both must outlive the checker. `tolerance` is null if the faults never go beyond it.
  SerialChecker(const Tolerance* tolerance, FailureLog* failures)
      : tolerance_(tolerance), failures_(failures) {}

  void OnSerialBegun(const SerialCall& call) override;
  void OnSerialEnded(const SerialCall& call) override;
  void OnExecuted(size_t node, const ExecutedWrite& write) override;
  void OnRecordReceived(size_t, const storage::Record& record) override;
  void OnEntered(size_t node, const gossip::Epoch& epoch) override;
  void OnWindowKept(uint64_t epoch, base::Hlc end) override;
  void OnPeerCalled(size_t node, const node::PeerRequest& request) override;
  void OnQuiesced(const std::vector<RestingNode>&) override;

  // Of what was judged: the calls that have succeeded, and the terms in which something was signed.
  uint64_t success_count() const { return success_count_; }
  uint64_t term_count() const { return signed_by_term_.size(); }

 private:
  struct Span {
    base::Hlc least = 0;
    base::Hlc greatest = 0;
    base::Hlc spread = 0;  // The greatest that a peer has got before a later term.
  };

  bool IsExcused() const { return tolerance_ != nullptr && tolerance_->is_exceeded(); }
  void CheckWindows();

  const Tolerance* const tolerance_;
  FailureLog* const failures_;
  bool is_used_ = false;
  std::map<uint64_t, SerialCall> calls_;  // By id. One that has not ended is of unknown outcome.
  uint64_t success_count_ = 0;

  std::map<base::Version, uint64_t> terms_;  // Of the writes.
  uint64_t answered_term_ = 0;               // The greatest.
  std::map<uint64_t, uint64_t> term_mins_;   // By open call: that, when it began.

  std::map<size_t, uint64_t> epochs_;  // By node.
  std::map<uint64_t, Span> signed_by_term_;
  std::map<uint64_t, base::Hlc> signed_by_epoch_;  // The greatest.
  std::map<uint64_t, base::Hlc> kept_by_epoch_;    // The least end of a window.
};

}  // namespace slipstream::sim

#endif  // SLIPSTREAM_TESTS_SIM_CHECKERS_SERIAL_CHECKER_H_
