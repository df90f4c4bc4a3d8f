#include "node/edge/hub_side.h"

#include <grpcpp/grpcpp.h>

#include <cstdint>
#include <utility>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"
#include "node/rpc/grpc_consistency.h"
#include "node/rpc/grpc_deadline.h"
#include "node/rpc/grpc_status.h"
#include "node/wire/wire_values.h"

namespace slipstream::node {
namespace {

using AsyncKv = class v1::KvService::Stub::async;
using AsyncAdmin = class v1::AdminService::Stub::async;

// The largest answer takes half of that at 32 kbit/s.
constexpr absl::Duration kHubCallTimeout = absl::Minutes(30);

absl::Status MisfitError() {
  return absl::InternalError("an answer of the hub does not fit its request");
}

v1::KeyRange KeyRangeOf(const storage::ListRange& range) {
  v1::KeyRange message;
  message.set_from(range.first);
  message.set_to(range.end.value_or(""));
  return message;
}

// A call with many responses. Destroys itself when gRPC is done with it.
template <typename Request, typename Response>
class HubStream final : public grpc::ClientReadReactor<Response> {
 public:
  struct Parts {
    std::shared_ptr<HubConnection> connection;
    std::shared_ptr<grpc::ClientContext> context;
    Request request;
    std::function<bool(Response&)> take;  // If it returns false, the call ends without `end`.
    std::function<void(const absl::Status&)> end;
  };

  template <typename Method>
  static void Start(Method method, Parts parts) {
    auto* const stream = new HubStream(std::move(parts));
    Parts& own = stream->parts_;
    (own.connection->kv().async()->*method)(own.context.get(), &own.request, stream);
    stream->StartRead(&stream->response_);
    stream->StartCall();
  }

  void OnReadDone(bool ok) override {
    if (!ok) return;
    parts_.connection->NoteAnswer(*parts_.context);
    goes_on_ = parts_.take(response_);
    response_ = {};
    goes_on_ ? this->StartRead(&response_) : parts_.context->TryCancel();
  }

  void OnDone(const grpc::Status& status) override {
    if (goes_on_) {
      parts_.end(status.ok()
                     ? absl::OkStatus()
                     : parts_.connection->NoteError(FromGrpcStatus(status, *parts_.context)));
    }
    delete this;
  }

 private:
  explicit HubStream(Parts parts) : parts_(std::move(parts)) {}

  Parts parts_;
  Response response_;
  bool goes_on_ = true;
};

}  // namespace

// The last token of the watch. Reads carry it: where one address stands for several nodes, they may
// come to another node than the watch, which must not be behind it. Thread-safe.
class HubSide::WatchToken {
 public:
  std::string Get() const {
    absl::MutexLock lock(&mutex_);
    return text_;
  }

  void Set(const std::string& text) {
    absl::MutexLock lock(&mutex_);
    text_ = text;
  }

 private:
  mutable absl::Mutex mutex_;
  std::string text_ ABSL_GUARDED_BY(mutex_);
};

HubSide::HubSide(std::shared_ptr<HubConnection> connection, absl::Duration heartbeat)
    : connection_(std::move(connection)),
      heartbeat_(heartbeat),
      token_(std::make_shared<WatchToken>()) {}

HubSide::~HubSide() {
  if (leaves_node_) connection_->Spend();
  for (const std::weak_ptr<grpc::ClientContext>& call : calls_) {
    if (const auto context = call.lock()) context->TryCancel();
  }
}

std::shared_ptr<grpc::ClientContext> HubSide::NewContext(absl::Duration timeout) {
  std::erase_if(calls_, [](const auto& call) { return call.expired(); });
  auto context = std::make_shared<grpc::ClientContext>();
  if (timeout != absl::InfiniteDuration()) context->set_deadline(DeadlineAfter(timeout));
  calls_.push_back(context);
  return context;
}

template <typename Stub, typename Request, typename Response, typename Take>
void HubSide::Call(Stub* stub,
                   void (Stub::*method)(grpc::ClientContext*, const Request*, Response*,
                                        std::function<void(grpc::Status)>),
                   Request request, Take take) {
  const auto context = NewContext(kHubCallTimeout);
  const auto messages =
      std::make_shared<std::pair<Request, Response>>(std::move(request), Response());
  const auto conclude = [connection = connection_, context, messages, take](grpc::Status status) {
    if (!status.ok()) return take(connection->NoteError(FromGrpcStatus(status, *context)));
    connection->NoteAnswer(*context);
    take(std::move(messages->second));
  };
  (stub->*method)(context.get(), &messages->first, &messages->second, conclude);
}

void HubSide::Watch(const storage::ListRange& range, Reply<News> reply) {
  leaves_node_ = true;
  v1::WatchRequest request;
  *request.mutable_range() = KeyRangeOf(range);
  request.set_keys_only(true);
  request.set_progress_interval_ms(static_cast<uint32_t>(absl::ToInt64Milliseconds(heartbeat_)));
  auto take = [connection = connection_, token = token_, reply, is_first = true,
               was_incomplete = false](v1::WatchResponse& response) mutable {
    if (response.cut_off() || connection->IsOutdated()) {
      reply(connection->NoteError(absl::UnavailableError(
          response.cut_off() ? "it reaches no majority of its cluster, or cannot serve"
                             : "the certificates have changed")));
      return false;
    }
    token->Set(response.token());
    const bool is_incomplete = response.incomplete().cause() != v1::Incomplete::CAUSE_UNSPECIFIED;
    // A node that lacks writes has not told all changes, whatever its clock says.
    const uint64_t clock_ms = is_incomplete ? 0 : response.clock_ms();
    News news{.is_first = std::exchange(is_first, false),
              .fell_behind = response.fell_behind(),
              .moment = base::HlcFromTime(absl::FromUnixMillis(static_cast<int64_t>(clock_ms))),
              .is_mended = std::exchange(was_incomplete, is_incomplete) && !is_incomplete};
    for (v1::WatchResponse::Event& event : *response.mutable_events()) {
      news.changes.push_back({std::move(*event.mutable_key()), FromProto(event.version())});
    }
    reply(std::move(news));
    return !response.fell_behind();
  };
  const auto end = [reply](const absl::Status& status) {
    reply(status.ok() ? MisfitError() : status);
  };
  HubStream<v1::WatchRequest, v1::WatchResponse>::Start(
      &AsyncKv::Watch, {connection_, NewContext(absl::InfiniteDuration()), request, take, end});
}

void HubSide::Digest(std::vector<storage::ListRange> ranges, gossip::Level level,
                     Reply<RangeDigests> reply) {
  v1::DigestsRequest request;
  request.set_level(ToProto(level));
  request.set_token(token_->Get());
  v1::DigestsRequest::Range* last = nullptr;
  for (const storage::ListRange& range : ranges) {
    if (last != nullptr && last->keys().to() == range.first) {
      last->add_splits(range.first);
      last->mutable_keys()->set_to(range.end.value_or(""));
    } else {
      last = request.add_ranges();
      *last->mutable_keys() = KeyRangeOf(range);
    }
  }
  const auto take = [reply, count = ranges.size()](absl::StatusOr<v1::DigestsResponse> response) {
    if (!response.ok()) return reply(response.status());
    RangeDigests result{.clock = absl::FromUnixMillis(static_cast<int64_t>(response->clock_ms())),
                        .cluster_id = response->cluster_id(),
                        .has_damage = response->damaged()};
    for (const v1::RangeDigest& each : response->digests()) {
      RangeDigest& added =
          result.digests.emplace_back(RangeDigest{.count = each.count(), .bytes = each.bytes()});
      if (each.digest().size() != added.digest.bytes.size()) return reply(MisfitError());
      std::copy(each.digest().begin(), each.digest().end(), added.digest.bytes.begin());
    }
    result.digests.size() == count ? reply(std::move(result)) : reply(MisfitError());
  };
  Call(connection_->kv().async(), &AsyncKv::Digests, std::move(request), take);
}

void HubSide::List(const storage::ListRange& range, size_t count_max, Reply<Page> reply) {
  v1::ListRequest request;
  *request.mutable_range() = KeyRangeOf(range);
  request.set_detail(v1::LIST_DETAIL_KEYS);
  request.set_background(true);
  request.set_allow_behind(true);  // Else one damaged key would hide all that follow it.
  request.set_limit(static_cast<uint32_t>(count_max));
  request.set_token(token_->Get());
  const auto page = std::make_shared<Page>();
  const auto take = [page, connection = connection_, reply](v1::ListResponse& response) {
    const v1::Incomplete& incomplete = response.incomplete();
    const bool has_damage = incomplete.cause() == v1::Incomplete::CAUSE_DAMAGE;
    if (incomplete.cause() != v1::Incomplete::CAUSE_UNSPECIFIED && !has_damage) {
      reply(connection->NoteError(absl::UnavailableError(incomplete.message())));
      return false;
    }
    page->has_missed_damage |= has_damage;
    for (auto& item : *response.mutable_items())
      page->keys.push_back(std::move(*item.mutable_key()));
    page->is_last = response.next_page_token().empty();
    return true;
  };
  const auto end = [page, count_max, reply](const absl::Status& status) {
    if (!status.ok()) return reply(status);
    page->is_last || page->keys.size() == count_max ? reply(std::move(*page))
                                                    : reply(MisfitError());
  };
  HubStream<v1::ListRequest, v1::ListResponse>::Start(
      &AsyncKv::List, {connection_, NewContext(kHubCallTimeout), request, take, end});
}

void HubSide::Read(std::vector<std::string> keys, gossip::Level level,
                   Reply<std::vector<MaybeContent>> reply) {
  if (level == gossip::Level::kSerial) {
    v1::GetRequest request;
    request.set_key(keys[0]);
    request.set_level(ToProto(level));
    const auto take = [reply](const absl::StatusOr<v1::GetResponse>& response) {
      std::vector<MaybeContent> contents(1);
      if (response.ok())
        contents[0] = {response->value(), response->expires_at_ms(), response->version().hlc()};
      response.ok() || absl::IsNotFound(response.status()) ? reply(contents)
                                                           : reply(response.status());
    };
    return Call(connection_->kv().async(), &AsyncKv::Get, std::move(request), take);
  }
  v1::MultiGetRequest request;
  for (std::string& key : keys) request.add_keys(std::move(key));
  request.set_level(ToProto(level));
  request.set_token(token_->Get());
  request.set_background(true);
  const auto take = [reply, count = keys.size()](absl::StatusOr<v1::MultiGetResponse> response) {
    if (!response.ok()) return reply(response.status());
    std::vector<MaybeContent> contents;
    for (v1::MultiGetResponse::Item& item : *response->mutable_items()) {
      contents.emplace_back();
      if (item.found())
        contents.back() = {std::move(*item.mutable_value()), item.expires_at_ms(),
                           item.version().hlc()};
    }
    contents.empty() || contents.size() > count ? reply(MisfitError()) : reply(std::move(contents));
  };
  Call(connection_->kv().async(), &AsyncKv::MultiGet, std::move(request), take);
}

void HubSide::Write(Batch batch, Reply<Written> reply) {
  v1::TransactRequest request;
  request.set_level(ToProto(batch.level));
  request.set_token(batch.token);
  for (const auto& [key, content] : batch.conditions) {
    v1::Precondition& condition = *request.add_preconditions();
    condition.set_key(key);
    content.has_value() ? condition.set_value(content->value) : condition.set_present(false);
  }
  for (auto& [key, content] : batch.writes) {
    v1::Operation& operation = *request.add_operations();
    operation.set_key(std::move(key));
    operation.set_kind(content.has_value() ? v1::OPERATION_KIND_PUT : v1::OPERATION_KIND_DELETE);
    if (!content.has_value()) continue;
    operation.set_value(std::move(content->value));
    operation.set_expires_at_ms(content->expires_at_ms);
  }
  const auto take = [reply](const absl::StatusOr<v1::TransactResponse>& response) {
    if (!response.ok()) return reply(response.status());
    Written written{.token = response->token()};
    for (const v1::Version& version : response->versions())
      written.versions.push_back(FromProto(version));
    reply(std::move(written));
  };
  Call(connection_->kv().async(), &AsyncKv::Transact, std::move(request), take);
}

void HubSide::CheckIn(v1::CheckInRequest request, Reply<v1::CheckInResponse> reply) {
  Call(connection_->admin().async(), &AsyncAdmin::CheckIn, std::move(request), std::move(reply));
}

}  // namespace slipstream::node
