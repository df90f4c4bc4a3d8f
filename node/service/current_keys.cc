#include "node/service/current_keys.h"

#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "base/key_id.h"
#include "gossip/marks/debt_kind.h"
#include "gossip/marks/ledger.h"
#include "gossip/peer_table.h"
#include "node/messages/peer_answer.h"
#include "node/replica/cluster_view.h"
#include "node/replica/replica.h"
#include "node/service/read_run.h"
#include "node/service/read_through.h"
#include "node/service/service.h"
#include "node/store/replica_store.h"
#include "storage/entry.h"

namespace slipstream::node {
namespace {

// Gossip gives up on a silent member after as long.
constexpr absl::Duration kReadThroughTime = absl::Seconds(2);
// For each answer of a member to which the debt is soft.
constexpr absl::Duration kSoftDebtTime = absl::Milliseconds(500);
// Between two tries, while the node meets its peers or follows them to a new epoch or floor.
constexpr absl::Duration kReadThroughPauseMin = absl::Milliseconds(5);
constexpr absl::Duration kReadThroughPauseMax = absl::Milliseconds(160);

Then Giving(Behind behind, Done<Behind> done) {
  return [behind, done = std::move(done)](const absl::Status& status) mutable {
    status.ok() ? done(behind) : done(status);
  };
}

// The tries of one call to repair its keys. Shared by its steps, which follow each other.
class KeyErrand : public std::enable_shared_from_this<KeyErrand> {
 public:
  KeyErrand(const Consistency* consistency, absl::Span<const absl::string_view> keys,
            Consistency::Use use, Done<Behind> done)
      : consistency_(*consistency),
        service_(consistency->service()),
        use_(use),
        done_(std::move(done)) {
    for (const absl::string_view key : keys) key_ids_.push_back(base::KeyIdOf(key));
  }

  void Start() {
    awaits_token_ = use_ == Consistency::Use::kRead &&
                    !service_.replica->store().ledger().Covers(consistency_.given());
    awaits_token_ ? service_.host->RunOnReader(Step(&KeyErrand::Begin))
                  : consistency_.WhenMetOnReader(Step(&KeyErrand::Begin));
  }

 private:
  Then Step(void (KeyErrand::*next)()) {
    return [self = shared_from_this(), next](const absl::Status& status) {
      status.ok() ? (*self.*next)() : self->done_(status);
    };
  }

  // Runs `next` on a reader after `wait`, however that ends.
  void After(gossip::Wait wait, void (KeyErrand::*next)()) {
    wait.done = [host = service_.host, go_on = Step(next)](const absl::Status&, auto) mutable {
      host->RunOnReader(std::move(go_on));
    };
    service_.Await(std::move(wait));
  }

  void Begin() {
    if (service_.replica->DebtAt(service_.host->Now()) != gossip::DebtKind::kUnknown)
      return BeginPart();
    After({.timeout = consistency_.Patience(), .needs_known_debt = true}, &KeyErrand::BeginPart);
  }

  void BeginPart() {
    // The other half of the client's time is left for the call itself, or for another node.
    time_left_ =
        std::min(consistency_.Patience() / 2,
                 gossip::TimeoutOver(service_.replica->round_trip_max(), kReadThroughTime));
    charged_at_ = service_.host->Now();
    Try();
  }

  // Counts the time since the last call, and at least `least`: the wall clock may be set back.
  void Charge(absl::Duration least) {
    const absl::Time now = service_.host->Now();
    time_left_ -= std::max(now - std::exchange(charged_at_, now), least);
  }

  void Pause() {
    After({.timeout = std::clamp(time_left_, absl::ZeroDuration(), pause_), .is_pause = true},
          &KeyErrand::TryAgain);
  }

  void TryAgain() {
    Charge(std::exchange(pause_, std::min(2 * pause_, kReadThroughPauseMax)));
    Try();
  }

  void Try() {
    const bool is_unknown =
        service_.replica->DebtAt(service_.host->Now()) == gossip::DebtKind::kUnknown;
    const std::shared_ptr<const ClusterView> view = service_.replica->view();
    const ReadSources& sources = view->read_sources;
    const bool is_over = time_left_ <= absl::ZeroDuration() || consistency_.client().is_gone();
    awaits_token_ = awaits_token_ && !consistency_.IsMet();
    if (sources.is_founding && !is_over && NeedsFounding()) return Pause();
    if (is_unknown || sources.are_expected) return is_over ? Refuse() : Pause();
    if (sources.peers.empty()) return End(Behind::kRefused);
    const bool is_soft = view->debt == gossip::DebtKind::kSoft;
    if (is_over) return is_soft ? End(Behind::kRefused) : Refuse();
    const auto has_token = [this](const ReadSources::Peer& peer) {
      return service_.replica->store().ledger().Implies(peer.marks, consistency_.given());
    };
    if (awaits_token_ && std::ranges::none_of(sources.peers, has_token))
      return is_soft ? consistency_.WhenMetOnReader(Step(&KeyErrand::BeginPart)) : Pause();
    Ask(sources, is_soft);
  }

  // Whether a blank node might refuse the call, which the founding of its cluster ends.
  bool NeedsFounding() const {
    ReplicaStore& store = service_.replica->store();
    const absl::Time now = service_.host->Now();
    return !std::ranges::all_of(key_ids_, [&](const base::KeyId& key_id) {
      bool is_served = false;
      store.VisitEntries({.first = key_id, .last = key_id}, 1, [&](const storage::Entry& entry) {
        is_served = entry.version.actor == store.actor() ||
                    (use_ == Consistency::Use::kRead && !storage::IsHidden(entry, now));
        return false;
      });
      return is_served;
    });
  }

  void Ask(ReadSources sources, bool is_soft) {
    if (awaits_token_) sources.owed.push_back({.writes = consistency_.given()});
    const auto part = absl::MakeConstSpan(key_ids_).subspan(repaired_count_, kFetchKeyIdsMax);
    const absl::Duration answer_timeout =
        is_soft ? std::min(time_left_, kSoftDebtTime) : time_left_;
    auto read =
        std::make_unique<ReadThrough>(&service_.replica->store(), sources,
                                      ReadThroughOptions{.key_ids = {part.begin(), part.end()},
                                                         .timeout = time_left_,
                                                         .answer_timeout = answer_timeout},
                                      LimitsOf(service_.replica->options()));
    auto take = [self = shared_from_this(), is_soft, can_vouch = sources.can_vouch,
                 count = part.size()](const ReadThrough::Outcome& outcome) {
      const bool is_repaired = outcome.ok() && *outcome == ReadThrough::Result::kRepaired;
      if (is_repaired) return self->EndPart(count, can_vouch);
      if (is_soft) return self->DoWithout();
      if (!outcome.ok()) return self->done_(outcome.status());
      self->Charge(absl::ZeroDuration());
      self->Pause();
    };
    ReadRun<ReadThrough>::Start(service_.host, std::move(read), std::move(take));
  }

  void EndPart(size_t count, bool can_vouch) {
    is_vouched_ = is_vouched_ && can_vouch;
    repaired_count_ += count;
    if (repaired_count_ < key_ids_.size()) return BeginPart();
    done_(is_vouched_ ? Behind::kVouched : Behind::kRefused);
  }

  // A soft debt's member has not answered.
  void DoWithout() {
    if (service_.host->Now() - charged_at_ >= kSoftDebtTime / 2) {
      service_.replica->NoteSoftWaitInVain();
      service_.host->WakeProtocol();
    }
    End(Behind::kRefused);
  }

  // Ends the errand without a repair of all keys, so the node itself must have the token's writes.
  void End(absl::StatusOr<Behind> outcome) {
    if (!awaits_token_) return done_(std::move(outcome));
    consistency_.WhenMetOnReader([self = shared_from_this(), outcome](const absl::Status& met) {
      met.ok() ? self->done_(outcome) : self->done_(met);
    });
  }

  void Refuse() { End(RefusalOf(Shortfall::kCatchingUp)); }

  const Consistency& consistency_;
  const Service& service_;
  const Consistency::Use use_;
  Done<Behind> done_;
  std::vector<base::KeyId> key_ids_;
  size_t repaired_count_ = 0;
  bool is_vouched_ = true;
  bool awaits_token_ = false;  // This node lacks writes of the token, and a source must have them.
  absl::Duration time_left_;
  absl::Time charged_at_;
  absl::Duration pause_ = kReadThroughPauseMin;
};

}  // namespace

void WhenKeysAreCurrent(const Consistency& consistency, absl::Span<const absl::string_view> keys,
                        Consistency::Use use, Done<Behind> done) {
  if (keys.empty() || !consistency.Read().reads_through())
    return consistency.WhenMetOnReader(Giving(consistency.behind(), std::move(done)));
  std::make_shared<KeyErrand>(&consistency, keys, use, std::move(done))->Start();
}

}  // namespace slipstream::node
