#include "node/mirror/local_side.h"

#include "absl/status/statusor.h"
#include "base/status_macros.h"
#include "node/service/caught_up.h"
#include "node/service/key_calls.h"

namespace slipstream::node {
namespace {

constexpr size_t kLocalStepEntries = 2000;

// One call of the service, with `Work`: what its arguments refer to. Shared by its steps.
template <typename Work>
class LocalCall final : public Client {
 public:
  LocalCall(std::shared_ptr<const Service> service, std::shared_ptr<std::atomic<bool>> is_gone,
            gossip::Level level, Work given)
      : consistency(service.get(), this),
        work(std::move(given)),
        service_(std::move(service)),
        is_gone_(std::move(is_gone)) {
    consistency.SetLevel(level, Consistency::Use::kRead);
  }

  const Grants& grants() const override { return grants_; }
  absl::Time deadline() const override { return absl::InfiniteFuture(); }
  bool is_gone() const override { return *is_gone_; }
  absl::Status Hold(size_t) override { return absl::OkStatus(); }

  Consistency consistency;
  Work work;

 private:
  const std::shared_ptr<const Service> service_;
  const std::shared_ptr<std::atomic<bool>> is_gone_;
  const Grants grants_;
};

// Runs `step` on readers until it returns a result or an error, which goes to `reply`.
template <typename Call, typename Step, typename Reply>
void TakeLocalSteps(std::shared_ptr<Call> call, Step step, Reply reply) {
  call->consistency.service().host->RunOnReader([=](const absl::Status& status) {
    if (!status.ok()) return reply(status);
    if (call->is_gone()) return reply(absl::CancelledError("the mirror is gone"));
    auto outcome = step(*call);
    if (!outcome.ok()) return reply(outcome.status());
    outcome->has_value() ? reply(**std::move(outcome)) : TakeLocalSteps(call, step, reply);
  });
}

MaybeContent ContentOf(storage::ReadResult read) {
  if (!read.found) return absl::nullopt;
  return KeyContent{.value = std::move(read.value), .expires_at_ms = read.expires_at_ms};
}

}  // namespace

LocalSide::~LocalSide() {
  *is_gone_ = true;
  EndWatch();
}

void LocalSide::Watch(const storage::ListRange& range, Reply<News> reply) {
  EndWatch();
  watch_.emplace(executor_);
  feed_id_ = service_->replica->store().feed().Subscribe(range, [this, reply] {
    watch_->After(absl::ZeroDuration(), [this, reply] { TellNews(reply); });
  });
  reply(News{.is_first = true});
}

void LocalSide::TellNews(const Reply<News>& reply) {
  const absl::optional<Feed::Records> records = service_->replica->store().feed().Take(feed_id_);
  News news{.fell_behind = !records.has_value()};
  if (news.fell_behind) {
    EndWatch();
  } else {
    for (const auto& record : *records) news.changes.push_back({record->key, record->version});
  }
  reply(std::move(news));
}

void LocalSide::EndWatch() {
  if (watch_.has_value()) service_->replica->store().feed().Unsubscribe(feed_id_);
  watch_.reset();
}

void LocalSide::Digest(std::vector<storage::ListRange> ranges, gossip::Level level,
                       Reply<RangeDigests> reply) {
  using Call = LocalCall<absl::optional<DigestRun>>;
  const auto call = std::make_shared<Call>(service_, is_gone_, level, absl::nullopt);
  absl::StatusOr<DigestRun> run = DigestRun::Open(&call->consistency, std::move(ranges));
  if (!run.ok()) return reply(run.status());
  call->work.emplace(*std::move(run));
  const auto step = [](Call& own) -> absl::StatusOr<absl::optional<RangeDigests>> {
    SLIP_ASSIGN_OR_RETURN(const CallStep taken, own.work->Next(kLocalStepEntries));
    return taken.is_last ? absl::make_optional(own.work->Result()) : absl::nullopt;
  };
  WhenCaughtUp(call->consistency, [=](const absl::Status& status) {
    status.ok() ? TakeLocalSteps(call, step, reply) : reply(status);
  });
}

uint64_t LocalSide::damage_stamp() const {
  return service_->replica->store().quarantine().last()->stamp;
}

void LocalSide::List(const storage::ListRange& range, size_t count_max, Reply<Page> reply) {
  struct Listed {
    ReplicaList list;
    Page page = {};
  };
  using Call = LocalCall<Listed>;
  const auto step = [count_max](Call& own) -> absl::StatusOr<absl::optional<Page>> {
    Page& page = own.work.page;
    const ListBounds bounds{.items_max = count_max - page.keys.size(),
                            .visited_max = kLocalStepEntries};
    SLIP_ASSIGN_OR_RETURN(ListPage part,
                          own.work.list.Next(bounds, own.consistency.service().host->Now()));
    for (ListItem& item : part.items) page.keys.push_back({std::move(item.key), item.version});
    page.is_last = part.is_last;
    return page.is_last || page.keys.size() == count_max ? absl::make_optional(std::move(page))
                                                         : absl::nullopt;
  };
  Listed listed{service_->replica->List({.range = range, .detail = ListDetail::kVersions})};
  TakeLocalSteps(std::make_shared<Call>(service_, is_gone_, gossip::Level::kOne, std::move(listed)),
                 step, reply);
}

void LocalSide::Read(std::vector<std::string> keys, gossip::Level level,
                     Reply<std::vector<MaybeContent>> reply) {
  const auto call = std::make_shared<LocalCall<std::vector<std::string>>>(service_, is_gone_, level,
                                                                          std::move(keys));
  if (level == gossip::Level::kSerial) {
    return ServeGet(
        call->consistency, call->work[0], [call, reply](absl::StatusOr<storage::ReadResult> read) {
          read.ok() ? reply(std::vector{ContentOf(*std::move(read))}) : reply(read.status());
        });
  }
  const auto answer = [call, reply](absl::StatusOr<std::vector<storage::ReadResult>> reads) {
    if (!reads.ok()) return reply(reads.status());
    std::vector<MaybeContent> contents;
    for (storage::ReadResult& read : *reads) contents.push_back(ContentOf(std::move(read)));
    reply(std::move(contents));
  };
  ServeMultiGet(call->consistency, {call->work.begin(), call->work.end()}, answer);
}

void LocalSide::Write(Batch batch, Reply<Written> reply) {
  const gossip::Level level = batch.level;
  const auto call = std::make_shared<LocalCall<Batch>>(service_, is_gone_, level, std::move(batch));
  if (const absl::Status read = call->consistency.SetToken(call->work.token); !read.ok())
    return reply(read);
  using Is = storage::Precondition::Kind;
  std::vector<storage::Precondition> preconditions;
  for (const auto& [key, content] : call->work.conditions) {
    preconditions.push_back(
        content.has_value()
            ? storage::Precondition{.kind = Is::kValue, .key = key, .value = content->value}
            : storage::Precondition{.kind = Is::kAbsent, .key = key});
  }
  std::vector<Operation> operations;
  for (const auto& [key, content] : call->work.writes) {
    operations.push_back(content.has_value()
                             ? Operation{.key = key,
                                         .value = content->value,
                                         .expires_at_ms = content->expires_at_ms}
                             : Operation{.kind = Operation::Kind::kDelete, .key = key});
  }
  const auto answer = [call, reply](const absl::StatusOr<Versions>& versions) {
    if (!versions.ok()) return reply(versions.status());
    reply(Written{.versions = {versions->begin(), versions->end()},
                  .token = call->consistency.TokenText()});
  };
  ServeTransact(call->consistency, std::move(preconditions), std::move(operations), answer);
}

}  // namespace slipstream::node
