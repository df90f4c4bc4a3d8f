// Conditions: what is out of order at a node, and what the node therefore leaves to others. One
// table says that for each kind. Protocols, probes, backups, logs and reports read the table, and
// decide nothing themselves. How conditions are found is no matter of this file.
// The rules: docs/internals/conditions.md.
#ifndef SLIPSTREAM_GOSSIP_CONDITION_H_
#define SLIPSTREAM_GOSSIP_CONDITION_H_

#include <cstdint>
#include <initializer_list>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "absl/types/span.h"

namespace slipstream::gossip {

// Something that a node does for clients or for its cluster.
enum class Duty : uint8_t {
  kRead,
  kReadExpiring,  // Judging whether a key has expired.
  kWrite,
  kVote,  // Storing the writes and epochs of the others.
  kLead,
  kTakeClients,        // Passing the probes of a load balancer.
  kTakePinnedClients,  // Serving clients that have no token and try no other node, as Redis's.
  kBackUp,
};
inline constexpr Duty kAllDuties[] = {
    Duty::kRead,        Duty::kReadExpiring,      Duty::kWrite, Duty::kVote, Duty::kLead,
    Duty::kTakeClients, Duty::kTakePinnedClients, Duty::kBackUp};

// Returns the name that StatusResponse has for `duty`, such as "take_clients".
absl::string_view NameOf(Duty duty);

// A set of duties. Thread-compatible.
class Duties {
 public:
  constexpr Duties() = default;
  constexpr Duties(std::initializer_list<Duty> duties) {
    for (const Duty duty : duties) Set(duty, true);
  }

  constexpr void Set(Duty duty, bool is_member) {
    bits_ = is_member ? bits_ | BitOf(duty) : bits_ & ~BitOf(duty);
  }
  constexpr bool Has(Duty duty) const { return (bits_ & BitOf(duty)) != 0; }
  constexpr Duties Without(Duties others) const {
    others.bits_ = bits_ & ~others.bits_;
    return others;
  }

 private:
  static constexpr uint32_t BitOf(Duty duty) { return 1U << static_cast<uint32_t>(duty); }

  uint32_t bits_ = 0;
};

struct Condition {
  // Where several conditions bar a duty, the first in this order is named.
  enum class Kind : uint8_t {
    kStarting,
    kLeaving,
    kStale,
    kRemoved,
    kEngineFailed,
    kDiskHangs,
    kDiskSlow,
    kDiskFull,
    kDiskNearlyFull,
    kDiskErrors,
    kDamagedKeys,
    kLostRecords,
    kClockWrong,
    kClockUnset,
    kFutureVersions,
    kClockOff,
    kClockUnproven,
    kAloneAhead,
    kLostValues,
    kCertificateInvalid,
    kCertificateFiles,
    kCertificateEnds,
    kBlank,
    kRecovering,
    kFarBehind,
    kLookingForPeers,
    kCatchingUp,
    kArriving,
    kDownloading,
  };

  Kind kind;
  std::string detail = {};
  std::string member = {};                  // The peer's name; empty if it is of this node.
  absl::Time since = absl::InfinitePast();  // Set for reports only.
};

// A row of the table.
struct ConditionTraits {
  enum class Urgency {
    kNone,    // It is in the order of things, or other words tell of it.
    kRemark,  // It asks nothing of the operator.
    kTask,
  };
  // How the daemon's log tells that a condition has begun and ended; empty: it does not.
  struct Events {
    absl::string_view begin = {};
    absl::string_view end = {};
    absl::string_view end_text = {};
  };

  Condition::Kind kind;
  absl::string_view name;
  // These two have the advice. "$0" stands for the node, and "$1" for the detail.
  absl::string_view text;
  absl::string_view own_text = {};  // For this node, if it knows more.
  Urgency urgency = Urgency::kNone;
  Duties allows = {};  // It bars all others, so a new row or duty is barred until it is named.
  Duties allows_unless_relieved = {};  // Those of `allows` that it leaves to other nodes if it can.
  absl::string_view check = {};        // The check of /readyz that shows it.
  absl::string_view reason = {};       // Of the error with which a call is refused.
  Events events = {};
};

// Returns the table, in the order of the kinds.
absl::Span<const ConditionTraits> ConditionTable();
const ConditionTraits& TraitsOf(Condition::Kind kind);

// Returns a sentence without a full stop, which says what is wrong and what to do.
std::string Describe(const Condition& condition);
// UNAVAILABLE, with that sentence and the kind's reason.
absl::Status RefusalFor(const Condition& condition);

// What one node can do. Thread-compatible.
struct Fitness {
  bool Bars(const Condition& condition, Duty duty) const;
  // Returns the condition that bars `duty`; null if there is none.
  const Condition* Obstacle(Duty duty) const;
  bool Can(Duty duty) const { return Obstacle(duty) == nullptr; }
  bool Has(Condition::Kind kind) const;

  std::vector<Condition> conditions = {};
  Duties relieved = {};  // What other nodes can do in its place.
};

// Whether a node with `conditions` can do `duty` in the place of another. That depends on its
// conditions and never on its verdict, so two nodes cannot step aside for each other.
bool CanRelieve(absl::Span<const Condition> conditions, Duty duty);

}  // namespace slipstream::gossip

#endif  // SLIPSTREAM_GOSSIP_CONDITION_H_
