#include "gossip/marks/audit.h"

#include <algorithm>
#include <utility>

#include "gossip/marks/token.h"

namespace slipstream::gossip {
namespace {

constexpr absl::Duration kConnectTime = absl::Milliseconds(500);

bool IsTraffic(const Heartbeat& own, const Heartbeat& theirs, const PeerMarks& peer_marks,
               const Ledger& ledger) {
  if (own.needs_repair || theirs.needs_repair) return false;
  if (!ledger.Implies(own.heads, theirs.heads) || !ledger.Implies(theirs.heads, own.heads))
    return true;
  if (own.is_catching_up || theirs.is_catching_up) return true;
  Token ahead = own.ahead;
  ahead.Add(theirs.ahead);
  return std::any_of(ahead.begin(), ahead.end(), [&](const base::Version& version) {
    return version.actor == own.actor || peer_marks.Runs(version.actor);
  });
}

}  // namespace

Audit::Verdict Audit::Judge(const Heartbeat& own, const Heartbeat& theirs,
                            const PeerMarks& peer_marks, const Ledger& ledger, absl::Time now,
                            absl::Duration interval) {
  const bool is_catching_up = own.is_catching_up || theirs.is_catching_up;
  // A peer that has just come gets some time to connect, and to catch up by itself.
  if (!met_at_.has_value()) met_at_ = reached_at_ = now;
  compared_at_ = std::min(compared_at_, now);
  if (peer_marks.IsReachedBy(theirs)) reached_at_ = now;
  if (now - reached_at_ >= std::max(interval, kConnectTime) ||
      !IsTraffic(own, theirs, peer_marks, ledger)) {
    cut_at_.reset();
    return {};
  }
  const bool is_due =
      now - compared_at_ >= kIntervals * interval && now - *met_at_ >= kReturnIntervals * interval;
  Verdict verdict{.is_traffic = true, .needs_tree = is_due && !is_catching_up};
  if (cut_at_.has_value() && !(ledger.Covers(cut_) && ledger.Implies(theirs.heads, cut_)))
    return verdict;
  verdict.covered_as_of = std::exchange(cut_at_, now);
  cut_ = own.heads;
  cut_.Add(theirs.heads);
  return verdict;
}

void Audit::OnExchangeFailed() {
  met_at_.reset();
  cut_at_.reset();
}

void Faults::Add(Fault fault) {
  absl::MutexLock lock(&mutex_);
  ++report_.count;
  report_.latest.push_back(std::move(fault));
  if (report_.latest.size() > kLatestMax) report_.latest.pop_front();
}

Faults::Report Faults::report() const {
  absl::MutexLock lock(&mutex_);
  return report_;
}

}  // namespace slipstream::gossip
