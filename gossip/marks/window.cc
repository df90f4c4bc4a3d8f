#include "gossip/marks/window.h"

#include <algorithm>
#include <functional>
#include <vector>

#include "gossip/marks/level.h"

namespace slipstream::gossip {
namespace {

// So many times as long as a poll has taken, the next window lasts.
constexpr int kPollsPerSpan = 4;

base::Hlc After(base::Hlc hlc, absl::Duration duration) {
  return base::HlcFromTime(base::TimeFromHlc(hlc) + duration);
}

bool Covers(const Confirmation& have, const Confirmation& want) {
  return have.poll >= want.poll && have.end >= want.end;
}

}  // namespace

void Window::SetTerm(uint64_t term, base::Hlc begin) {
  lead_ = {.term = term, .begin = begin};
  wanted_.end = 0;
  confirmed_.clear();
}

void Window::OnNewEpoch(size_t voter_count) {
  voter_count_ = voter_count;
  confirmed_.clear();
}

void Window::KeepAheadOf(base::Hlc hlc) {
  hlc = std::max(hlc, lead_.begin);
  const bool was_set_back = wanted_.end > After(hlc, kSpanMax);
  if (was_set_back || After(hlc, span_ / 2) > wanted_.end) wanted_.end = After(hlc, span_);
}

absl::optional<Confirmation> Window::DueFrom(NodeId voter) const {
  const auto found = confirmed_.find(voter);
  const bool has_all = found != confirmed_.end() && Covers(found->second, wanted_);
  if (has_all || Covers(granted(), wanted_)) return absl::nullopt;
  return wanted_;
}

void Window::OnConfirmed(NodeId voter, const Confirmation& confirmation, absl::Duration took) {
  confirmed_[voter] = confirmation;
  if (confirmation.end > lead_.end) span_ = std::clamp(kPollsPerSpan * took, kSpanMin, kSpanMax);
}

absl::optional<Confirmation> Window::DueFromLeader() const {
  const size_t peer_count = MembersNeeded(Level::kSerial, voter_count_) - 1;
  if (confirmed_.size() < peer_count) return absl::nullopt;
  const auto of_enough = [&](uint64_t Confirmation::*field) {
    if (peer_count == 0) return wanted_.*field;
    std::vector<uint64_t> values;
    for (const auto& [node_id, each] : confirmed_) values.push_back(each.*field);
    std::sort(values.begin(), values.end(), std::greater<>());
    return values[peer_count - 1];
  };
  const Confirmation due{of_enough(&Confirmation::poll), of_enough(&Confirmation::end)};
  if (Covers(granted(), due)) return absl::nullopt;
  return due;
}

void Window::OnConfirmedByLeader(const Confirmation& confirmation) {
  granted_poll_ = std::max(granted_poll_, confirmation.poll);
  lead_.end = std::max(lead_.end, confirmation.end);
}

}  // namespace slipstream::gossip
