#include "tests/sim/client.h"

#include <set>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "base/error_reason.h"
#include "gossip/marks/level.h"
#include "tests/sim/value.h"

namespace slipstream::sim {
namespace {

constexpr size_t kBatchOperationsMax = 5;
constexpr size_t kLoadOperations = 20;
// The writes of a token may be lost for good: it is given up at one refusal in so many.
constexpr uint64_t kDropPeriod = 3;
// One request in so many is of one of these kinds.
constexpr uint64_t kAllPeriod = 8;
constexpr uint64_t kReadPeriod = 2;
constexpr uint64_t kDeletePeriod = 4;
constexpr uint64_t kBatchPeriod = 6;
constexpr uint64_t kLargeValuePeriod = 40;
constexpr uint64_t kRangeDeletePeriod = 50;
// One put in so many expires, and that soon.
constexpr uint64_t kTtlPeriod = 5;
constexpr absl::Duration kTtlMax = absl::Seconds(1);
constexpr size_t kLargeValueBytes = 8000;

}  // namespace

Client::Client(Endpoint endpoint, const ClientConfig& config, std::vector<NodeHost*> hosts,
               World* world, base::Random rng)
    : endpoint_(endpoint),
      config_(config),
      hosts_(std::move(hosts)),
      world_(world),
      rng_(rng),
      node_(rng_.Below(hosts_.size())),
      carries_token_(rng_.Fraction() < config.token_share) {}

void Client::Load(size_t node, size_t key_count) {
  for (size_t next = 0; next < key_count;) {
    ClientRequest request{.atomicity = storage::Atomicity::kEach};
    for (size_t count = 0; count < kLoadOperations && next < key_count; ++count, ++next) {
      std::string key = absl::StrCat("loaded", next);
      const uint64_t operation_id = world_->history.Begin(storage::Mutation::Kind::kPut, key);
      request.writes.push_back(
          {.id = operation_id, .key = key, .value = MakeValue(operation_id, key, 0)});
    }
    Serve(hosts_[node], world_, std::move(request), [](const ClientReply&) {});
  }
}

void Client::Continue() {
  if (is_stopped_) return;
  world_->scheduler.After(config_.pause_max * rng_.Fraction(), [this] {
    if (!is_stopped_) MakeRequest();
  });
}

void Client::MakeRequest() {
  if (rng_.OneIn(config_.move_period)) node_ = rng_.Below(hosts_.size());
  const uint64_t number = ++request_;
  world_->scheduler.After(config_.timeout, [this, number] {
    if (number == request_) OnReply(number, {.status = absl::DeadlineExceededError("no answer")});
  });
  const auto send_back = [this, node = node_, number](const ClientReply& reply) {
    world_->network.Send(node, endpoint_, Duplicates::kNever,
                         [this, number, reply] { OnReply(number, reply); });
  };
  ClientRequest request = DrawRequest();
  is_above_one_ = request.level != gossip::Level::kOne;
  // What clients send does not arrive twice: to try again is another operation.
  world_->network.Send(
      endpoint_, node_, Duplicates::kNever,
      [this, host = hosts_[node_], request = std::move(request), send_back]() mutable {
        Serve(host, world_, std::move(request), send_back);
      });
}

ClientRequest Client::DrawRequest() {
  ClientRequest request{.token = token_, .timeout = config_.timeout * rng_.Fraction()};
  if (rng_.Fraction() < config_.level_share) {
    request.level = rng_.OneIn(kAllPeriod) ? gossip::Level::kAll : gossip::Level::kQuorum;
  }
  if (rng_.OneIn(kRangeDeletePeriod)) {
    request.deleted_prefix = RandomKey();
    return request;
  }
  const size_t count = rng_.OneIn(kBatchPeriod) ? 2 + rng_.Below(kBatchOperationsMax - 1) : 1;
  if (rng_.OneIn(kReadPeriod)) {
    while (request.reads.size() < count) request.reads.push_back(RandomKey());
    return request;
  }
  if (rng_.OneIn(4)) request.atomicity = storage::Atomicity::kEach;
  std::set<std::string> used;
  for (size_t index = 0; index < count; ++index) {
    std::string key = RandomKey();
    // A batch may have a key once only.
    if (!used.insert(key).second && request.atomicity == storage::Atomicity::kAll) continue;
    request.writes.push_back(DrawWrite(std::move(key)));
  }
  return request;
}

ClientOperation Client::DrawWrite(std::string key) {
  ClientOperation write{.key = std::move(key)};
  if (rng_.OneIn(kDeletePeriod)) write.kind = storage::Mutation::Kind::kDelete;
  write.id = world_->history.Begin(write.kind, write.key);
  if (write.kind == storage::Mutation::Kind::kDelete) return write;
  const size_t noise_bytes = rng_.OneIn(kLargeValuePeriod)
                                 ? kLargeValueBytes
                                 : rng_.Below(config_.value_noise_bytes_max + 1);
  write.value = MakeValue(write.id, write.key, noise_bytes);
  if (rng_.OneIn(kTtlPeriod)) write.ttl = absl::Milliseconds(1) + kTtlMax * rng_.Fraction();
  return write;
}

void Client::OnReply(uint64_t request, const ClientReply& reply) {
  if (request != request_) return;  // It has given up on that one.
  ++request_;
  Continue();
  if (!reply.status.ok()) {
    node_ = rng_.Below(hosts_.size());
    if (base::ReasonOf(reply.status) == gossip::kReasonTokenAhead && rng_.OneIn(kDropPeriod)) {
      token_ = {};
      world_->Tell(&Checker::OnTokenDropped, endpoint_);
    }
    return;
  }
  ++answered_count_;
  if (is_above_one_) ++level_count_;
  if (!carries_token_) return;
  token_ = reply.token;
  for (const auto& [key, version] : reply.versions) {
    world_->Tell(&Checker::OnTold, endpoint_, key, version);
  }
}

std::string Client::RandomKey() { return absl::StrCat("key", rng_.Below(config_.key_count)); }

}  // namespace slipstream::sim
