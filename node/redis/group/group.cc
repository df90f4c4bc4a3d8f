#include "node/redis/group/group.h"

#include <algorithm>
#include <memory>
#include <utility>
#include <variant>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "gossip/peer_table.h"

namespace slipstream::node::redis {
namespace {

using gossip::Ability;
using gossip::Door;
using gossip::GroupStanding;

// The nodes of the group are called at each beat. The other members pass news on, and answer as
// Sentinels.
constexpr int kBeatsPerOtherCall = 3;
constexpr int kBeatsPerCallTimeout = 4;
constexpr size_t kGroupCallsMax = 8;  // Under way to one member.
constexpr absl::Duration kClientsLag = absl::Seconds(10);

Ability AbilityOf(std::vector<gossip::Condition> conditions) {
  using gossip::Duty;
  // A handover is the group's relief, so no other counts here.
  const gossip::Fitness fitness{std::move(conditions)};
  if (!fitness.Can(Duty::kTakePinnedClients) || !fitness.Can(Duty::kRead)) return Ability::kNone;
  if (!fitness.Can(Duty::kWrite)) return Ability::kReadOnly;
  return gossip::CanRelieve(fitness.conditions, Duty::kTakePinnedClients) ? Ability::kFull
                                                                          : Ability::kImpaired;
}

// Whether the others should not wait for the next beat.
bool IsNews(const GroupStanding& now, const GroupStanding& told) {
  return now.role != told.role || now.ability != told.ability || now.successor != told.successor ||
         now.promise != told.promise || now.request != told.request ||
         (now.role == gossip::GroupRole::kHandingOver && now.term != told.term);
}

GroupStanding FirstStanding(std::string group, absl::Duration down_after, Replica& replica) {
  return {.group = std::move(group),
          .node_id = replica.store().node_id(),
          .run = static_cast<uint64_t>(replica.store().actor()),
          .name = replica.options().name.substr(0, gossip::kGroupTextBytesMax),
          .down_after = down_after};
}

}  // namespace

Group::Group(std::string name, absl::Duration down_after, Parts parts)
    : name_(std::move(name)),
      parts_(std::move(parts)),
      election_(FirstStanding(name_, down_after, *parts_.service->replica),
                &parts_.service->replica->store().ledger(), parts_.now()) {}

absl::Duration Group::Tick() {
  const std::shared_ptr<const ClusterView> cluster = parts_.service->replica->view();
  std::vector<gossip::Condition> conditions = parts_.find_conditions();
  absl::ReleasableMutexLock lock(&mutex_);
  const absl::Duration now = parts_.now();
  const gossip::Election::Outlook outlook = LookAround(*cluster, now, std::move(conditions));
  election_.Advance(outlook, now);
  is_resigning_ = false;
  GroupStanding own = election_.standing();
  if (own.is_active()) OweOthers(outlook, now);
  reign_ = own.reign;
  if (own.is_active()) last_active_at_ = now;
  if (IsNews(own, std::exchange(told_, own))) {
    for (auto& [endpoint, link] : links_) link.is_owed_news = true;
  }
  std::vector<PeerCall> calls = PlanCalls(*cluster, outlook, now);
  gossip::Token wanted = election_.wanted();
  const absl::Duration beat = election_.beat();
  const absl::Duration pause = std::min(beat, election_.next_deadline() - now);
  std::vector<std::function<void()>> released;
  if (DoorAt(now) != Door::kHolding) released.swap(held_);
  lock.Release();

  if (parts_.service->replica->has_outgoing()) parts_.service->host->WakeProtocol();
  parts_.describe(own);
  parts_.news->Post(std::move(own), now);
  for (PeerCall& call : calls) Call(std::move(call));
  if (!wanted.empty()) Fetch(std::move(wanted), beat);
  for (const std::function<void()>& then : released) then();
  return pause;
}

gossip::Election::Outlook Group::LookAround(const ClusterView& cluster, absl::Duration now,
                                            std::vector<gossip::Condition> conditions) {
  gossip::Election::Outlook outlook{.ability = AbilityOf(std::move(conditions)),
                                    .mates = parts_.news->List(now),
                                    .has_heard_all = !cluster.members.empty(),
                                    .turn_count = turn_count_,
                                    .round_trip = cluster.round_trip_max};
  const GroupStanding& own = election_.standing();
  std::erase_if(outlook.mates, [&own](const GroupStanding& each) {
    return each.group != own.group || each.node_id == own.node_id;
  });
  // While it still expects help, a blank node has no condition that says so.
  if (!own.is_active() && cluster.is_blank && !cluster.read_sources.can_vouch)
    outlook.ability = Ability::kNone;
  // That is no cause for a handover, as it passes by itself.
  if (!own.is_active() && (!cluster.awaited.empty() || IsBehind(cluster.debt)))
    outlook.ability = std::min(outlook.ability, Ability::kImpaired);
  std::map<std::string, Link> earlier = std::exchange(links_, {});
  for (const MemberState& member : cluster.members) {
    if (member.self) continue;
    const Link& link = links_[member.endpoint] =
        earlier.try_emplace(member.endpoint, Link{.silent_since = now}).first->second;
    outlook.has_heard_all &= link.has_answered;
  }
  outlook.has_heard_all |= !parts_.service->replica->has_peers();
  return outlook;
}

void Group::OweOthers(const gossip::Election::Outlook& outlook, absl::Duration now) {
  Replica& replica = *parts_.service->replica;
  const GroupStanding& own = election_.standing();
  if (own.reign != reign_) {
    owed_.clear();
    for (const auto& [endpoint, link] : links_) {
      // The node that has failed may have had writes that never left it. It is out of reach by now.
      if (now - link.silent_since <= own.down_after / 2) replica.Owe(link.marks);
    }
  }
  // A rival acknowledges writes after it has told its marks. Its clients are about to come here.
  for (const GroupStanding& mate : outlook.mates) {
    if (!mate.is_fresh() || std::exchange(owed_[mate.node_id], mate.last_write) == mate.last_write)
      continue;
    replica.Owe({mate.node_id, base::ActorId{mate.run}, {mate.last_write}});
  }
}

std::vector<PeerCall> Group::PlanCalls(const ClusterView& cluster,
                                       const gossip::Election::Outlook& outlook,
                                       absl::Duration now) {
  const GroupStanding& own = election_.standing();
  const absl::Duration beat = election_.beat();
  std::vector<PeerCall> calls;
  for (const MemberState& member : cluster.members) {
    if (member.self) continue;
    Link& link = links_.at(member.endpoint);
    const bool may_be_mate = !member.summary.has_value() ||
                             absl::c_any_of(outlook.mates, [&member](const GroupStanding& mate) {
                               return mate.node_id == member.summary->node_id;
                             });
    // Half a beat early, as news makes ticks come at any time.
    const bool is_due =
        now - link.called_at > (may_be_mate ? 1 : kBeatsPerOtherCall) * beat - beat / 2;
    if ((!is_due && !link.is_owed_news) || link.call_count >= kGroupCallsMax) continue;
    link.called_at = now;
    link.is_owed_news = false;
    ++link.call_count;
    // TCP would take many seconds to notice that a link is back, and a rival serves meanwhile.
    const bool is_lost = now - link.silent_since > own.down_after;
    calls.push_back(
        {.endpoint = member.endpoint,
         .timeout = gossip::TimeoutOver(cluster.round_trip_max, kBeatsPerCallTimeout * beat),
         .scope = cluster.voters.scope,
         .dials_anew = own.is_active() && is_lost});
  }
  return calls;
}

void Group::Call(PeerCall call) {
  call.request = AskStandingRequest{.groups = parts_.news->List(parts_.now())};
  auto on_reply = [this, endpoint = call.endpoint](const absl::StatusOr<PeerResponse>& response) {
    OnAnswer(endpoint, response);
  };
  parts_.service->host->CallPeer(std::move(call), std::move(on_reply));
}

void Group::OnAnswer(const std::string& endpoint, const absl::StatusOr<PeerResponse>& response) {
  const auto* const answer = response.ok() ? &std::get<AskStandingResponse>(*response) : nullptr;
  // Before the member counts as heard, as it may be of this group.
  if (answer != nullptr) parts_.news->Take(answer->groups, parts_.now());
  bool has_news = false;
  {
    absl::MutexLock lock(&mutex_);
    const auto found = links_.find(endpoint);
    if (found == links_.end()) return;
    Link& link = found->second;
    link.call_count -= link.call_count > 0 ? 1 : 0;
    if (answer == nullptr) return;
    link.silent_since = parts_.now();
    has_news = !std::exchange(link.has_answered, true) || link.is_owed_news;
    link.marks = {answer->heartbeat.node_id, answer->heartbeat.actor, answer->heartbeat.heads};
  }
  if (has_news) parts_.wake();
}

void Group::Fetch(gossip::Token token, absl::Duration timeout) {
  if (is_fetching_.exchange(true)) return;
  parts_.service->Await({.token = std::move(token),
                         .timeout = timeout,
                         .done = [this](const absl::Status& status, const auto&) {
                           is_fetching_ = false;
                           if (status.ok()) parts_.wake();
                         }});
}

Group::Pass Group::Enter() {
  absl::MutexLock lock(&mutex_);
  const Door door = DoorAt(parts_.now());
  if (door != Door::kOpen) return {.door = door};
  ++turn_count_;
  return {.reign = election_.standing().reign};
}

void Group::Leave(const Pass& pass) {
  if (pass.reign == 0) return;
  absl::ReleasableMutexLock lock(&mutex_);
  if (--turn_count_ != 0 || election_.standing().role != gossip::GroupRole::kHandingOver) return;
  lock.Release();
  parts_.wake();
}

bool Group::Acknowledge(const Pass& pass, const base::Version& version) {
  absl::MutexLock lock(&mutex_);
  return election_.Acknowledge(pass.reign, version, parts_.now());
}

void Group::WhenSettled(std::function<void()> then) {
  absl::ReleasableMutexLock lock(&mutex_);
  if (is_resigning_ || DoorAt(parts_.now()) == Door::kHolding)
    return held_.push_back(std::move(then));
  lock.Release();
  then();
}

absl::Status Group::AskForHandover(absl::string_view successor) {
  const absl::Duration now = parts_.now();
  const std::vector<GroupStanding> all = parts_.news->List(now);
  const GroupStanding* const active = FindActive(all, name_);
  if (active == nullptr || !active->is_active())
    return absl::FailedPreconditionError(absl::StrCat("the group ", name_, " has no active node"));
  if (!successor.empty() && successor == active->name) return absl::OkStatus();
  const auto standby = absl::c_find_if(all, [&](const GroupStanding& each) {
    return each.group == name_ && each.is_fresh() && !each.is_active() &&
           each.ability >= active->ability && (successor.empty() || each.name == successor);
  });
  if (standby == all.end()) {
    return absl::FailedPreconditionError(absl::StrCat(
        "the group ", name_, " has no standby ", successor, successor.empty() ? "" : " ",
        "that is in reach and as fit as ", active->name));
  }
  {
    absl::MutexLock lock(&mutex_);
    election_.Ask({.reign = active->reign, .successor = successor.empty() ? 0 : standby->node_id},
                  now);
  }
  parts_.wake();
  return absl::OkStatus();
}

void Group::Resign() {
  {
    absl::MutexLock lock(&mutex_);
    election_.Leave();
    is_resigning_ = true;
  }
  parts_.wake();
}

void Group::Close() {
  std::vector<std::function<void()>> released;
  {
    absl::MutexLock lock(&mutex_);
    is_closed_ = true;
    is_resigning_ = false;
    released.swap(held_);
  }
  for (const std::function<void()>& then : released) then();
}

Door Group::DoorAt(absl::Duration now) const {
  const Door door = election_.DoorAt(now);
  return door == Door::kHolding && is_closed_ ? Door::kShut : door;
}

Door Group::door() const {
  absl::MutexLock lock(&mutex_);
  return DoorAt(parts_.now());
}

bool Group::is_active() const {
  absl::MutexLock lock(&mutex_);
  return election_.IsActiveAt(parts_.now());
}

absl::Duration Group::active_for() const {
  absl::MutexLock lock(&mutex_);
  return election_.standing().active_for;
}

bool Group::was_active_lately() const {
  absl::MutexLock lock(&mutex_);
  return parts_.now() - last_active_at_ < kClientsLag;
}

absl::optional<gossip::Election::Rivalry> Group::rivalry() const {
  absl::MutexLock lock(&mutex_);
  return election_.rivalry();
}

}  // namespace slipstream::node::redis
