#include "cli/watch/watch_run.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "base/error_reason.h"
#include "base/status_macros.h"
#include "cli/client/behind.h"
#include "cli/client/classify.h"
#include "cli/client/token_file.h"
#include "cli/terminal/error_message.h"
#include "cli/terminal/interrupt.h"
#include "gossip/marks/level.h"
#include "node/sockets/name_lookup.h"
#include "node/threads/real_clock.h"

namespace slipstream::cli {
namespace {

// Before the next attempt; doubled after each that fails.
constexpr absl::Duration kPauseMin = absl::Milliseconds(50);
constexpr absl::Duration kPauseMax = absl::Seconds(2);
// The least time between two looks at the files, and between two searches for a better node.
constexpr absl::Duration kReviewPause = absl::Seconds(1);
constexpr absl::Duration kSearchPause = absl::Seconds(10);
// Events wait during a search. So each endpoint gets no more than the longest link needs, and the
// pause is some times as long as the search was.
constexpr absl::Duration kSearchTimeoutMax = absl::Seconds(6);
constexpr int kPausePerSearch = 4;
// A watch that has caught up bears with an incomplete node for so long.
constexpr absl::Duration kPatience = absl::Seconds(1);

constexpr absl::string_view kWritesMissing =
    "no node in reach has all the writes that the watch has passed";
constexpr absl::string_view kTokenUnfit =
    "the token is of other keys, or deletes that the watch has not seen are forgotten by now";

absl::string_view WithoutHint(const absl::Status& status) {
  return status.message().substr(0, status.message().find('\n'));
}

// Returns the first response to a watch of the keys of `request` from now on that has a token. An
// incomplete node may give none.
absl::StatusOr<v1::WatchResponse> Probe(Client& client, v1::WatchRequest request) {
  request.clear_token();
  request.clear_present();
  v1::WatchResponse first;
  SLIP_RETURN_IF_ERROR(client.Watch(request, [&first](const v1::WatchResponse& response) {
    first = response;
    return first.token().empty() && !first.has_incomplete();
  }));
  return first;
}

// A node is better if it reaches more voters, up to a majority, and then if it lacks nothing.
uint32_t RankOf(const v1::WatchResponse& response) {
  const uint32_t reach = std::min(response.reachable_count(), response.member_count() / 2 + 1);
  return 2 * reach + (response.has_incomplete() ? 0 : 1);
}

// Returns the rank of the node of `client` for `request`.
absl::StatusOr<uint32_t> AskRank(Client& client, const v1::WatchRequest& request) {
  uint32_t rank = 0;
  SLIP_RETURN_IF_ERROR(client.Watch(request, [&rank](const v1::WatchResponse& response) {
    rank = RankOf(response);
    return false;
  }));
  return rank;
}

// Returns how often Client::MoveOn must come to each endpoint to have met every node behind it. The
// first connection to a name may be to any of its addresses, and each later one is to the next.
size_t RoundsToAskAll(const Nodes& nodes) {
  size_t count_max = 0;
  for (const std::string& endpoint : nodes.endpoints) {
    count_max = std::max(count_max, node::AddressesOf(endpoint).size());
  }
  return count_max > 1 ? count_max + 1 : 1;
}

}  // namespace

WatchRun::WatchRun(v1::WatchRequest request, Options options, std::unique_ptr<Client> client,
                   const Session* session)
    : request_(std::move(request)),
      options_(std::move(options)),
      session_(*session),
      shown_(options_.token_path.empty() ? "" : options_.token_path + ".keys"),
      client_(std::move(client)),
      pause_(kPauseMin) {}

absl::Status WatchRun::Run() {
  SLIP_RETURN_IF_ERROR(shown_.Load(request_));
  while (true) {
    const absl::Status failure = Call();
    SLIP_RETURN_IF_ERROR(own_error_);
    if (better_client_ != nullptr) {
      client_ = std::move(better_client_);
      // What it lacks is on the node that is left, which cannot give it.
      refusers_.insert(client_->endpoint());
    }
    if (failure.ok()) continue;
    if (base::ReasonOf(failure) == base::kReasonAccessDenied && client_->Renew().value_or(false)) {
      continue;
    }
    // A call that has started over can end so too, as when a clock is set back.
    if (base::ReasonOf(failure) == gossip::kReasonTokenTooOld &&
        (is_answered_ || !request_.may_start_over())) {
      if (!options_.may_start_over) {
        return base::WithReason(absl::UnavailableError(kTokenUnfit), gossip::kReasonTokenTooOld);
      }
      is_token_too_old_ = true;
      continue;
    }
    if (base::ReasonOf(failure) == base::kReasonRecordDamaged) {
      Say(absl::StrCat("warning: keys are missing; ", client_->endpoint(),
                       " says: ", failure.message()));
      absl::SleepFor(kPauseMin);
      SLIP_RETURN_IF_ERROR(client_->MoveOn());
      continue;
    }
    // A node that is short of memory ends the watch of a client that has long taken nothing.
    if (!Classify(failure).try_next && !absl::IsResourceExhausted(failure)) return failure;
    SLIP_RETURN_IF_ERROR(MoveOn(failure));
  }
}

absl::Status WatchRun::Call() {
  is_answered_ = false;
  if (request_.present() && !has_begun_) {
    SLIP_ASSIGN_OR_RETURN(const v1::WatchResponse now, Probe(*client_, request_));
    origin_ = now.token();
  }
  // A present state that was broken off may have shown a write that is lost by now.
  if (request_.present()) shown_.StartOver();
  repeats_present_ = request_.present() && has_begun_ && !origin_.empty();
  if (repeats_present_) request_.set_token(origin_);
  // Coming back to an endpoint means that all others have been tried.
  request_.set_may_start_over(is_token_too_old_ || refusers_.contains(client_->endpoint()));
  return client_->Watch(request_, [this](const v1::WatchResponse& response) {
    const absl::StatusOr<bool> goes_on = Take(response);
    own_error_ = goes_on.status();
    return goes_on.value_or(false);
  });
}

absl::Status WatchRun::MoveOn(const absl::Status& failure) {
  const std::string reason = base::ReasonOf(failure);
  if (reason == gossip::kReasonTokenAhead) refusers_.insert(client_->endpoint());
  const size_t round_count = options_.wants_present && !refusers_.empty() ? 2 : 1;
  if (!has_begun_ && ++failure_count_ >= round_count * session_.nodes.endpoints.size()) {
    if (reason != gossip::kReasonTokenAhead) return failure;
    return WithMessage(failure, absl::StrCat(failure.message(),
                                             "; if they are lost, remove the "
                                             "token file and begin anew"));
  }
  if (has_begun_ && reason.empty()) {
    SayOnce(failure.message(), absl::StrCat(failure.message(), "; trying again"));
  } else if (has_begun_) {
    SayOnce(absl::StrCat(client_->endpoint(), reason),
            absl::StrCat(client_->endpoint(), ": ", failure.message(), " (", reason,
                         "); trying again"));
  }
  while (true) {
    absl::SleepFor(std::exchange(pause_, std::min(2 * pause_, kPauseMax)));
    const absl::Status status = client_->MoveOn();
    if (status.ok() || !has_begun_) return status;
    SayOnce(status.message(), absl::StrCat(WithoutHint(status), "; trying again"));
  }
}

absl::StatusOr<bool> WatchRun::Take(const v1::WatchResponse& response) {
  if (response.starts_over() && !options_.may_start_over) {
    return base::WithReason(absl::UnavailableError(kWritesMissing), gossip::kReasonTokenAhead);
  }
  Report(response);
  if (!std::exchange(is_answered_, true)) {
    has_begun_ = true;
    is_token_too_old_ = false;
    refusers_.clear();
    told_.clear();
    pause_ = kPauseMin;
  }
  if (response.starts_over()) {
    repeats_present_ = false;
    shown_.StartOver();
    // Before an event undoes one that the token in the file has passed. This token claims nothing
    // of the events that it comes with, and makes a later watch start over too.
    SLIP_RETURN_IF_ERROR(Advance(response.token()));
    if (is_token_unsaved_) SLIP_RETURN_IF_ERROR(SaveToken());
  }
  SLIP_RETURN_IF_ERROR(Show(response));
  if (repeats_present_ && !response.token().empty()) {
    // A key that was shown before may be deleted by now: that is among the changes since then.
    SLIP_RETURN_IF_ERROR(Advance(origin_));
    return false;
  }
  SLIP_RETURN_IF_ERROR(Advance(response.token()));
  // To leave a call before it is current would lose what it has read. But an incomplete one may
  // never be.
  return response.current() || response.has_incomplete() ? Review(response) : true;
}

bool WatchRun::FindsUnfit(const v1::WatchResponse& response) {
  const absl::Duration now = node::SteadyNow();
  was_current_ = was_current_ || response.current();
  const bool is_lacking = response.has_incomplete() && !request_.allow_behind();
  incomplete_since_ = is_lacking ? std::min(incomplete_since_, now) : absl::InfiniteDuration();
  const absl::Duration patience = was_current_ ? kPatience : absl::ZeroDuration();
  return response.cut_off() || now >= incomplete_since_ + patience;
}

absl::StatusOr<bool> WatchRun::Review(const v1::WatchResponse& response) {
  if (FindsUnfit(response) && node::SteadyNow() >= search_at_) {
    const absl::Duration begin = node::SteadyNow();
    better_client_ = FindBetterNode(response);
    const absl::Duration end = node::SteadyNow();
    search_at_ = end + std::max(kSearchPause, kPausePerSearch * (end - begin));
    if (better_client_ != nullptr) return false;
  }
  if (node::SteadyNow() < review_at_) return true;
  review_at_ = node::SteadyNow() + kReviewPause;
  if (!options_.token_path.empty() && !request_.present() && !is_token_unsaved_ &&
      ReadTokenFile(options_.token_path).value_or("") != request_.token()) {
    SayOnce("token file",
            "the token file was removed or changed by somebody else; writing it anew");
    SLIP_RETURN_IF_ERROR(SaveToken());
  }
  const absl::StatusOr<bool> is_renewed = client_->Renew();
  if (!is_renewed.ok()) {
    const absl::string_view why = WithoutHint(is_renewed.status());
    SayOnce(why, absl::StrCat("the new files in --tls-dir are not used: ", why));
  }
  if (!is_renewed.value_or(false)) return true;
  Say("reloaded the files in --tls-dir");
  return false;
}

absl::Status WatchRun::Show(const v1::WatchResponse& response) {
  SLIP_RETURN_IF_ERROR(shown_.NotePuts(response));
  SLIP_RETURN_IF_ERROR(options_.handle(response));
  SLIP_RETURN_IF_ERROR(shown_.NoteDeletes(response));
  // A key that has not come may be one that the node lacks.
  if (!response.current() || response.has_incomplete()) return absl::OkStatus();
  const v1::WatchResponse missed = shown_.TakeMissedDeletes();
  return missed.events().empty() ? absl::OkStatus() : Show(missed);
}

void WatchRun::Report(const v1::WatchResponse& response) {
  const std::string& endpoint = client_->endpoint();
  if (!is_answered_) {
    is_cut_off_ = false;
    Say(absl::StrCat("watching on ", endpoint,
                     repeats_present_ ? "; the present state starts over" : ""));
  }
  if (response.starts_over()) {
    const absl::string_view cause = is_token_too_old_ ? kTokenUnfit : kWritesMissing;
    Say(absl::StrCat(
        request_.may_start_over() ? cause : "the watch was interrupted while it started over",
        "; it starts over with the present state, and a key that does "
        "not come again is gone",
        shown_.has_overflowed() ? "; the keys are too many to give each a delete" : ""));
  }
  if (response.fell_behind()) Say("fell behind; the last state of each changed key follows");
  const v1::Incomplete& incomplete = response.incomplete();
  if (std::exchange(shortfall_, incomplete.cause()) != incomplete.cause()) {
    Say(response.has_incomplete() ? "warning: " + DescribeLack(endpoint, incomplete)
                                  : absl::StrCat("nothing is missing at ", endpoint, " any more"));
  }
  if (std::exchange(is_cut_off_, response.cut_off()) == response.cut_off()) return;
  Say(absl::StrCat(endpoint, " reaches ", response.reachable_count(), " of ",
                   response.member_count(), " members",
                   is_cut_off_ ? "; changes made at the others may be missing" : " again"));
}

absl::Status WatchRun::Advance(const std::string& token) {
  if (!token.empty() && (token != request_.token() || request_.present())) {
    request_.set_token(token);
    request_.set_present(false);
    is_token_unsaved_ = !options_.token_path.empty();
  }
  return is_token_unsaved_ && !shown_.OwesDeletes() ? SaveToken() : absl::OkStatus();
}

absl::Status WatchRun::SaveToken() {
  is_token_unsaved_ = false;
  // A signal is how a watch ends, and is to leave no half of a file behind.
  const Interrupt interrupt;
  const absl::Status status = WriteTokenFile(options_.token_path, request_.token());
  interrupt.End();
  return status;
}

std::unique_ptr<Client> WatchRun::FindBetterNode(const v1::WatchResponse& own) const {
  v1::WatchRequest probe = request_;
  probe.clear_token();
  // A node tells of damaged keys only a watch that reads them.
  probe.set_present(own.has_incomplete());
  probe.set_keys_only(true);
  const auto count = static_cast<int64_t>(session_.nodes.endpoints.size());
  absl::StatusOr<std::unique_ptr<Client>> other =
      Client::Connect(session_.nodes, std::min(session_.timeout, count * kSearchTimeoutMax));
  if (!other.ok()) return nullptr;
  // The watch's own endpoint is asked too: its name may lead to another node by now.
  const size_t round_count = RoundsToAskAll(session_.nodes);
  for (std::map<std::string, size_t> asked; ++asked[(*other)->endpoint()] <= round_count;) {
    // A node that fails is no better.
    if (AskRank(**other, probe).value_or(0) > RankOf(own)) return *std::move(other);
    if (!(*other)->MoveOn().ok()) break;
  }
  return nullptr;
}

void WatchRun::SayOnce(absl::string_view cause, absl::string_view message) {
  if (told_.emplace(cause).second) Say(message);
}

}  // namespace slipstream::cli
