#include "node/repair/repair.h"

#include <algorithm>
#include <cmath>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <type_traits>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "base/coding.h"
#include "base/key_id.h"
#include "base/status_macros.h"
#include "base/version.h"
#include "gossip/marks/ledger.h"
#include "gossip/marks/token.h"
#include "merkle/tree.h"
#include "node/messages/peer_answer.h"
#include "node/messages/peer_messages.h"
#include "node/store/replica_store.h"
#include "node/store/root_keeper.h"
#include "node/store/scope.h"
#include "storage/engine.h"

namespace slipstream::node {
namespace {

// With each late answer a request gets smaller; it is of one thing after four.
constexpr int kLateAnswersMax = 8;
// The peer should work on a step of a descent for this part of a call's time-out, at most.
constexpr int kStepsPerTimeout = 3;
// Other work gets this part of an interval between two steps of settling the tree.
constexpr int kSettlingStepsPerInterval = 64;
// Fewer steps would take a burst of writes for a load that the tree cannot gain on.
constexpr int kSettlingStepsPerLook = 10;
// How often a catch-up that waits for pushes looks whether they have come.
constexpr int kLooksForPushesPerInterval = 50;
// A descent also finds all that the peer lacks, of which the sample knows nothing. So it is given
// up when it has cost so many times what the list would.
constexpr double kDescentBudgetPerList = 2;
constexpr double kDescentBudgetMin = 16 << 10;

constexpr absl::string_view kQuarantine = "the peer has keys in quarantine";

// A node with more keys is taken to have one at or below the floor.
constexpr size_t kLookedAtMax = 1 << 16;
// The peer reads one page while this node applies another.
constexpr size_t kCopyCallsMax = 2;
// A source that stays in another epoch, or under another floor, is given up after some seconds.
constexpr int kCopyRefusalsMax = 200;

// Whether `store` may have a key that a full repair would discard. A new node has none.
bool MayHaveOldKeys(ReplicaStore& store, base::Hlc floor) {
  size_t count = 0;
  bool may_have = false;
  store.VisitEntries(base::RangeOf({}), storage::Engine::kVisitLookEntriesMax,
                     [&](const storage::Entry& entry) {
                       may_have = ++count > kLookedAtMax || entry.version.hlc <= floor;
                       return !may_have;
                     });
  return may_have;
}

// An unsettled tree has not counted them. But key_ids are spread evenly, so the first ones tell.
uint64_t EstimateEntryCount(const ReplicaStore& store) {
  constexpr uint64_t kSampleCount = 512;
  uint64_t count = 0;
  uint64_t last_place = 0;
  store.VisitEntries(base::RangeOf({}), kSampleCount, [&](const storage::Entry& entry) {
    last_place = base::LoadBig64(entry.key_id.bytes.data());
    return ++count < kSampleCount;
  });
  return count < kSampleCount ? count : UINT64_MAX / (last_place / count + 1);
}

merkle::AuditParts::Situation SituationOf(ReplicaStore& store, double share_min) {
  const merkle::Tree::Progress progress = store.tree().progress();
  return {.entry_count = EstimateEntryCount(store),
          .unsettled_share = static_cast<double>(progress.dirty_bucket_count) /
                             static_cast<double>(progress.bucket_count),
          .share_min = share_min,
          .fault_count = store.faults().report().count};
}

}  // namespace

Repair::Repair(ReplicaStore* store, Options options, base::Random rng, RepairTotals* totals)
    : store_(*store),
      options_(std::move(options)),
      rng_(rng),
      totals_(*totals),
      view_(store),
      fetcher_(store, options_.limits),
      hand_over_(store, options_.limits.message_bytes_max) {}

Repair::Progress Repair::TakeTurn(News news) {
  news_ = std::move(news);
  for (EndedCall& call : std::exchange(news_.ended_calls, {})) {
    --open_call_count_;
    if (error_.ok()) call.handler(std::move(call.reply));
  }
  Progress progress{.is_over = Advance(news_.at.now)};
  if (progress.is_over) progress.outcome = End(news_.at.wall);
  progress.outcome.was_of_use = was_of_use();
  open_call_count_ += calls_.size();
  progress.calls = std::exchange(calls_, {});
  progress.next_turn =
      rests_until_.value_or(open_call_count_ > 0 ? absl::InfiniteFuture() : news_.at.now);
  progress.copy = news_.copy;
  if (purpose_ == Purpose::kCatchUp) {
    progress.peer_held = lister_->held();
    progress.sampled = lister_->sampled();
  }
  progress.traffic = traffic();
  progress.memory_bytes = fetcher_.memory_bytes();
  progress.unmoved_count = EstimateUnmoved(news_.peer_key_count);
  return progress;
}

void Repair::Begin() {
  step_ = options_.copies ? Step::kCopy : Step::kSample;
  must_descend_ = purpose_ == Purpose::kAudit;
  error_ = store_.members().EndPristine();
  if (purpose_ == Purpose::kFull) {
    // A bulk copy that began under an earlier floor may bring keys that were collected since.
    must_descend_ = options_.finds_copy_begun || MayHaveOldKeys(store_, *scope_.floor);
    // Those that the peer still has are inherited again at the end.
    error_.Update(store_.quarantine().Release(*scope_.floor));
    damaged_ = store_.quarantine().last()->keys;
  }
  if (options_.parts != nullptr &&
      options_.parts->Begin(SituationOf(store_, options_.part_share_min))) {
    // It gives no marks: the list that closes a descent leaves out what a whole one would find.
    parts_ = options_.parts.get();
    return BeginDescent(parts_->current());
  }
  if (options_.list.has_value()) BeginList(*options_.list);
}

void Repair::BeginList(ListerOptions list) {
  list.is_full = IsOfStale(purpose_);
  // A stale node that does not descend trusts no mark either.
  const bool lists_all = (list.is_full && !must_descend_) || purpose_ == Purpose::kUniting;
  if (purpose_ == Purpose::kHealing || lists_all) list.peer_heads.reset();
  const bool lacks_all = store_.engine().appended_lsn() == 0 && !options_.copies;
  if (lists_all || (purpose_ == Purpose::kCatchUp && lacks_all)) {
    list.sample_count = 0;
    list.sampled.reset();
  }
  lister_.emplace(&store_, std::move(list));
}

bool Repair::Advance(absl::Time now) {
  // Only a catch-up goes on for the deletes. It fails all the same, in End.
  if (purpose_ != Purpose::kCatchUp) error_.Update(fetcher_.no_room());
  if (!error_.ok()) return true;
  if (rests_until_ > now) return false;
  rests_until_.reset();
  while (!is_searching_ && !fetcher_.is_full() && Search(now)) {
  }
  if (!error_.ok()) return true;
  Move(now);
  return step_ == Step::kDone && call_count() == 0;
}

bool Repair::Search(absl::Time now) {
  switch (step_) {
    case Step::kBegin:
      Begin();
      return error_.ok();
    case Step::kCopy:
      if (!Copy()) return false;
      late_count_ = 0;
      step_ = Step::kSample;
      return true;
    case Step::kSample:
      if (AwaitPushes(now)) return false;
      if (lister_.has_value() && lister_->is_sampling()) {
        List(now);
      } else {
        const bool descends = must_descend_ || lister_->PrefersDescent();
        step_ = descends ? Step::kSettle : Step::kList;
      }
      return true;
    case Step::kSettle:
      return Settle(now);
    case Step::kDescend:
      Descend(now);
      return true;
    case Step::kList:
      if (lister_.has_value() && !lister_->is_done()) {
        List(now);
      } else {
        step_ = Step::kDone;
      }
      return true;
    case Step::kDone:
      break;
  }
  return false;
}

// The search finds whatever the copy has not brought, and meets again any error that lasts. So a
// page that fails only ends the copy.
bool Repair::Copy() {
  BulkCopy& copy = news_.copy;
  const auto on_page = [this, &copy](Reply<FetchRecordsResponse> reply) {
    wire_bytes_ += reply.bytes.request + reply.bytes.response;
    absl::Status status = reply.response.status();
    if (status.ok()) {
      ++round_trip_count_;
      copy.refusal_count = late_count_ = 0;
      if (!reply.response->has_more) copy.is_over = true;
      status = fetcher_.OnCopied(std::move(reply.response->records), reply.at.wall);
    }
    if (IsScopeChange(status) && ++copy.refusal_count < kCopyRefusalsMax)
      return error_.Update(status);
    // A page cannot be asked to be smaller, so only one stall is forgiven.
    const bool has_stalled =
        absl::IsDeadlineExceeded(status) && std::cmp_less_equal(++late_count_, kCopyCallsMax);
    if (!status.ok() && !has_stalled) copy.is_over = true;
  };
  while (!copy.is_over && call_count() < kCopyCallsMax) {
    calls_.push_back({.request = FetchRecordsRequest{.key_ids = {}, .copy_id = store_.run()},
                      .is_for_copy = true,
                      .handler = HandlerFor<FetchRecordsRequest>(on_page)});
  }
  return call_count() == 0;
}

// Under load a peer always holds writes that are on their way here. A search for them would cost
// both nodes a walk over their entries, or the hashing of their trees.
bool Repair::AwaitPushes(absl::Time now) {
  if (purpose_ != Purpose::kCatchUp || !news_.is_ready || lister_->held().empty()) return false;
  if (store_.ledger().Covers(lister_->held())) {
    lister_->OnCovered();
    return false;
  }
  if (now >= options_.began_at + options_.call_timeout || news_.will_be_pushed == false)
    return false;
  // If the protocol has yet to judge that, the next turn knows.
  rests_until_ = now;
  if (news_.will_be_pushed.has_value())
    *rests_until_ += options_.interval / kLooksForPushesPerInterval;
  return true;
}

void Repair::List(absl::Time now) {
  is_searching_ = true;
  const auto on_page = [this, now](ListChangesResponse page, const Moment& at) -> absl::Status {
    is_searching_ = false;
    SLIP_ASSIGN_OR_RETURN(const std::vector<merkle::EntrySummary> lacking,
                          lister_->OnPage(std::move(page), at.now - now));
    fetcher_.Want(lacking, at.wall);
    return absl::OkStatus();
  };
  // The peer keeps nothing of what a list or a fetch says, so that need not be durable.
  Call(lister_->Next(), /*release_lsn=*/0, on_page, [this] {
    is_searching_ = false;
    lister_->OnLate();
  });
}

// A subtree that is not settled equals nothing, so a descent would go down all of it. The tree is
// given time for as long as it gains on the writes.
bool Repair::Settle(absl::Time now) {
  // After a descent that was cut, the next must not find the same again.
  if (was_descent_cut_ && fetcher_.size() > 0) return false;
  // The rest counts from the end of a step, and only the next call knows that time.
  if (std::exchange(needs_rest_, false)) {
    rests_until_ = now + options_.interval / kSettlingStepsPerInterval;
    return false;
  }
  if (!store_.roots().Settle(RootKeeper::kSome).has_value()) {
    const uint64_t dirty_count = store_.tree().progress().dirty_bucket_count;
    if (++settling_step_count_ % kSettlingStepsPerLook != 0 ||
        dirty_count < std::exchange(dirty_bucket_count_, dirty_count)) {
      needs_rest_ = true;
      rests_until_ = now;
      return false;
    }
  }
  dirty_bucket_count_ = UINT64_MAX;
  BeginDescent({});
  return true;
}

void Repair::BeginDescent(const base::KeyPrefix& top) {
  reconciler_.emplace(&view_, ReconcileLimitsFor(options_.limits.message_bytes_max), &rng_, top);
  applied_before_descent_ = fetcher_.fetched().applied_count;
  step_ = Step::kDescend;
}

void Repair::Descend(absl::Time now) {
  const bool is_over_budget =
      !must_descend_ &&
      descent_bytes_ > kDescentBudgetMin + kDescentBudgetPerList * lister_->EstimateRestBytes();
  if (reconciler_->done()) return EndDescent();
  if (is_over_budget) {
    reconciler_.reset();
    step_ = Step::kList;
    return;
  }
  is_searching_ = true;
  view_.Refresh();
  const auto on_answer = [this, now](const merkle::ReconcileResponse& response, const Moment& at) {
    is_searching_ = false;
    is_peer_partial_ = is_peer_partial_ || response.is_partial;
    view_.Refresh();
    SLIP_RETURN_IF_ERROR(reconciler_->HandleResponse(response));
    // A peer with a slow disk must not be swamped: it would count as gone before a late answer
    // could teach this repair, and the next would begin as large again.
    const absl::Duration work_time = at.now - now - news_.round_trip;
    reconciler_->Pace(absl::FDivDuration(options_.call_timeout / kStepsPerTimeout,
                                         std::max(work_time, absl::Nanoseconds(1))));
    return TakeFound(at);
  };
  merkle::ReconcileRequest request = reconciler_->NextRequest();
  Call(std::move(request), store_.ExposedLsn(), on_answer, [this] {
    is_searching_ = false;
    reconciler_->HandleNoResponse();
  });
}

absl::Status Repair::TakeFound(const Moment& at) {
  fetcher_.Want(reconciler_->TakeNeeded(), at.wall);
  // In a catch-up the peer has marks, and gets them by a catch-up of its own.
  std::vector<base::KeyId> offered = reconciler_->TakeOffered();
  if (purpose_ == Purpose::kAudit) hand_over_.Offer(offered);
  if (purpose_ != Purpose::kFull) return absl::OkStatus();
  if (is_peer_partial_) {
    const absl::optional<QuarantinedKeys>& theirs = lister_->quarantined();
    if (!theirs.has_value() || theirs->empty()) return absl::DataLossError(kQuarantine);
    // This node may have the last sound copy.
    for (const storage::QuarantinedKey& each : *theirs) std::erase(offered, each.key_id);
  }
  SLIP_ASSIGN_OR_RETURN(const uint64_t count, store_.Discard(offered, at.wall, scope_));
  has_discarded_ = has_discarded_ || count > 0;
  return absl::OkStatus();
}

void Repair::EndDescent() {
  // The peer may have an older version of a key that was discarded: only another descent shows it.
  const bool has_discarded = std::exchange(has_discarded_, false);
  was_descent_cut_ = reconciler_->was_cut() || has_discarded;
  reconciler_.reset();
  step_ = Step::kList;
  if (parts_ != nullptr && parts_->Advance()) return BeginDescent(parts_->current());
  if (!lister_.has_value()) return;
  if (!was_descent_cut_ && lister_->takes_descent()) return lister_->OnDescended();
  if (!fetcher_.no_room().ok()) return;  // Another descent would find the same, unlike the list.
  if (purpose_ == Purpose::kAudit) {
    if (!lister_->is_done()) lister_.reset();  // The whole list is for a catch-up to pay.
  } else if (has_discarded || fetcher_.size() > 0 ||
             fetcher_.fetched().applied_count > applied_before_descent_) {
    step_ = Step::kSettle;
  } else if (purpose_ == Purpose::kFull) {
    error_.Update(absl::UnavailableError("the descent was cut short"));
  }
}

void Repair::Move(absl::Time now) {
  // The list that closes a descent seldom finds more, and a slow search must not hold all up.
  const bool is_urgent = step_ == Step::kDone || (step_ == Step::kSettle && was_descent_cut_) ||
                         (lister_.has_value() && lister_->has_descended()) ||
                         now >= moved_at_ + options_.call_timeout;
  if (is_urgent) moved_at_ = now;
  const auto gather = is_urgent ? Gather::kNoMore : Gather::kMore;
  for (FetchBatch batch = fetcher_.Next(gather); !batch.empty(); batch = fetcher_.Next(gather)) {
    // Shared, as one of two functions gets it.
    const auto asked = std::make_shared<FetchBatch>(std::move(batch));
    const auto on_records = [this, asked](FetchRecordsResponse records, const Moment& at) {
      return fetcher_.OnFetched(std::move(*asked), std::move(records), at.wall);
    };
    Call(FetchOf(*asked), /*release_lsn=*/0, on_records,
         [this, asked] { fetcher_.OnLate(*asked); });
  }
  if (absl::optional<PushRecordsRequest> push = hand_over_.Next(gather)) {
    const auto on_pushed = [this](const PushRecordsResponse& response, const Moment&) {
      return hand_over_.OnPushed(response);
    };
    Call(*std::move(push), store_.ExposedLsn(), on_pushed, [this] { hand_over_.OnLate(); });
  }
}

template <typename Request, typename OnResponse, typename OnLate>
void Repair::Call(Request request, storage::Lsn release_lsn, OnResponse on_response,
                  OnLate on_late) {
  auto on_reply = [this, on_response, on_late](Reply<ResponseTo<Request>> reply) {
    const uint64_t bytes = reply.bytes.request + reply.bytes.response;
    wire_bytes_ += bytes;
    if constexpr (std::is_same_v<Request, merkle::ReconcileRequest>) descent_bytes_ += bytes;
    absl::Status status = reply.response.status();
    if (status.ok()) {
      ++round_trip_count_;
      late_count_ = 0;
      status = on_response(*std::move(reply.response), reply.at);
    } else if (Forgives(status, reply.at.now)) {
      return on_late();
    }
    if (std::is_same_v<Request, ListChangesRequest> && purpose_ == Purpose::kAudit &&
        !status.ok()) {
      // An audit is the net below the marks, so it goes on without them.
      is_searching_ = false;
      return lister_.reset();
    }
    error_.Update(status);
  };
  calls_.push_back({.request = std::move(request),
                    .release_lsn = release_lsn,
                    .handler = HandlerFor<Request>(std::move(on_reply))});
}

// A peer that is late is asked for less, one that is gone is not.
bool Repair::Forgives(const absl::Status& error, absl::Time now) {
  if (!absl::IsDeadlineExceeded(error) || ++late_count_ > kLateAnswersMax) return false;
  if (!news_.is_peer_reachable) return false;
  // The peer is still at work on that call. Several nodes that ask again at once keep it late.
  rests_until_ = now + options_.interval / 2;
  return true;
}

absl::Status Repair::TakeQuarantine(absl::Time wall) {
  const bool is_partial = lister_->is_partial() || is_peer_partial_;
  QuarantinedKeys theirs = lister_->quarantined().value_or(QuarantinedKeys());
  if (is_partial && theirs.empty()) return absl::DataLossError(kQuarantine);
  for (const storage::QuarantinedKey& each : theirs) {
    std::erase_if(damaged_, [&each](const storage::QuarantinedKey& own) {
      return own.key_id == each.key_id;
    });
  }
  SLIP_RETURN_IF_ERROR(store_.DiscardDamaged(damaged_, wall, scope_));
  // A node that covers a version and lacks its key has collected a later delete.
  std::erase_if(theirs, [this](const storage::QuarantinedKey& each) {
    return !IsOfStale(purpose_) && store_.ledger().Covers({each.version});
  });
  return store_.quarantine().Inherit(theirs);
}

Repair::Outcome Repair::End(absl::Time wall) {
  const Fetched& fetched = fetcher_.fetched();
  error_.Update(fetcher_.no_room());
  Outcome outcome{.error = error_};
  if (!error_.ok()) return outcome;
  outcome.shortfall = fetched.Shortfall();
  outcome.has_moved_all = outcome.shortfall.ok() && !was_descent_cut_ && parts_ == nullptr &&
                          !hand_over_.handed().left_some;
  if (!lister_.has_value()) return outcome;
  if (outcome.shortfall.ok()) outcome.shortfall = TakeQuarantine(wall);
  outcome.has_marks = outcome.shortfall.ok();
  if (!outcome.has_marks) return outcome;
  outcome.marks = lister_->noted();
  outcome.stable = lister_->stable();
  outcome.closed = lister_->closed();
  return outcome;
}

RepairStats Repair::traffic() const {
  const Fetched& fetched = fetcher_.fetched();
  const HandOver::Handed& handed = hand_over_.handed();
  const uint64_t record_bytes = fetched.record_bytes + handed.record_bytes;
  return {.round_trip_count = round_trip_count_,
          .metadata_bytes = wire_bytes_ - std::min(wire_bytes_, record_bytes),
          .received_record_count = fetched.record_count,
          .received_record_bytes = fetched.record_bytes,
          .sent_record_count = handed.record_count,
          .sent_record_bytes = handed.record_bytes,
          .held_back_record_count = fetched.held_back_count};
}

uint64_t Repair::EstimateUnmoved(uint64_t peer_key_count) const {
  const uint64_t key_count = store_.tree().leaf_count();
  uint64_t count = fetcher_.size() + hand_over_.size();
  if (parts_ != nullptr) return count;  // The counts of unsettled trees say nothing.
  // The sample is blind to what marks cover, which is what an audit looks for.
  if (purpose_ != Purpose::kAudit) {
    count += lister_->EstimateUnlisted();
  } else if (reconciler_.has_value()) {
    const auto all = static_cast<double>(std::max(key_count, peer_key_count));
    count += static_cast<uint64_t>(std::ceil(reconciler_->UnseenShare() * all));
  }
  return std::max(count, peer_key_count - std::min(peer_key_count, key_count));
}

}  // namespace slipstream::node
