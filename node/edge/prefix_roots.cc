#include "node/edge/prefix_roots.h"

#include <functional>
#include <utility>

#include "node/threads/real_clock.h"

namespace slipstream::node {
namespace {

constexpr size_t kHashedPerStep = 2000;
// So a prefix that keeps changing takes a tenth of a core at most.
constexpr int kRestFactor = 10;
constexpr absl::Duration kFailureCost = absl::Milliseconds(100);
constexpr absl::Duration kTakeDelay = absl::Milliseconds(200);
constexpr absl::Duration kUnusedMax = absl::Minutes(10);

}  // namespace

// It is its own client, for the digests.
class PrefixRoots::Watched final : private Client {
 public:
  Watched(const Service* service, const std::string& prefix, std::function<void()> wake)
      : feed_(service->replica->store().feed()),
        range_(storage::RangeOfPrefix(prefix)),
        consistency_(service, this),
        id_(feed_.Subscribe(range_, [this, wake = std::move(wake)] {
          if (!is_woken_.exchange(true)) wake();
        })) {}
  ~Watched() override { feed_.Unsubscribe(id_); }

  void TakeChanges() {
    is_woken_ = false;
    const absl::optional<Feed::Records> records = feed_.Take(id_);
    if (records.has_value() && records->empty()) return;
    known_ = {.quiet_since = WallNow()};
    if (run_.has_value()) EndPass();
  }

  PrefixRoot Look(absl::Duration deadline) {
    asked_at_ = SteadyNow();
    TakeChanges();
    const absl::Time now = WallNow();
    if (now < hashed_at_ || now < known_.quiet_since) {  // The clock was set back.
      known_ = {.quiet_since = now};
      hashed_at_ = now;
    }
    if (known_.root.has_value() && storage::IsExpired(known_.root->first_end_ms, now))
      known_.root.reset();
    while (!known_.root.has_value() && SteadyNow() < deadline && SteadyNow() >= rests_until_)
      Step();
    TakeChanges();
    return known_;
  }

  absl::Duration asked_at() const { return asked_at_; }

 private:
  const Grants& grants() const override { return grants_; }
  absl::Time deadline() const override { return absl::InfiniteFuture(); }
  bool is_gone() const override { return false; }
  absl::Status Hold(size_t) override { return absl::OkStatus(); }

  void Step() {
    if (!run_.has_value()) run_.emplace(DigestRun::Open(&consistency_, {range_}).value());
    const absl::Duration begin = SteadyNow();
    const absl::StatusOr<CallStep> step = run_->Next(kHashedPerStep);
    spent_ += SteadyNow() - begin;
    if (step.ok() && !step->is_last) return;
    if (step.ok() && !run_->Result().has_damage) {
      known_.root = run_->Result().digests[0];
      known_.has_expiring = known_.has_expiring || known_.root->first_end_ms != 0;
      hashed_at_ = WallNow();
    } else {
      spent_ += kFailureCost;  // The edges stay unchecked, and the node's status says why.
    }
    EndPass();
  }

  void EndPass() {
    run_.reset();
    rests_until_ = SteadyNow() + kRestFactor * std::exchange(spent_, absl::ZeroDuration());
  }

  Feed& feed_;
  const storage::ListRange range_;
  const Grants grants_;
  const Consistency consistency_;
  std::atomic<bool> is_woken_ = false;
  const Feed::Id id_;
  PrefixRoot known_ = {.quiet_since = WallNow()};
  absl::Time hashed_at_;
  absl::optional<DigestRun> run_;
  absl::Duration spent_;  // On that.
  absl::Duration rests_until_;
  absl::Duration asked_at_;
};

PrefixRoots::PrefixRoots(const Service* service, TaskLoop* loop)
    : service_(*service), loop_(*loop) {}

PrefixRoots::~PrefixRoots() = default;

PrefixRoot PrefixRoots::Look(const std::string& prefix, absl::Duration deadline) {
  absl::MutexLock lock(&mutex_);
  std::unique_ptr<Watched>& watched = watched_[prefix];
  if (watched == nullptr) {
    // The feed keeps the records until they are taken.
    watched = std::make_unique<Watched>(&service_, prefix, [this, prefix] {
      loop_.RunAfter(kTakeDelay, [this, prefix] { TakeChanges(prefix); });
    });
  }
  return watched->Look(deadline);
}

void PrefixRoots::ForgetUnused() {
  absl::MutexLock lock(&mutex_);
  const absl::Duration oldest = SteadyNow() - kUnusedMax;
  std::erase_if(watched_, [oldest](const auto& each) { return each.second->asked_at() < oldest; });
}

void PrefixRoots::TakeChanges(const std::string& prefix) {
  absl::MutexLock lock(&mutex_);
  const auto watched = watched_.find(prefix);
  if (watched == watched_.end()) return;
  watched->second->TakeChanges();
  if (watched->second->asked_at() < SteadyNow() - kUnusedMax) watched_.erase(watched);
}

}  // namespace slipstream::node
