#include "gossip/condition.h"

#include <algorithm>
#include <iterator>

#include "absl/strings/substitute.h"
#include "base/error_reason.h"

namespace slipstream::gossip {
namespace {

using Kind = Condition::Kind;
using Urgency = ConditionTraits::Urgency;
using enum Duty;

// The duties that each row below has been judged for. A new duty does not join these: each row that
// allows it names it.
constexpr Duties kUsualDuties = {kRead,        kReadExpiring,      kWrite, kVote, kLead,
                                 kTakeClients, kTakePinnedClients, kBackUp};

// All members hold the same data and tend to share a time service. If these duties were always
// barred, a full disk or a corrected clock would take all members from their clients at once.
constexpr Duties kClients = {kTakeClients, kTakePinnedClients};
constexpr Duties kClientsAndLead = {kTakeClients, kTakePinnedClients, kLead};

constexpr ConditionTraits::Events kStallEvents = {"disk_stalled", "disk_works",
                                                  "the disk is fast again"};
constexpr ConditionTraits::Events kClockEvents = {"clock_wrong", "clock_right",
                                                  "nothing is wrong with the clock any more"};

// A probe needs no certificate, so the text of a kind with a check names no key and no hash of one.
constexpr ConditionTraits kConditionTable[] = {
    {.kind = Kind::kStarting,
     .name = "starting",
     .text = "$0 is reading its log, and answers calls when that is done",
     .allows = kUsualDuties.Without({kRead, kWrite, kTakeClients}),
     .check = "log"},
    {.kind = Kind::kLeaving,
     .name = "leaving",
     .text = "$0 was told to stop, and takes no new calls",
     .allows = kUsualDuties.Without({kRead, kWrite, kTakeClients}),
     .check = "leaving"},
    {.kind = Kind::kStale,
     .name = "stale",
     .text =
         "$0 is stale: it may hold keys that were deleted while it was away, until a member has "
         "repaired it",
     .allows = kUsualDuties.Without({kVote, kLead, kTakePinnedClients, kBackUp}),
     .reason = "NODE_STALE"},
    {.kind = Kind::kRemoved,
     .name = "removed",
     .text = "$1",
     .allows = kUsualDuties.Without({kRead, kWrite, kVote, kLead, kTakeClients, kBackUp}),
     .check = "member",
     .reason = "NOT_A_MEMBER"},
    {.kind = Kind::kEngineFailed,
     .name = "engine_failed",
     .text = "$0 takes no writes any more, as its storage has a fault; its log says why",
     .urgency = Urgency::kTask,
     .allows = kUsualDuties.Without({kWrite, kVote, kLead, kTakeClients}),
     .allows_unless_relieved = {kTakePinnedClients},
     .check = "engine"},
    {.kind = Kind::kDiskHangs,
     .name = "disk_hangs",
     .text = "the disk of $0 hangs; mend or replace it",
     .urgency = Urgency::kTask,
     .allows = kUsualDuties.Without({kWrite, kVote, kLead, kTakeClients}),
     .allows_unless_relieved = {kRead, kTakePinnedClients},
     .check = "disk",
     // Every released client tries another node after this reason.
     .reason = "LEVEL_UNREACHABLE",
     .events = kStallEvents},
    {.kind = Kind::kDiskSlow,
     .name = "disk_slow",
     .text = "the disk of $0 is very slow; mend or replace it",
     .urgency = Urgency::kTask,
     .allows = kUsualDuties,
     .allows_unless_relieved = kClientsAndLead,
     .check = "disk",
     .events = kStallEvents},
    // The engine refuses the puts itself, as it still takes deletes.
    {.kind = Kind::kDiskFull,
     .name = "disk_full",
     .text = "the disk of $0 is full; give it room",
     .urgency = Urgency::kTask,
     .allows = kUsualDuties.Without({kVote}),
     .allows_unless_relieved = kClientsAndLead,
     .check = "disk",
     .events = {"disk_full", "disk_has_room", "there is space for the log again"}},
    {.kind = Kind::kDiskNearlyFull,
     .name = "disk_nearly_full",
     .text = "the disk of $0 is nearly full; give it room",
     .own_text = "this node's disk is nearly full. Give it room; a full disk takes no puts",
     .urgency = Urgency::kTask,
     .allows = kUsualDuties,
     .check = "disk"},
    {.kind = Kind::kDiskErrors,
     .name = "disk_errors",
     .text = "the disk of $0 reports errors, which its log names; mend or replace it",
     .own_text = "the disk of this node reports errors; mend or replace it: $1",
     .urgency = Urgency::kTask,
     .allows = kUsualDuties,
     .allows_unless_relieved = kClients,
     .check = "disk",
     .events = {"disk_error"}},
    {.kind = Kind::kDamagedKeys,
     .name = "damaged_keys",
     .text = "$0 has damaged keys, which repair fetches from the others; if this stays, `slipctl "
             "status` on that node names them",
     .own_text = "this node has damaged keys that are not healed yet; `slipctl status` names them",
     .urgency = Urgency::kTask,
     .allows = kUsualDuties},
    {.kind = Kind::kLostRecords,
     .name = "lost_records",
     .text = "$0 lacks records whose keys it cannot name; `slipctl status` on that node says what "
             "to do",
     .own_text = "$1",
     .urgency = Urgency::kTask,
     .allows = kUsualDuties.Without({kBackUp})},
    {.kind = Kind::kClockWrong,
     .name = "clock_wrong",
     .text = "$0 takes no writes, as its clock is wrong; set that right",
     .own_text = "$1",
     .urgency = Urgency::kTask,
     .allows = kUsualDuties.Without({kReadExpiring, kWrite, kLead, kBackUp}),
     .allows_unless_relieved = kClients,
     .check = "clock",
     .reason = base::kReasonClockWrong,
     .events = kClockEvents},
    {.kind = Kind::kClockUnset,
     .name = "clock_unset",
     .text = "$1",
     .urgency = Urgency::kTask,
     .allows = kUsualDuties.Without({kWrite, kLead}),
     .allows_unless_relieved = kClients,
     .check = "clock",
     .reason = base::kReasonClockWrong,
     .events = kClockEvents},
    {.kind = Kind::kFutureVersions,
     .name = "future_versions",
     .text = "$0 takes no writes, as it has versions from the future of its clock; `slipctl "
             "status` on that node says what to do",
     .own_text = "$1",
     .urgency = Urgency::kTask,
     .allows = kUsualDuties.Without({kWrite, kLead}),
     .allows_unless_relieved = kClients,
     .check = "clock",
     .reason = base::kReasonClockWrong,
     .events = kClockEvents},
    {.kind = Kind::kClockOff,
     .name = "clock_off",
     .text = "the clock of $0 is $1 that of this node; set the wrong one right",
     .own_text = "this node needs the right time, as $1",
     .urgency = Urgency::kTask,
     .allows = kUsualDuties,
     .check = "clock",
     .events = kClockEvents},
    {.kind = Kind::kClockUnproven,
     .name = "clock_unproven",
     .text = "no majority of the voters has confirmed the clock of $0 yet",
     .allows = kUsualDuties,
     .check = "clock",
     .reason = base::kReasonClockWrong},
    {.kind = Kind::kAloneAhead,
     .name = "alone_ahead",
     .text = "the writes of $0 are dated $1 its clock, as that was or is wrong. Alone it works as "
             "ever, but no other node can join it until then",
     .urgency = Urgency::kRemark,
     .allows = kUsualDuties},
    {.kind = Kind::kLostValues,
     .name = "lost_values",
     .text = "a clock was ahead, so $0 has dropped $1 values before their time; they count as "
             "damaged until repair has fetched them",
     .urgency = Urgency::kRemark,
     .allows = kUsualDuties.Without({kBackUp}),
     .events = {"values_dropped"}},
    // Peers refuse the node, so it cannot know whether it is the last one.
    {.kind = Kind::kCertificateInvalid,
     .name = "certificate_invalid",
     .text = "$0 is locked out: $1. Stop it, or copy a new certificate to it",
     .urgency = Urgency::kTask,
     .allows = kUsualDuties.Without(kClients),
     .check = "tls"},
    // The node works with the files that it had before, and all members tend to get the same.
    {.kind = Kind::kCertificateFiles,
     .name = "certificate_files",
     .text = "$0's --tls-dir: $1. Copy the right files there before the node's next start",
     .urgency = Urgency::kTask,
     .allows = kUsualDuties,
     .check = "tls"},
    {.kind = Kind::kCertificateEnds,
     .name = "certificate_ends",
     .text = "the certificate of $0 $1; make it a new one with `slipctl cert renew`, and copy that "
             "to the node",
     .own_text = "this node's certificate $1. Make it a new one with slipctl cert renew, and copy "
                 "that to the node. If slipctl cert show says that its authority ends then, "
                 "replace that",
     .urgency = Urgency::kTask,
     .allows = kUsualDuties},
    // It stays ready, as a rollout may start the nodes that it waits for only then.
    {.kind = Kind::kBlank,
     .name = "blank",
     .text = "$0 has a new data directory, and no member has given it the keys yet, so it calls no "
             "key absent; start the other members",
     .allows = kUsualDuties.Without({kTakePinnedClients, kBackUp}),
     .check = "peers",
     .reason = "NODE_STALE"},
    {.kind = Kind::kRecovering,
     .name = "recovering",
     .text = "$0 is recovering: its data directory is new or may have lost writes, and it has yet "
             "to catch up with its peers",
     .allows = kUsualDuties.Without({kVote, kLead, kBackUp})},
    {.kind = Kind::kFarBehind,
     .name = "far_behind",
     .text = "$0 is far behind: it has yet to take about $1",
     .allows = kUsualDuties.Without({kBackUp})},
    {.kind = Kind::kLookingForPeers,
     .name = "looking_for_peers",
     .text = "$0 has just started, and looks for its peers",
     .allows = kUsualDuties.Without({kTakePinnedClients})},
    {.kind = Kind::kCatchingUp,
     .name = "catching_up",
     .text = "$0 is catching up: $1",
     .allows = kUsualDuties.Without({kBackUp}),
     .check = "peers",
     .reason = "NODE_STALE"},
    {.kind = Kind::kArriving,
     .name = "arriving",
     .text = "$1",
     .allows = kUsualDuties.Without({kTakeClients}),
     .check = "peers"},
    // An edge that is cut off later stays ready, as serving then is what it is for.
    {.kind = Kind::kDownloading,
     .name = "downloading",
     .text = "the first download from the hub to $0 is not complete",
     .allows = kUsualDuties.Without({kTakeClients}),
     .check = "mirror"},
};

constexpr bool HasRowsInOrder() {
  size_t index = 0;
  for (const ConditionTraits& row : kConditionTable) {
    if (static_cast<size_t>(row.kind) != index++) return false;
  }
  return index == static_cast<size_t>(Kind::kDownloading) + 1;
}
static_assert(HasRowsInOrder());

}  // namespace

absl::string_view NameOf(Duty duty) {
  constexpr absl::string_view kNames[] = {
      "read",         "read_expiring",       "write",  "vote", "lead",
      "take_clients", "take_pinned_clients", "back_up"};
  static_assert(std::size(kNames) == std::size(kAllDuties));
  return kNames[static_cast<size_t>(duty)];
}

absl::Span<const ConditionTraits> ConditionTable() { return kConditionTable; }

const ConditionTraits& TraitsOf(Kind kind) { return kConditionTable[static_cast<size_t>(kind)]; }

std::string Describe(const Condition& condition) {
  const ConditionTraits& traits = TraitsOf(condition.kind);
  if (!condition.member.empty())
    return absl::Substitute(traits.text, condition.member, condition.detail);
  return absl::Substitute(traits.own_text.empty() ? traits.text : traits.own_text, "this node",
                          condition.detail);
}

absl::Status RefusalFor(const Condition& condition) {
  const absl::Status refusal = absl::UnavailableError(Describe(condition));
  const absl::string_view reason = TraitsOf(condition.kind).reason;
  return reason.empty() ? refusal : base::WithReason(refusal, reason);
}

bool Fitness::Bars(const Condition& condition, Duty duty) const {
  const ConditionTraits& traits = TraitsOf(condition.kind);
  return !traits.allows.Has(duty) ||
         (traits.allows_unless_relieved.Has(duty) && relieved.Has(duty));
}

const Condition* Fitness::Obstacle(Duty duty) const {
  const Condition* first = nullptr;
  for (const Condition& each : conditions) {
    if (Bars(each, duty) && (first == nullptr || each.kind < first->kind)) first = &each;
  }
  return first;
}

bool Fitness::Has(Kind kind) const {
  return std::any_of(conditions.begin(), conditions.end(),
                     [kind](const Condition& each) { return each.kind == kind; });
}

bool CanRelieve(absl::Span<const Condition> conditions, Duty duty) {
  // A node that stores no writes of the others falls behind, and is no relief.
  return std::none_of(conditions.begin(), conditions.end(), [duty](const Condition& each) {
    const ConditionTraits& traits = TraitsOf(each.kind);
    return !traits.allows.Has(kVote) || !traits.allows.Has(duty) ||
           traits.allows_unless_relieved.Has(duty);
  });
}

}  // namespace slipstream::gossip
