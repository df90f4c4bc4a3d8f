#include "tests/sim/client_call.h"

#include <algorithm>
#include <cstddef>
#include <memory>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/types/optional.h"
#include "node/replica/quorum_read.h"
#include "tests/sim/checkers/checker.h"

namespace slipstream::sim {
namespace {

constexpr size_t kAnswerBytesMax = 1 << 20;

// Shared by all that it waits for, none of which runs after the node's life. Not thread-safe.
class ClientCall : public std::enable_shared_from_this<ClientCall> {
 public:
  ClientCall(NodeHost* host, World* world, ClientRequest request,
             std::function<void(const ClientReply&)> reply)
      : host_(*host), world_(*world), request_(std::move(request)), reply_(std::move(reply)) {}

  void Start() {
    host_.Admit(request_.token, request_.level, request_.patience,
                [call = shared_from_this()](const absl::Status& status) {
                  if (!status.ok()) return call->End(status);
                  call->request_.reads.empty() ? call->Write() : call->Read();
                });
  }

 private:
  void Write() {
    std::vector<storage::Mutation> mutations;
    for (const ClientOperation& write : request_.writes) {
      NoteAsked(write.key);
      mutations.push_back({.kind = write.kind, .key = write.key, .value = write.value});
      if (write.ttl == absl::InfiniteDuration()) continue;
      mutations.back().expires_at_ms = absl::ToUnixMillis(host_.Now() + write.ttl);
    }
    const auto result = host_.replica().Write(mutations, request_.atomicity, host_.Now());
    if (!result.ok()) return End(result.status());
    executed_ = {.atomicity = request_.atomicity, .lsn = host_.replica().engine().appended_lsn()};
    for (size_t index = 0; index < mutations.size(); ++index) {
      const ClientOperation& write = request_.writes[index];
      executed_.operation_ids.push_back(write.id);
      executed_.records.push_back({.key = write.key,
                                   .value = write.value,
                                   .version = result->versions[index],
                                   .sequence = result->sequences[index],
                                   .expires_at_ms = mutations[index].expires_at_ms,
                                   .tombstone = write.kind == storage::Mutation::Kind::kDelete});
      versions_.emplace_back(write.key, result->versions[index]);
      host_.Record("write", write.id, result->versions[index].hlc, write.key);
    }
    world_.Tell(&Checker::OnExecuted, host_.index(), executed_);
    host_.WhenDurable(result->lsn, [call = shared_from_this()] { call->AwaitLevel(); });
    host_.Wake();
  }

  void AwaitLevel() {
    for (size_t index = 0; index < executed_.records.size(); ++index) {
      world_.history.Acknowledge(executed_.operation_ids[index], executed_.records[index].version);
    }
    world_.Tell(&Checker::OnAcknowledged, host_.index(), executed_);
    if (request_.level == gossip::Level::kOne) return End(absl::OkStatus());
    auto done = [call = shared_from_this()](const absl::Status& status, auto) {
      call->End(status);
    };
    host_.replica().Await({.token = {executed_.records.back().version},
                           .level = request_.level,
                           .timeout = request_.patience,
                           .first_written = executed_.records.front().version.hlc,
                           .done = std::move(done)});
    host_.Wake();
  }

  void Read() {
    if (request_.level != gossip::Level::kOne) return ReadAtLevel();
    std::vector<storage::ReadResult> results;
    for (const std::string& key : request_.reads) {
      absl::StatusOr<storage::ReadResult> result = host_.replica().Get(key, host_.Now());
      if (!result.ok()) {
        // An engine that has failed refuses all, until its process leaves.
        if (!host_.replica().engine().status().ok()) return End(result.status());
        return world_.failures.Report(
            "P2 integrity", absl::StrCat("node ", host_.index(), " cannot read ", key, ": ",
                                         result.status().ToString()));
      }
      world_.Tell(&Checker::OnRead, host_.index(), key, *result);
      results.push_back(*std::move(result));
    }
    Release(std::move(results));
  }

  void ReadAtLevel() {
    auto read = host_.replica().Read({.keys = request_.reads,
                                      .level = request_.level,
                                      .bytes_max = kAnswerBytesMax,
                                      .timeout = request_.patience});
    if (!read.ok()) return End(read.status());
    for (const std::string& key : request_.reads) NoteAsked(key);
    read_ = *std::move(read);
    node::Outbox outbox;
    Continue(read_->Start(host_.Now(), outbox), outbox);
  }

  // Does what a step of `read_` asks for.
  void Continue(const absl::optional<node::QuorumRead::Outcome>& outcome, node::Outbox& outbox) {
    if (outcome.has_value()) return outcome->ok() ? Release(**outcome) : End(outcome->status());
    for (node::PeerCall& peer_call : outbox.calls) {
      const node::CallId id = peer_call.call_id;
      host_.Call(std::move(peer_call), [call = shared_from_this(), id](const auto& response, auto) {
        node::Outbox next;
        call->Continue(call->read_->OnReply(id, response, call->host_.Now(), next), next);
      });
    }
  }

  void Release(std::vector<storage::ReadResult> results) {
    storage::Lsn lsn = 0;
    for (const storage::ReadResult& result : results) lsn = std::max(lsn, result.lsn);
    results_ = std::move(results);
    // As an event of its own, so that the checkers have heard of what the read fetched.
    host_.Later(absl::ZeroDuration(), [call = shared_from_this(), lsn] {
      call->host_.WhenDurable(lsn, [call] { call->EndRead(); });
    });
  }

  void EndRead() {
    for (size_t index = 0; index < results_.size(); ++index) {
      const std::string& key = request_.reads[index];
      host_.Record("read", results_[index].version.hlc, results_[index].found ? 1 : 0, key);
      world_.Tell(&Checker::OnReadReleased, host_.index(), key, results_[index]);
      versions_.emplace_back(key, results_[index].version);
    }
    End(absl::OkStatus());
  }

  void NoteAsked(const std::string& key) {
    if (request_.level == gossip::Level::kOne) return;
    asked_.push_back({.id = ++world_.last_call_id,
                      .key = key,
                      .level = request_.level,
                      .is_read = request_.writes.empty()});
    world_.Tell(&Checker::OnLevelAsked, asked_.back());
  }

  void End(const absl::Status& status) {
    host_.Record("answer", request_.writes.empty() ? 0 : request_.writes[0].id,
                 static_cast<uint64_t>(request_.level), status.message());
    if (!status.ok()) return reply_({.status = status});
    for (size_t index = 0; index < asked_.size(); ++index) {
      world_.Tell(&Checker::OnLevelReached, asked_[index], versions_.at(index).second);
    }
    gossip::Token token = request_.token;
    for (const auto& [key, version] : versions_) token.Add(version);
    reply_({.versions = std::move(versions_),
            .token = host_.replica().store().ledger().Shorten(std::move(token))});
  }

  NodeHost& host_;
  World& world_;
  const ClientRequest request_;
  const std::function<void(const ClientReply&)> reply_;
  std::vector<LevelCall> asked_;
  ExecutedWrite executed_;
  std::unique_ptr<node::QuorumRead> read_;
  std::vector<storage::ReadResult> results_;
  std::vector<std::pair<std::string, base::Version>> versions_;
};

}  // namespace

void Serve(NodeHost* host, World* world, ClientRequest request,
           std::function<void(const ClientReply&)> reply) {
  if (!host->is_up()) return reply({.status = absl::UnavailableError("refused")});
  const auto call = std::make_shared<ClientCall>(host, world, std::move(request), std::move(reply));
  host->Later(absl::ZeroDuration(), [call] { call->Start(); });
}

}  // namespace slipstream::sim
