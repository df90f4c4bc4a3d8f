#include "tests/sim/plain/calls.h"

#include <algorithm>
#include <array>
#include <utility>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "absl/strings/numbers.h"
#include "absl/types/optional.h"
#include "base/check.h"
#include "base/key_id.h"
#include "base/status_macros.h"
#include "node/calls/access_log.h"
#include "node/redis/conversation.h"
#include "node/redis/format/key_rules.h"
#include "node/service/caught_up.h"
#include "node/service/consistency.h"
#include "node/service/group_run.h"
#include "node/service/key_calls.h"
#include "node/service/range_cursors.h"
#include "node/service/ranges/range_delete.h"
#include "node/service/ranges/range_reads.h"
#include "node/service/ranges/watch_run.h"
#include "node/service/transaction_run.h"
#include "node/threads/call_gate.h"
#include "storage/key_list.h"
#include "tests/sim/call_host.h"
#include "tests/sim/machines/redis_client.h"

namespace slipstream::sim::plain {
namespace {

// So few, that a range takes several steps.
constexpr size_t kVisitedPerStep = 48;

// A host that notices its pauses, as the server's does. Not thread-safe.
class WakingHost : public CallHost {
 public:
  using CallHost::CallHost;

  absl::Duration TimeAwake() override { return host_.TimeAwake(); }
  void RunWhenAwake(node::Then then) override {
    if (!IsWaking()) return then(absl::OkStatus());
    host_.Later(kWakingTime - TimeAwake(), ActionOf(std::move(then)));
  }
};

// Is the protocol, the client and the host of one call. Not thread-safe.
class PlainCall final : public WakingHost, public node::Client {
 public:
  PlainCall(NodeHost* host, World* world, Request request, absl::Time deadline, OnAnswer on_answer)
      : WakingHost(host, world),
        request_(std::move(request)),
        deadline_(deadline + host->clock().offset()),
        on_answer_(std::move(on_answer)) {}

  void Start() {
    switch (request_.call) {
      case Call::kPut:
        return ServeWrite(Writing(), Operations()[0], Ending<node::Versions>());
      case Call::kBatch:
        return ServeBatch(Writing(), Operations(), Ending<node::Versions>());
      case Call::kPipelinedPut:
      case Call::kPipelinedGet:
        return RunGroup();
      case Call::kTransactionPut:
      case Call::kTransactionGet:
        return BeginTransaction();
      case Call::kGet:
      case Call::kMultiGet:
        return Get();
      case Call::kIfAbsent:
        return Compare();
      case Call::kIncrement:
        return Increment();
      case Call::kList:
        return List();
      case Call::kScan:
        return Scan();
      case Call::kCount:
        return Count();
      case Call::kWatch:
        return Watch();
      case Call::kDeletePrefix:
        return DeletePrefix();
      case Call::kRedis:
        break;
    }
    SLIP_CHECK(false);
  }

  // node::Client.
  const node::Grants& grants() const override { return grants_; }
  absl::Time deadline() const override { return deadline_; }
  bool is_gone() const override { return host_.Now() >= deadline_; }
  absl::Status Hold(size_t) override { return absl::OkStatus(); }

 private:
  using Step = node::TransactionRun::Step;
  using MakePage = std::function<absl::StatusOr<node::CallStep>()>;

  std::shared_ptr<PlainCall> Shared() {
    return std::static_pointer_cast<PlainCall>(shared_from_this());
  }
  const std::string& key() const { return request_.keys[0]; }

  node::Consistency& Writing() {
    consistency_.SetLevel(absl::nullopt, node::Consistency::Use::kWrite);
    return consistency_;
  }

  std::vector<node::Operation> Operations() const {
    using Kind = node::Operation::Kind;
    const bool reads =
        request_.call == Call::kPipelinedGet || request_.call == Call::kTransactionGet;
    const Kind kind = reads ? Kind::kGet : request_.value.empty() ? Kind::kDelete : Kind::kPut;
    std::vector<node::Operation> operations;
    for (const std::string& key : request_.keys)
      operations.push_back({.kind = kind, .key = key, .value = request_.value});
    return operations;
  }

  void NoteRead(absl::string_view key, const storage::ReadResult& read) {
    if (read.found) answer_.found[std::string(key)] = read.value;
  }

  void Get() {
    using Reads = std::vector<storage::ReadResult>;
    auto done = [self = Shared()](const absl::StatusOr<Reads>& reads) {
      for (size_t index = 0; reads.ok() && index < self->request_.keys.size(); ++index)
        self->NoteRead(self->request_.keys[index], reads->at(index));
      self->End(reads.status());
    };
    if (request_.call == Call::kMultiGet)
      return ServeMultiGet(consistency_, {request_.keys.begin(), request_.keys.end()}, done);
    ServeGet(consistency_, key(), [done](absl::StatusOr<storage::ReadResult> read) {
      read.ok() ? done(Reads{*std::move(read)}) : done(read.status());
    });
  }

  void Compare() {
    ServeTransact(Writing(), {{.key = key()}}, {},
                  [self = Shared()](const absl::StatusOr<node::Versions>& versions) {
                    if (!absl::IsAborted(versions.status())) return self->End(versions.status());
                    self->answer_.number = 1;
                    self->End(absl::OkStatus());
                  });
  }

  void Increment() {
    ServeCommand(Writing(), {.kind = node::Command::Kind::kIncrement, .key = key(), .by = 1},
                 [self = Shared()](const absl::StatusOr<node::CommandResult>& result) {
                   if (result.ok())
                     SLIP_CHECK(absl::SimpleAtoi(result->value, &self->answer_.number));
                   self->End(result.status());
                 });
  }

  void RunGroup() {
    auto answer = [self = Shared()](const absl::Status& ran) {
      if (!ran.ok()) return self->End(ran);
      const std::vector<node::OperationResult> results = self->group_->TakeResults();
      for (size_t index = 0; index < results.size(); ++index) {
        const node::OperationResult& result = results[index];
        if (result.is_absent) continue;
        if (!result.status.ok()) return self->End(result.status);
        self->answer_.found[self->request_.keys[index]] = result.value;
      }
      self->group_->WhenReached([self](const absl::Status& reached) { self->End(reached); });
    };
    group_.emplace(&Writing(), Operations());
    group_->RunAtOnce() ? answer(absl::OkStatus()) : group_->RunRest(std::move(answer));
  }

  void BeginTransaction() {
    steps_.push_back({.kind = Step::Kind::kBegin});
    for (const node::Operation& operation : Operations())
      steps_.push_back({.operation = operation});
    // A commit would only add conflicts with the writers of the keys that were read.
    const bool writes = request_.call == Call::kTransactionPut;
    steps_.push_back({.kind = writes ? Step::Kind::kCommit : Step::Kind::kRollback});
    TakeStep(0);
  }

  void TakeStep(size_t index) {
    if (steps_[index].kind == Step::Kind::kCommit) Writing();
    transaction_.Take(steps_[index], [self = Shared(), index](node::TransactionRun::Outcome taken) {
      if (!taken.status.ok()) return self->End(taken.status);
      self->NoteRead(self->steps_[index].operation.key, taken.read);
      self->consistency_.WhenReached(
          taken.lsn, [self, index, is_over = taken.is_over](const absl::Status& reached) {
            if (!reached.ok() || is_over) return self->End(reached);
            self->host_.Soon([self, index] { self->TakeStep(index + 1); });
          });
    });
  }

  void List() {
    list_.emplace(node::ListRun::Open(&consistency_, {.range = {.prefix = key()}}).value());
    WhenCaughtUp(consistency_, Paging([this]() -> absl::StatusOr<node::CallStep> {
                   SLIP_ASSIGN_OR_RETURN(node::ListRun::Page page, list_->Next(kVisitedPerStep));
                   for (node::ListItem& item : page.items)
                     answer_.found[item.key] = std::move(item.value);
                   return page.step;
                 }));
  }

  void Scan() {
    scan_.emplace(&service(), storage::RangeOfPrefix(key()));
    WhenCaughtUp(consistency_, Paging([this]() -> absl::StatusOr<node::CallStep> {
                   SLIP_ASSIGN_OR_RETURN(absl::optional<node::ScanPage> page,
                                         scan_->Next({.key_prefix = key(),
                                                      .after = scanned_,
                                                      .visited_max = kVisitedPerStep}));
                   if (!page.has_value()) return node::CallStep();
                   for (node::ScanItem& item : page->items)
                     answer_.found[item.record.key] = std::move(item.record.value);
                   scanned_ = page->last_key_id;
                   return node::CallStep{.lsn = page->lsn, .is_last = !scanned_.has_value()};
                 }));
  }

  void Count() {
    count_.emplace(node::CountRun::Open(&consistency_, {.prefix = key()}).value());
    WhenCaughtUp(consistency_, Paging([this] {
                   const absl::StatusOr<node::CallStep> step = count_->Next(kVisitedPerStep);
                   answer_.number = count_->count();
                   return step;
                 }));
  }

  void DeletePrefix() {
    deletion_.emplace(node::RangeDelete::Open(&Writing(), {.prefix = key()}).value());
    deletion_->WhenReady(Paging([this] { return deletion_->Next(kVisitedPerStep); }));
  }

  // Returns what makes all pages of a range, unless it is told of an error.
  node::Then Paging(MakePage make_page) {
    return [self = Shared(), make_page](const absl::Status& ready) {
      if (!ready.ok()) return self->End(ready);
      self->host_.Soon([self, make_page] {
        const absl::StatusOr<node::CallStep> step = make_page();
        if (!step.ok()) return self->End(step.status());
        auto end = [self](const absl::Status& reached) { self->End(reached); };
        self->consistency_.WhenAllReadReached(step->lsn,
                                              step->is_last ? end : self->Paging(make_page));
      });
    };
  }

  void Watch() {
    const absl::StatusOr<node::WatchPlan> plan = PlanWatch(
        host_.replica(), {.range = {.prefix = key()}, .gives_present = true}, grants_, Now());
    if (!plan.ok()) return End(plan.status());
    consistency_.WhenMet([self = Shared(), plan = *plan](const absl::Status& met) {
      if (!met.ok()) return self->End(met);
      self->watch_id_ = ++self->world_.last_call_id;
      self->host_.watchers().try_emplace(self->watch_id_, &self->host_.replica(), plan,
                                         [self] { self->WakeWatch(); });
      self->WakeWatch();
      self->WakeWatchAt(self->deadline_ - kCallTimeout);
      self->WakeWatchAt(self->deadline_);
    });
  }

  void WakeWatchAt(absl::Time time) {
    host_.Later(time - Now(), [self = Shared()] { self->WakeWatch(); });
  }

  void WakeWatch() {
    is_woken_ = std::exchange(has_turn_, true);
    if (!is_woken_) host_.Soon([self = Shared()] { self->TakeWatchTurn(); });
  }

  void TakeWatchTurn() {
    const absl::Time now = Now();
    const absl::StatusOr<node::WatchPage> page =
        is_gone() ? absl::DeadlineExceededError("the watch is not current")
                  : host_.watchers().at(watch_id_).Next(consistency_.Read());
    if (!page.ok()) return EndWatch(page.status());
    host_.WhenDurable(page->lsn, [self = Shared(), page = *page, now] {
      if (page.starts_over) self->answer_.found.clear();
      for (const auto& record : page.records) {
        self->answer_.found[record->key] = record->value;
        if (storage::IsHidden(*record, now)) self->answer_.found.erase(record->key);
      }
      if (page.is_current && now >= self->deadline_ - kCallTimeout)
        return self->EndWatch(absl::OkStatus());
      self->has_turn_ = false;
      if (self->is_woken_) return self->WakeWatch();
      // One timer at a time, as node/rpc/watch_stream.cc has.
      if (self->timer_ > now && self->timer_ <= page.next_turn) return;
      self->timer_ = page.next_turn;
      if (page.next_turn != absl::InfiniteFuture()) self->WakeWatchAt(page.next_turn);
    });
  }

  // It keeps the turn, so that nothing wakes it again.
  void EndWatch(const absl::Status& status) {
    host_.watchers().erase(watch_id_);
    End(status);
  }

  void End(const absl::Status& status) {
    OutliveThisAction();
    answer_.status = status;
    on_answer_(std::move(answer_));
  }

  template <typename Result>
  node::Done<Result> Ending() {
    return [self = Shared()](const absl::StatusOr<Result>& result) { self->End(result.status()); };
  }

  const Request request_;
  const absl::Time deadline_;  // By the node's clock.
  const OnAnswer on_answer_;
  const node::Grants grants_;
  node::Consistency consistency_{&service(), this};
  Answer answer_;

  absl::optional<node::GroupRun> group_;
  node::TransactionRun transaction_{&consistency_};
  std::vector<Step> steps_;
  absl::optional<node::ListRun> list_;
  absl::optional<node::ScanCursor> scan_;
  absl::optional<base::KeyId> scanned_;
  absl::optional<node::CountRun> count_;
  absl::optional<node::RangeDelete> deletion_;

  Endpoint watch_id_ = 0;  // Among the host's watchers.
  absl::Time timer_ = absl::InfiniteFuture();
  bool has_turn_ = false;
  bool is_woken_ = false;  // During the turn.
};

// A Redis port with one connection, for one command. Not thread-safe.
class RedisCall final : public WakingHost {
 public:
  RedisCall(NodeHost* host, World* world, absl::Time deadline, OnAnswer on_answer)
      : WakingHost(host, world),
        on_answer_(std::move(on_answer)),
        parts_{.shared = {.service = &service(), .rules = &rules_, .users = [] { return nullptr; }},
               .gate = &gate_,
               .access_log = &access_log_,
               .run_on_write_thread = [this](node::Then then) { RunOnReader(std::move(then)); }},
        conversation_(
            &parts_, &post_, {}, /*identify=*/nullptr,
            /*has_hung_up=*/[world, deadline] { return world->scheduler.now() >= deadline; },
            /*on_turn_end=*/[this] { End(); }) {}

  void Start(const std::vector<std::string>& words) {
    conversation_.Append(EncodeRedisRequest(words));
    conversation_.RunTurn();
    if (!conversation_.is_busy()) End();
  }

 private:
  void End() {
    OutliveThisAction();
    if (conversation_.replies().empty())
      return on_answer_({.status = absl::UnavailableError("the connection is closed")});
    const absl::StatusOr<std::string> reply = ReadRedisReply(conversation_.replies());
    Answer answer{.status = reply.status()};
    if (reply.ok() && !reply->empty() && *reply != "OK")
      SLIP_CHECK(absl::SimpleAtoi(*reply, &answer.number));
    on_answer_(std::move(answer));
  }

  void Post(absl::AnyInvocable<void()> task) {
    host_.Soon(ActionOf([task = std::move(task)](const absl::Status&) mutable { task(); }));
  }

  const OnAnswer on_answer_;
  const node::redis::KeyRules rules_ =
      node::redis::KeyRules::Parse({.keys = "redis/0/sess:*=session,*=local"}).value();
  node::CallGate gate_{node::CallLimits()};
  node::AccessLog access_log_;
  const node::redis::PostToLoop post_ = [this](auto task) { Post(std::move(task)); };
  node::redis::PortParts parts_;
  node::redis::Conversation conversation_;
};

}  // namespace

absl::string_view NameOf(Call call) {
  static constexpr std::array kNames = {
      "put",       "batch",     "pipelined put", "transaction put",
      "get",       "multiget",  "pipelined get", "transaction get",
      "if absent", "increment", "list",          "scan",
      "count",     "watch",     "delete prefix", "redis"};
  static_assert(kNames.size() == static_cast<size_t>(Call::kRedis) + 1);
  return kNames[static_cast<size_t>(call)];
}

void ServeCall(NodeHost& host, World& world, Request request, absl::Time deadline,
               OnAnswer on_answer) {
  std::make_shared<PlainCall>(&host, &world, std::move(request), deadline, std::move(on_answer))
      ->Start();
}

std::shared_ptr<void> ServeRedis(NodeHost& host, World& world,
                                 const std::vector<std::string>& words, absl::Time deadline,
                                 OnAnswer on_answer) {
  const auto call = std::make_shared<RedisCall>(&host, &world, deadline, std::move(on_answer));
  call->Start(words);
  return call;
}

}  // namespace slipstream::sim::plain
