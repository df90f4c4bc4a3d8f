// CallHost: a node as one call sees it that runs through node/service. It tells the checkers what
// the call writes.
#ifndef SLIPSTREAM_TESTS_SIM_CALL_HOST_H_
#define SLIPSTREAM_TESTS_SIM_CALL_HOST_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "absl/types/span.h"
#include "node/messages/peer_messages.h"
#include "node/replica/replica_types.h"
#include "node/service/host.h"
#include "node/service/service.h"
#include "storage/engine_results.h"
#include "storage/entry.h"
#include "tests/sim/checkers/checker.h"
#include "tests/sim/world.h"

namespace slipstream::sim {

class NodeHost;

// Shared by all that it waits for, none of which runs after the node's life. Not thread-safe.
class CallHost : public node::Host, public std::enable_shared_from_this<CallHost> {
 public:
  // `host` must be up. Both must outlive this object.
  CallHost(NodeHost* host, World* world);

  const node::Service& service() const { return service_; }

  // node::Host.
  absl::Time Now() override;
  void WakeProtocol() override;
  void RunWhenDurable(storage::Lsn lsn, node::Then then) override;
  void RunOnReader(node::Then then) override;
  void CallPeer(node::PeerCall call,
                absl::AnyInvocable<void(absl::StatusOr<node::PeerResponse>)> on_reply) override;
  void OnStreamed(uint64_t bytes) override;
  void OnWritten(absl::Span<const storage::Mutation> mutations, storage::Atomicity atomicity,
                 const storage::WriteResult& result) override;

 protected:
  // Adds what only the call knows of a write, before the checkers hear of it. Unless this is
  // overridden the call is serial: the node writes as the leader, and for no operation.
  virtual void Complete(ExecutedWrite& write);
  // All that was written has left the node.
  void AcknowledgeAll() { Acknowledge(executed_.size()); }
  // For a call that answers. The service may still wake its host, which a daemon keeps for it.
  void OutliveThisAction();
  // Returns an action that keeps this object, and runs `then` with OK.
  std::function<void()> ActionOf(node::Then then);

  NodeHost& host_;
  World& world_;

 private:
  void Acknowledge(size_t count);

  const node::Service service_;
  gossip::Lead lead_;  // How the node led when the present step was decided on.
  std::vector<ExecutedWrite> executed_;
  size_t acknowledged_count_ = 0;
  bool is_in_reply_ = false;
};

}  // namespace slipstream::sim

#endif  // SLIPSTREAM_TESTS_SIM_CALL_HOST_H_
