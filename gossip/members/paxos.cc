#include "gossip/members/paxos.h"

#include <cstdint>
#include <set>
#include <string>
#include <utility>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "base/coding.h"
#include "base/error_reason.h"
#include "base/status_macros.h"
#include "base/version.h"
#include "gossip/contact.h"
#include "gossip/marks/token.h"
#include "gossip/members/epoch.h"

namespace slipstream::gossip {
namespace {

void AppendBallot(const Ballot& ballot, std::string& bytes) {
  AppendLittle(ballot.round, bytes);
  AppendLittle(ballot.proposer, bytes);
}

Ballot ReadBallot(base::ByteReader& reader) {
  return {.round = reader.ReadLittle<uint64_t>(), .proposer = reader.ReadLittle<base::ActorId>()};
}

}  // namespace

bool Promise::Grant(const Ballot& ballot, const Epoch& proposed) {
  if (ballot < promised) return false;
  promised = ballot;
  if (proposed.number == 0) return true;
  accepted_in = ballot;
  accepted = proposed;
  return true;
}

std::string PackPromise(const Promise& promise) {
  std::string bytes;
  if (promise.promised.round == 0) return bytes;
  AppendBallot(promise.promised, bytes);
  AppendBallot(promise.accepted_in, bytes);
  return bytes + PackEpoch(promise.accepted);
}

absl::StatusOr<Promise> UnpackPromise(absl::string_view bytes) {
  if (bytes.empty()) return Promise();
  base::ByteReader reader(bytes);
  Promise promise{.promised = ReadBallot(reader), .accepted_in = ReadBallot(reader)};
  SLIP_ASSIGN_OR_RETURN(promise.accepted, UnpackEpoch(reader.ReadBytes(reader.remaining())));
  if (reader.ok() && (promise.accepted_in.round == 0) == (promise.accepted.number == 0)) {
    return promise;
  }
  return base::WithReason(absl::InvalidArgumentError("the promise is cut short"),
                          base::kReasonMessageInvalid);
}

Proposal::Progress Proposal::OnVote(SeatId seat, const Vote& vote) {
  answered_.insert(seat);
  if (ballot_ < vote.promise.promised) return Progress::kFailed;
  if (vote.is_granted) {
    if (!is_prepared_ && greatest_accepted_ < vote.promise.accepted_in) {
      greatest_accepted_ = vote.promise.accepted_in;
      value_ = vote.promise.accepted;
    }
    // A recovering node may have forgotten a promise, so it is in no majority.
    if (vote.is_ready && vote.node_id == acceptors_.at(seat)) ready_.insert(seat);
    if (vote.is_recovering) recovering_.insert(seat);
  }
  std::set<SeatId> voters;
  for (const auto& [voter, node_id] : acceptors_) voters.insert(voter);
  if (!IsEnough(ready_, recovering_, voters)) {
    return answered_ == voters ? Progress::kFailed : Progress::kWaiting;
  }
  if (std::exchange(is_prepared_, true)) return Progress::kChosen;
  answered_ = ready_ = recovering_ = {};
  return Progress::kPrepared;
}

}  // namespace slipstream::gossip
