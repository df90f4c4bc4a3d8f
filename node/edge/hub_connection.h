// HubConnection: one connection to a hub node, which the mirrors of an edge and their calls share.
#ifndef SLIPSTREAM_NODE_EDGE_HUB_CONNECTION_H_
#define SLIPSTREAM_NODE_EDGE_HUB_CONNECTION_H_

#include <atomic>
#include <cstdint>
#include <memory>
#include <string>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "node/tls/transport_security.h"
#include "slipstream/v1/admin.grpc.pb.h"
#include "slipstream/v1/kv.grpc.pb.h"

namespace slipstream::node {

struct HubRoute {
  std::string endpoint;      // As --hub names it. The node's certificate must have its host.
  std::string address = {};  // Which address of that name; empty: the first that answers.
  std::string proxy = {};    // As in EdgeOptions.
};

// Thread-safe.
class HubConnection {
 public:
  // `security` is null if nothing is encrypted.
  HubConnection(HubRoute route, const TransportSecurity* security);

  v1::KvService::Stub& kv() { return *kv_; }
  v1::AdminService::Stub& admin() { return *admin_; }

  // Notes that the node has answered the call of `context`.
  void NoteAnswer(const grpc::ClientContext& context) ABSL_LOCKS_EXCLUDED(mutex_);
  // Returns `status`, with which a call has failed, in words that name the node.
  absl::Status NoteError(const absl::Status& status) ABSL_LOCKS_EXCLUDED(mutex_);
  // A mirror has left it, so the next takes another node.
  void Spend() { is_spent_ = true; }

  bool is_spent() const { return is_spent_; }
  bool has_answered() const { return has_answered_; }
  // As PeerSecurity::IsOutdated.
  bool IsOutdated() const;
  // OK unless something has taken the connection, and then turned it down.
  absl::Status refusal() const ABSL_LOCKS_EXCLUDED(mutex_);
  // As MirrorSide::CountMovedBytes.
  uint64_t CountMovedBytes() const ABSL_LOCKS_EXCLUDED(mutex_);

 private:
  const HubRoute route_;
  const std::shared_ptr<PeerSecurity> tls_;
  const std::shared_ptr<grpc::ChannelInterface> channel_;
  const std::unique_ptr<v1::KvService::Stub> kv_;
  const std::unique_ptr<v1::AdminService::Stub> admin_;
  std::atomic<bool> is_spent_ = false;
  std::atomic<bool> has_answered_ = false;
  mutable absl::Mutex mutex_;
  std::string peer_ ABSL_GUARDED_BY(mutex_);
  absl::Status refusal_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_EDGE_HUB_CONNECTION_H_
