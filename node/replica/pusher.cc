#include "node/replica/pusher.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "absl/status/status.h"
#include "absl/types/optional.h"
#include "gossip/marks/heartbeat.h"
#include "gossip/peer_table.h"

namespace slipstream::node {
namespace {

// Of one load for each member together: with many of them, each load is smaller than a message.
constexpr size_t kLoadsBytesTarget = 16 << 20;
// Writers under backpressure wait for as long as a peer takes for one load.
constexpr size_t kLoadBytesTarget = 128 << 10;

// Whether a call's `error` speaks against the peer being there, rather than against the call.
bool IsOfTransport(const absl::Status& error) {
  return absl::IsUnavailable(error) || absl::IsDeadlineExceeded(error) || absl::IsCancelled(error);
}

}  // namespace

Pusher::Pusher(ProtocolState* state, HeartbeatExchange* heartbeats)
    : state_(*state), heartbeats_(*heartbeats), gathering_(state->options.push_queue_bytes_max) {
  // Only its push then saves an acknowledged write from a crash.
  if (state_.options.storage.sync != storage::SyncPolicy::kAlways) gathering_.Stop();
  state_.waits.set_is_pushing(std::bind_front(&Pusher::IsPushing, this));
}

bool Pusher::IsPushing(gossip::NodeId node_id, base::Hlc hlc) const {
  const auto link = links_.find(node_id);
  if (link == links_.end()) return false;
  if (hlc > link->second.sent_through) return link->second.queue.bytes() > 0;
  const auto stretch = link->second.stretches.lower_bound(hlc);
  return stretch != link->second.stretches.end() && stretch->second < hlc;
}

void Pusher::Advance(absl::Time now) {
  bool outruns_peers = false;
  const bool is_released = gathering_.Release(now);
  next_tick_ = gathering_.next_release();
  for (auto& [node_id, link] : links_) {
    link.is_due |= is_released;
    while (link.is_due && MaySend(link)) {
      absl::optional<PushLoad> load =
          link.queue.Take(std::min(kLoadBytesTarget, kLoadsBytesTarget / links_.size()));
      if (!load.has_value()) break;
      Send(node_id, link, *std::move(load));
    }
    link.is_due = link.is_due && link.queue.bytes() > 0;
    if (link.queue.TakeGap()) heartbeats_.OnGap(node_id);
    // A non-voter may be a machine at the edge, on a slow link.
    const bool votes = state_.members().Find(node_id)->role == gossip::MemberRole::kVoter;
    const gossip::Backlog backlog =
        votes && link.is_due ? link.queue.backlog() : gossip::Backlog::kNone;
    if (link.pressure.Observe(backlog, state_.gossiper.turn_count(), now)) outruns_peers = true;
    next_tick_ = std::min(next_tick_, link.pressure.next_tick());
  }
  ChooseForm();
  outruns_peers_.store(outruns_peers, std::memory_order_relaxed);
  state_.waits.set_outruns_peers(outruns_peers);
}

bool Pusher::has_backlog() const {
  return std::ranges::any_of(links_, [](const auto& each) { return each.second.is_due; });
}

// All members get the same batches. One that has changed meanwhile refuses them, and catches up.
void Pusher::ChooseForm() {
  const uint32_t own_form = StoredFormOf(state_.options.storage.compression);
  const auto fits = [&](const auto& each) {
    return !each.second.queue.is_open() ||
           state_.members().Find(each.first)->summary->stored_form == own_form;
  };
  const bool pushes_stored = is_wanted() && std::all_of(links_.begin(), links_.end(), fits);
  if (std::exchange(pushes_stored_, pushes_stored) != pushes_stored)
    state_.store.engine().ReturnStored(pushes_stored);
}

void Pusher::Hurry(const gossip::Token& token, absl::Time now) {
  const storage::Engine& engine = state_.store.engine();
  // A client's token may name any time.
  gathering_.OnAwaited(std::min(token.Of(engine.actor()), engine.last_hlc()));
  for (auto& [node_id, link] : links_) {
    const gossip::PeerMarks::Peer* const peer = state_.peer_marks.Find(node_id);
    if (peer == nullptr || now < link.hurried_at + PushGathering::kHurryTime / 2) continue;
    const base::Hlc awaited = token.Of(peer->heartbeat.actor);
    if (awaited == 0 || awaited <= state_.store.ledger().Of(peer->heartbeat.actor)) continue;
    link.hurried_at = now;
    // The push is the answer that counts.
    link.hurrying.Call(
        RouteTo(*state_.members().Find(node_id), state_.options.call_timeout, /*release_lsn=*/0),
        AskStandingRequest(), [](const Reply<AskStandingResponse>&) {});
  }
}

// Few writes wait for a free call, and so gather. Many go out in more calls, for as long as those
// hold no more than push_calls_max whole messages would: a long link needs that much in flight.
bool Pusher::MaySend(const Link& link) const {
  const ReplicaOptions& options = state_.options;
  if (link.conversation.call_count() < options.push_calls_max) return true;
  const size_t window_bytes = options.push_calls_max * std::min(options.message_bytes_max,
                                                                kLoadsBytesTarget / links_.size());
  // The next load is taken to be like those in flight. A full one has over half of the target.
  return link.bytes + link.bytes / link.conversation.call_count() <= window_bytes &&
         link.conversation.call_count() < 2 * window_bytes / kLoadBytesTarget &&
         link.queue.bytes() >= kLoadBytesTarget;
}

uint64_t Pusher::LongBacklogBytes(gossip::NodeId node_id) const {
  const auto found = links_.find(node_id);
  if (found == links_.end()) return 0;
  const Link& link = found->second;
  // Those who wait for it keep the backlog near the bound of a long one, on either side.
  const size_t bytes = link.queue.bytes();
  return 4 * bytes > state_.options.push_queue_bytes_max ? bytes + link.bytes : 0;
}

uint64_t Pusher::memory_bytes() const {
  size_t queued_bytes = 0;  // The queues share their batches.
  size_t sent_bytes = 0;
  for (const auto& [node_id, link] : links_) {
    queued_bytes = std::max(queued_bytes, link.queue.bytes());
    sent_bytes += link.bytes;
  }
  return queued_bytes + sent_bytes;
}

void Pusher::Send(gossip::NodeId node_id, Link& link, PushLoad load) {
  gossip::Stretch& stretch = load.request.stretch;
  stretch.actor = state_.store.engine().actor();
  if (stretch.after == 0) stretch.base = state_.store.keeper().base();
  link.record_count += load.record_count;
  link.bytes += load.bytes;
  const base::Hlc through = stretch.through;
  link.stretches[through] = stretch.after;
  link.sent_through = std::max(link.sent_through, through);
  link.conversation.Call(state_.BulkRouteTo(node_id, load.release_lsn, state_.scope()),
                         std::move(load.request),
                         [this, &link, node_id, through, count = load.record_count,
                          bytes = load.bytes](const Reply<PushRecordsResponse>& reply) {
                           link.bytes -= bytes;
                           link.stretches.erase(through);
                           OnReply(node_id, count, reply);
                         });
}

void Pusher::OnReply(gossip::NodeId node_id, uint64_t record_count,
                     const Reply<PushRecordsResponse>& reply) {
  Link& link = links_.at(node_id);
  link.record_count -= record_count;
  if (!reply.response.ok()) {
    link.pressure.OnFailed();
    CountDropped(record_count);
    heartbeats_.OnGap(node_id);
    if (!IsOfTransport(reply.response.status())) return;
    return state_.gossiper.HurryExchange(*state_.members().Find(node_id), reply.at.now);
  }
  link.pressure.OnPushed(reply.at.now);
  heartbeats_.OnPushed(node_id, *reply.response, reply.at.wall);
  absl::MutexLock lock(&mutex_);
  stats_.pushed_record_count +=
      record_count - std::min(reply.response->held_back_count, record_count);
}

void Pusher::OnMembersChanged() {
  const gossip::PeerTable& members = state_.members();
  const auto has_gone = [&members](const auto& each) {
    return members.Find(each.first) == nullptr;
  };
  for (const gossip::Member* const member : members.others()) {
    if (member->is_reachable()) links_.try_emplace(member->node_id(), state_);
  }
  uint64_t dropped_count = 0;
  {
    absl::MutexLock lock(&queues_mutex_);
    queues_.clear();
    for (auto& [node_id, link] : links_) {
      const gossip::Member* const member = members.FindReachable(node_id);
      if (member != nullptr && IsSeated(member->role)) {
        link.queue.Open();
        queues_.push_back(&link.queue);
      } else {
        dropped_count += link.queue.Close();
        if (members.Find(node_id) == nullptr) dropped_count += link.record_count;
      }
    }
    is_wanted_ = !queues_.empty();
  }
  std::erase_if(links_, has_gone);
  ChooseForm();
  absl::MutexLock lock(&mutex_);
  stats_.dropped_record_count += dropped_count;
  // A member that has yet to answer may be any of the callers.
  if (!members.Has(0)) std::erase_if(held_back_counts_, has_gone);
}

uint64_t Pusher::CountUnderWay(gossip::NodeId node_id) const {
  const auto link = links_.find(node_id);
  return link == links_.end() ? 0 : link->second.record_count;
}

void Pusher::Push(const std::shared_ptr<const PushBatch>& batch) {
  uint64_t dropped_count = 0;
  {
    absl::ReaderMutexLock lock(&queues_mutex_);
    for (PushQueue* const queue : queues_) dropped_count += queue->Add(batch);
  }
  if (dropped_count > 0) CountDropped(dropped_count);
  if (gathering_.OnQueued(*batch) || dropped_count > 0) state_.is_tick_due = true;
}

void Pusher::OnAsked() {
  if (gathering_.OnAskedByPeer()) state_.is_tick_due = true;
}

void Pusher::OnReceived(gossip::NodeId caller, const PushRecordsResponse& response) {
  absl::MutexLock lock(&mutex_);
  stats_.received_record_count += response.applied_count;
  stats_.held_back_record_count += response.held_back_count;
  const bool has_room =
      held_back_counts_.size() < kCallersMax || held_back_counts_.contains(caller);
  if (response.held_back_count > 0 && has_room)
    held_back_counts_[caller] = response.held_back_count;
}

uint64_t Pusher::CountHeldBack(gossip::NodeId caller) const {
  absl::MutexLock lock(&mutex_);
  const auto found = held_back_counts_.find(caller);
  return found == held_back_counts_.end() ? 0 : found->second;
}

PushStats Pusher::stats() const {
  absl::MutexLock lock(&mutex_);
  return stats_;
}

void Pusher::CountDropped(uint64_t record_count) {
  absl::MutexLock lock(&mutex_);
  stats_.dropped_record_count += record_count;
}

}  // namespace slipstream::node
