#include "node/rpc/terms.h"

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <memory>
#include <utility>

#include "absl/base/thread_annotations.h"
#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/synchronization/mutex.h"
#include "absl/types/optional.h"
#include "gossip/gossip.h"
#include "gossip/marks/waits.h"
#include "node/replica/peer_messages.h"
#include "node/replica/replica_types.h"
#include "node/threads/real_clock.h"
#include "node/wire/wire_values.h"

namespace slipstream::node {
namespace {

// Of the client's time, so much is left for the way back: a fifth, within these bounds.
constexpr absl::Duration kMarginMin = absl::Milliseconds(2);
constexpr absl::Duration kMarginMax = absl::Milliseconds(300);
// Some 3,000 versions.
constexpr size_t kTokenBytesMax = 64 << 10;
// gRPC's clients refuse more than 8 KiB of metadata.
constexpr size_t kTrailerBytesMax = 6 << 10;

// Gives a QuorumRead threads and a transport. Shared by its calls, which may outlast its outcome.
// Thread-safe.
class ReadRun : public std::enable_shared_from_this<ReadRun> {
 public:
  using Done = absl::AnyInvocable<void(QuorumRead::Outcome)>;

  ReadRun(const Serving* serving, std::unique_ptr<QuorumRead> read, Done done)
      : serving_(*serving), read_(std::move(read)), done_(std::move(done)) {}

  void Step(absl::FunctionRef<absl::optional<QuorumRead::Outcome>(QuorumRead&, Outbox&)> step) {
    Outbox outbox;
    absl::optional<QuorumRead::Outcome> outcome;
    {
      absl::MutexLock lock(&mutex_);  // While the disk works: only this read's replies wait.
      outcome = step(*read_, outbox);
    }
    if (outcome.has_value()) return End(*std::move(outcome));
    for (PeerCall& call : outbox.calls) {
      const storage::Lsn lsn = call.release_lsn;
      serving_.commits->RunWhenDurable(lsn, [run = shared_from_this(), call = std::move(call)](
                                                const absl::Status& durable) mutable {
        durable.ok() ? run->Send(std::move(call)) : run->End(durable);
      });
    }
  }

 private:
  void Send(PeerCall call) {
    if (has_ended_) return;
    serving_.peers->Call(call.endpoint, std::move(call.request), call.timeout,
                         [run = shared_from_this(), call_id = call.call_id](
                             absl::StatusOr<PeerResponse> response, const WireBytes&) {
                           run->TakeReply(call_id, std::move(response));
                         });
  }

  void TakeReply(CallId call_id, absl::StatusOr<PeerResponse> response) {
    if (has_ended_) return;
    const absl::Status status = serving_.readers->Submit(
        [run = shared_from_this(), call_id, response = std::move(response)] {
          run->Step([&](QuorumRead& read, Outbox& outbox) {
            return read.OnReply(call_id, response, WallNow(), outbox);
          });
        });
    if (!status.ok()) End(status);
  }

  void End(QuorumRead::Outcome outcome) {
    if (!has_ended_.exchange(true)) done_(std::move(outcome));
  }

  const Serving& serving_;
  absl::Mutex mutex_;
  const std::unique_ptr<QuorumRead> read_ ABSL_PT_GUARDED_BY(mutex_);
  Done done_;
  std::atomic<bool> has_ended_ = false;
};

}  // namespace

v1::Level ToProto(gossip::Level level) {
  if (level == gossip::Level::kOne) return v1::LEVEL_ONE;
  return level == gossip::Level::kQuorum ? v1::LEVEL_QUORUM : v1::LEVEL_ALL;
}

absl::Status Terms::SetToken(absl::string_view text) {
  if (text.size() > kTokenBytesMax) {
    return InvalidField("token", absl::StrCat(text.size(), " bytes, of at most ", kTokenBytesMax));
  }
  SLIP_ASSIGN_OR_RETURN(given_, gossip::ParseToken(text));
  token_ = given_;
  return absl::OkStatus();
}

absl::Status Terms::SetLevel(v1::Level level, Use use) {
  if (!v1::Level_IsValid(level)) return InvalidField("level", absl::StrCat(level, " is no level"));
  level_ = use == Use::kWrite ? serving_.write_level : gossip::Level::kOne;
  for (const gossip::Level named :
       {gossip::Level::kOne, gossip::Level::kQuorum, gossip::Level::kAll}) {
    if (level == ToProto(named)) level_ = named;
  }
  return absl::OkStatus();
}

absl::Duration Terms::Patience() const {
  const auto deadline = context_.deadline();
  if (deadline == deadline.max()) {
    return gossip::TimeoutOver(serving_.replica->round_trip_max(), kWaitWithoutDeadline);
  }
  const absl::Duration left = absl::FromChrono(deadline) - WallNow();
  return std::clamp(left - std::clamp(left / 5, kMarginMin, kMarginMax), absl::ZeroDuration(),
                    kWaitMax);
}

void Terms::WhenMet(Then then) const {
  const Serving& serving = serving_;  // The terms may be gone when Admit returns.
  // Shared, as the pool keeps a task that it refuses.
  auto go_on = [this, shared = std::make_shared<Then>(std::move(then))](absl::Status status) {
    // Nothing is written for a client that has given up meanwhile.
    if (status.ok() && context_.IsCancelled()) status = absl::CancelledError("the client is gone");
    if (status.ok()) status = serving_.readers->Submit([shared] { (*shared)(absl::OkStatus()); });
    if (!status.ok()) (*shared)(status);
  };
  serving.replica->Admit(given_, level_, Patience(), std::move(go_on));
  serving.protocol->Wake();
}

absl::Status Terms::NoteReadAll(storage::Lsn* lsn) {
  absl::optional<gossip::Token> all;
  // After a crash each attempt takes the survey a step further.
  do {
    SLIP_ASSIGN_OR_RETURN(all, serving_.replica->TokenOfAll(given_, lsn));
  } while (!all.has_value() && adopts_all_read_);
  has_token_ = all.has_value();
  if (has_token_) token_ = *all;
  return absl::OkStatus();
}

void Terms::NoteWritten(absl::Span<const base::Version> versions) {
  for (const base::Version& version : versions) {
    last_written_ = std::max(last_written_, version);
    if (level_ != gossip::Level::kOne) written_.push_back(version.hlc);
  }
  token_.Add(last_written_);
}

void Terms::WhenReached(storage::Lsn lsn, Then then) {
  if (adopts_all_read_) return WhenTokenReached(/*doubted=*/{}, std::move(then));
  if (written_.empty()) return serving_.commits->RunWhenDurable(lsn, std::move(then));
  std::sort(written_.begin(), written_.end());
  gossip::Wait::Done done = [this, then = std::move(then)](
                                const absl::Status& status,
                                std::vector<gossip::Superseded> superseded) mutable {
    // Writes of other calls may lie between these.
    std::erase_if(superseded, [this](const gossip::Superseded& each) {
      return !std::binary_search(written_.begin(), written_.end(), each.hlc);
    });
    superseded_ = std::move(superseded);
    written_.clear();
    then(status);
  };
  serving_.commits->RunWhenDurable(
      lsn, [this, done = std::move(done)](const absl::Status& durable) mutable {
        if (!durable.ok()) return done(durable, {});
        serving_.Await({.token = {last_written_},
                        .level = level_,
                        .timeout = Patience(),
                        .first_written = written_.front(),
                        .done = std::move(done)});
      });
}

void Terms::WhenTokenReached(const base::Version& doubted, Then then) const {
  if (token_.empty() && level_ == gossip::Level::kOne) return then(absl::OkStatus());
  if (const absl::Status status = serving_.replica->CheckVersions(); !status.ok())
    return then(status);
  auto done = [this, then = std::move(then)](const absl::Status& status, auto) mutable {
    if (!status.ok()) return then(status);
    serving_.commits->RunWhenDurable(serving_.replica->store().ExposedLsn(), std::move(then));
  };
  serving_.Await({.token = token_,
                  .level = level_,
                  .timeout = Patience(),
                  .doubted = doubted,
                  .done = std::move(done)});
}

void Terms::AddTrailers(const absl::Status& status) const {
  if (absl::IsNotFound(status)) {
    const std::string token = TokenText();
    if (token.size() <= kTrailerBytesMax) context_.AddTrailingMetadata(kTokenMetadata, token);
  } else if (!status.ok() && last_written_.hlc != 0) {
    context_.AddTrailingMetadata(kVersionMetadata, base::ToString(last_written_));
  }
}

std::string Terms::TokenText() const {
  return has_token_ ? ToString(serving_.replica->store().ledger().Shorten(token_)) : "";
}

void Terms::Describe(const gossip::Superseded& superseded, v1::Superseded& message) const {
  *message.mutable_version() = ToProto(base::Version{superseded.hlc, last_written_.actor});
  *message.mutable_by() = ToProto(superseded.by);
}

void ReadAtLevel(const Serving& serving, const Terms& terms, std::vector<std::string> keys,
                 absl::AnyInvocable<void(QuorumRead::Outcome)> done) {
  const absl::Duration timeout_max = gossip::TimeoutOver(serving.replica->round_trip_max(),
                                                         serving.replica->options().call_timeout);
  absl::StatusOr<std::unique_ptr<QuorumRead>> begun =
      serving.replica->Read({.keys = std::move(keys),
                             .level = terms.level(),
                             .bytes_max = kAnswerBytesMax,
                             .timeout = std::min(terms.Patience(), timeout_max)});
  if (!begun.ok()) return done(begun.status());
  std::make_shared<ReadRun>(&serving, *std::move(begun), std::move(done))
      ->Step([](QuorumRead& read, Outbox& outbox) { return read.Start(WallNow(), outbox); });
}

}  // namespace slipstream::node
