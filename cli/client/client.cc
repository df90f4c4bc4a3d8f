#include "cli/client/client.h"

#include <grpcpp/grpcpp.h>

#include <algorithm>
#include <cstdint>
#include <deque>
#include <memory>
#include <string>
#include <type_traits>
#include <utility>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "base/error_reason.h"
#include "base/old_programs.h"
#include "base/status_macros.h"
#include "cli/client/call_error.h"
#include "cli/client/call_events.h"
#include "cli/client/classify.h"
#include "cli/client/node_cursor.h"
#include "cli/client/outcome.h"
#include "cli/client/pipeline_loop.h"
#include "cli/client/stub_calls.h"
#include "cli/terminal/duration.h"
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

bool IsSilence(const absl::Status& status) {
  return IsOfCall(status) && absl::IsDeadlineExceeded(status) && base::ReasonOf(status).empty();
}

bool IsOfOldNode(const absl::StatusOr<v1::StatusResponse>& status) {
  return status.ok() && base::IsOldProgram(status->program_version());
}

absl::Duration ClockOffsetOf(const absl::StatusOr<v1::StatusResponse>& status) {
  if (!status.ok() || status->clock_ms() == 0) return absl::ZeroDuration();
  return absl::FromUnixMillis(static_cast<int64_t>(status->clock_ms())) - absl::Now();
}

}  // namespace

// Makes calls with the level and the token, at one node after the other.
class Client::Connection : public NodeCursor {
 public:
  using NodeCursor::NodeCursor;

  bool is_retrying = false;  // Client::Retry is under way.
  std::string lack;          // The gravest of the answers that were admitted; empty if none.
  bool lacks_keys = false;   // As its keys_missing.

  Effect write_effect() {
    return consistency().level() == v1::LEVEL_UNSPECIFIED ? Effect::kWrite : Effect::kWriteAtLevel;
  }

  // Notes what `response` lacks. An error if `request` does not allow that.
  template <typename Request, typename Response>
  absl::Status Admit([[maybe_unused]] const Request& request,
                     [[maybe_unused]] const Response& response) {
    if constexpr (requires { request.allow_behind() && response.has_incomplete(); }) {
      if (!response.has_incomplete()) return absl::OkStatus();
      if (!request.allow_behind()) return LackError(endpoint(), response.incomplete());
      if (!lacks_keys) lack = DescribeLack(endpoint(), response.incomplete());
      lacks_keys = lacks_keys || response.incomplete().keys_missing();
    }
    return absl::OkStatus();
  }

  // Returns the `status` of a Request, and in it names --allow-behind if that would help.
  template <typename Request>
  absl::Status WithHint(const absl::Status& status) {
    if constexpr (requires(Request request) { request.allow_behind(); }) {
      // A stale node refuses a level whatever the flag says.
      const bool is_of_level =
          consistency().level() > v1::LEVEL_ONE && IsRefusalOfConsistency(status);
      if (consistency().behind() == Behind::kFlagOffered && IsRefusalOfLack(status) && !is_of_level)
        return WithAllowBehindHint(status);
    }
    return status;
  }

  // Makes one unary call: `method` of the stub that `stub` returns.
  template <typename Stub, typename Request, typename Response>
  absl::StatusOr<Response> Ask(Stub& (NodeCursor::*stub)(),
                               grpc::Status (Stub::*method)(grpc::ClientContext*, const Request&,
                                                            Response*),
                               const Request& request, Effect effect, absl::Duration timeout) {
    while (true) {
      absl::StatusOr<Response> response =
          Call(method, (this->*stub)(), request, {endpoint(), timeout, effect});
      const absl::Status admitted = response.ok() ? Admit(request, *response) : absl::OkStatus();
      if (!admitted.ok()) response = admitted;
      // A caller with a deadline of its own has no time for a second silence.
      if (IsSilence(response.status()) && (is_retrying || timeout < call_timeout()))
        return response;
      if (response.ok() || !Leave(response.status(), effect)) return response;
    }
  }

  // These two make a unary call with the level and the token.
  template <typename Request, typename Response>
  absl::StatusOr<Response> Read(KvMethod<Request, Response> method, const Request& request,
                                absl::Duration timeout) {
    absl::StatusOr<Response> response =
        Ask(&Connection::kv, method, consistency().Attach(request), Effect::kNone, timeout);
    SLIP_RETURN_IF_ERROR(Keep(response.ok() ? response->token() : TokenOf(response.status())));
    SLIP_RETURN_IF_ERROR(WithHint<Request>(response.status()));
    return response;
  }

  template <typename Request, typename Response>
  absl::StatusOr<Response> Write(KvMethod<Request, Response> method, const Request& request) {
    const Effect effect =
        std::is_same_v<Request, v1::IncrementRequest> ? Effect::kWriteAtLevel : write_effect();
    absl::StatusOr<Response> response =
        Ask(&Connection::kv, method, consistency().Attach(request), effect, call_timeout());
    if (const absl::Status& status = response.status(); !status.ok()) {
      if (absl::IsNotFound(status)) SLIP_RETURN_IF_ERROR(Keep(TokenOf(status)));
      if (!IsRefusalOfConsistency(status)) return WithHint<Request>(WithHowToSettle(status));
      return WithHint<Request>(
          WithMessage(status, absl::StrCat(status.message(), "; nothing was written")));
    }
    // Behind one address, the node that was asked first need not be the one that answers.
    if (consistency().is_binding() && response->level() == v1::LEVEL_UNSPECIFIED) {
      return base::WithReason(
          absl::UnknownError(absl::StrCat("the write was done without its level, as ",
                                          TooOldError(endpoint()).message())),
          gossip::kReasonOutcomeUnknown);
    }
    const absl::Status kept = Keep(response->token());
    if (kept.ok()) return response;
    return WithMessage(kept, absl::StrCat("the write was done, but ", kept.message()));
  }

  absl::Status Keep(absl::string_view token) {
    SLIP_RETURN_IF_ERROR(consistency().Note(token));
    return consistency().Save();
  }

  absl::Status WithHowToSettle(const absl::Status& status) {
    return cli::WithHowToSettle(status, consistency().level(), nodes());
  }

  // Returns the longest silence to bear with on a stream.
  absl::Duration Silence(absl::Duration timeout) {
    return consistency().is_binding() ? timeout + kStreamWait : timeout;
  }

  template <typename Request, typename Response>
  absl::StatusOr<Response> AskAdmin(grpc::Status (v1::AdminService::Stub::*method)(
                                        grpc::ClientContext*, const Request&, Response*),
                                    const Request& request,
                                    absl::Duration timeout = absl::InfiniteDuration()) {
    return Ask(&Connection::admin, method, request, Effect::kNone,
               std::min(timeout, call_timeout()));
  }

  // Makes one call and hands each response to `take`, an error of which ends the call and is
  // returned. `timeout` is the longest silence.
  template <typename Request, typename Response, typename Take>
  absl::Status ReadStream(StartStream<Request, Response> start, const Request& request,
                          Effect effect, absl::Duration timeout, Take take) {
    grpc::ClientContext context;
    CallEvents events(context, timeout);
    const auto reader = (kv().*start)(&context, request, events.queue(), nullptr);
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
    const CallOptions call{endpoint(), timeout, effect};
    return events.timed_out() ? NoAnswerError(call) : ErrorOf(status, context, call);
  }

  // Hands the items of a listing to `take`, from one node after the other.
  template <typename Request, typename Response>
  absl::Status ReadListing(StartStream<Request, Response> start, Request request, TakeItems take) {
    absl::Status taken;
    std::string round_at = request.page_token();  // When the first endpoint was last asked.
    while (true) {
      const std::string begun_at = request.page_token();
      const absl::Status status =
          ReadItems(start, request, [&](const Items& items) { return taken = take(items); });
      // An error of `take` is no node's.
      if (status.ok() || !taken.ok()) return status;
      if (Leave(status, Effect::kNone)) continue;
      if (IsRefusalOfLack(status)) {
        // An endpoint that has lacked an earlier key may have the rest.
        const bool has_advanced =
            std::exchange(round_at, request.page_token()) != request.page_token();
        if (has_advanced && StartOver().ok()) continue;
        return WithHint<Request>(status);
      }
      // A node that is well gives up the call of a client that stands still, as in a pager.
      const bool is_lost = IsTransient(status) && !IsSilence(status);
      if (is_lost && request.page_token() != begun_at && Reconnect().ok()) continue;
      return status;
    }
  }

 private:
  // Hands the items that this node gives to `take`, and makes `request` ask for what is left.
  template <typename Request, typename Response>
  absl::Status ReadItems(StartStream<Request, Response> start, Request& request, TakeItems take) {
    const bool is_bounded = ItemsMaxOf(request) != 0;
    bool is_complete = false;
    const Request sent = consistency().Attach(request);
    const absl::Status status = ReadStream(
        start, sent, Effect::kNone, Silence(call_timeout()),
        [&](const Response& response) -> absl::Status {
          is_complete = false;
          SLIP_RETURN_IF_ERROR(Admit(sent, response));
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
      return absl::InternalError(absl::StrCat(endpoint(), " did not end the listing"));
    }
    return status;
  }
};

absl::StatusOr<std::unique_ptr<Client>> Client::Connect(const Nodes& nodes, absl::Duration timeout,
                                                        Consistency consistency) {
  SLIP_ASSIGN_OR_RETURN(std::unique_ptr<Connector> connector, Connector::Open(nodes.tls_directory));
  auto connection =
      std::make_unique<Connection>(nodes, std::move(consistency), std::move(connector), timeout);
  SLIP_RETURN_IF_ERROR(connection->StartOver());
  return std::unique_ptr<Client>(new Client(std::move(connection)));
}

Client::Client(std::unique_ptr<Connection> connection) : connection_(std::move(connection)) {}

Client::~Client() = default;

absl::Status Client::MoveOn() { return connection_->MoveOn(); }

absl::Status Client::Retry(const TimeLimit& limit, absl::FunctionRef<absl::Status()> attempt) {
  std::string obstacle;
  bool moves_on = false;
  while (true) {
    const absl::Duration begin = node::SteadyNow();
    absl::Status status = moves_on ? MoveOn() : absl::OkStatus();
    if (status.ok()) {
      const bool was_retrying = std::exchange(connection_->is_retrying, true);
      status = attempt();
      connection_->is_retrying = was_retrying;
      moves_on = Classify(status).try_next;
    }
    if (!IsTransient(status)) return status;
    // The last call may be too short for an answer.
    if (obstacle.empty() || !IsSilence(status)) obstacle = std::string(status.message());
    // An attempt may have cost the node a whole digest.
    const absl::Duration pause =
        std::clamp(moves_on ? absl::ZeroDuration() : node::SteadyNow() - begin,
                   absl::Milliseconds(100), absl::Seconds(1));
    if (node::SteadyNow() + pause >= limit.deadline) {
      return absl::DeadlineExceededError(
          absl::StrCat("timed out after ", DescribeDuration(limit.timeout), ": ", obstacle));
    }
    absl::SleepFor(pause);
  }
}

absl::Status Client::CatchUp(absl::Duration timeout) {
  v1::DigestsRequest request;
  request.set_level(v1::LEVEL_QUORUM);
  const CallOptions call{endpoint(), std::min(timeout, connection_->call_timeout())};
  return Call(&v1::KvService::Stub::Digests, connection_->kv(), request, call).status();
}

absl::StatusOr<bool> Client::Renew() { return connection_->Renew(); }

void Client::SetTimeout(absl::Duration timeout) { connection_->set_call_timeout(timeout); }
const std::string& Client::endpoint() const { return connection_->endpoint(); }
bool Client::is_limited() const { return connection_->is_limited(); }

void Client::SetBehind(Behind behind) { connection_->consistency().set_behind(behind); }
Behind Client::behind() const { return connection_->consistency().behind(); }

std::string Client::TakeLack() {
  connection_->lacks_keys = false;
  return std::exchange(connection_->lack, "");
}

void Client::WarnOfLack(std::ostream& error) {
  if (const std::string lack = TakeLack(); !lack.empty())
    error << "slipctl: warning: " << lack << "\n";
}

v1::Level Client::level() const { return connection_->consistency().level(); }

absl::StatusOr<v1::GetResponse> Client::Get(absl::string_view key) {
  v1::GetRequest request;
  request.set_key(std::string(key));
  return connection_->Read(&v1::KvService::Stub::Get, request, connection_->call_timeout());
}

absl::StatusOr<v1::MultiGetResponse> Client::MultiGet(const v1::MultiGetRequest& request) {
  return connection_->Read(&v1::KvService::Stub::MultiGet, request, connection_->call_timeout());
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
  return connection_->Write(&v1::KvService::Stub::Increment, request);
}

absl::StatusOr<v1::TouchResponse> Client::Touch(const v1::TouchRequest& request) {
  return connection_->Write(&v1::KvService::Stub::Touch, request);
}

absl::StatusOr<v1::CountResponse> Client::Count(const v1::CountRequest& request,
                                                absl::Duration timeout) {
  return connection_->Read(&v1::KvService::Stub::Count, request, timeout);
}

absl::StatusOr<v1::WaitResponse> Client::Wait(const v1::WaitRequest& request,
                                              absl::Duration timeout) {
  absl::StatusOr<v1::WaitResponse> response =
      Call(&v1::KvService::Stub::Wait, connection_->kv(), request, {endpoint(), timeout});
  if (connection_->RenewAfter(response.status())) return Wait(request, timeout);
  return response;
}

absl::StatusOr<v1::ExplainResponse> Client::Explain(absl::string_view key) {
  v1::ExplainRequest request;
  request.set_key(std::string(key));
  return connection_->AskAdmin(&v1::AdminService::Stub::Explain, request);
}

absl::StatusOr<Client::PrefixRoot> Client::RootOfPrefix(absl::string_view prefix,
                                                        absl::Duration timeout) {
  v1::DigestsRequest request;
  request.add_ranges()->mutable_keys()->set_prefix(std::string(prefix));
  const auto response = connection_->Read(&v1::KvService::Stub::Digests, request, timeout);
  SLIP_RETURN_IF_ERROR(response.status());
  if (response->digests().empty()) return absl::InternalError("the answer has no digest");
  return PrefixRoot{response->digests(0), response->damaged()};
}

absl::StatusOr<v1::ListEdgesResponse> Client::ListEdges(const v1::ListEdgesRequest& request) {
  return connection_->AskAdmin(&v1::AdminService::Stub::ListEdges, request);
}

absl::Status Client::ReportFolder(const v1::FolderReport& report) {
  v1::ReportFolderRequest request;
  *request.mutable_report() = report;
  return connection_->AskAdmin(&v1::AdminService::Stub::ReportFolder, request).status();
}

absl::StatusOr<v1::ListRolloutsResponse> Client::ListRollouts(const std::string& prefix) {
  v1::ListRolloutsRequest request;
  request.set_prefix(prefix);
  return connection_->AskAdmin(&v1::AdminService::Stub::ListRollouts, request);
}

absl::StatusOr<v1::StatusResponse> Client::Status() {
  auto status = connection_->AskAdmin(&v1::AdminService::Stub::Status, v1::StatusRequest());
  if (IsOfOldNode(status)) {
    const absl::Status refusal = TooOldError(endpoint());
    return connection_->Leave(refusal, Effect::kNone) ? Status() : refusal;
  }
  if (status.ok()) clock_offset_ = ClockOffsetOf(status);
  return status;
}

absl::Status Client::CheckVersion() {
  const auto status = Call(&v1::AdminService::Stub::Status, connection_->admin(),
                           v1::StatusRequest(), {endpoint(), connection_->call_timeout()});
  return IsOfOldNode(status) ? TooOldError(endpoint()) : absl::OkStatus();
}

absl::StatusOr<v1::MembersResponse> Client::Members(absl::Duration timeout) {
  return connection_->AskAdmin(&v1::AdminService::Stub::Members, v1::MembersRequest(), timeout);
}

absl::StatusOr<v1::ChangeMembersResponse> Client::ChangeMembers(
    const v1::ChangeMembersRequest& request, absl::Duration timeout) {
  return connection_->Ask(&Connection::admin, &v1::AdminService::Stub::ChangeMembers, request,
                          request.dry_run() ? Effect::kPlanOfMembers : Effect::kChangeOfMembers,
                          timeout);
}

absl::StatusOr<v1::RootResponse> Client::Root(absl::Duration timeout,
                                              const v1::RootRequest& request) {
  return connection_->AskAdmin(&v1::AdminService::Stub::Root, request, timeout);
}

absl::StatusOr<v1::ProveResponse> Client::Prove(absl::string_view key) {
  v1::ProveRequest request;
  request.set_key(std::string(key));
  return connection_->AskAdmin(&v1::AdminService::Stub::Prove, request);
}

absl::Status Client::Scan(const v1::ScanRequest& request, TakeItems take) {
  return connection_->ReadListing(&v1::KvService::Stub::AsyncScan, request, take);
}

absl::Status Client::List(const v1::ListRequest& request, TakeItems take) {
  return connection_->ReadListing(&v1::KvService::Stub::AsyncList, request, take);
}

absl::StatusOr<v1::ScanResponse> Client::ScanPage(const v1::ScanRequest& request) {
  const v1::ScanRequest sent = connection_->consistency().Attach(request);
  v1::ScanResponse page;
  const auto add = [&](const v1::ScanResponse& response) {
    page.MergeFrom(response);
    page.set_next_page_token(response.next_page_token());  // Also an empty one.
    return connection_->Admit(sent, response);
  };
  SLIP_RETURN_IF_ERROR(connection_->WithHint<v1::ScanRequest>(connection_->ReadStream(
      &v1::KvService::Stub::AsyncScan, sent, Effect::kNone, connection_->call_timeout(), add)));
  return page;
}

absl::Status Client::Watch(const v1::WatchRequest& request,
                           absl::FunctionRef<bool(const v1::WatchResponse&)> take) {
  bool goes_on = true;
  const absl::Status status = connection_->ReadStream(
      &v1::KvService::Stub::AsyncWatch, request, Effect::kNone,
      connection_->call_timeout() + kWatchSilence, [&](const v1::WatchResponse& response) {
        if (request.expiry() && !response.expiry()) return TooOldError(endpoint());
        goes_on = take(response);
        return goes_on ? absl::OkStatus() : absl::CancelledError();
      });
  if (!goes_on) return absl::OkStatus();
  if (status.ok()) return MarkAsOfCall(absl::UnavailableError(endpoint() + " ended the watch"));
  return status;
}

absl::Status Client::DeleteRange(const v1::KeyRange& range,
                                 absl::FunctionRef<absl::Status(uint64_t deleted_count)> take) {
  v1::DeleteRangeRequest request = connection_->consistency().Attach(v1::DeleteRangeRequest());
  *request.mutable_range() = range;
  // Without a level, the caller says how far it came.
  const Effect effect =
      connection_->write_effect() == Effect::kWrite ? Effect::kNone : Effect::kWriteAtLevel;
  uint64_t earlier_count = 0;  // Of the nodes that have failed.
  while (true) {
    uint64_t count = 0;
    absl::Status admitted;
    // No version settles a range: its deletes may all last while keys are left.
    absl::Status status =
        connection_->ReadStream(&v1::KvService::Stub::AsyncDeleteRange, request, effect,
                                connection_->Silence(connection_->call_timeout()),
                                [&](const v1::DeleteRangeResponse& response) -> absl::Status {
                                  SLIP_RETURN_IF_ERROR(connection_->Keep(response.token()));
                                  admitted = connection_->Admit(request, response);
                                  count = response.deleted_count();
                                  return take(earlier_count + count);
                                });
    if (status.ok() && !admitted.ok()) {
      status = base::WithReason(absl::DeadlineExceededError(admitted.message()),
                                gossip::kReasonOutcomeUnknown);
    }
    if (!connection_->Leave(status, Effect::kNone)) return status;
    earlier_count += count;
  }
}

absl::Status Client::Pipeline(absl::FunctionRef<bool(v1::PipelineRequest&)> next,
                              absl::FunctionRef<absl::Status(const v1::PipelineResponse&)> take) {
  Consistency& consistency = connection_->consistency();
  const auto next_with_consistency = [&](v1::PipelineRequest& group) {
    if (!next(group)) return false;
    group = consistency.Attach(std::move(group));
    return true;
  };
  bool is_given_up = false;  // By `take`, whose errors are no reason to ask another node.
  const auto note_and_take = [&](const v1::PipelineResponse& response) -> absl::Status {
    SLIP_RETURN_IF_ERROR(consistency.Note(response.token()));
    if (connection_->has_next()) SLIP_RETURN_IF_ERROR(FindTroubleOfNode(response));
    const absl::Status taken = take(response);
    is_given_up = !taken.ok();
    return taken;
  };
  // Done twice and in order, the groups leave the same keys.
  std::deque<v1::PipelineRequest> unanswered;
  absl::Status status;
  do {
    status = RunPipeline(connection_->kv(),
                         {endpoint(), connection_->Silence(connection_->call_timeout()),
                          connection_->write_effect()},
                         unanswered, next_with_consistency, note_and_take);
  } while (!is_given_up && connection_->Leave(status, Effect::kNone));
  status.Update(consistency.Save());
  return status;
}

absl::StatusOr<v1::CompareMirrorResponse> Client::CompareMirror(absl::string_view prefix,
                                                                absl::Duration timeout) {
  v1::CompareMirrorRequest request;
  request.set_prefix(std::string(prefix));
  return Call(&v1::AdminService::Stub::CompareMirror, connection_->admin(), request,
              {endpoint(), timeout});
}

absl::Status Client::ResumeMirror(const v1::ResumeMirrorRequest& request) {
  const CallOptions call{endpoint(), connection_->call_timeout()};
  return Call(&v1::AdminService::Stub::ResumeMirror, connection_->admin(), request, call).status();
}

absl::StatusOr<v1::SaveSnapshotResponse> Client::SaveSnapshot(
    const v1::SaveSnapshotRequest& request, absl::Duration timeout) {
  return Call(&v1::AdminService::Stub::SaveSnapshot, connection_->admin(), request,
              {endpoint(), timeout});
}

absl::Time Client::Now() {
  if (!clock_offset_.has_value()) {
    const CallOptions call{endpoint(), connection_->call_timeout()};
    clock_offset_ = ClockOffsetOf(
        Call(&v1::AdminService::Stub::Status, connection_->admin(), v1::StatusRequest(), call));
  }
  return absl::Now() + *clock_offset_;
}

absl::Status Client::AcceptLoss(const v1::AcceptLossRequest& request) {
  const CallOptions call{endpoint(), connection_->call_timeout()};
  return Call(&v1::AdminService::Stub::AcceptLoss, connection_->admin(), request, call).status();
}

absl::Status Client::FailOver(const v1::FailOverRequest& request) {
  const CallOptions call{endpoint(), connection_->call_timeout()};
  return Call(&v1::AdminService::Stub::FailOver, connection_->admin(), request, call).status();
}

absl::Status Client::WithHowToSettle(const absl::Status& status) const {
  return connection_->WithHowToSettle(status);
}

}  // namespace slipstream::cli
