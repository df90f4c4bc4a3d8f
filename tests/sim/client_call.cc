#include "tests/sim/client_call.h"

#include <algorithm>
#include <cstddef>
#include <map>
#include <memory>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/types/optional.h"
#include "absl/types/span.h"
#include "base/check.h"
#include "base/error_reason.h"
#include "base/key_id.h"
#include "base/version.h"
#include "node/read/quarantine.h"
#include "node/service/consistency.h"
#include "node/service/group_run.h"
#include "node/service/held_orphans.h"
#include "node/service/host.h"
#include "node/service/key_calls.h"
#include "node/service/operation.h"
#include "node/service/ranges/range_delete.h"
#include "node/service/ranges/range_reads.h"
#include "node/service/transaction_run.h"
#include "storage/key_list.h"
#include "tests/sim/call_host.h"
#include "tests/sim/checkers/checker.h"

namespace slipstream::sim {
namespace {

// Whether a wrong clock has cost this node the value of `key`: it has dropped the value early, or
// has inherited the key's quarantine from a peer that did. Only a key that expires can be either.
bool HasLostValue(node::Replica& replica, absl::string_view key) {
  node::Quarantine& quarantine = replica.store().quarantine();
  const bool is_inherited = !quarantine.Check(key, base::Version()).ok();
  if (is_inherited) {
    const auto list = quarantine.Current().value();
    for (const storage::QuarantinedKey& each : list->keys) {
      if (each.key_id == base::KeyIdOf(key) && each.ends_at_ms > 1) return true;
    }
  }
  const auto entries = replica.engine().GetEntries({key}, storage::Quarantined::kShown).value();
  return entries[0].has_value() && entries[0]->value_dropped;
}

// Whether a node may answer a read of `keys` so: its engine has failed, or a clock is or was wrong.
bool MayRefuse(node::Replica& replica, absl::Span<const std::string> keys,
               const absl::Status& status) {
  if (!replica.engine().status().ok()) return true;
  if (base::ReasonOf(status) == base::kReasonClockWrong)
    return replica.store().clock_trust().is_disputed();
  return absl::IsDataLoss(status) && base::ReasonOf(status) == base::kReasonRecordDamaged &&
         std::any_of(keys.begin(), keys.end(),
                     [&replica](const std::string& key) { return HasLostValue(replica, key); });
}

// So few, that the delete of a range takes several steps.
constexpr size_t kVisitedPerStep = 32;
constexpr size_t kListedPerPage = 4;

// Is the protocol, the client and the host of one call, and tells the checkers what it sees of it.
// Not thread-safe.
class ClientCall : public CallHost, public node::Client {
 public:
  ClientCall(NodeHost* host, World* world, ClientRequest request,
             std::function<void(const ClientReply&)> reply)
      : CallHost(host, world), request_(std::move(request)), reply_(std::move(reply)) {}

  void Start() {
    SLIP_CHECK_OK(consistency_.SetToken(ToString(request_.token)));
    consistency_.SetLevel(request_.level, node::Consistency::Use::kRead);
    if (!request_.reads.empty()) return Read();
    if (!request_.deleted_prefix.empty()) return DeleteRange();
    Write();
  }

  // node::Client.
  const node::Grants& grants() const override { return grants_; }
  absl::Time deadline() const override { return deadline_; }
  bool is_gone() const override { return false; }
  absl::Status Hold(size_t) override { return absl::OkStatus(); }

  // node::Host.
  void RunOnReader(node::Then then) override {
    CallHost::RunOnReader([this, then = std::move(then)](const absl::Status& status) mutable {
      // A read that is made anew in another epoch has been asked for once.
      for (size_t index = asked_.size(); index < request_.reads.size(); ++index) {
        NoteAsked(request_.reads[index]);
      }
      then(status);
    });
  }

 private:
  using Step = node::TransactionRun::Step;

  std::shared_ptr<ClientCall> Shared() {
    return std::static_pointer_cast<ClientCall>(shared_from_this());
  }

  void Complete(ExecutedWrite& write) override {
    for (const storage::Record& record : write.records) {
      const uint64_t id = request_.writes.empty()
                              ? world_.history.Begin(storage::Mutation::Kind::kDelete, record.key)
                              : request_.writes[versions_.size()].id;
      write.operation_ids.push_back(id);
      NoteAsked(record.key);
      versions_.emplace_back(record.key, record.version);
      host_.Record("write", id, record.version.hlc, record.key);
    }
  }

  node::Then Ending() {
    return [self = Shared()](const absl::Status& status) { self->End(status); };
  }

  void Write() {
    std::vector<node::Operation> operations;
    for (const ClientOperation& write : request_.writes) {
      const bool is_put = write.kind == storage::Mutation::Kind::kPut;
      operations.push_back(
          {.kind = is_put ? node::Operation::Kind::kPut : node::Operation::Kind::kDelete,
           .key = write.key,
           .value = write.value,
           .ttl = write.ttl});
    }
    if (request_.atomicity == storage::Atomicity::kEach) return RunGroup(std::move(operations));
    auto done = [end = Ending()](const absl::StatusOr<node::Versions>& versions) mutable {
      end(versions.status());
    };
    if (operations.size() == 1) return ServeWrite(consistency_, operations[0], std::move(done));
    // A transaction writes each key once, and in their order.
    const auto is_unordered = [](const auto& a, const auto& b) { return a.key >= b.key; };
    if (std::adjacent_find(operations.begin(), operations.end(), is_unordered) ==
        operations.end()) {
      for (const node::Operation& operation : operations)
        steps_.push_back({.operation = operation});
      steps_.push_back({.kind = Step::Kind::kCommit});
      return TakeStep(0);
    }
    if (operations.size() % 2 == 0) return ServeBatch(consistency_, operations, std::move(done));
    ServeTransact(consistency_, {}, operations, std::move(done));
  }

  void TakeStep(size_t index) {
    if (steps_[index].kind == Step::Kind::kCommit)
      consistency_.SetLevel(request_.level, node::Consistency::Use::kWrite);
    transaction_.Take(steps_[index],
                      [self = Shared(), index](const node::TransactionRun::Outcome& outcome) {
                        if (!outcome.status.ok()) return self->End(outcome.status);
                        if (outcome.is_over)
                          return self->consistency_.WhenReached(outcome.lsn, self->Ending());
                        self->host_.Soon([self, index] { self->TakeStep(index + 1); });
                      });
  }

  void RunGroup(std::vector<node::Operation> operations) {
    auto answer = [self = Shared()](const absl::Status&) {
      for (const node::OperationResult& result : self->group_->TakeResults()) {
        if (!result.status.ok()) return self->End(result.status);
      }
      self->group_->WhenReached(self->Ending());
    };
    group_.emplace(&consistency_, std::move(operations));
    group_->RunAtOnce() ? answer(absl::OkStatus()) : group_->RunRest(std::move(answer));
  }

  void DeleteRange() {
    deletion_.emplace(
        node::RangeDelete::Open(&consistency_, {.prefix = request_.deleted_prefix}).value());
    deletion_->WhenReady([self = Shared()](const absl::Status& met) {
      met.ok() ? self->ListAfter("", "") : self->End(met);
    });
  }

  // Lists the range before it is deleted, with a new list for each page.
  void ListAfter(const std::string& page_token, std::string last_key) {
    const node::ListRequest request{.range = {.prefix = request_.deleted_prefix},
                                    .page_token = page_token,
                                    .items_max = kListedPerPage};
    node::ListRun list = node::ListRun::Open(&consistency_, request).value();
    absl::StatusOr<node::ListRun::Page> page;
    do {
      page = list.Next(kVisitedPerStep);
      if (!page.ok()) return DeleteOn();  // A damaged value ends a list, and no delete.
    } while (page->items.empty() && !page->step.is_last);
    for (const node::ListItem& item : page->items) {
      if (item.key <= last_key || !item.key.starts_with(request_.deleted_prefix)) {
        world_.failures.Report(
            "list", absl::StrCat("node ", host_.index(), " lists ", item.key, " after ", last_key));
      }
      last_key = item.key;
    }
    auto release = [self = Shared(), page = *page, last_key](const absl::Status& reached) {
      if (!reached.ok()) return self->End(reached);
      for (const node::ListItem& item : page.items) {
        const storage::ReadResult read{.found = true,
                                       .value = item.value,
                                       .version = item.version,
                                       .expires_at_ms = item.expires_at_ms};
        self->world_.Tell(&Checker::OnReadReleased, self->host_.index(), item.key, read);
      }
      self->host_.Soon([self, token = page.next_page_token, last_key] {
        token.empty() ? self->DeleteOn() : self->ListAfter(token, last_key);
      });
    };
    consistency_.WhenAllReadReached(page->step.lsn, std::move(release));
  }

  void DeleteOn() {
    const absl::StatusOr<node::CallStep> step = deletion_->Next(kVisitedPerStep);
    if (!step.ok()) return End(step.status());
    consistency_.WhenAllReadReached(
        step->lsn, [self = Shared(), is_last = step->is_last](const absl::Status& reached) {
          if (!reached.ok() || is_last) return self->End(reached);
          self->host_.Soon([self] { self->DeleteOn(); });
        });
  }

  void Read() {
    using Reads = std::vector<storage::ReadResult>;
    auto done = [self = Shared()](absl::StatusOr<Reads> reads) {
      self->CheckAgainstLook(reads);
      if (!reads.ok()) return self->End(reads.status());
      // As an event of its own, so that the checkers have heard of what the read has fetched.
      self->host_.Later(absl::ZeroDuration(), [self, reads = *reads] { self->EndRead(reads); });
    };
    const std::vector<std::string>& keys = request_.reads;
    if (request_.level == gossip::Level::kOne) LookAt(keys);
    if (keys.size() > 1) {
      ServeMultiGet(consistency_, {keys.begin(), keys.end()}, std::move(done));
    } else {
      ServeGet(consistency_, keys[0], [done](absl::StatusOr<storage::ReadResult> read) {
        read.ok() ? done(Reads{*std::move(read)}) : done(read.status());
      });
    }
  }

  // Shows the checkers what the node has now.
  void LookAt(const std::vector<std::string>& keys) {
    for (const std::string& key : keys) {
      const absl::StatusOr<storage::ReadResult> result = host_.replica().Get(key, host_.Now());
      if (result.ok()) {
        world_.Tell(&Checker::OnRead, host_.index(), key, *result);
        looked_at_[key] = result->version;
      } else if (!MayRefuse(host_.replica(), {&key, 1}, result.status())) {
        world_.failures.Report("P2 integrity", absl::StrCat("node ", host_.index(), " cannot read ",
                                                            key, ": ", result.status().ToString()));
      }
    }
  }

  // What the service has read later is no older, and no more damaged.
  void CheckAgainstLook(const absl::StatusOr<std::vector<storage::ReadResult>>& reads) {
    const std::string node = absl::StrCat("node ", host_.index());
    if (!reads.ok()) {
      if (looked_at_.empty() || !absl::IsDataLoss(reads.status())) return;
      if (MayRefuse(host_.replica(), request_.reads, reads.status())) return;
      return world_.failures.Report(
          "P2 integrity", absl::StrCat(node, " cannot serve a read: ", reads.status().ToString()));
    }
    for (size_t index = 0; index < reads->size(); ++index) {
      const std::string& key = request_.reads[index];
      const base::Version& before = looked_at_[key];
      if ((*reads)[index].version >= before || before.hlc <= host_.replica().engine().floor().hlc)
        continue;
      world_.failures.Report("P3 order", absl::StrCat(node, " serves an older ", key,
                                                      " than it had when the call came"));
    }
  }

  void EndRead(const std::vector<storage::ReadResult>& results) {
    for (size_t index = 0; index < results.size(); ++index) {
      const std::string& key = request_.reads[index];
      host_.Record("read", results[index].version.hlc, results[index].found ? 1 : 0, key);
      world_.Tell(&Checker::OnReadReleased, host_.index(), key, results[index]);
      versions_.emplace_back(key, results[index].version);
    }
    End(absl::OkStatus());
  }

  void NoteAsked(const std::string& key) {
    if (request_.level == gossip::Level::kOne) return;
    asked_.push_back({.id = ++world_.last_call_id,
                      .key = key,
                      .level = request_.level,
                      .is_read = !request_.reads.empty()});
    world_.Tell(&Checker::OnLevelAsked, asked_.back());
  }

  void End(const absl::Status& status) {
    OutliveThisAction();
    host_.Record("answer", request_.writes.empty() ? 0 : request_.writes[0].id,
                 static_cast<uint64_t>(request_.level), status.message());
    if (!status.ok()) return reply_({.status = status});
    AcknowledgeAll();
    for (size_t index = 0; index < asked_.size(); ++index) {
      world_.Tell(&Checker::OnLevelReached, asked_[index], versions_.at(index).second);
    }
    const std::string token = consistency_.TokenText();
    // After a crash a node cannot name all that it holds, and promises nothing of a range.
    SLIP_CHECK(!token.empty() || !request_.deleted_prefix.empty());
    if (token.empty()) versions_.clear();
    const gossip::Token parsed = gossip::ParseToken(token).value();
    // It names an orphan together with its holder.
    const gossip::Token named = node::ResolveHolders(host_.replica(), parsed).writes;
    for (const auto& [key, version] : versions_) {
      if (host_.replica().store().ledger().Implies(named, {version})) continue;
      world_.failures.Report("session", absl::StrCat("node ", host_.index(), " tells of ", key,
                                                     ", and its token does not"));
    }
    reply_({.versions = std::move(versions_), .token = parsed});
  }

  const ClientRequest request_;
  const std::function<void(const ClientReply&)> reply_;
  const node::Grants grants_;
  const absl::Time deadline_ = host_.Now() + request_.timeout;
  node::Consistency consistency_{&service(), this};
  absl::optional<node::GroupRun> group_;
  node::TransactionRun transaction_{&consistency_};
  std::vector<Step> steps_ = {{.kind = Step::Kind::kBegin}};
  absl::optional<node::RangeDelete> deletion_;

  std::map<std::string, base::Version> looked_at_;
  std::vector<LevelCall> asked_;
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
