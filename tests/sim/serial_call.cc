#include "tests/sim/serial_call.h"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/types/optional.h"
#include "base/check.h"
#include "base/error_reason.h"
#include "gossip/marks/level.h"
#include "node/record/command.h"
#include "node/service/consistency.h"
#include "node/service/key_calls.h"
#include "node/service/operation.h"
#include "storage/precondition.h"
#include "tests/sim/call_host.h"
#include "tests/sim/checkers/checker.h"

namespace slipstream::sim {
namespace {

using CallKind = linearizability::Kind;
using linearizability::Outcome;

std::string TextOf(const linearizability::Value& value) {
  return value.has_value() ? absl::StrCat(*value) : "";
}

// Not thread-safe.
class RunningSerialCall : public CallHost, public node::Client {
 public:
  RunningSerialCall(NodeHost* host, World* world, SerialRequest request,
                    std::function<void(const SerialReply&)> reply)
      : CallHost(host, world), request_(std::move(request)), reply_(std::move(reply)) {}

  void Start() {
    SLIP_CHECK_OK(consistency_.SetToken(request_.token));
    consistency_.SetLevel(asked_.level, node::Consistency::Use::kRead);
    world_.Tell(&Checker::OnLevelAsked, asked_);
    switch (request_.what.kind) {
      case CallKind::kGet:
        return ServeGet(consistency_, request_.key,
                        [self = Shared()](const absl::StatusOr<storage::ReadResult>& read) {
                          if (!read.ok()) return self->Fail(read.status());
                          self->Succeed(read->version, read->found ? &read->value : nullptr);
                        });
      case CallKind::kIncrement:
        return RunCommand(node::Command::Kind::kIncrement);
      case CallKind::kTouch:
        return RunCommand(node::Command::Kind::kTouch);
      case CallKind::kPut:
      case CallKind::kDelete:
      case CallKind::kCompareAndSet:
        return Write();
    }
  }

  // node::Client.
  const node::Grants& grants() const override { return grants_; }
  absl::Time deadline() const override { return deadline_; }
  bool is_gone() const override { return false; }
  absl::Status Hold(size_t) override { return absl::OkStatus(); }

 private:
  void Complete(ExecutedWrite& write) override {
    if (consistency_.is_serial()) CallHost::Complete(write);
  }

  std::shared_ptr<RunningSerialCall> Shared() {
    return std::static_pointer_cast<RunningSerialCall>(shared_from_this());
  }

  absl::optional<absl::Duration> Ttl() const {
    return request_.what.has_ttl ? absl::make_optional(request_.ttl) : absl::nullopt;
  }

  void Write() {
    using Is = storage::Precondition::Kind;
    using Does = node::Operation::Kind;
    const linearizability::Request& what = request_.what;
    const node::Operation operation{.kind = what.value.has_value() ? Does::kPut : Does::kDelete,
                                    .key = request_.key,
                                    .value = value_,
                                    .ttl = Ttl()};
    auto done = [self = Shared()](const absl::StatusOr<node::Versions>& versions) {
      versions.ok() ? self->Succeed(versions->front(), nullptr) : self->Fail(versions.status());
    };
    if (what.kind != CallKind::kCompareAndSet) return ServeWrite(consistency_, operation, done);
    const storage::Precondition precondition{
        .kind = what.expected.has_value() ? Is::kValue : Is::kAbsent,
        .key = request_.key,
        .value = expected_};
    ServeTransact(consistency_, {precondition}, {operation}, done);
  }

  void RunCommand(node::Command::Kind kind) {
    ServeCommand(
        consistency_,
        {.kind = kind, .key = request_.key, .ttl = Ttl(), .by = request_.what.value.value_or(0)},
        [self = Shared(), kind](const absl::StatusOr<node::CommandResult>& result) {
          if (!result.ok()) return self->Fail(result.status());
          const bool has_sum = kind == node::Command::Kind::kIncrement;
          self->Succeed(result->version, has_sum ? &result->value : nullptr);
        });
  }

  // `value` is null if the answer has none.
  void Succeed(const base::Version& version, const std::string* value) {
    SerialReply reply{
        .outcome = Outcome::kOk, .version = version, .token = consistency_.TokenText()};
    if (value != nullptr && !absl::SimpleAtoi(*value, &reply.result.emplace())) {
      Report(absl::StrCat("\"", *value, "\", which no client wrote"));
    }
    world_.Tell(&Checker::OnLevelReached, asked_, version);
    OutliveThisAction();
    reply_(reply);
  }

  void Fail(const absl::Status& error) {
    const std::string reason = base::ReasonOf(error);
    const CallKind kind = request_.what.kind;
    Outcome outcome = Outcome::kRefused;
    if (reason == gossip::kReasonOutcomeUnknown && kind != CallKind::kGet) {
      outcome = Outcome::kUnknown;
    } else if ((reason == base::kReasonTransactionConflict && kind == CallKind::kCompareAndSet) ||
               (reason == base::kReasonKeyNotFound && kind == CallKind::kTouch)) {
      outcome = Outcome::kFailed;
    } else if (!absl::IsUnavailable(error) && !absl::IsFailedPrecondition(error)) {
      Report(error.ToString());
    }
    OutliveThisAction();
    reply_({.outcome = outcome, .error = std::string(error.message())});
  }

  void Report(absl::string_view answer) {
    world_.failures.Report("P11 answer", absl::StrCat("node ", host_.index(), " answers a call of ",
                                                      request_.key, " with ", answer));
  }

  const SerialRequest request_;
  const std::function<void(const SerialReply&)> reply_;
  const std::string value_ = TextOf(request_.what.value);
  const std::string expected_ = TextOf(request_.what.expected);
  const node::Grants grants_;
  const absl::Time deadline_ = host_.Now() + request_.timeout;
  const LevelCall asked_{.id = ++world_.last_call_id,
                         .key = request_.key,
                         .level = request_.level,
                         .is_read = request_.what.kind == CallKind::kGet};
  node::Consistency consistency_{&service(), this};
};

}  // namespace

void Serve(NodeHost* host, World* world, SerialRequest request,
           std::function<void(const SerialReply&)> reply) {
  if (!host->is_up()) return reply({.outcome = Outcome::kRefused, .error = "the node is down"});
  const auto call =
      std::make_shared<RunningSerialCall>(host, world, std::move(request), std::move(reply));
  host->Later(absl::ZeroDuration(), [call] { call->Start(); });
}

}  // namespace slipstream::sim
