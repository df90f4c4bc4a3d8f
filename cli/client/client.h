// Client: a connection to one node, as blocking calls.
//
// It answers at once when nothing listens, and says why in words. gRPC stays behind this header.
#ifndef SLIPSTREAM_CLI_CLIENT_CLIENT_H_
#define SLIPSTREAM_CLI_CLIENT_CLIENT_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <ostream>
#include <string>
#include <utility>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "cli/client/behind.h"
#include "cli/client/consistency.h"
#include "cli/terminal/session.h"
#include "google/protobuf/repeated_ptr_field.h"
#include "slipstream/v1/admin.pb.h"
#include "slipstream/v1/kv.pb.h"

namespace slipstream::cli {

// Returns the longest wait for a connection, for commands that may wait minutes for an answer.
absl::Duration ConnectTimeout(const Session& session);

// How long to wait for a call at level serial when nothing else is said: it may have to wait for
// the election of a leader.
inline constexpr absl::Duration kSerialTimeout = absl::Seconds(5);

// How long to wait for a count of keys when nothing else is said.
inline constexpr absl::Duration kCountTimeout = absl::Minutes(10);

struct TimeLimit {
  absl::Duration deadline;  // On the steady clock.
  absl::Duration timeout;   // What the user has asked for, as a message names it.
};

// Speaks to the first of some endpoints that can be reached. A call that IsForAnotherNode is made
// again at the next one, so UNIMPLEMENTED says that no endpoint knows it. Other errors are the
// server's, with its reason (base::ReasonOf), or UNAVAILABLE for a lost connection and
// DEADLINE_EXCEEDED when no answer came in time.
//
// Each new connection has the certificates of that moment. A call that is refused for an old one is
// made again with the new one.
//
// Calls about keys carry the client's level and token. If these are binding, a node that cannot
// meet them now is left like one that leaves. The token of an answer is saved before the caller
// sees the answer; that of a pipeline at its end. Errors of writes: outcome.h.
//
// No answer lacks keys, unless the client or the request allows a node that is behind. TakeLack
// then tells of it. Not thread-safe.
class Client {
 public:
  using Items = google::protobuf::RepeatedPtrField<v1::ScanResponse::Item>;
  // Hears of each response of a listing, also of those without items. An error ends the listing and
  // is returned by it.
  using TakeItems = absl::FunctionRef<absl::Status(const Items&)>;

  // Connects to the first endpoint of `nodes` (at least one) that answers within
  // `timeout`. UNAVAILABLE, with the cause for each, if none does; before that, errors of the own
  // certificate, as node::TransportSecurity::Open. `timeout` is also the longest silence that
  // later calls bear with. UNIMPLEMENTED if those that answer are too old for `consistency`.
  static absl::StatusOr<std::unique_ptr<Client>> Connect(const Nodes& nodes, absl::Duration timeout,
                                                         Consistency consistency = {});
  static absl::StatusOr<std::unique_ptr<Client>> Connect(const Session& session,
                                                         Consistency consistency = {}) {
    return Connect(session.nodes, session.timeout, std::move(consistency));
  }
  ~Client();

  // Connects to the next endpoint that can be reached; after the last, to the first. If the present
  // one is a name of several nodes, its next turn begins with another of them.
  absl::Status MoveOn();
  // Repeats `attempt` while its error IsTransient, at the next endpoint after that of a node.
  // DEADLINE_EXCEEDED with the last error's words once `limit` is over.
  absl::Status Retry(const TimeLimit& limit, absl::FunctionRef<absl::Status()> attempt);
  // The same for an `attempt` that returns an absl::StatusOr.
  template <typename Attempt>
  auto Await(const TimeLimit& limit, Attempt attempt) {
    decltype(attempt()) result;
    const absl::Status status = Retry(limit, [&] { return (result = attempt()).status(); });
    return status.ok() ? result : status;
  }
  // Has this node, and no other, get within `timeout` all that a majority has.
  absl::Status CatchUp(absl::Duration timeout);

  // If the directory of certificates has changed since the connection was made, connects anew to
  // the same endpoint, and returns true. A call under way goes on. After an error the old
  // connection stays.
  absl::StatusOr<bool> Renew();

  void SetTimeout(absl::Duration timeout);
  void SetBehind(Behind behind);
  Behind behind() const;
  // Returns what the answers have lacked since it was last called, in words; empty if nothing.
  std::string TakeLack();
  // Says that on `error`.
  void WarnOfLack(std::ostream& error);

  // The endpoint that is asked.
  const std::string& endpoint() const;
  // Whether the certificate is limited to prefixes. Then Status is short, and Scan is refused.
  bool is_limited() const;
  // By the clock of the node that last gave its status, or else by that of this machine.
  absl::Time Now();
  // The level of calls about keys.
  v1::Level level() const;

  absl::StatusOr<v1::GetResponse> Get(absl::string_view key);
  absl::StatusOr<v1::MultiGetResponse> MultiGet(const v1::MultiGetRequest& request);
  absl::StatusOr<v1::PutResponse> Put(const v1::PutRequest& request);
  absl::StatusOr<v1::DeleteResponse> Delete(absl::string_view key);
  // ABORTED (TRANSACTION_CONFLICT): a precondition does not hold, nothing was done.
  absl::StatusOr<v1::TransactResponse> Transact(const v1::TransactRequest& request);
  // An increment without an answer is OUTCOME_UNKNOWN at every level, as it must not be repeated.
  absl::StatusOr<v1::IncrementResponse> Increment(const v1::IncrementRequest& request);
  absl::StatusOr<v1::TouchResponse> Touch(const v1::TouchRequest& request);
  // Waits for at most `timeout`, not the client's: without a whole index of keys, a node reads all
  // of them.
  absl::StatusOr<v1::CountResponse> Count(const v1::CountRequest& request, absl::Duration timeout);
  // Waits for at most `timeout`, not the client's. Level and token are those of `request`. No
  // other node is asked.
  absl::StatusOr<v1::WaitResponse> Wait(const v1::WaitRequest& request, absl::Duration timeout);
  struct PrefixRoot {
    v1::RangeDigest digest;
    bool has_damage = false;  // As DigestsResponse.damaged.
  };
  absl::StatusOr<PrefixRoot> RootOfPrefix(absl::string_view prefix, absl::Duration timeout);
  // These two are about the present node, so no other is asked.
  absl::StatusOr<v1::CompareMirrorResponse> CompareMirror(absl::string_view prefix,
                                                          absl::Duration timeout);
  absl::Status ResumeMirror(const v1::ResumeMirrorRequest& request);
  absl::StatusOr<v1::ListEdgesResponse> ListEdges(const v1::ListEdgesRequest& request = {});
  absl::Status ReportFolder(const v1::FolderReport& report);
  absl::StatusOr<v1::ListRolloutsResponse> ListRollouts(const std::string& prefix);

  absl::Status FailOver(const v1::FailOverRequest& request);
  absl::Status AcceptLoss(const v1::AcceptLossRequest& request);

  // TooOldError for a node of a version before 0.6.0.
  absl::StatusOr<v1::StatusResponse> Status();
  // Returns that error of the present node, and no other error.
  absl::Status CheckVersion();
  absl::StatusOr<v1::ExplainResponse> Explain(absl::string_view key);
  // These two wait for at most `timeout`, and never longer than the client's.
  absl::StatusOr<v1::MembersResponse> Members(absl::Duration timeout = absl::InfiniteDuration());
  absl::StatusOr<v1::RootResponse> Root(absl::Duration timeout = absl::InfiniteDuration(),
                                        const v1::RootRequest& request = {});
  absl::StatusOr<v1::ProveResponse> Prove(absl::string_view key);
  // Waits for at most `timeout`, not the client's. A change is asked of the next node only if this
  // one has certainly not begun it.
  absl::StatusOr<v1::ChangeMembersResponse> ChangeMembers(const v1::ChangeMembersRequest& request,
                                                          absl::Duration timeout);
  // Waits for at most `timeout`, not the client's: it takes as long as reading all the node's data.
  absl::StatusOr<v1::SaveSnapshotResponse> SaveSnapshot(const v1::SaveSnapshotRequest& request,
                                                        absl::Duration timeout);

  // These two hand the items of the listing to `take`. When the node leaves or refuses in the
  // middle, the next one goes on behind the last item.
  absl::Status Scan(const v1::ScanRequest& request, TakeItems take);
  absl::Status List(const v1::ListRequest& request, TakeItems take);

  // Returns all responses to `request`, which has a page_size, as one. No other node goes on.
  absl::StatusOr<v1::ScanResponse> ScanPage(const v1::ScanRequest& request);

  // Hands the responses of one node to `take`, until the call fails or that returns false.
  absl::Status Watch(const v1::WatchRequest& request,
                     absl::FunctionRef<bool(const v1::WatchResponse&)> take);

  // Has the node delete the keys of `range`. From time to time `take` hears how many deletes are
  // durable; an error of it ends the call and is returned, when some more may have been done. If
  // the node fails, the next one goes on.
  absl::Status DeleteRange(const v1::KeyRange& range,
                           absl::FunctionRef<absl::Status(uint64_t deleted_count)> take);

  // Sends the groups that `next` makes until it returns false, a few of them under way at a time,
  // and hands each answer, in the order of the groups, to `take`. An error of `take` ends the call
  // and is returned; groups under way may have been applied. If the node fails, the next one gets
  // the groups that it has not answered, or has refused for a trouble of its own.
  absl::Status Pipeline(absl::FunctionRef<bool(v1::PipelineRequest&)> next,
                        absl::FunctionRef<absl::Status(const v1::PipelineResponse&)> take);

  // Returns `status` with the command that settles it, as cli::WithHowToSettle.
  absl::Status WithHowToSettle(const absl::Status& status) const;

 private:
  class Connection;

  explicit Client(std::unique_ptr<Connection> connection);

  std::unique_ptr<Connection> connection_;
  std::optional<absl::Duration> clock_offset_;
};

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_CLIENT_CLIENT_H_
