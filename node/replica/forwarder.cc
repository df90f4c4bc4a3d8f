#include "node/replica/forwarder.h"

#include <algorithm>
#include <iterator>
#include <memory>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/error_reason.h"
#include "gossip/marks/disk_state.h"
#include "gossip/marks/level.h"
#include "gossip/members/leadership.h"

namespace slipstream::node {
namespace {

using RouteKind = gossip::SerialRoute::Kind;

// Between two tries of a command, and two looks at those that wait.
constexpr absl::Duration kPause = absl::Milliseconds(20);
// A node that takes longer for a batch is asked whether it is still there.
constexpr absl::Duration kSlowBatchTime = absl::Milliseconds(250);
// With so many under way to a node, new commands wait and fill the next one.
constexpr ptrdiff_t kBatchesMax = 2;

// Whether `error`, of a whole call, shows that none of its commands has run.
bool IsBeforeAnyCommand(const absl::Status& error) {
  const std::string reason = base::ReasonOf(error);
  return reason == kReasonNotSent || reason == base::kReasonDraining ||
         reason == base::kReasonTooBusy || reason == gossip::kReasonDiskHangs;
}

// Whether `error`, of one command, speaks of the node that has refused it rather than of the call.
bool MayPassElsewhere(const absl::Status& error) {
  return absl::IsUnavailable(error) && base::ReasonOf(error) != gossip::kReasonTokenAhead;
}

}  // namespace

void Forwarder::Forward(const Command* command, Forwarded done) {
  absl::MutexLock lock(&mutex_);
  new_.push_back({.command = command, .done = std::move(done)});
  state_.is_tick_due = true;
}

void Forwarder::Tick(absl::Time now, absl::Time end) {
  {
    absl::MutexLock lock(&mutex_);
    for (Pending& pending : new_) pending.deadline = now + pending.command->timeout;
    waiting_.splice(waiting_.end(), new_);
  }
  if (end == absl::InfiniteFuture()) return;
  for (Pending& pending : waiting_) pending.deadline = std::min(pending.deadline, end);
  for (Batch& batch : batches_) {
    for (Pending& pending : batch.pending) pending.deadline = std::min(pending.deadline, end);
  }
}

void Forwarder::Advance(absl::Time now, gossip::Answers& answers) {
  GiveUp(now);
  bool wants_to_lead = false;
  if (!waiting_.empty()) {
    const std::shared_ptr<const ClusterView> view = state_.view.Get();
    waiting_.remove_if([&](Pending& pending) { return Dispatch(pending, *view, now); });
    const gossip::SerialRoute& route = view->serial_route;
    if (route.next == state_.store.engine().node_id()) {
      wants_to_lead = route.kind == RouteKind::kCandidate && !waiting_.empty();
    } else if (state_.peer_marks.Find(route.next) != nullptr) {
      const gossip::Member& next = *state_.members().Find(route.next);
      IsOverdue(next, now) ? state_.gossiper.HurryExchange(next, now)
                           : SendWaiting(route.next, now);
    }
  }
  if (std::exchange(state_.wants_to_lead, wants_to_lead) != wants_to_lead) {
    state_.has_changed = true;
  }
  next_tick_ = waiting_.empty() && batches_.empty() ? absl::InfiniteFuture() : now + kPause;
  for (auto& answer : std::exchange(answers_, {})) answers.push_back(std::move(answer));
}

bool Forwarder::Dispatch(Pending& pending, const ClusterView& view, absl::Time now) {
  const gossip::SerialRoute& route = view.serial_route;
  const bool is_own = route.next == state_.store.engine().node_id();
  const storage::Caller* const caller = pending.command->caller;
  const bool may_soon_pass = view.is_forming || view.is_changing;
  if (!view.removal.ok()) {
    End(pending, view.removal);
  } else if (caller != nullptr && caller->is_gone()) {
    // The leader cannot ask the caller, so the command is checked when it leaves.
    End(pending, NotServed(storage::CallerGoneError().message()));
  } else if (route.kind == RouteKind::kRefused && (!may_soon_pass || now >= pending.deadline)) {
    End(pending, route.refusal);
  } else if (now >= pending.deadline) {
    const absl::Status& cause =
        pending.refusal.ok() ? view.Check(gossip::Level::kSerial) : pending.refusal;
    End(pending, NotServed(absl::StrCat("no leader has served the call in time",
                                        cause.ok() ? "" : ": ", cause.message())));
  } else if (view.lead.term != 0) {
    End(pending, absl::nullopt);
  } else if (route.next != 0 && !is_own && pending.command->hop_count >= kHopsMax) {
    End(pending, NotServed("the members do not agree yet on who leads"));
  }
  return pending.done == nullptr;
}

// A write that is sent to a leader which hangs has an unknown outcome. One that waits has none.
bool Forwarder::IsOverdue(const gossip::Member& member, absl::Time now) const {
  const absl::Time heard_at = std::max(answered_at_, member.last_seen.value_or(now));
  return now - heard_at > state_.interval() * 5 / 4 + 2 * member.round_trip;
}

void Forwarder::SendWaiting(gossip::NodeId to, absl::Time now) {
  ptrdiff_t shared_count = std::count_if(batches_.begin(), batches_.end(), [to](const Batch& each) {
    return each.to == to && !each.pending.front().travels_alone;
  });
  std::list<Batch> fresh;
  Batch* shared = nullptr;  // The one that is being filled,
  size_t bytes = 0;         // and what it would take with the present command.
  waiting_.remove_if([&](Pending& pending) {
    if (now < pending.not_before) return false;
    if (pending.travels_alone) {
      fresh.emplace_back(&state_.calls, to, now).pending.push_back(std::move(pending));
      return true;
    }
    bytes += pending.command->MessageBytes();
    if (shared == nullptr || bytes > state_.options.message_bytes_max ||
        shared->pending.size() == kForwardedCountMax) {
      if (shared_count >= kBatchesMax) return false;
      ++shared_count;
      shared = &fresh.emplace_back(&state_.calls, to, now);
      bytes = pending.command->MessageBytes();
    }
    shared->pending.push_back(std::move(pending));
    return true;
  });
  while (!fresh.empty()) {
    batches_.splice(batches_.end(), fresh, fresh.begin());
    Send(std::prev(batches_.end()), now);
  }
}

void Forwarder::Send(std::list<Batch>::iterator batch, absl::Time now) {
  const gossip::Member& member = *state_.members().Find(batch->to);
  ForwardRequest request;
  absl::Duration longest;
  for (const Pending& pending : batch->pending) {
    Command& command = request.commands.emplace_back(*pending.command);
    // The answer is to be back before the deadline, so that a refusal is known as one.
    const absl::Duration left = pending.deadline - now;
    command.timeout = std::max(left / 2, left - 2 * member.round_trip - 10 * kPause);
    ++command.hop_count;
    command.caller = nullptr;
    longest = std::max(longest, left);
  }
  batch->conversation.Call(RouteTo(member, longest, /*release_lsn=*/0), std::move(request),
                           [this, batch](Reply<ForwardResponse> reply) {
                             OnReply(*batch, std::move(reply));
                             batches_.erase(batch);
                           });
}

void Forwarder::OnReply(Batch& batch, Reply<ForwardResponse> reply) {
  const absl::Time now = reply.at.now;
  absl::Status error = reply.response.status();
  if (error.ok() && reply.response->outcomes.size() != batch.pending.size()) {
    error = absl::InvalidArgumentError("it has answered another number of commands");
  }
  const gossip::Member* const member = state_.members().Find(batch.to);
  if (error.ok()) answered_at_ = now;
  if (!error.ok() && member != nullptr) state_.gossiper.HurryExchange(*member, now);
  for (size_t index = 0; index < batch.pending.size(); ++index) {
    Pending& pending = batch.pending[index];
    if (pending.done == nullptr) continue;
    if (error.ok()) {
      absl::StatusOr<CommandResult>& outcome = reply.response->outcomes[index];
      pending.travels_alone = true;
      MayPassElsewhere(outcome.status()) ? Retry(pending, outcome.status(), now)
                                         : End(pending, std::move(outcome));
    } else if (IsBeforeAnyCommand(error)) {
      Retry(pending, error, now);
    } else {
      Lose(pending, absl::StrCat("the call to the leader has failed: ", error.message()), now);
    }
  }
}

void Forwarder::GiveUp(absl::Time now) {
  batches_.remove_if([&](Batch& batch) {
    const bool is_present = state_.peer_marks.Find(batch.to) != nullptr;
    // The transport may be about to say that the batch has not left.
    const bool has_gone = !is_present && now - batch.sent_at >= kPause;
    if (is_present && now - batch.sent_at > kSlowBatchTime && !std::exchange(batch.is_slow, true)) {
      state_.gossiper.HurryExchange(*state_.members().Find(batch.to), now);
    }
    bool is_awaited = false;
    for (Pending& pending : batch.pending) {
      if (pending.done != nullptr && (has_gone || now >= pending.deadline)) {
        Lose(pending, "the leader has not answered", now);
      }
      is_awaited = is_awaited || pending.done != nullptr;
    }
    return !is_awaited;
  });
}

void Forwarder::Lose(Pending& pending, absl::string_view why, absl::Time now) {
  if (pending.command->may_write()) return End(pending, OutcomeUnknown(why));
  Retry(pending, NotServed(why), now);
}

void Forwarder::Retry(Pending& pending, absl::Status refusal, absl::Time now) {
  waiting_.push_back({.command = pending.command,
                      .done = std::exchange(pending.done, nullptr),
                      .deadline = pending.deadline,
                      .not_before = pending.refusal.ok() ? now : now + kPause,
                      .refusal = std::move(refusal),
                      .travels_alone = pending.travels_alone});
}

void Forwarder::End(Pending& pending, absl::optional<absl::StatusOr<CommandResult>> outcome) {
  answers_.push_back([done = std::exchange(pending.done, nullptr),
                      outcome = std::move(outcome)]() mutable { done(std::move(outcome)); });
}

}  // namespace slipstream::node
