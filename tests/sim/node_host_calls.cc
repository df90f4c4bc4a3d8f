// The part of NodeHost that makes and answers the calls between nodes.

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <variant>

#include "absl/strings/str_cat.h"
#include "base/crc32c.h"
#include "base/error_reason.h"
#include "gossip/contact.h"
#include "gossip/marks/disk_state.h"
#include "merkle/reconcile_message.h"
#include "node/messages/group_answer.h"
#include "node/messages/peer_messages.h"
#include "node/service/serial_call.h"
#include "node/wire/wire.h"
#include "tests/sim/call_host.h"
#include "tests/sim/network.h"
#include "tests/sim/node_host.h"

namespace slipstream::sim {
namespace {

// Calls `use` for each record in a message.
template <typename Use>
void ForEachRecord(const node::PeerRequest& request, Use use) {
  const auto* push = std::get_if<node::PushRecordsRequest>(&request);
  if (push == nullptr) return;
  for (size_t index = 0; index < push->groups.size(); ++index) {
    for (const storage::Record& record : push->groups.Unpack(index)) use(record);
  }
}

template <typename Use>
void ForEachRecord(const absl::StatusOr<node::PeerResponse>& response, Use use) {
  const auto* fetched =
      response.ok() ? std::get_if<node::FetchRecordsResponse>(&*response) : nullptr;
  if (fetched == nullptr) return;
  for (const storage::Record& record : fetched->records) use(record);
}

// As PeerTransport::Call promises.
Duplicates DuplicatesOf(size_t kind) {
  return kind == node::KindOf<node::ForwardRequest>() ? Duplicates::kNever : Duplicates::kPossible;
}

// Of a machine on which no node runs.
absl::Status Refusal(size_t kind) {
  const absl::Status refusal = absl::UnavailableError("refused");
  if (kind != node::KindOf<node::ForwardRequest>()) return refusal;
  return base::WithReason(refusal, node::kReasonNotSent);
}

}  // namespace

NodeHost* NodeHost::Reach(const std::string& endpoint) const {
  const auto contact =
      std::find_if(contacts_.begin(), contacts_.end(),
                   [&](const gossip::Contact& each) { return each.endpoint == endpoint; });
  const auto leads_here = [this](const gossip::Contact& each) {
    return each.needs_back_channel && each.endpoint == this->endpoint();
  };
  NodeHost* dialled = nullptr;
  for (NodeHost* const host : hosts_) {
    if (host->is_callable_ && host->endpoint() == endpoint) dialled = host;
    if (contact == contacts_.end() || !host->is_up() ||
        host->replica_->engine().node_id() != contact->admitted)
      continue;
    if (std::any_of(host->contacts_.begin(), host->contacts_.end(), leads_here)) return host;
  }
  return dialled;
}

void NodeHost::Call(node::PeerCall call, OnReply on_reply) {
  call.call_id = ++last_call_id_;
  world_->Tell(&Checker::OnPeerCalled, index_, call.request);
  std::string bytes = node::EncodeRequest(call.request);
  const size_t kind = call.request.index();
  const NodeHost* const called = Reach(call.endpoint);
  const size_t peer = called == nullptr ? index_ : called->index_;
  calls_[call.call_id] = {
      .peer = peer, .kind = kind, .request_bytes = bytes.size(), .on_reply = std::move(on_reply)};
  Later(call.timeout, [this, call_id = call.call_id] {
    EndCall(call_id, absl::DeadlineExceededError("no answer"), 0);
  });
  if (called == nullptr) return;
  WhenDurable(call.release_lsn,
              [this, call = std::move(call), peer, kind, bytes = std::move(bytes)] {
                ForEachRecord(call.request, [this](const storage::Record& record) {
                  world_->Tell(&Checker::OnRecordSent, index_, record);
                });
                Record("request", call.call_id, peer, absl::StrCat(kind, " ", base::Crc32c(bytes)));
                node::PeerCaller caller = replica_->caller();
                caller.scope = call.scope;
                world_->network.Send(
                    index_, peer, DuplicatesOf(kind),
                    [from = index_, caller, to = hosts_[peer], life = life_, call_id = call.call_id,
                     kind, bytes] { to->OnRequest(from, caller, life, call_id, kind, bytes); });
              });
}

void NodeHost::OnRequest(size_t from, const node::PeerCaller& caller, uint64_t life,
                         node::CallId call_id, size_t kind, const std::string& bytes) {
  if (!is_up()) {
    // Sometimes the machine is there to say so, sometimes it is not.
    if (rng_.OneIn(2)) return SendResponse(from, life, call_id, Refusal(kind));
    if (!world_->network.resends()) return;
    return world_->scheduler.After(kResendPause, [=, this] {
      world_->network.Send(from, index_, Duplicates::kNever,
                           [=, this] { OnRequest(from, caller, life, call_id, kind, bytes); });
    });
  }
  RunUnpaused(life_, [this, from, caller, life, call_id, kind, bytes] {
    const auto request = node::DecodeRequest(kind, bytes);
    if (!request.ok()) {
      world_->failures.Report(
          "wire",
          absl::StrCat("node ", index_, " cannot decode a request: ", request.status().ToString()));
      return;
    }
    if (const auto* const forwarded = std::get_if<node::ForwardRequest>(&*request)) {
      const auto host = std::make_shared<CallHost>(this, world_);
      return ServeForward(host->service(), *forwarded, caller,
                          [this, host, from, life, call_id](node::ForwardResponse response) {
                            SendResponse(from, life, call_id, std::move(response));
                          });
    }
    storage::Lsn lsn = 0;
    absl::StatusOr<node::PeerResponse> response;
    absl::Duration delay;
    const auto answer = [&](node::PeerRequest asked) {
      return replica_->Answer(std::move(asked), Now(), &lsn, caller);
    };
    const bool hangs = HangsIn([&] {
      delay = TimeToDo([&] {
        response = AnswerWithNews(*request, answer, *group_news_, [this] { return Uptime(); });
      });
    });
    if (!response.ok() && absl::IsInvalidArgument(response.status())) {
      world_->failures.Report(
          "protocol",
          absl::StrCat("node ", index_, " refuses a peer: ", response.status().ToString()));
    }
    ForEachRecord(*request, [this](const storage::Record& record) {
      world_->Tell(&Checker::OnRecordReceived, index_, record);
    });
    const auto send = std::bind_front(&NodeHost::SendResponse, this, from, life, call_id);
    Action respond = std::bind_front(send, std::move(response));
    if (!hangs) respond = hang_.Refusable(respond, [send] { send(gossip::DiskHangsError()); });
    if (hangs) {
      hang_.Hold([this, lsn, respond] { WhenDurable(lsn, respond); });
    } else if (delay == absl::ZeroDuration()) {
      WhenDurable(lsn, std::move(respond));
    } else {
      Later(delay, [this, lsn, respond] { WhenDurable(lsn, respond); });
    }
    Wake();
  });
}

void NodeHost::SendResponse(size_t to, uint64_t life, node::CallId call_id,
                            const absl::StatusOr<node::PeerResponse>& response) {
  absl::StatusOr<std::string> bytes;
  if (!response.ok()) {
    bytes = response.status();
  } else {
    ForEachRecord(response, [this](const storage::Record& record) {
      world_->Tell(&Checker::OnRecordSent, index_, record);
    });
    bytes = node::EncodeResponse(*response);
  }
  Record("response", call_id, to, bytes.ok() ? absl::StrCat(base::Crc32c(*bytes)) : "error");
  world_->network.Send(
      index_, to, Duplicates::kPossible, [caller = hosts_[to], life, call_id, bytes] {
        caller->RunUnpaused(life, [caller, call_id, bytes] { caller->OnResponse(call_id, bytes); });
      });
}

void NodeHost::OnResponse(node::CallId call_id, const absl::StatusOr<std::string>& bytes) {
  const auto call = calls_.find(call_id);
  if (call == calls_.end()) return;
  if (!bytes.ok()) {
    EndCall(call_id, bytes.status(), 0);
    return;
  }
  absl::StatusOr<node::PeerResponse> response = node::DecodeResponse(call->second.kind, *bytes);
  if (!response.ok()) {
    world_->failures.Report(
        "wire",
        absl::StrCat("node ", index_, " cannot decode a response: ", response.status().ToString()));
    return;
  }
  EndCall(call_id, std::move(response), bytes->size());
}

void NodeHost::EndCall(node::CallId call_id, absl::StatusOr<node::PeerResponse> response,
                       size_t response_bytes) {
  if (!calls_.contains(call_id)) return;
  if (hang_.blocks_protocol()) {
    return hang_.Hold([=, this] { EndCall(call_id, response, response_bytes); });
  }
  const PendingCall call = std::move(calls_.extract(call_id).mapped());
  Record("reply", call_id, response.ok() ? 1 : 0, response.status().message());
  ++world_->traffic.call_count;
  // A call that meets a new epoch is refused as a matter of course.
  if (!response.ok() && !node::IsScopeChange(response.status())) ++world_->traffic.failed_count;
  world_->traffic.bytes += call.request_bytes + response_bytes;
  if (call.kind == node::KindOf<node::ListChangesRequest>() ||
      call.kind == node::KindOf<merkle::ReconcileRequest>()) {
    world_->Tell(&Checker::OnSearched, index_, call.peer, call.request_bytes + response_bytes);
  }
  call.on_reply(response, {.request = call.request_bytes, .response = response_bytes});
  ForEachRecord(response, [this](const storage::Record& record) {
    world_->Tell(&Checker::OnRecordReceived, index_, record);
    if (!lanes_[node::Task::Lane::kRepair].empty()) fetched_.push_back(record);
  });
}

}  // namespace slipstream::sim
