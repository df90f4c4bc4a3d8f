#include "node/service/consistency.h"

#include <algorithm>
#include <utility>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "base/status_macros.h"
#include "gossip/backpressure.h"
#include "gossip/marks/ledger.h"
#include "gossip/marks/token.h"
#include "gossip/marks/waits.h"
#include "gossip/peer_table.h"
#include "node/service/field_error.h"
#include "node/service/held_orphans.h"
#include "node/service/range_mark.h"

namespace slipstream::node {
namespace {

// Of the client's time, so much is left for the way back: a fifth, within these bounds.
constexpr absl::Duration kMarginMin = absl::Milliseconds(2);
constexpr absl::Duration kMarginMax = absl::Milliseconds(300);
// Some 3,000 versions.
constexpr size_t kTokenBytesMax = 64 << 10;

}  // namespace

absl::StatusOr<gossip::Token> ReadToken(absl::string_view text) {
  if (text.size() > kTokenBytesMax) {
    return InvalidField("token", absl::StrCat(text.size(), " bytes, of at most ", kTokenBytesMax));
  }
  return gossip::ParseToken(text);
}

absl::Status Consistency::SetToken(absl::string_view text) {
  SLIP_ASSIGN_OR_RETURN(gossip::Token token, ReadToken(text));
  SetToken(std::move(token));
  return absl::OkStatus();
}

void Consistency::SetToken(gossip::Token token) {
  ResolvedToken resolved = ResolveHolders(*service_.replica, WithoutRangeMark(std::move(token)));
  given_ = std::move(resolved.awaited);
  token_ = std::move(resolved.writes);
}

void Consistency::SetLevel(absl::optional<gossip::Level> level, Use use) {
  use_ = use;
  level_ = level.value_or(use == Use::kWrite ? service_.write_level : gossip::Level::kOne);
}

absl::Duration Consistency::Patience() const {
  const absl::Time deadline = client_.deadline();
  if (deadline == absl::InfiniteFuture()) {
    return gossip::TimeoutOver(service_.replica->round_trip_max(), kWaitWithoutDeadline);
  }
  const absl::Duration left = deadline - service_.host->Now();
  return std::clamp(left - std::clamp(left / 5, kMarginMin, kMarginMax), absl::ZeroDuration(),
                    kWaitMax);
}

void Consistency::AwaitMet(Then then) const {
  if (const absl::Status fit = CheckUse(); !fit.ok()) return then(fit);
  Host* const host = service_.host;  // This object and its service may be gone when Admit returns.
  auto go_on = [this, then = std::move(then)](const absl::Status& status) mutable {
    if (!status.ok()) return then(status);
    if (AwaitsWaking()) {
      return service_.host->RunWhenAwake(
          [this, then = std::move(then)](const absl::Status&) mutable {
            AwaitMet(std::move(then));
          });
    }
    service_.host->RunOnReader(std::move(then));
  };
  service_.replica->Admit(given_, level_, Patience(), std::move(go_on));
  host->WakeProtocol();
}

void Consistency::NoteWritten(absl::Span<const base::Version> versions, uint64_t bytes) {
  uncharged_bytes_ += bytes;
  for (const base::Version& version : versions) {
    last_written_ = std::max(last_written_, version);
    if (level_ != gossip::Level::kOne) written_.push_back(version.hlc);
  }
  token_.Add(last_written_);
}

void Consistency::NoteSerial(const CommandResult& result) {
  token_.Add(result.version);
  if (result.superseded_by.hlc == 0) return;
  last_written_ = result.version;
  superseded_ = {{.hlc = result.version.hlc, .by = result.superseded_by}};
}

Then Consistency::Throttled(Then then) const {
  return [this, then = std::move(then)](const absl::Status& status) mutable {
    if (!status.ok() || !service_.replica->outruns_peers()) return then(status);
    // The write stands, however this wait ends.
    auto done = [then = std::move(then)](const absl::Status&, auto) mutable {
      then(absl::OkStatus());
    };
    service_.Await({.timeout = std::min(Patience() / 2, gossip::Backpressure::kHoldMax),
                    .is_throttled = true,
                    .done = std::move(done)});
  };
}

void Consistency::WhenReached(storage::Lsn lsn, Then then) {
  const uint64_t bytes = std::exchange(uncharged_bytes_, 0);
  if (last_written_.hlc != 0 && service_.replica->outruns_peers() &&
      service_.host->WritesMuch(client_.connection(), bytes)) {
    then = Throttled(std::move(then));
  }
  if (written_.empty()) return service_.host->RunWhenDurable(lsn, std::move(then));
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
  service_.host->RunWhenDurable(
      service_.replica->store().LevelLsn(lsn),
      [this, done = std::move(done)](const absl::Status& durable) mutable {
        if (!durable.ok()) return done(durable, {});
        service_.Await({.token = {last_written_},
                        .level = level_,
                        .timeout = Patience(),
                        .first_written = written_.front(),
                        .done = std::move(done)});
      });
}

void Consistency::WhenAllReadReached(storage::Lsn lsn, Then then) {
  absl::StatusOr<absl::optional<gossip::Token>> all;
  // After a crash each attempt takes the survey a step further.
  do {
    all = service_.replica->TokenOfAll(given_, &lsn);
    if (!all.ok()) return then(all.status());
  } while (!all->has_value() && adopts_all_read_);
  has_token_ = all->has_value();
  if (has_token_) token_ = **all;
  if (adopts_all_read_) {
    // No marks cover these while their writer is away. Each voter owes them, and fetches them.
    for (const base::Version& orphan : service_.replica->OrphansOf(token_))
      token_.RemoveThrough(orphan);
    token_.Add(given_);
    return WhenTokenReached(/*doubted=*/{}, std::move(then));
  }
  WhenReached(lsn, std::move(then));
}

void Consistency::WhenTokenReached(const base::Version& doubted, Then then) const {
  if (token_.empty() && level_ == gossip::Level::kOne) return then(absl::OkStatus());
  auto done = [this, then = std::move(then)](const absl::Status& status, auto) mutable {
    if (!status.ok()) return then(status);
    const ReplicaStore& store = service_.replica->store();
    const storage::Lsn lsn = store.ExposedLsn();
    service_.host->RunWhenDurable(level_ == gossip::Level::kOne ? lsn : store.LevelLsn(lsn),
                                  std::move(then));
  };
  service_.Await({.token = token_,
                  .level = level_,
                  .timeout = Patience(),
                  .doubted = doubted,
                  .done = std::move(done)});
}

std::string Consistency::TokenText() const {
  if (!has_token_) return "";
  const gossip::Ledger& ledger = service_.replica->store().ledger();
  gossip::Token token = NameHolder(*service_.replica, token_, given_);
  // A read that finds nothing may owe that to a delete which only the floor covers.
  token.RaiseFloor(ledger.floor());
  return ToString(ledger.Shorten(std::move(token)));
}

}  // namespace slipstream::node
