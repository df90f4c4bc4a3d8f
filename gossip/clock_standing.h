// ClockStanding: whether a node's wall clock is trusted, unproven or wrong. Only a majority of the
// voters can prove a clock right, and nothing but a majority or a correcting step clears a wrong
// one. It reads no clock. The rules: docs/internals/conditions.md; tests/model/standing checks this
// class.
#ifndef SLIPSTREAM_GOSSIP_CLOCK_STANDING_H_
#define SLIPSTREAM_GOSSIP_CLOCK_STANDING_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "absl/time/time.h"
#include "absl/types/optional.h"

namespace slipstream::gossip {

// The voters that judge a node's clock. The node itself is always one more judge.
struct Jury {
  size_t voter_count = 0;                   // Without the node itself.
  std::vector<std::string> reachable = {};  // The endpoints of those that it reaches.
  bool is_voter = true;                     // Whether the node itself is one.
};

// Thread-compatible. The `now` of Judge never goes back.
class ClockStanding {
 public:
  enum class Trust { kTrusted, kUnproven, kWrong };

  // What an exchange of roots has shown of a peer's clock.
  struct Comparison {
    absl::Duration ahead;             // As ClockDifference.
    bool has_future_version = false;  // The peer held a version beyond the skew of this clock.
    bool is_trusted = false;          // The peer trusts its clock.
  };

  // The clock is unproven at first. It is wrong once it is over `skew_max` from the majority.
  explicit ClockStanding(absl::Duration skew_max) : skew_max_(skew_max) {}

  Trust trust() const;
  // Whether calls are to wait, because the clock is unproven and a verdict may be near.
  bool is_awaited() const { return trust() == Trust::kUnproven && !has_waited_; }
  // How far the clock is ahead of the majority: the last measurement plus the steps since.
  absl::Duration error() const { return error_; }
  // Rises whenever the comparisons so far become void. The owner should then compare anew.
  uint64_t era() const { return era_; }
  // Returns the last Comparison::ahead of this era, unless the peer has failed to answer since.
  absl::optional<absl::Duration> AheadOf(const std::string& endpoint) const;
  // When Judge is due although nothing else has happened.
  absl::Time next_review() const { return is_awaited() ? wait_end_ : absl::InfiniteFuture(); }

  // The wall clock was set forward by `step`, or back if that is negative.
  void OnStep(absl::Duration step);
  void OnSuspend();
  // Takes the result of an exchange that began in `era`.
  void OnCompared(const std::string& endpoint, uint64_t era, const Comparison& comparison);
  // The peer has failed to answer, or is no longer called.
  void Forget(const std::string& endpoint) { comparisons_.erase(endpoint); }
  // An exchange has timed out. A step of the clock may get the node refused, but causes no silence.
  void OnSilence() { has_met_silence_ = true; }
  // The peer has shown a version beyond the skew of this clock. A machine that was paused with all
  // its clocks has no other sign of that.
  void OnFutureVersion(const std::string& endpoint);
  // A peer that trusts its clock has told a time that is `ahead` of this clock. If that is beyond
  // the skew, this machine may have been paused, as no clock gains time unnoticed.
  void OnTrustedTime(const std::string& endpoint, absl::Duration ahead);
  // Gives the verdict, if the comparisons allow one.
  void Judge(const Jury& jury, absl::Time now);

  // How long calls wait for the verdict on an unproven clock. slipctl gives a call two seconds.
  static constexpr absl::Duration kWaitMax = absl::Milliseconds(1500);

 private:
  bool IsBeyondSkew(absl::Duration distance) const {
    return absl::AbsDuration(distance) > skew_max_;
  }
  // Returns the error that a trusted peer finds, if no peer agrees with this clock; else 0.
  absl::Duration WitnessedError(const Jury& jury) const;
  void StartOver();
  void Doubt();
  void BeginEra();

  absl::Duration skew_max_;
  absl::Duration error_;
  bool is_proven_ = false;  // A majority has measured the clock since the last doubt.
  bool is_sole_judge_ = false;
  bool expects_verdict_ = false;   // The node is a voter, and reaches a majority.
  bool is_error_a_guess_ = false;  // It is of steps alone, and no peer has confirmed it.
  bool has_met_silence_ = false;   // In this era.
  bool has_waited_ = false;
  absl::Time wait_end_ = absl::InfiniteFuture();  // Until the first Judge after a doubt.
  uint64_t era_ = 0;
  std::map<std::string, Comparison> comparisons_;  // Of this era, by endpoint.
  std::set<std::string> challengers_;  // Peers whose trusted time has caused a doubt already.
};

}  // namespace slipstream::gossip

#endif  // SLIPSTREAM_GOSSIP_CLOCK_STANDING_H_
