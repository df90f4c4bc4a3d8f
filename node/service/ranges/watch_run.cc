#include "node/service/ranges/watch_run.h"

#include <algorithm>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "base/error_reason.h"
#include "base/status_macros.h"
#include "gossip/marks/level.h"
#include "node/service/operation.h"
#include "node/service/range_mark.h"

namespace slipstream::node {
namespace {

// No write tells a watch that a debt is paid, a gap has closed, or a nameless key was healed.
constexpr absl::Duration kGapPeriod = absl::Milliseconds(200);
constexpr absl::Duration kDamagePeriod = absl::Seconds(1);

absl::StatusOr<storage::ListRange> WatchedRangeOf(const WatchRequest& request,
                                                  const storage::Limits& limits) {
  if (!request.key.has_value()) return ListRangeOf(request.range, limits);
  const std::string key(*request.key);
  SLIP_RETURN_IF_ERROR(CheckKeySize(key, limits));
  return storage::ListRange{.first = key, .end = key + '\0'};
}

// Refuses a token of other keys with the reason that makes every client start over.
absl::Status CheckTokenRange(const gossip::Token& token, const storage::ListRange& range) {
  if (RangeMarkCovers(token.Of(kRangeActor), range)) return absl::OkStatus();
  return base::WithReason(
      absl::FailedPreconditionError("the token is of a watch of other keys; drop all keys, and "
                                    "watch anew with the present state"),
      gossip::kReasonTokenTooOld);
}

}  // namespace

absl::StatusOr<WatchPlan> PlanWatch(Replica& replica, const WatchRequest& request,
                                    const Grants& grants, absl::Time now) {
  WatchOptions options{.gives_present = request.gives_present};
  SLIP_ASSIGN_OR_RETURN(options.range, WatchedRangeOf(request, replica.options().storage.limits));
  SLIP_RETURN_IF_ERROR(grants.CheckRange(options.range, Access::kRead));
  if (request.tells_expiry) {
    options.expiry = ExpiryOptions{.grace = replica.options().expired_grace,
                                   .clock_skew_max = replica.options().clock_skew_max};
  }
  if (!request.token.has_value()) return WatchPlan{.options = options, .awaited = gossip::Token()};

  options.token = WithoutRangeMark(*request.token);
  absl::Status fitness;
  if (!options.gives_present) {
    fitness.Update(CheckTokenRange(*request.token, options.range));
    fitness.Update(CheckAge(replica.store(), options, now));
  }
  options.starts_over =
      IsOfStartOver(*options.token) ||
      (request.may_start_over && (!fitness.ok() || IsOutOfReach(replica.store(), *options.token)));
  if (options.starts_over) return WatchPlan{.options = options, .awaited = absl::nullopt};
  SLIP_RETURN_IF_ERROR(fitness);
  return WatchPlan{.options = options, .awaited = WritesOf(*options.token)};
}

WatchRun::WatchRun(Replica* replica, WatchPlan plan, absl::AnyInvocable<void()> wake)
    : range_mark_(RangeMarkOf(plan.options.range)),
      is_at_origin_(!plan.options.gives_present && !plan.options.token.has_value()),
      watcher_(&replica->store(), std::move(plan.options), std::move(wake)) {}

absl::StatusOr<WatchPage> WatchRun::Next(const ReadView& view) {
  const Shortfall lack = view.ShortfallOf(watcher_.range());
  RangeDamage damage;
  for (bool is_searching = watcher_.may_lack_key(); is_searching;) {
    SLIP_ASSIGN_OR_RETURN(is_searching, view.SearchLostValues());
  }
  // Before the page too: a key that is healed after this may not be in it yet.
  if (watcher_.may_lack_key()) SLIP_RETURN_IF_ERROR(view.FindDamage(watcher_.range(), damage));
  SLIP_ASSIGN_OR_RETURN(WatchPage page, watcher_.Next(view.now()));
  if (watcher_.may_lack_key()) SLIP_RETURN_IF_ERROR(view.FindDamage(watcher_.range(), damage));

  const Shortfall shortfall = damage.is_empty() ? lack : Shortfall::kDamage;
  // That passes in a moment, and is no cause for a client to move.
  const bool is_unsure =
      shortfall == Shortfall::kCatchingUp && view.debt() == gossip::DebtKind::kUnknown;
  page.shortfall = is_unsure && view.behind() != Behind::kAllowed ? Shortfall::kNone : shortfall;
  page.has_news = std::exchange(shortfall_, shortfall) != shortfall || page.has_news;
  page.has_news = std::exchange(was_unsure_, is_unsure) != is_unsure || page.has_news;
  if (!page.is_current) page.next_turn = view.now();
  if (shortfall != Shortfall::kNone) {
    const absl::Duration period = shortfall == Shortfall::kDamage ? kDamagePeriod : kGapPeriod;
    page.next_turn = std::min(page.next_turn, view.now() + period);
  }
  if (view.behind() != Behind::kAllowed) {
    page.is_current = page.is_current && shortfall == Shortfall::kNone;
    // Its marks may cover keys that it cannot show.
    if (view.lacks_records() && !is_at_origin_) page.token.reset();
  }
  is_at_origin_ = is_at_origin_ && !page.token.has_value();
  if (page.token.has_value()) page.token->Add(base::Version{range_mark_, kRangeActor});
  return page;
}

}  // namespace slipstream::node
