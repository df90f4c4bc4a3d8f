#include "tests/sim/call_host.h"

#include <string>
#include <utility>

#include "absl/status/status.h"
#include "tests/sim/node_host.h"

namespace slipstream::sim {

CallHost::CallHost(NodeHost* host, World* world)
    : host_(*host),
      world_(*world),
      service_{.replica = &host->replica(), .host = this},
      lead_(host->replica().lead()) {}

absl::Time CallHost::Now() { return host_.Now(); }

void CallHost::WakeProtocol() { host_.Wake(); }

void CallHost::RunWhenDurable(storage::Lsn lsn, node::Then then) {
  host_.WhenDurable(lsn, ActionOf(std::move(then)));
}

void CallHost::RunOnReader(node::Then then) {
  // The checkers look at what a reply has brought as soon as it is handed over.
  if (std::exchange(is_in_reply_, false)) return then(absl::OkStatus());
  host_.Soon([this, lead = host_.replica().lead(), action = ActionOf(std::move(then))] {
    lead_ = lead;
    action();
  });
}

void CallHost::CallPeer(node::PeerCall call,
                        absl::AnyInvocable<void(absl::StatusOr<node::PeerResponse>)> on_reply) {
  const auto shared = std::make_shared<decltype(on_reply)>(std::move(on_reply));
  host_.Call(std::move(call), [self = shared_from_this(), shared](const auto& response, auto) {
    self->is_in_reply_ = true;
    (*shared)(response);
    self->is_in_reply_ = false;
  });
}

void CallHost::OnStreamed(uint64_t) {
  world_.failures.Report("simulator", "the checkers cannot follow a streamed transaction");
}

void CallHost::OnWritten(absl::Span<const storage::Mutation> mutations,
                         storage::Atomicity atomicity, const storage::WriteResult& result) {
  if (mutations.empty()) return;
  ExecutedWrite write{.atomicity = atomicity, .lsn = host_.replica().engine().appended_lsn()};
  for (size_t index = 0; index < mutations.size(); ++index) {
    const storage::Mutation& mutation = mutations[index];
    write.records.push_back({.key = std::string(mutation.key),
                             .value = std::string(mutation.value),
                             .version = result.versions[index],
                             .sequence = result.sequences[index],
                             .expires_at_ms = mutation.expires_at_ms,
                             .tombstone = mutation.kind == storage::Mutation::Kind::kDelete});
  }
  Complete(write);
  if (write.term != 0) {
    const storage::Record& record = write.records[0];
    host_.Record("sign", write.term, record.version.hlc, record.key + " " + record.value);
  }
  world_.Tell(&Checker::OnExecuted, host_.index(), write);
  executed_.push_back(std::move(write));
  // Peers may learn of it from then on, whatever becomes of the call.
  host_.WhenDurable(result.lsn, [self = shared_from_this(), count = executed_.size()] {
    self->Acknowledge(count);
  });
}

void CallHost::Complete(ExecutedWrite& write) {
  write.term = lead_.term;
  write.may_rewrite = lead_.must_rewrite && lead_.begin != 0;
}

void CallHost::OutliveThisAction() {
  world_.scheduler.After(absl::ZeroDuration(), [self = shared_from_this()] {});
}

std::function<void()> CallHost::ActionOf(node::Then then) {
  return [self = shared_from_this(), shared = std::make_shared<node::Then>(std::move(then))] {
    (*shared)(absl::OkStatus());
  };
}

// The first `count` of `executed_` have left the node.
void CallHost::Acknowledge(size_t count) {
  for (; acknowledged_count_ < count; ++acknowledged_count_) {
    const ExecutedWrite& write = executed_[acknowledged_count_];
    for (size_t index = 0; index < write.operation_ids.size(); ++index) {
      world_.history.Acknowledge(write.operation_ids[index], write.records[index].version);
    }
    world_.Tell(&Checker::OnAcknowledged, host_.index(), write);
  }
}

}  // namespace slipstream::sim
