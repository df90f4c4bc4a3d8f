#include "tests/sim/edges/edge_host.h"

#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>

#include "tests/sim/call_host.h"

namespace slipstream::sim {
namespace {

constexpr absl::Duration kSignOfLifeInterval = absl::Milliseconds(200);
constexpr absl::Duration kLatenessMax = absl::Milliseconds(1500);

// Runs tasks in the present life of a node.
class LifeExecutor final : public node::Executor {
 public:
  explicit LifeExecutor(NodeHost* node) : node_(*node), life_(node->life()) {}

  void RunAfter(absl::Duration delay, Task task) override {
    if (node_.life() == life_) node_.Later(delay, std::move(task));
  }

 private:
  NodeHost& node_;
  const uint64_t life_;
};

// One connection from an edge. Shared by what is under way on it.
struct HubLink : std::enable_shared_from_this<HubLink> {
  HubLink(HubWay* way, size_t edge, NodeHost* node)
      : way(*way), edge(edge), node(*node), end(OpenEnd(node)) {}

  std::weak_ptr<node::LocalSide> OpenEnd(NodeHost* at) {
    return way.ends[at->index()].emplace_back(way.OpenSide(at));
  }

  // One that was cut stays dead, as behind NAT.
  bool IsDead() {
    is_dead = is_dead || way.cut_off.contains(edge) || end.expired();
    return is_dead;
  }

  absl::Duration Delay() { return way.delay_max * way.rng.Fraction(); }

  // Delivers what a watch says, in order.
  void Stream(std::function<void()> deliver) {
    Scheduler& scheduler = way.world->scheduler;
    streamed_at = std::max(streamed_at, scheduler.now() + Delay());
    if (!IsDead()) scheduler.At(streamed_at, std::move(deliver));
  }

  void ShowLife(const node::MirrorSide::Reply<node::MirrorSide::News>& reply) {
    node.Later(kSignOfLifeInterval, [link = shared_from_this(), reply] {
      if (link->IsDead()) return;
      const bool is_cut_off = gossip::IsCutOff(*link->node.replica().store().feed().view());
      link->Stream([=] {
        is_cut_off ? reply(absl::UnavailableError("cut off")) : reply(node::MirrorSide::News());
      });
      link->ShowLife(reply);
    });
  }

  HubWay& way;
  const size_t edge;
  NodeHost& node;
  const std::weak_ptr<node::LocalSide> end;
  bool is_dead = false;
  absl::Time streamed_at;
};

class LinkedSide final : public node::MirrorSide {
 public:
  explicit LinkedSide(std::shared_ptr<HubLink> link) : link_(std::move(link)), way_(link_->way) {}
  ~LinkedSide() override { link_->is_dead = true; }

  void Watch(const storage::ListRange& range, Reply<News> reply) override {
    Send(link_->end, link_->Delay(), [link = link_, range, reply](node::LocalSide& side) {
      side.Watch(range, [link, reply](const absl::StatusOr<News>& news) {
        link->Stream([=] { reply(news); });
      });
      link->ShowLife(reply);
    });
  }

  void Digest(std::vector<storage::ListRange> ranges, gossip::Level level,
              Reply<node::RangeDigests> reply) override {
    Call(link_->end, reply, [=](auto& side, auto answer) { side.Digest(ranges, level, answer); });
  }

  void List(const storage::ListRange& range, size_t count_max, Reply<Page> reply) override {
    Call(link_->end, reply, [=](auto& side, auto answer) { side.List(range, count_max, answer); });
  }

  void Read(std::vector<std::string> keys, gossip::Level level,
            Reply<std::vector<node::MaybeContent>> reply) override {
    Call(way_.stand_in != nullptr ? link_->OpenEnd(way_.stand_in) : link_->end, reply,
         [=](auto& side, auto answer) { side.Read(keys, level, answer); });
  }

  void Write(Batch batch, Reply<Written> reply) override {
    const auto on_taken =
        batch.level == gossip::Level::kSerial ? [] {} : way_.on_upload(link_->edge, batch);
    const auto serve = [=, link = link_](node::LocalSide& side, Reply<Written> answer) {
      if (batch.level != gossip::Level::kSerial && link->way.before_batch)
        std::exchange(link->way.before_batch, nullptr)(link->node);
      side.Write(batch, [=](const absl::StatusOr<Written>& written) {
        if (written.ok()) on_taken();
        answer(written);
      });
    };
    if (batch.level == gossip::Level::kSerial || !std::exchange(way_.delays_batch, false))
      return Call(link_->end, reply, serve);
    Send(link_->end, kLatenessMax, [=](auto& side) { serve(side, [](const auto&) {}); });
    reply(absl::UnavailableError("lost"));
  }

 private:
  void Send(std::weak_ptr<node::LocalSide> end, absl::Duration delay,
            std::function<void(node::LocalSide&)> serve) {
    if (link_->IsDead()) return;
    way_.world->scheduler.After(delay, [end = std::move(end), serve = std::move(serve)] {
      if (const auto side = end.lock()) serve(*side);
    });
  }

  template <typename Result, typename Serve>
  void Call(const std::weak_ptr<node::LocalSide>& end, Reply<Result> reply, Serve serve) {
    Reply<Result> answer = [link = link_, reply](const absl::StatusOr<Result>& result) {
      if (!link->IsDead()) link->way.world->scheduler.After(link->Delay(), [=] { reply(result); });
    };
    absl::Duration delay = link_->Delay();
    if (way_.rng.Fraction() < way_.fault_rate) {
      std::exchange(answer, [](const absl::StatusOr<Result>&) {})(absl::UnavailableError("lost"));
      if (way_.rng.OneIn(3)) return;
      if (way_.rng.OneIn(2)) delay = kLatenessMax * way_.rng.Fraction();
    }
    Send(end, delay, [=](node::LocalSide& side) { serve(side, answer); });
  }

  const std::shared_ptr<HubLink> link_;
  HubWay& way_;
};

}  // namespace

std::unique_ptr<node::LocalSide> HubWay::OpenSide(NodeHost* node, node::Behind behind) const {
  const auto host = std::make_shared<CallHost>(node, world);
  return std::make_unique<node::LocalSide>(
      std::shared_ptr<const node::Service>(host, &host->service()),
      std::make_shared<LifeExecutor>(node), behind);
}

EdgeHost::EdgeHost(NodeHost* node, HubWay* hub, const std::vector<node::MirrorOptions>& options)
    : node_(*node), hub_(*hub) {
  for (const node::MirrorOptions& each : options) {
    gaps_.Set(each.mirrored.prefix, node::GapsAtStart(each.mirrored));
    mirrors_.push_back(std::make_unique<node::Mirror>(each, this, hub_.rng.Fork()));
  }
}

bool EdgeHost::Denies(absl::string_view key) {
  if (!gaps_.Check(key).ok()) return false;
  const absl::StatusOr<storage::ReadResult> read = node_.replica().Get(key, Now());
  return read.ok() && !read->found;
}

bool EdgeHost::MayRead(absl::string_view key) {
  const absl::StatusOr<storage::ReadResult> read = node_.replica().Get(key, Now());
  return read.ok() && (read->found || gaps_.Check(key).ok());
}

std::shared_ptr<node::Executor> EdgeHost::executor() {
  return std::make_shared<LifeExecutor>(&node_);
}

absl::StatusOr<std::unique_ptr<node::MirrorSide>> EdgeHost::OpenHub() {
  NodeHost* const node = hub_.nodes[hub_.rng.Below(hub_.nodes.size())];
  if (hub_.refusal_counts[node_.index()]-- > 0 || !node->is_up())
    return absl::UnavailableError("refused");
  return std::make_unique<LinkedSide>(std::make_shared<HubLink>(&hub_, node_.index(), node));
}

void EdgeHost::SetGaps(const node::MirroredPrefix& mirrored, node::PrefixGaps gaps) {
  node_.Record("gaps", gaps.ranges.size(), 0, mirrored.prefix);
  gaps_.Set(mirrored.prefix, std::move(gaps));
  hub_.on_gaps(node_.index());
}

}  // namespace slipstream::sim
