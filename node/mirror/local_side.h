// LocalSide: the side of a mirror that is a node in this process.
#ifndef SLIPSTREAM_NODE_MIRROR_LOCAL_SIDE_H_
#define SLIPSTREAM_NODE_MIRROR_LOCAL_SIDE_H_

#include <atomic>
#include <cstddef>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "node/mirror/callbacks.h"
#include "node/mirror/edge_side.h"
#include "node/read/read_view.h"
#include "node/service/service.h"
#include "node/store/feed.h"

namespace slipstream::node {

// Not thread-safe; it lives on `executor`, and must not outlive the replica.
class LocalSide final : public EdgeSide {
 public:
  // Each call holds a share of `service`, so that its owner can tell when the last has ended.
  // `behind` is for reads of keys and conditions: kAllowed at an edge, kRefused at a hub.
  LocalSide(std::shared_ptr<const Service> service, std::shared_ptr<Executor> executor,
            Behind behind)
      : service_(std::move(service)), executor_(std::move(executor)), behind_(behind) {}
  ~LocalSide() override;

  void Watch(const storage::ListRange& range, Reply<News> reply) override;
  void Digest(std::vector<storage::ListRange> ranges, gossip::Level level,
              Reply<RangeDigests> reply) override;
  void List(const storage::ListRange& range, size_t count_max, Reply<Page> reply) override;
  void Read(std::vector<std::string> keys, gossip::Level level,
            Reply<std::vector<MaybeContent>> reply) override;
  void Write(Batch batch, Reply<Written> reply) override;

  void FlushWatch() override;
  void ReadRecords(std::vector<std::string> keys, Reply<std::vector<KeyRecord>> reply) override;
  void ListWrites(const storage::ListRange& range, base::Hlc after, Reply<Writes> reply) override;
  void SetHold(const storage::ListRange& range, const Hold& hold) override;
  void LimitExpiry(absl::Time passed) override;
  Facts facts() const override;
  std::vector<std::string> DamagedKeys(const storage::ListRange& range) const override;

 private:
  void EndWatch();

  const std::shared_ptr<const Service> service_;
  const std::shared_ptr<Executor> executor_;
  const Behind behind_;
  // Shared with the calls, which may outlast the side.
  const std::shared_ptr<std::atomic<bool>> is_gone_ = std::make_shared<std::atomic<bool>>();
  absl::optional<Callbacks> watch_;
  Reply<News> tell_;
  Feed::Id feed_id_ = 0;
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_MIRROR_LOCAL_SIDE_H_
