#include "node/mirror/local_side.h"

#include <algorithm>

#include "absl/status/statusor.h"
#include "base/status_macros.h"
#include "node/service/caught_up.h"
#include "node/service/key_calls.h"
#include "node/service/range_cursors.h"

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
  return KeyContent{
      .value = std::move(read.value), .expires_at_ms = read.expires_at_ms, .hlc = read.version.hlc};
}

// It may wait for the disk.
absl::StatusOr<KeyRecord> DamagedRecordOf(absl::string_view key, const ReadView& view) {
  using State = KeyRecord::State;
  SLIP_ASSIGN_OR_RETURN(const absl::optional<storage::Entry> entry, view.GetDamaged(key));
  if (!entry.has_value()) return KeyRecord{.state = State::kDamaged};
  if (entry->tombstone) return KeyRecord{.state = State::kDeleted, .hlc = entry->version.hlc};
  return KeyRecord{
      State::kDamaged, {"", entry->expires_at_ms}, entry->version.hlc, entry->value_digest};
}

// `read` is of a client, to whom all that has expired is absent. It may wait for the disk.
absl::StatusOr<KeyRecord> RecordOf(storage::ReadResult read, absl::string_view key,
                                   const ReadView& view) {
  using State = KeyRecord::State;
  if (!read.found && read.version.hlc != 0) {
    absl::StatusOr<storage::ReadResult> timeless = view.GetExpired(key);
    if (absl::IsDataLoss(timeless.status())) return DamagedRecordOf(key, view);
    SLIP_ASSIGN_OR_RETURN(read, std::move(timeless));
  }
  const State state = read.found                ? State::kStored
                      : read.expires_at_ms != 0 ? State::kDropped
                      : read.version.hlc != 0   ? State::kDeleted
                                                : State::kUnknown;
  return KeyRecord{state, {std::move(read.value), read.expires_at_ms}, read.version.hlc};
}

// Returns an HLC up to which the feed has been handed all writes of all members.
base::Hlc PublishedHlc(Replica& replica) {
  const base::Hlc stable = replica.store().ledger().stable();
  const gossip::Token published = replica.store().Published();
  if (replica.has_peers()) return stable;
  base::Hlc last = 0;
  for (const base::Version& mark : published) last = std::max(last, mark.hlc);
  return last;
}

bool IsPressed(ReplicaStore& store) {
  return store.disk().troubles().is_disk_nearly_full ||
         store.disk().state() == gossip::DiskState::kFull;
}

}  // namespace

LocalSide::~LocalSide() {
  *is_gone_ = true;
  EndWatch();
}

void LocalSide::Watch(const storage::ListRange& range, Reply<News> reply) {
  EndWatch();
  watch_.emplace(executor_);
  tell_ = reply;
  feed_id_ = service_->replica->store().feed().Subscribe(
      range, [this] { watch_->After(absl::ZeroDuration(), [this] { FlushWatch(); }); });
  reply(News{.is_first = true});
}

void LocalSide::FlushWatch() {
  if (!watch_.has_value()) return;
  News news{.moment = PublishedHlc(*service_->replica)};
  const absl::optional<Feed::Records> records = service_->replica->store().feed().Take(feed_id_);
  if (records.has_value()) {
    for (const auto& record : *records) news.changes.push_back({record->key, record->version});
  } else {
    news = {.fell_behind = true};
    EndWatch();
  }
  const Reply<News> tell = tell_;  // It may begin another watch.
  tell(std::move(news));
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

void LocalSide::List(const storage::ListRange& range, size_t count_max, Reply<Page> reply) {
  struct Listed {
    ListCursor list;
    Page page = {};
  };
  using Call = LocalCall<Listed>;
  const auto step = [count_max](Call& own) -> absl::StatusOr<absl::optional<Page>> {
    Page& page = own.work.page;
    const ListBounds bounds{.items_max = count_max - page.keys.size(),
                            .visited_max = kLocalStepEntries};
    SLIP_ASSIGN_OR_RETURN(ListPage part, own.work.list.Next(bounds));
    page.has_missed_damage = own.work.list.shortfall() == Shortfall::kDamage;
    if (!page.has_missed_damage) SLIP_RETURN_IF_ERROR(RefusalOf(own.work.list.shortfall()));
    for (ListItem& item : part.items) page.keys.push_back(std::move(item.key));
    page.is_last = part.is_last;
    return page.is_last || page.keys.size() == count_max ? absl::make_optional(std::move(page))
                                                         : absl::nullopt;
  };
  Listed listed{{service_.get(), {.range = range, .detail = ListDetail::kKeys}, Behind::kAllowed}};
  TakeLocalSteps(std::make_shared<Call>(service_, is_gone_, gossip::Level::kOne, std::move(listed)),
                 step, reply);
}

void LocalSide::Read(std::vector<std::string> keys, gossip::Level level,
                     Reply<std::vector<MaybeContent>> reply) {
  const auto call = std::make_shared<LocalCall<std::vector<std::string>>>(service_, is_gone_, level,
                                                                          std::move(keys));
  call->consistency.set_allows_behind(behind_ == Behind::kAllowed);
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
  call->consistency.set_allows_behind(behind_ == Behind::kAllowed);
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
  for (const std::string& key : call->work.lacking_keys)
    preconditions.push_back({.kind = Is::kLacking, .key = key});
  std::vector<Operation> operations;
  for (const auto& [key, content] : call->work.writes) {
    operations.push_back(content.has_value()
                             ? Operation{.key = key,
                                         .value = content->value,
                                         .expires_at_ms = content->expires_at_ms,
                                         .is_urgent = call->work.is_urgent}
                             : Operation{.kind = Operation::Kind::kDelete, .key = key});
  }
  const auto answer = [call, reply](const absl::StatusOr<Versions>& versions) {
    if (!versions.ok()) return reply(versions.status());
    reply(Written{.versions = {versions->begin(), versions->end()},
                  .token = call->consistency.TokenText()});
  };
  ServeTransact(call->consistency, std::move(preconditions), std::move(operations), answer);
}

void LocalSide::ReadRecords(std::vector<std::string> keys, Reply<std::vector<KeyRecord>> reply) {
  using Records = std::vector<KeyRecord>;
  struct Reading {
    std::vector<std::string> keys;
    std::vector<storage::ReadResult> reads = {};
  };
  using Call = LocalCall<Reading>;
  const auto step = [](Call& own) -> absl::StatusOr<absl::optional<Records>> {
    const ReadView view = own.consistency.Read();
    Records records;
    size_t bytes = 0;
    for (storage::ReadResult& read : own.work.reads) {
      if (bytes > kAnswerBytesMax) break;
      SLIP_ASSIGN_OR_RETURN(KeyRecord record,
                            RecordOf(std::move(read), own.work.keys[records.size()], view));
      bytes += records.emplace_back(std::move(record)).content.value.size();
    }
    return records;
  };
  const auto step_at_damage = [](Call& own) -> absl::StatusOr<absl::optional<Records>> {
    SLIP_ASSIGN_OR_RETURN(KeyRecord record,
                          DamagedRecordOf(own.work.keys[0], own.consistency.Read()));
    return Records{std::move(record)};
  };
  const auto call =
      std::make_shared<Call>(service_, is_gone_, gossip::Level::kQuorum, Reading{std::move(keys)});
  call->consistency.set_allows_behind(behind_ == Behind::kAllowed);
  const auto go_on = [=](absl::StatusOr<std::vector<storage::ReadResult>> reads) {
    if (absl::IsDataLoss(reads.status()) && call->work.keys.size() == 1)
      return TakeLocalSteps(call, step_at_damage, reply);
    if (!reads.ok()) return reply(reads.status());
    call->work.reads = *std::move(reads);
    TakeLocalSteps(call, step, reply);
  };
  ServeMultiGet(call->consistency, {call->work.keys.begin(), call->work.keys.end()}, go_on);
}

void LocalSide::ListWrites(const storage::ListRange& range, base::Hlc after, Reply<Writes> reply) {
  using Call = LocalCall<ListCursor>;
  const auto step = [after, end = range.end](Call& own) -> absl::StatusOr<absl::optional<Writes>> {
    SLIP_ASSIGN_OR_RETURN(ListPage page, own.work.Next({.visited_max = kLocalStepEntries},
                                                       ListCursor::Expired::kShown));
    if (!page.is_last && page.last_key.empty()) return absl::nullopt;
    Writes found;
    std::vector<absl::string_view> keys;
    for (const ListItem& item : page.items) {
      if (item.version.hlc > after) keys.push_back(item.key);
    }
    SLIP_ASSIGN_OR_RETURN(const auto entries, own.consistency.service().Read().GetEntries(keys));
    for (size_t index = 0; index < keys.size(); ++index) {
      const absl::optional<storage::Entry>& entry = entries[index];
      if (!entry.has_value() || entry->tombstone) continue;
      found.writes.push_back({std::string(keys[index]), entry->version.hlc, entry->expires_at_ms});
      if (!entry->value_dropped) found.writes.back().digest = entry->value_digest;
    }
    if (!page.is_last) found.rest = {page.last_key + '\0', end};
    return found;
  };
  // The watch tells of what arrives later, and DamagedKeys of what cannot be read.
  ListCursor list(service_.get(), {.range = range, .detail = ListDetail::kVersions},
                  Behind::kAllowed);
  TakeLocalSteps(std::make_shared<Call>(service_, is_gone_, gossip::Level::kOne, std::move(list)),
                 step, reply);
}

void LocalSide::SetHold(const storage::ListRange& range, const Hold& hold) {
  ReplicaStore& store = service_->replica->store();
  store.floors().Hold(range.first, hold.tombstones_after);
  store.SpareExpired(range, IsPressed(store) && !hold.is_firm ? ~base::Hlc{0} : hold.values_after);
}

void LocalSide::LimitExpiry(absl::Time passed) {
  ReplicaStore& store = service_->replica->store();
  store.floors().LimitExpiry(IsPressed(store) ? service_->host->Now() : passed);
}

EdgeSide::Facts LocalSide::facts() const {
  ReplicaStore& store = service_->replica->store();
  return {.node_id = store.node_id(),
          .damage_stamp = service_->Read().quarantined()->stamp,
          .floor = store.floor().hlc,
          .wants_floor = store.floors().wants_floor(),
          .lacks_records = store.lacks_records(),
          .has_unread_pages = store.loss().unread_page_count() != 0,
          .grace = service_->replica->options().expired_grace};
}

std::vector<std::string> LocalSide::DamagedKeys(const storage::ListRange& range) const {
  const std::shared_ptr<const Quarantine::List> damaged = service_->Read().quarantined();
  std::vector<std::string> keys;
  for (const storage::QuarantinedKey& each : damaged->keys) {
    if (range.Contains(each.key)) keys.push_back(each.key);
  }
  return keys;
}

}  // namespace slipstream::node
