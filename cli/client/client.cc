#include "cli/client/client.h"

#include <grpcpp/grpcpp.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "base/error_reason.h"
#include "base/status_macros.h"
#include "cli/client/call_error.h"
#include "cli/client/call_events.h"
#include "cli/client/connector.h"
#include "cli/client/outcome.h"
#include "cli/client/pipeline_loop.h"
#include "cli/client/stub_calls.h"
#include "cli/report/connection_error.h"
#include "cli/terminal/error_message.h"
#include "gossip/marks/level.h"
#include "node/threads/real_clock.h"
#include "slipstream/v1/admin.grpc.pb.h"
#include "slipstream/v1/kv.grpc.pb.h"

namespace slipstream::cli {
namespace {

// A stream has no deadline, so its node waits this long for a level or a token before it says why.
constexpr absl::Duration kStreamWait = absl::Seconds(5);
// Twice the time after which a node tells a watcher that nothing has changed.
constexpr absl::Duration kWatchSilence = absl::Seconds(10);
// After new certificates were of no use, they are not tried for so long.
constexpr absl::Duration kRenewalPause = absl::Seconds(1);
constexpr absl::string_view kLacksMirrors = "knows no mirrors";
constexpr absl::string_view kLacksConsistency = "knows no levels and tokens";

}  // namespace

// The connection to one endpoint, and what is left to try after it.
class Client::Connection {
 public:
  Connection(const Nodes& nodes, Consistency consistency, std::unique_ptr<Connector> connector,
             absl::Duration timeout)
      : nodes_(nodes),
        consistency_(std::move(consistency)),
        connector_(std::move(connector)),
        timeout_(timeout) {}

  const std::string& endpoint() const { return endpoint_; }
  absl::Duration timeout() const { return timeout_; }
  Consistency& consistency() { return consistency_; }
  bool is_limited() const { return connector_->is_limited(); }
  bool has_next() const { return next_ < nodes_.endpoints.size(); }
  Effect write_effect() const {
    return consistency_.level() == v1::LEVEL_UNSPECIFIED ? Effect::kWrite : Effect::kWriteAtLevel;
  }
  v1::KvService::Stub& kv() { return *kv_; }
  v1::AdminService::Stub& admin() { return *admin_; }

  // Connects to one of the next `count` endpoints that knows levels and tokens. After the last
  // comes the first.
  absl::Status ConnectAmong(size_t count) {
    const std::vector<std::string>& all = nodes_.endpoints;
    const absl::Status refreshed = connector_->Refresh();
    std::vector<std::string> left;
    for (size_t i = 0; i < count; ++i) left.push_back(all[(next_ + i) % all.size()]);
    Connector::Reached reached;
    absl::Status refusal;
    while (!left.empty()) {
      reached = connector_->ConnectToFirst(
          left, {.timeout = timeout_, .share = timeout_ / static_cast<int64_t>(all.size())});
      if (reached.channel == nullptr) break;
      refusal = CheckConsistency(reached);
      if (refusal.ok()) {
        while (all[next_ %= all.size()] != reached.endpoint) ++next_;
        endpoint_ = all[next_++];
        Use(reached.channel);
        return absl::OkStatus();
      }
      std::erase(left, reached.endpoint);
    }
    next_ = all.size();
    std::vector<FailedEndpoint> failed;
    for (const std::string& endpoint : all) {
      if (reached.causes.contains(endpoint)) failed.push_back({endpoint, reached.causes[endpoint]});
    }
    if (refusal.ok() && refreshed.ok()) return UnreachableError(failed);
    if (refusal.ok()) {
      return absl::UnavailableError(
          absl::StrCat("the new files in --tls-dir are not used: ", refreshed.message(),
                       "; with the old ones, ", UnreachableError(failed).message()));
    }
    return WithMessage(refusal, absl::StrCat(refusal.message(), "; nothing was done"));
  }

  absl::Status ConnectNext() { return ConnectAmong(nodes_.endpoints.size() - next_); }

  absl::Status StartOver() {
    next_ = 0;
    return ConnectNext();
  }

  absl::Status MoveOn() {
    connector_->Rotate(endpoint_);
    return ConnectAmong(nodes_.endpoints.size());
  }

  // Connects anew to the same endpoint. If that fails, the old connection stays.
  absl::Status Reconnect() {
    const absl::StatusOr<std::shared_ptr<grpc::Channel>> channel =
        connector_->Connect(endpoint_, timeout_);
    if (!channel.ok()) {
      return UnreachableError({{endpoint_, std::string(channel.status().message())}});
    }
    Use(*channel);
    return absl::OkStatus();
  }

  absl::StatusOr<bool> Renew() {
    if (node::SteadyNow() < renew_at_) return false;
    absl::Status status = connector_->Refresh();
    if (status.ok() && generation_ == connector_->generation()) return false;
    if (status.ok()) status = Reconnect();
    if (status.ok()) return true;
    renew_at_ = node::SteadyNow() + kRenewalPause;
    return status;
  }

  // Returns whether a call was refused for a certificate that has now been replaced.
  bool RenewAfter(const absl::Status& status) {
    return base::ReasonOf(status) == base::kReasonAccessDenied && Renew().value_or(false);
  }

  // Returns whether a call that ended with `status` can be made again, and connects to the node
  // that may do it.
  bool Leave(const absl::Status& status, Effect effect) {
    return RenewAfter(status) ||
           (has_next() && IsForAnotherNode(status, effect) && ConnectNext().ok());
  }

  // Moves on while the node is unfit: before a call that cannot move on by itself.
  void LeaveUnfit() {
    while (has_next()) {
      const absl::StatusOr<v1::StatusResponse> status = Call(
          &v1::AdminService::Stub::Status, admin(), v1::StatusRequest(), {endpoint_, timeout_});
      if (!IsUnfit(status) || !ConnectNext().ok()) return;
    }
  }

  // Makes one unary call: `method` of the stub that `stub` returns.
  template <typename Stub, typename Request, typename Response>
  absl::StatusOr<Response> Ask(Stub& (Connection::*stub)(),
                               grpc::Status (Stub::*method)(grpc::ClientContext*, const Request&,
                                                            Response*),
                               const Request& request, Effect effect, absl::Duration timeout) {
    while (true) {
      absl::StatusOr<Response> response =
          Call(method, (this->*stub)(), request, {endpoint_, timeout, effect});
      if (IsForLackOfSerial(response.status())) {
        response = IfEarlier(absl::UnimplementedError(""), endpoint_, "knows no level serial");
      }
      if (response.ok() || !Leave(response.status(), effect)) return response;
    }
  }

  // These two make a unary call with the level and the token.
  template <typename Request, typename Response>
  absl::StatusOr<Response> Read(KvMethod<Request, Response> method, const Request& request,
                                absl::Duration timeout) {
    absl::StatusOr<Response> response =
        Ask(&Connection::kv, method, consistency_.Attach(request), Effect::kNone, timeout);
    SLIP_RETURN_IF_ERROR(Keep(response.ok() ? response->token() : TokenOf(response.status())));
    return response;
  }

  template <typename Request, typename Response>
  absl::StatusOr<Response> Write(KvMethod<Request, Response> method, const Request& request) {
    const Effect effect =
        std::is_same_v<Request, v1::IncrementRequest> ? Effect::kWriteAtLevel : write_effect();
    absl::StatusOr<Response> response =
        Ask(&Connection::kv, method, consistency_.Attach(request), effect, timeout_);
    if (const absl::Status& status = response.status(); !status.ok()) {
      if (absl::IsNotFound(status)) SLIP_RETURN_IF_ERROR(Keep(TokenOf(status)));
      if (!IsRefusalOfConsistency(status)) return WithHowToSettle(status);
      return WithMessage(status, absl::StrCat(status.message(), "; nothing was written"));
    }
    // Behind one address, the node that was asked first need not be the one that answers.
    if (consistency_.is_binding() && response->level() == v1::LEVEL_UNSPECIFIED) {
      return base::WithReason(
          absl::UnknownError(absl::StrCat(endpoint_, " did the write, but ", kLacksConsistency)),
          gossip::kReasonOutcomeUnknown);
    }
    const absl::Status kept = Keep(response->token());
    if (kept.ok()) return response;
    return WithMessage(kept, absl::StrCat("the write was done, but ", kept.message()));
  }

  absl::Status Keep(absl::string_view token) {
    SLIP_RETURN_IF_ERROR(consistency_.Note(token));
    return consistency_.Save();
  }

  absl::Status WithHowToSettle(const absl::Status& status) const {
    return cli::WithHowToSettle(status, consistency_.level(), nodes_);
  }

  // Returns the longest silence to bear with on a stream.
  absl::Duration Silence(absl::Duration timeout) const {
    return consistency_.is_binding() ? timeout + kStreamWait : timeout;
  }

  template <typename Request, typename Response>
  absl::StatusOr<Response> AskAdmin(grpc::Status (v1::AdminService::Stub::*method)(
                                        grpc::ClientContext*, const Request&, Response*),
                                    const Request& request, absl::Duration timeout) {
    return Ask(&Connection::admin, method, request, Effect::kNone, std::min(timeout, timeout_));
  }

  // Makes one call and hands each response to `take`, an error of which ends the call and is
  // returned. `timeout` is the longest silence.
  template <typename Request, typename Response, typename Take>
  absl::Status ReadStream(StartStream<Request, Response> start, const Request& request,
                          Effect effect, absl::Duration timeout, Take take) {
    grpc::ClientContext context;
    CallEvents events(context, timeout);
    const auto reader = (kv_.get()->*start)(&context, request, events.queue(), nullptr);
    absl::Status taken;
    Response response;
    bool ok = events.Await().ok;
    while (ok && taken.ok()) {
      reader->Read(&response, nullptr);
      ok = events.Await().ok;
      if (ok) taken = take(response);
    }
    if (!taken.ok()) context.TryCancel();
    grpc::Status status;
    reader->Finish(&status, nullptr);
    events.Await();
    if (!taken.ok()) return taken;
    const CallOptions call{endpoint_, timeout, effect};
    return events.timed_out() ? NoAnswerError(call) : ErrorOf(status, context, call);
  }

  // Hands the items of a listing to `take`, from one node after the other.
  template <typename Request, typename Response>
  absl::Status ReadListing(StartStream<Request, Response> start, Request request,
                           absl::Duration timeout, TakeItems take, Completeness& completeness) {
    absl::Status taken;
    bool has_begun = false;
    absl::Status lost;  // How the last node that knew the call has ended it.
    while (true) {
      const std::string begun_at = request.page_token();
      const absl::Status status =
          ReadItems(start, request, timeout, completeness, [&](const Items& items) {
            has_begun = has_begun || !items.empty();
            return taken = take(items);
          });
      // An error of `take` is no node's.
      if (status.ok() || !taken.ok()) return status;
      if (completeness.Retries(endpoint_, status, [this] { return MoveOn(); })) continue;
      if (!absl::IsUnimplemented(status)) lost = status;
      if (Leave(status, Effect::kNone)) continue;
      // A node that is well gives up the call of a client that stands still, as in a pager.
      const bool is_lost = absl::IsUnavailable(status) || absl::IsCancelled(status);
      if (is_lost && request.page_token() != begun_at && Reconnect().ok()) continue;
      if (!has_begun || !absl::IsUnimplemented(status)) return status;
      return WithMessage(lost, absl::StrCat(lost.message(), "; ", endpoint_,
                                            " is of an earlier version and cannot go on"));
    }
  }

 private:
  absl::Status CheckConsistency(const Connector::Reached& node) const {
    if (!consistency_.is_binding()) return absl::OkStatus();
    const absl::StatusOr<v1::WaitResponse> waited =
        Call(&v1::KvService::Stub::Wait, *v1::KvService::NewStub(node.channel), v1::WaitRequest(),
             {node.endpoint, timeout_});
    SLIP_RETURN_IF_ERROR(IfEarlier(waited.status(), node.endpoint, kLacksConsistency));
    if (waited->edge() && nodes_.on_level_at_edge && consistency_.level() > v1::LEVEL_ONE)
      nodes_.on_level_at_edge(node.endpoint);
    return absl::OkStatus();
  }

  // A node takes a level that it does not know for a wrong message. Touch came with this level, and
  // changes nothing without a key.
  bool IsForLackOfSerial(const absl::Status& status) {
    return consistency_.level() == v1::LEVEL_SERIAL &&
           base::ReasonOf(status) == base::kReasonMessageInvalid &&
           absl::IsUnimplemented(
               Call(&v1::KvService::Stub::Touch, kv(), v1::TouchRequest(), {endpoint_, timeout_})
                   .status());
  }

  // Hands the items that this node gives to `take`, and makes `request` ask for what is left.
  template <typename Request, typename Response>
  absl::Status ReadItems(StartStream<Request, Response> start, Request& request,
                         absl::Duration timeout, Completeness& completeness, TakeItems take) {
    const bool is_bounded = ItemsMaxOf(request) != 0;
    bool is_complete = false;
    const absl::Status status = ReadStream(
        start, consistency_.Attach(request), Effect::kNone, Silence(timeout),
        [&](const Response& response) -> absl::Status {
          is_complete = false;
          SLIP_RETURN_IF_ERROR(completeness.AdmitPage(endpoint_, response));
          SLIP_RETURN_IF_ERROR(Keep(response.token()));
          SLIP_RETURN_IF_ERROR(take(response.items()));
          request.set_page_token(response.next_page_token());
          if (is_bounded) {
            const auto count = static_cast<uint32_t>(response.items_size());
            SetItemsMax(ItemsMaxOf(request) - std::min(count, ItemsMaxOf(request)), request);
          }
          is_complete =
              response.next_page_token().empty() || (is_bounded && ItemsMaxOf(request) == 0);
          return absl::OkStatus();
        });
    if (is_complete) return absl::OkStatus();
    if (status.ok() && !is_bounded) {
      return absl::InternalError(absl::StrCat(endpoint_, " did not end the listing"));
    }
    return status;
  }

  // A call that is under way keeps its channel.
  void Use(const std::shared_ptr<grpc::Channel>& channel) {
    generation_ = connector_->generation();
    kv_ = v1::KvService::NewStub(channel);
    admin_ = v1::AdminService::NewStub(channel);
  }

  const Nodes nodes_;
  Consistency consistency_;
  const std::unique_ptr<Connector> connector_;
  absl::Duration timeout_;
  size_t next_ = 0;  // Of those that were not tried yet.
  std::string endpoint_;
  uint64_t generation_ = 0;  // The connector's when the connection was made.
  absl::Duration renew_at_ = -absl::InfiniteDuration();  // On the steady clock.
  std::unique_ptr<v1::KvService::Stub> kv_;
  std::unique_ptr<v1::AdminService::Stub> admin_;
};

absl::StatusOr<std::unique_ptr<Client>> Client::Connect(const Nodes& nodes, absl::Duration timeout,
                                                        Consistency consistency) {
  SLIP_ASSIGN_OR_RETURN(std::unique_ptr<Connector> connector, Connector::Open(nodes.tls_directory));
  auto connection =
      std::make_unique<Connection>(nodes, std::move(consistency), std::move(connector), timeout);
  SLIP_RETURN_IF_ERROR(connection->ConnectNext());
  return std::unique_ptr<Client>(new Client(std::move(connection)));
}

Client::Client(std::unique_ptr<Connection> connection) : connection_(std::move(connection)) {}

Client::~Client() = default;

absl::Status Client::StartOver() { return connection_->StartOver(); }
absl::Status Client::MoveOn() { return connection_->MoveOn(); }

absl::Status Client::CatchUp(absl::Duration timeout) {
  v1::DigestsRequest request;
  request.set_level(v1::LEVEL_QUORUM);
  const CallOptions call{endpoint(), std::min(timeout, connection_->timeout())};
  return Call(&v1::KvService::Stub::Digests, connection_->kv(), request, call).status();
}

absl::StatusOr<bool> Client::Renew() { return connection_->Renew(); }

const std::string& Client::endpoint() const { return connection_->endpoint(); }
v1::AdminService::Stub& Client::admin() { return connection_->admin(); }
absl::Duration Client::call_timeout() const { return connection_->timeout(); }
bool Client::is_limited() const { return connection_->is_limited(); }

v1::Level Client::level() const { return connection_->consistency().level(); }

absl::StatusOr<v1::GetResponse> Client::Get(absl::string_view key) {
  v1::GetRequest request;
  request.set_key(std::string(key));
  return connection_->Read(&v1::KvService::Stub::Get, request, connection_->timeout());
}

absl::StatusOr<v1::MultiGetResponse> Client::MultiGet(const v1::MultiGetRequest& request) {
  return connection_->Read(&v1::KvService::Stub::MultiGet, request, connection_->timeout());
}

absl::StatusOr<v1::PutResponse> Client::Put(const v1::PutRequest& request) {
  return connection_->Write(&v1::KvService::Stub::Put, request);
}

absl::StatusOr<v1::DeleteResponse> Client::Delete(absl::string_view key) {
  v1::DeleteRequest request;
  request.set_key(std::string(key));
  return connection_->Write(&v1::KvService::Stub::Delete, request);
}

absl::StatusOr<v1::TransactResponse> Client::Transact(const v1::TransactRequest& request) {
  return connection_->Write(&v1::KvService::Stub::Transact, request);
}

absl::StatusOr<v1::IncrementResponse> Client::Increment(const v1::IncrementRequest& request) {
  const auto response = connection_->Write(&v1::KvService::Stub::Increment, request);
  return response.ok() ? response : IfEarlier(response.status(), endpoint(), "cannot increment");
}

absl::StatusOr<v1::TouchResponse> Client::Touch(const v1::TouchRequest& request) {
  const auto response = connection_->Write(&v1::KvService::Stub::Touch, request);
  return response.ok() ? response : IfEarlier(response.status(), endpoint(), "cannot touch keys");
}

absl::StatusOr<v1::CountResponse> Client::Count(const v1::KeyRange& range, absl::Duration timeout) {
  v1::CountRequest request;
  *request.mutable_range() = range;
  return connection_->Read(&v1::KvService::Stub::Count, request, timeout);
}

absl::StatusOr<v1::WaitResponse> Client::Wait(const v1::WaitRequest& request,
                                              absl::Duration timeout) {
  absl::StatusOr<v1::WaitResponse> response =
      Call(&v1::KvService::Stub::Wait, connection_->kv(), request, {endpoint(), timeout});
  if (connection_->RenewAfter(response.status()) ||
      (absl::IsUnimplemented(response.status()) &&
       connection_->Leave(response.status(), Effect::kNone))) {
    return Wait(request, timeout);
  }
  SLIP_RETURN_IF_ERROR(IfEarlier(response.status(), endpoint(), kLacksConsistency));
  return response;
}

absl::StatusOr<v1::ExplainResponse> Client::Explain(absl::string_view key) {
  v1::ExplainRequest request;
  request.set_key(std::string(key));
  absl::StatusOr<v1::ExplainResponse> response =
      connection_->AskAdmin(&v1::AdminService::Stub::Explain, request, absl::InfiniteDuration());
  SLIP_RETURN_IF_ERROR(IfEarlier(response.status(), endpoint(), "cannot explain keys"));
  return response;
}

absl::StatusOr<Client::PrefixRoot> Client::RootOfPrefix(absl::string_view prefix,
                                                        absl::Duration timeout) {
  v1::DigestsRequest request;
  request.add_ranges()->mutable_keys()->set_prefix(std::string(prefix));
  const auto response = connection_->Read(&v1::KvService::Stub::Digests, request, timeout);
  SLIP_RETURN_IF_ERROR(IfEarlier(response.status(), endpoint(), kLacksMirrors));
  if (response->digests().empty()) return absl::InternalError("the answer has no digest");
  return PrefixRoot{response->digests(0), response->damaged()};
}

absl::StatusOr<v1::ListEdgesResponse> Client::ListEdges(const v1::ListEdgesRequest& request) {
  const auto response =
      connection_->AskAdmin(&v1::AdminService::Stub::ListEdges, request, absl::InfiniteDuration());
  return response.ok() ? response : IfEarlier(response.status(), endpoint(), kLacksMirrors);
}

absl::Status Client::ReportFolder(const v1::FolderReport& report) {
  v1::ReportFolderRequest request;
  *request.mutable_report() = report;
  return connection_
      ->AskAdmin(&v1::AdminService::Stub::ReportFolder, request, absl::InfiniteDuration())
      .status();
}

absl::StatusOr<v1::ListRolloutsResponse> Client::ListRollouts(const std::string& prefix) {
  v1::ListRolloutsRequest request;
  request.set_prefix(prefix);
  const auto response = connection_->AskAdmin(&v1::AdminService::Stub::ListRollouts, request,
                                              absl::InfiniteDuration());
  return response.ok() ? response : IfEarlier(response.status(), endpoint(), "knows no rollouts");
}

absl::StatusOr<v1::StatusResponse> Client::Status() {
  return connection_->AskAdmin(&v1::AdminService::Stub::Status, v1::StatusRequest(),
                               absl::InfiniteDuration());
}

absl::StatusOr<v1::MembersResponse> Client::Members(absl::Duration timeout) {
  return connection_->AskAdmin(&v1::AdminService::Stub::Members, v1::MembersRequest(), timeout);
}

absl::StatusOr<v1::ChangeMembersResponse> Client::ChangeMembers(
    const v1::ChangeMembersRequest& request, absl::Duration timeout) {
  absl::StatusOr<v1::ChangeMembersResponse> response = connection_->Ask(
      &Connection::admin, &v1::AdminService::Stub::ChangeMembers, request,
      request.dry_run() ? Effect::kPlanOfMembers : Effect::kChangeOfMembers, timeout);
  SLIP_RETURN_IF_ERROR(IfEarlier(response.status(), endpoint(), "cannot change the members"));
  return response;
}

absl::StatusOr<v1::RootResponse> Client::Root(absl::Duration timeout,
                                              const v1::RootRequest& request) {
  return connection_->AskAdmin(&v1::AdminService::Stub::Root, request, timeout);
}

absl::StatusOr<v1::ProveResponse> Client::Prove(absl::string_view key) {
  v1::ProveRequest request;
  request.set_key(std::string(key));
  return connection_->AskAdmin(&v1::AdminService::Stub::Prove, request, absl::InfiniteDuration());
}

absl::Status Client::Scan(const v1::ScanRequest& request, TakeItems take,
                          Completeness& completeness, absl::Duration timeout) {
  return connection_->ReadListing(&v1::KvService::Stub::AsyncScan, request,
                                  std::max(timeout, connection_->timeout()), take, completeness);
}

absl::Status Client::List(const v1::ListRequest& request, TakeItems take,
                          Completeness& completeness) {
  return connection_->ReadListing(&v1::KvService::Stub::AsyncList, request, connection_->timeout(),
                                  take, completeness);
}

absl::StatusOr<v1::ScanResponse> Client::ScanPage(const v1::ScanRequest& request) {
  v1::ScanResponse page;
  const auto add = [&page](const v1::ScanResponse& response) {
    page.MergeFrom(response);
    page.set_next_page_token(response.next_page_token());  // Also an empty one.
    return absl::OkStatus();
  };
  SLIP_RETURN_IF_ERROR(connection_->ReadStream(&v1::KvService::Stub::AsyncScan, request,
                                               Effect::kNone, connection_->timeout(), add));
  return page;
}

absl::Status Client::Watch(const v1::WatchRequest& request,
                           absl::FunctionRef<bool(const v1::WatchResponse&)> take) {
  bool goes_on = true;
  absl::string_view lack = "cannot watch keys";
  const absl::Status status = connection_->ReadStream(
      &v1::KvService::Stub::AsyncWatch, request, Effect::kNone,
      connection_->timeout() + kWatchSilence, [&](const v1::WatchResponse& response) {
        if (request.expiry() && !response.expiry()) {
          lack = "cannot tell of expiry";
          return absl::UnimplementedError(lack);
        }
        goes_on = take(response);
        return goes_on ? absl::OkStatus() : absl::CancelledError();
      });
  if (!goes_on) return absl::OkStatus();
  if (status.ok()) return absl::UnavailableError(absl::StrCat(endpoint(), " ended the watch"));
  return IfEarlier(status, endpoint(), lack);
}

absl::Status Client::DeleteRange(const v1::KeyRange& range,
                                 absl::FunctionRef<absl::Status(uint64_t deleted_count)> take) {
  v1::DeleteRangeRequest request;
  *request.mutable_range() = range;
  // Without a level, the caller says how far it came.
  const Effect effect =
      connection_->write_effect() == Effect::kWrite ? Effect::kNone : Effect::kWriteAtLevel;
  // No version settles a range: its deletes may all last while keys are left.
  return connection_->ReadStream(&v1::KvService::Stub::AsyncDeleteRange,
                                 connection_->consistency().Attach(request), effect,
                                 connection_->Silence(connection_->timeout()),
                                 [&](const v1::DeleteRangeResponse& response) -> absl::Status {
                                   SLIP_RETURN_IF_ERROR(connection_->Keep(response.token()));
                                   return take(response.deleted_count());
                                 });
}

absl::Status Client::Pipeline(absl::FunctionRef<bool(v1::PipelineRequest&)> next,
                              absl::FunctionRef<absl::Status(const v1::PipelineResponse&)> take) {
  Consistency& consistency = connection_->consistency();
  const auto next_with_consistency = [&](v1::PipelineRequest& group) {
    if (!next(group)) return false;
    group = consistency.Attach(std::move(group));
    return true;
  };
  const auto note_and_take = [&](const v1::PipelineResponse& response) -> absl::Status {
    SLIP_RETURN_IF_ERROR(consistency.Note(response.token()));
    return take(response);
  };
  connection_->LeaveUnfit();
  // A node that refuses the certificate has done none of the groups that it has not answered.
  std::deque<v1::PipelineRequest> unanswered;
  absl::Status status;
  do {
    status = RunPipeline(
        connection_->kv(),
        {endpoint(), connection_->Silence(connection_->timeout()), connection_->write_effect()},
        unanswered, next_with_consistency, note_and_take);
  } while (connection_->RenewAfter(status));
  status.Update(consistency.Save());
  return status;
}

absl::Status Client::WithHowToSettle(const absl::Status& status) const {
  return connection_->WithHowToSettle(status);
}

}  // namespace slipstream::cli
