#include "node/replica/calls.h"

#include "absl/strings/str_cat.h"
#include "merkle/reconcile_message.h"

namespace slipstream::node {

Route RouteTo(const gossip::Member& member, absl::Duration work, storage::Lsn release_lsn) {
  // Nobody knows how far away a peer is that has yet to answer.
  const absl::Duration round_trip =
      member.is_reachable() ? member.round_trip : gossip::kRoundTripMax;
  return {.endpoint = member.endpoint,
          .release_lsn = release_lsn,
          .timeout = gossip::TimeoutOver(round_trip, work)};
}

void Calls::MoveTo(Outbox& outbox) {
  for (PeerCall& call : made_) outbox.calls.push_back(std::move(call));
  made_.clear();
  for (Task& task : tasks_) outbox.tasks.push_back(std::move(task));
  tasks_.clear();
}

void Calls::OnReply(Reply<PeerResponse> reply) {
  auto found = open_.extract(reply.call_id);
  if (found.empty()) return;
  OpenCall& call = found.mapped();
  --call.owner->call_count_;
  if (reply.response.ok() && reply.response->index() != call.kind) {
    reply.response = merkle::InvalidMessage(absl::StrCat(
        "response of kind ", reply.response->index(), " to a request of kind ", call.kind));
  }
  call.handler(std::move(reply));
}

Conversation::~Conversation() {
  std::erase_if(calls_.open_, [this](const auto& each) { return each.second.owner == this; });
}

CallId Conversation::Open(size_t kind, ReplyHandler handler) {
  const CallId call_id = ++calls_.last_call_id_;
  calls_.open_[call_id] = {.owner = this, .kind = kind, .handler = std::move(handler)};
  ++call_count_;
  return call_id;
}

void Conversation::AddTask(Task::Lane lane, std::function<void()> run, ReplyHandler handler) {
  calls_.tasks_.push_back({Open(PeerResponse().index(), std::move(handler)), lane, std::move(run)});
}

void Conversation::CallAny(Route route, PeerRequest request, ReplyHandler handler) {
  const CallId call_id = Open(request.index(), std::move(handler));
  calls_.made_.push_back({.call_id = call_id,
                          .endpoint = std::move(route.endpoint),
                          .request = std::move(request),
                          .release_lsn = route.release_lsn,
                          .timeout = route.timeout,
                          .scope = route.scope,
                          .is_bulk = route.is_bulk});
}

}  // namespace slipstream::node
