#include "cli/folder/turn.h"

#include <utility>

#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "cli/client/classify.h"
#include "cli/client/outcome.h"
#include "cli/lock/boot_clock.h"
#include "cli/terminal/duration.h"

namespace slipstream::cli {
namespace {

constexpr absl::Duration kTurnTtl = absl::Seconds(10);
constexpr absl::Duration kTurnRenewalPeriod = absl::Seconds(1);
constexpr absl::Duration kTurnLookPause = absl::Milliseconds(20);

}  // namespace

Turn::Turn(std::string key, std::unique_ptr<Client> serial, Session* session)
    : session_(*session),
      lock_(std::move(key), kTurnTtl, std::move(serial)),
      is_own_(lock_.IsOwn()),
      renewer_([this] { KeepRenewing(); }) {}

Turn::~Turn() {
  ends_ = true;
  renewer_.join();
  absl::Status status = lock_.may_be_held() ? lock_.Release() : absl::OkStatus();
  if (IsTransient(status)) status = lock_.Release();
  if (!status.ok() && !absl::IsAborted(status)) {
    session_.error << "slipctl: the next apply may have to wait for " << DescribeDuration(kTurnTtl)
                   << ": " << DescribeError(status) << "\n";
  }
  interrupt_.End();
}

absl::Status Turn::Take() {
  absl::MutexLock lock(&mutex_);
  const absl::Status status = lock_.Take();
  is_held_ = status.ok();
  return status;
}

void Turn::KeepRenewing() {
  for (absl::Duration due = BootNow() + kTurnRenewalPeriod; !ends_;
       absl::SleepFor(kTurnLookPause)) {
    if (BootNow() < due) continue;
    due = BootNow() + kTurnRenewalPeriod;
    absl::MutexLock lock(&mutex_);
    // If renewals keep failing, the next write tells.
    is_held_ = is_held_ && !absl::IsAborted(lock_.Renew());
  }
}

}  // namespace slipstream::cli
