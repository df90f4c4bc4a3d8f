#include "node/wire/wire_members.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>

#include "absl/status/statusor.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "absl/types/optional.h"
#include "base/status_macros.h"
#include "base/version.h"
#include "gossip/marks/floor.h"
#include "gossip/marks/heartbeat.h"
#include "gossip/marks/token.h"
#include "gossip/members/epoch.h"
#include "gossip/members/paxos.h"
#include "node/messages/peer_messages.h"
#include "node/service/field_error.h"
#include "node/store/scope.h"
#include "node/wire/wire_checksum.h"
#include "node/wire/wire_marks.h"

namespace slipstream::node {
namespace {

// Membership.protocol of this node, and the least of a peer.
constexpr uint32_t kPeerProtocol = 5;

void FloorToProto(const gossip::Floor& floor, v1::Floor& message) {
  message.set_hlc(floor.hlc);
  message.set_expiry_horizon_ms(floor.expiry_horizon_ms);
  message.set_earlier_hlc(floor.earlier_hlc);
  message.set_earlier_horizon_ms(floor.earlier_horizon_ms);
  if (!floor.deletes.empty()) message.set_deletes(gossip::PackToken(floor.deletes));
}

absl::StatusOr<gossip::Floor> FloorFromProto(const v1::Floor& message) {
  gossip::Floor floor{{.hlc = message.hlc(),
                       .expiry_horizon_ms = message.expiry_horizon_ms(),
                       .earlier_hlc = message.earlier_hlc(),
                       .earlier_horizon_ms = message.earlier_horizon_ms()}};
  if (!floor.is_valid()) return InvalidField("floor", "its earlier pair is none");
  SLIP_ASSIGN_OR_RETURN(floor.deletes, TokenFromBytes("floor.deletes", message.deletes()));
  return floor;
}

void TroublesToProto(const gossip::Troubles& troubles, v1::Troubles& message) {
  message.set_has_damaged_keys(troubles.has_damaged_keys);
  message.set_has_disk_errors(troubles.has_disk_errors);
  message.set_is_disk_nearly_full(troubles.is_disk_nearly_full);
  message.set_has_future_versions(troubles.has_future_versions);
  message.set_has_wrong_clock(troubles.has_wrong_clock);
  message.set_lacks_records(troubles.lacks_records);
  message.set_has_unread_pages(troubles.has_unread_pages);
  message.set_certificate_ends_at_ms(troubles.certificate_ends_at_ms);
}

gossip::Troubles TroublesFromProto(const v1::Troubles& message) {
  return {.has_damaged_keys = message.has_damaged_keys(),
          .has_disk_errors = message.has_disk_errors(),
          .is_disk_nearly_full = message.is_disk_nearly_full(),
          .has_future_versions = message.has_future_versions(),
          .has_wrong_clock = message.has_wrong_clock(),
          .lacks_records = message.lacks_records(),
          .has_unread_pages = message.has_unread_pages(),
          .certificate_ends_at_ms = message.certificate_ends_at_ms()};
}

absl::StatusOr<gossip::Epoch> EpochFromBytes(absl::string_view field, absl::string_view bytes) {
  absl::StatusOr<gossip::Epoch> epoch = gossip::UnpackEpoch(bytes);
  if (!epoch.ok()) return InvalidField(field, epoch.status().message());
  return epoch;
}

}  // namespace

v1::Membership ToProto(const gossip::EpochProgress& progress) {
  v1::Membership message;
  message.set_cluster_id(progress.cluster_id);
  message.set_epoch(progress.epoch);
  message.set_tag(progress.tag);
  message.set_protocol(kPeerProtocol);
  message.set_is_ready(progress.is_ready);
  message.set_was_ready(progress.was_ready);
  message.set_is_recovering(progress.is_recovering);
  message.set_is_stale(progress.is_stale);
  message.set_is_alone(progress.is_alone);
  message.set_wants_no_vote(progress.wants_no_vote);
  message.set_is_applying(progress.is_applying);
  message.set_was_member(progress.was_member);
  message.set_brings_keys(progress.brings_keys);
  message.set_is_pooled(progress.is_pooled);
  message.set_has_set_aside(progress.has_set_aside);
  message.set_window_end(progress.window_end);
  message.set_cannot_lead(progress.cannot_lead);
  message.set_rejects_leader(progress.rejects_leader);
  message.set_sure_term(progress.sure_term);
  message.set_disk(static_cast<uint32_t>(progress.disk));
  message.mutable_wants_added()->Add(progress.wants_added.begin(), progress.wants_added.end());
  message.mutable_wants_removed()->Add(progress.wants_removed.begin(),
                                       progress.wants_removed.end());
  if (progress.floor.hlc != 0) FloorToProto(progress.floor, *message.mutable_floor());
  if (progress.offer.hlc != 0) FloorToProto(progress.offer, *message.mutable_offer());
  if (progress.troubles != gossip::Troubles())
    TroublesToProto(progress.troubles, *message.mutable_troubles());
  return message;
}

absl::StatusOr<gossip::EpochProgress> FromProto(const v1::Membership& message) {
  if (message.protocol() < kPeerProtocol) return OldPeerError();
  const size_t count = std::max(message.wants_added_size(), message.wants_removed_size());
  if (count > gossip::kSeatsMax) {
    return InvalidField("membership", absl::StrCat(count, " wishes, over ", gossip::kSeatsMax));
  }
  gossip::EpochProgress progress{
      .cluster_id = message.cluster_id(),
      .epoch = message.epoch(),
      .tag = message.tag(),
      .is_ready = message.is_ready(),
      .was_ready = message.was_ready(),
      .is_recovering = message.is_recovering(),
      .is_stale = message.is_stale(),
      .is_alone = message.is_alone(),
      .wants_no_vote = message.wants_no_vote(),
      .is_applying = message.is_applying(),
      .was_member = message.was_member(),
      .brings_keys = message.brings_keys(),
      .is_pooled = message.is_pooled(),
      .has_set_aside = message.has_set_aside(),
      .wants_added = {message.wants_added().begin(), message.wants_added().end()},
      .wants_removed = {message.wants_removed().begin(), message.wants_removed().end()},
      .window_end = message.window_end(),
      .cannot_lead = message.cannot_lead(),
      .rejects_leader = message.rejects_leader(),
      .sure_term = message.sure_term(),
      .troubles = TroublesFromProto(message.troubles())};
  // A state that only a later version knows counts as the worst.
  progress.disk = static_cast<gossip::DiskState>(
      std::min(message.disk(), static_cast<uint32_t>(gossip::DiskState::kHanging)));
  SLIP_ASSIGN_OR_RETURN(progress.floor, FloorFromProto(message.floor()));
  SLIP_ASSIGN_OR_RETURN(progress.offer, FloorFromProto(message.offer()));
  return progress;
}

v1::ChooseEpochRequest ToProto(const ChooseEpochRequest& request) {
  v1::ChooseEpochRequest message;
  message.set_epoch(gossip::PackEpoch(request.epoch));
  message.set_round(request.ballot.round);
  message.set_proposer(static_cast<uint64_t>(request.ballot.proposer));
  message.set_proposed(gossip::PackEpoch(request.proposed));
  return message;
}

absl::StatusOr<ChooseEpochRequest> FromProto(const v1::ChooseEpochRequest& message) {
  ChooseEpochRequest request{
      .ballot = {.round = message.round(), .proposer = base::ActorId{message.proposer()}}};
  SLIP_ASSIGN_OR_RETURN(request.epoch, EpochFromBytes("epoch", message.epoch()));
  SLIP_ASSIGN_OR_RETURN(request.proposed, EpochFromBytes("proposed", message.proposed()));
  if (request.proposed.number != 0 && request.proposed.number != request.epoch.number + 1) {
    return InvalidField("proposed", "is not the epoch after the caller's");
  }
  return request;
}

v1::ChooseEpochResponse ToProto(const ChooseEpochResponse& response) {
  v1::ChooseEpochResponse message;
  message.set_epoch(gossip::PackEpoch(response.epoch));
  message.set_node_id(response.vote.node_id);
  message.set_is_granted(response.vote.is_granted);
  message.set_is_ready(response.vote.is_ready);
  message.set_is_recovering(response.vote.is_recovering);
  message.set_promise(gossip::PackPromise(response.vote.promise));
  return message;
}

absl::StatusOr<ChooseEpochResponse> FromProto(const v1::ChooseEpochResponse& message) {
  absl::StatusOr<gossip::Promise> promise = gossip::UnpackPromise(message.promise());
  if (!promise.ok()) return InvalidField("promise", promise.status().message());
  ChooseEpochResponse response{.vote = {.node_id = message.node_id(),
                                        .is_granted = message.is_granted(),
                                        .is_ready = message.is_ready(),
                                        .is_recovering = message.is_recovering(),
                                        .promise = *std::move(promise)}};
  SLIP_ASSIGN_OR_RETURN(response.epoch, EpochFromBytes("epoch", message.epoch()));
  return response;
}

std::string ScopeToText(const absl::optional<Scope>& scope) {
  if (!scope.has_value()) return "";
  std::string text = absl::StrCat(absl::Hex(scope->cluster_id), "/", absl::Hex(scope->epoch));
  if (scope->tag != 0) absl::StrAppend(&text, ".", absl::Hex(scope->tag));
  if (scope->floor.has_value()) absl::StrAppend(&text, "/", absl::Hex(*scope->floor));
  if (scope->pools) absl::StrAppend(&text, "/1");
  return text;
}

absl::StatusOr<absl::optional<Scope>> ScopeFromText(absl::string_view text) {
  if (text.empty()) return absl::nullopt;
  std::array<uint64_t, 4> numbers = {};
  size_t count = 0;
  uint64_t tag = 0;
  for (absl::string_view part : absl::StrSplit(text, '/')) {
    const size_t dot = part.find('.');
    if (count == 1 && dot != part.npos && absl::SimpleHexAtoi(part.substr(dot + 1), &tag))
      part = part.substr(0, dot);
    if (count == numbers.size() || !absl::SimpleHexAtoi(part, &numbers[count++])) {
      return InvalidField("slipstream-scope", "is not up to four hexadecimal numbers");
    }
  }
  Scope scope{.cluster_id = numbers[0], .epoch = numbers[1], .tag = tag, .pools = numbers[3] != 0};
  if (count > 2) scope.floor = numbers[2];
  return scope;
}

}  // namespace slipstream::node
