// HubSide: the side of a mirror that is a node of the hub, reached by gRPC.
#ifndef SLIPSTREAM_NODE_EDGE_HUB_SIDE_H_
#define SLIPSTREAM_NODE_EDGE_HUB_SIDE_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "absl/time/time.h"
#include "node/edge/hub_connection.h"
#include "node/mirror/side.h"
#include "slipstream/v1/admin.pb.h"

namespace slipstream::node {

// Errors name the node. Its calls may wait long for their turn at the hub: it is the watch that
// tells whether the node is there. Thread-compatible.
class HubSide final : public MirrorSide {
 public:
  // The watch asks for a sign of life in each `heartbeat`, if that is longer than the hub's own.
  explicit HubSide(std::shared_ptr<HubConnection> connection, absl::Duration heartbeat = {});
  ~HubSide() override;

  void Watch(const storage::ListRange& range, Reply<News> reply) override;
  void Digest(std::vector<storage::ListRange> ranges, gossip::Level level,
              Reply<RangeDigests> reply) override;
  void List(const storage::ListRange& range, size_t count_max, Reply<Page> reply) override;
  void Read(std::vector<std::string> keys, gossip::Level level,
            Reply<std::vector<MaybeContent>> reply) override;
  void Write(Batch batch, Reply<Written> reply) override;

  uint64_t CountMovedBytes() override { return connection_->CountMovedBytes(); }
  void KeepNode() override { leaves_node_ = false; }

  void CheckIn(v1::CheckInRequest request, Reply<v1::CheckInResponse> reply);

 private:
  class WatchToken;

  // Returns the context of a new call, which is cancelled with the side.
  std::shared_ptr<grpc::ClientContext> NewContext(absl::Duration timeout);
  template <typename Stub, typename Request, typename Response, typename Take>
  void Call(Stub* stub,
            void (Stub::*method)(grpc::ClientContext*, const Request*, Response*,
                                 std::function<void(grpc::Status)>),
            Request request, Take take);

  const std::shared_ptr<HubConnection> connection_;
  const absl::Duration heartbeat_;
  const std::shared_ptr<WatchToken> token_;
  std::vector<std::weak_ptr<grpc::ClientContext>> calls_;
  bool leaves_node_ = false;  // When it is destroyed.
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_EDGE_HUB_SIDE_H_
