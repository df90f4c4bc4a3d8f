#include "node/service/serial_call.h"

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <memory>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "base/error_reason.h"
#include "base/key_id.h"
#include "gossip/condition.h"
#include "gossip/marks/heartbeat.h"
#include "gossip/marks/key_poll.h"
#include "gossip/marks/level.h"
#include "gossip/marks/window.h"
#include "node/service/command_run.h"
#include "node/service/consistency.h"
#include "node/service/level_read.h"
#include "node/store/disk_watch.h"
#include "node/store/scope.h"
#include "storage/io/caller.h"

namespace slipstream::node {
namespace {

// So often a call begins anew, as a window has passed or a term has ended.
constexpr int kSerialTriesMax = 64;

// Whether the present thread may wait for the disk to read.
enum class Thread { kReader, kAny };
// Whether other commands wait for this one's answer, in one message.
enum class Company { kAlone, kInBatch };

// Shared by its steps, of which one runs at a time.
class SerialCall : public std::enable_shared_from_this<SerialCall>, public storage::Caller {
 public:
  SerialCall(const Service* service, Command command, Company company, Done<CommandResult> done)
      : service_(*service),
        command_(std::move(command)),
        company_(company),
        deadline_(service->host->Now() + command_.timeout),
        client_(std::exchange(command_.caller, this)),
        done_(std::move(done)) {}

  void Begin(Thread thread) {
    if (const absl::Status fit = service_.replica->CheckDuty(gossip::Duty::kWrite); !fit.ok())
      return done_(fit);
    lead_ = service_.replica->lead();
    if (lead_.term == 0) return Forward();
    if (!service_.replica->Admits(command_.token, gossip::Level::kOne)) return AwaitToken();
    if (!IsPolled() && !command_.may_write()) return Poll();
    if (thread == Thread::kReader) return Run();
    Then run = [self = shared_from_this()](const absl::Status& status) {
      status.ok() ? self->Run() : self->done_(status);
    };
    command_.may_write() ? service_.host->RunOnWriter(std::move(run))
                         : service_.host->RunOnReader(std::move(run));
  }

 private:
  // Of a command that another node has forwarded, only the time that it waits is known.
  bool is_gone() const override {
    return (client_ != nullptr && client_->is_gone()) || service_.host->Now() > deadline_;
  }

  // It never grows, whatever the wall clock does.
  absl::Duration TimeLeft() {
    return command_.timeout =
               std::clamp(deadline_ - service_.host->Now(), absl::ZeroDuration(), command_.timeout);
  }

  // Nothing was written for the client. `cause` says why, if there is no time for another try.
  void BeginAnew(absl::string_view cause) {
    if (++try_count_ < kSerialTriesMax && TimeLeft() > absl::ZeroDuration())
      return Begin(Thread::kAny);
    done_(NotServed(absl::StrCat("no leader has served the call in time: ", cause)));
  }

  void Forward() {
    TimeLeft();
    service_.replica->Forward(
        &command_,
        [self = shared_from_this()](absl::optional<absl::StatusOr<CommandResult>> outcome) {
          outcome.has_value() ? self->done_(*std::move(outcome))
                              : self->BeginAnew("the leader has changed");
        });
    service_.host->WakeProtocol();
  }

  void AwaitToken() {
    if (company_ == Company::kInBatch) return done_(NotServed("it would hold other calls up"));
    service_.replica->Admit(command_.token, gossip::Level::kOne, TimeLeft(),
                            [self = shared_from_this()](const absl::Status& status) {
                              status.ok() ? self->BeginAnew("its token came late")
                                          : self->done_(status);
                            });
    service_.host->WakeProtocol();
  }

  // A poll counts only in the epoch in which it began.
  bool IsPolled() const {
    return polled_in_.has_value() && *polled_in_ == service_.replica->store().scope();
  }

  void Poll() {
    polled_in_ = service_.replica->store().scope();
    poll_ = {.key_id = base::KeyIdOf(command_.key)};
    has_read_at_quorum_ = false;
    AwaitVoters(&poll_);
  }

  // Waits for a poll, which also renews the window. `key_poll` may be null.
  void AwaitVoters(gossip::KeyPoll* key_poll) {
    auto go_on = [self = shared_from_this()](const absl::Status& status, auto) {
      status.ok() ? self->BeginAnew("the voters have answered late") : self->OnUnconfirmed();
    };
    service_.Await({.level = gossip::Level::kSerial,
                    .timeout = TimeLeft(),
                    .term = lead_.term,
                    .needs_poll = true,
                    .key_poll = key_poll,
                    .done = std::move(go_on)});
  }

  // Fetches the newest version that a majority has, and gives it to those that lack it.
  void ReadAtQuorum() {
    auto go_on = [self = shared_from_this()](const QuorumRead::Outcome& reads) {
      if (reads.ok()) {
        self->has_read_at_quorum_ = true;
        self->poll_.oldest = reads->front().version;
        return self->BeginAnew("the voters have answered late");
      }
      const absl::Status& error = reads.status();
      if (!IsScopeChange(error) && !absl::IsUnavailable(error)) return self->done_(error);
      self->polled_in_.reset();
      self->BeginAnew(error.message());
    };
    ReadOnce(service_, {command_.key}, gossip::Level::kQuorum, TimeLeft(), std::move(go_on));
  }

  // Whether a voter of the poll may have a newer version than this node.
  bool MayLag() const {
    return !poll_.is_complete || service_.replica->store().VersionOf(poll_.key_id) < poll_.newest;
  }

  void Run() {
    const DiskWatch::Operation reading(&service_.replica->store().disk());
    const bool is_polled = IsPolled();
    if (is_polled && !has_read_at_quorum_ && MayLag()) return ReadAtQuorum();
    absl::StatusOr<Effect> effect =
        RunCommand(service_, command_, lead_, is_polled ? Polled::kYes : Polled::kNo);
    if (absl::IsOutOfRange(effect.status())) return AwaitVoters(/*key_poll=*/nullptr);
    // The voters may have a sound copy of a damaged record.
    if (absl::IsDataLoss(effect.status()) && !has_read_at_quorum_) {
      return is_polled ? ReadAtQuorum() : Poll();
    }
    if (storage::IsCallerGone(effect.status())) return done_(NotServed(effect.status().message()));
    if (!effect.ok()) return done_(effect.status());
    if (effect->needs_poll) return Poll();
    effect_ = *std::move(effect);
    // Marks may not cover another node's write for as long as that node is away.
    const bool is_own = effect_.result.version.actor == service_.replica->store().actor();
    if (!is_own && !IsOnMajority() && !has_read_at_quorum_) return ReadAtQuorum();
    service_.host->RunWhenDurable(service_.replica->store().LevelLsn(effect_.lsn),
                                  [self = shared_from_this()](const absl::Status& durable) {
                                    durable.ok() ? self->AwaitMajority() : self->End(durable);
                                  });
  }

  // Whether the voters have shown already that they have the version which the call reports.
  bool IsOnMajority() const {
    return effect_.wrote == Effect::Wrote::kNothing && effect_.result.version <= poll_.oldest;
  }

  // A majority that takes a write in this term also shows that this node still led.
  void AwaitMajority() {
    if (IsOnMajority())
      return IsPolled() ? End(absl::OkStatus()) : BeginAnew("the epoch has changed");
    const bool has_written = effect_.wrote != Effect::Wrote::kNothing;
    auto end = [self = shared_from_this()](const absl::Status& status,
                                           const std::vector<gossip::Superseded>& superseded) {
      if (!superseded.empty()) self->effect_.result.superseded_by = superseded.front().by;
      self->End(status);
    };
    service_.Await({.token = {effect_.result.version},
                    .level = gossip::Level::kSerial,
                    .timeout = TimeLeft(),
                    .first_written = has_written ? effect_.result.version.hlc : 0,
                    .term = lead_.term,
                    .done = std::move(end)});
  }

  void End(const absl::Status& status) {
    if (status.ok()) {
      return effect_.refusal.ok() ? done_(std::move(effect_.result)) : done_(effect_.refusal);
    }
    const bool is_of_wait = absl::IsDeadlineExceeded(status);
    if (effect_.wrote == Effect::Wrote::kCommand) {
      return done_(is_of_wait ? status : OutcomeUnknown(status.message()));
    }
    is_of_wait ? OnUnconfirmed() : done_(status);
  }

  void OnUnconfirmed() {
    polled_in_.reset();

    // A wait also ends early if the node stops. It has a new chance only with another leader.
    constexpr absl::string_view kCause = "no majority of the voters has confirmed the leader";
    service_.replica->lead().term != lead_.term ? BeginAnew(kCause) : done_(NotServed(kCause));
  }

  const Service& service_;
  Command command_;
  const Company company_;
  const absl::Time deadline_;
  const storage::Caller* const client_;  // May be null.
  Done<CommandResult> done_;
  int try_count_ = 0;
  gossip::Lead lead_;  // Of this try.
  absl::optional<Scope> polled_in_;
  gossip::KeyPoll poll_;
  bool has_read_at_quorum_ = false;  // Since the last poll.
  Effect effect_;
};

// Gathers the outcomes of one request. Shared by its commands, each of which fills its own place.
class ForwardAnswer {
 public:
  ForwardAnswer(size_t count, size_t bytes_max, absl::AnyInvocable<void(ForwardResponse)> done)
      : response_{.outcomes = std::vector<absl::StatusOr<CommandResult>>(count)},
        open_count_(count),
        bytes_max_(bytes_max),
        done_(std::move(done)) {}

  void Set(size_t index, bool may_write, absl::StatusOr<CommandResult> outcome) {
    if (outcome.ok() && !may_write) {
      const size_t bytes_before = bytes_.fetch_add(outcome->value.size());
      if (bytes_before > 0 && bytes_before + outcome->value.size() > bytes_max_) {
        outcome = NotServed("other values have filled the answer");
      }
    }
    response_.outcomes[index] = std::move(outcome);
    if (--open_count_ == 0) done_(std::move(response_));
  }

 private:
  ForwardResponse response_;
  std::atomic<size_t> open_count_;
  std::atomic<size_t> bytes_ = 0;
  const size_t bytes_max_;
  absl::AnyInvocable<void(ForwardResponse)> done_;
};

}  // namespace

void ServeSerial(const Service& service, Command command, Done<CommandResult> done) {
  std::make_shared<SerialCall>(&service, std::move(command), Company::kAlone, std::move(done))
      ->Begin(Thread::kAny);
}

void ServeForward(const Service& service, ForwardRequest request, const PeerCaller& caller,
                  absl::AnyInvocable<void(ForwardResponse)> done) {
  const size_t count = request.commands.size();
  if (count == 0) return done({});
  const absl::Status refusal = service.replica->CheckWriter(caller);
  const auto answer = std::make_shared<ForwardAnswer>(
      count, service.replica->options().message_bytes_max, std::move(done));
  for (size_t index = 0; index < count; ++index) {
    Command& command = request.commands[index];
    auto set = [answer, index,
                may_write = command.may_write()](absl::StatusOr<CommandResult> outcome) {
      answer->Set(index, may_write, std::move(outcome));
    };
    const absl::Status status =
        refusal.ok() ? CheckCommand(command, service.limits()) : NotServed(refusal.message());
    if (!status.ok()) {
      set(status);
      continue;
    }
    command.timeout = std::min(command.timeout, kWaitMax);
    std::make_shared<SerialCall>(&service, std::move(command),
                                 count == 1 ? Company::kAlone : Company::kInBatch, std::move(set))
        ->Begin(Thread::kReader);
  }
}

}  // namespace slipstream::node
