#include "node/wire/wire_marks.h"

#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/status_macros.h"
#include "base/version.h"
#include "gossip/marks/marks.h"
#include "node/files/quarantine_file.h"
#include "node/messages/peer_messages.h"
#include "node/wire/wire_groups.h"
#include "node/wire/wire_members.h"
#include "node/wire/wire_values.h"

namespace slipstream::node {

absl::StatusOr<gossip::Token> TokenFromBytes(absl::string_view field, absl::string_view bytes) {
  if (bytes.empty()) return gossip::Token();
  absl::StatusOr<gossip::Token> token = gossip::UnpackToken(bytes);
  if (!token.ok()) return InvalidField(field, token.status().message());
  return token;
}

v1::Standing ToProto(const gossip::Heartbeat& heartbeat) {
  v1::Standing message;
  message.set_actor(static_cast<uint64_t>(heartbeat.actor));
  message.set_heads(gossip::PackToken(heartbeat.heads));
  if (!heartbeat.ahead.empty()) message.set_ahead(gossip::PackToken(heartbeat.ahead));
  message.set_node_id(heartbeat.node_id);
  message.set_opened_lsn(heartbeat.opened_lsn);
  message.set_lsn(heartbeat.lsn);
  message.set_votes(heartbeat.votes);
  message.set_was_rolled_back(heartbeat.was_rolled_back);
  message.set_is_catching_up(heartbeat.is_catching_up);
  message.set_needs_repair(heartbeat.needs_repair);
  message.set_has_strangers(heartbeat.has_newcomers);
  message.set_member_count(heartbeat.member_count);
  message.set_is_unsynced(heartbeat.is_unsynced);
  message.set_busy_step(heartbeat.busy_step);
  for (const gossip::Sighting& sighting : heartbeat.others) {
    v1::Sighting& other = *message.add_others();
    other.set_node_id(sighting.node_id);
    other.set_actor(static_cast<uint64_t>(sighting.actor));
    other.set_lsn(sighting.lsn);
    other.set_is_rolled_back(sighting.is_rolled_back);
    other.set_is_reachable(sighting.is_reachable);
  }
  *message.mutable_membership() = ToProto(heartbeat.progress);
  return message;
}

absl::StatusOr<gossip::Heartbeat> FromProto(const v1::Standing& message) {
  if (const size_t count = message.others_size(); count > kSightingsMax) {
    return InvalidField("standing.others",
                        absl::StrCat(count, " nodes, of at most ", kSightingsMax));
  }
  gossip::Heartbeat heartbeat{.node_id = message.node_id(),
                              .actor = base::ActorId{message.actor()},
                              .opened_lsn = message.opened_lsn(),
                              .lsn = message.lsn(),
                              .votes = message.votes(),
                              .was_rolled_back = message.was_rolled_back(),
                              .is_catching_up = message.is_catching_up(),
                              .needs_repair = message.needs_repair(),
                              .has_newcomers = message.has_strangers(),
                              .member_count = message.member_count(),
                              .is_unsynced = message.is_unsynced(),
                              .busy_step = message.busy_step()};
  SLIP_ASSIGN_OR_RETURN(heartbeat.heads, TokenFromBytes("standing.heads", message.heads()));
  SLIP_ASSIGN_OR_RETURN(heartbeat.ahead, TokenFromBytes("standing.ahead", message.ahead()));
  for (const v1::Sighting& other : message.others()) {
    heartbeat.others.push_back({.node_id = other.node_id(),
                                .actor = base::ActorId{other.actor()},
                                .lsn = other.lsn(),
                                .is_rolled_back = other.is_rolled_back(),
                                .is_reachable = other.is_reachable()});
  }
  SLIP_ASSIGN_OR_RETURN(heartbeat.progress, FromProto(message.membership()));
  return heartbeat;
}

v1::AskStandingRequest ToProto(const AskStandingRequest& request) {
  v1::AskStandingRequest message;
  message.set_has_news(request.has_news);
  message.set_wants_sync(request.wants_sync);
  *message.mutable_missed() = ToProto(request.missed);
  AddGroups(request.groups, *message.mutable_groups());
  return message;
}

absl::StatusOr<AskStandingRequest> FromProto(const v1::AskStandingRequest& message) {
  AskStandingRequest request{.has_news = message.has_news(),
                             .missed = FromProto(message.missed()),
                             .wants_sync = message.wants_sync()};
  SLIP_ASSIGN_OR_RETURN(request.groups, ReadGroups(message.groups()));
  return request;
}

v1::AskStandingResponse ToProto(const AskStandingResponse& response) {
  v1::AskStandingResponse message;
  *message.mutable_standing() = ToProto(response.heartbeat);
  AddGroups(response.groups, *message.mutable_groups());
  return message;
}

absl::StatusOr<AskStandingResponse> FromProto(const v1::AskStandingResponse& message) {
  if (!message.has_standing()) return InvalidField("standing", "is missing");
  AskStandingResponse response;
  SLIP_ASSIGN_OR_RETURN(response.heartbeat, FromProto(message.standing()));
  SLIP_ASSIGN_OR_RETURN(response.groups, ReadGroups(message.groups()));
  return response;
}

v1::ListChangesRequest ToProto(const ListChangesRequest& request) {
  v1::ListChangesRequest message;
  message.set_known(gossip::PackToken(request.known));
  message.set_from(std::string(request.from.view()));
  if (request.entries_max <= UINT32_MAX) message.set_entries_max(request.entries_max);
  if (request.effort > 1) message.set_effort(request.effort);
  if (request.descent.has_value()) {
    message.set_stamp(request.descent->stamp);
    message.set_noted(gossip::PackToken(request.descent->noted));
  }
  return message;
}

absl::StatusOr<ListChangesRequest> FromProto(const v1::ListChangesRequest& message) {
  ListChangesRequest request;
  SLIP_ASSIGN_OR_RETURN(request.known, TokenFromBytes("known", message.known()));
  SLIP_ASSIGN_OR_RETURN(request.from, KeyIdFromBytes("from", message.from()));
  if (message.entries_max() != 0) request.entries_max = message.entries_max();
  if (message.effort() != 0) request.effort = message.effort();
  if (message.stamp() == 0) return request;
  SLIP_ASSIGN_OR_RETURN(gossip::Token noted, TokenFromBytes("noted", message.noted()));
  request.descent = Descent{.stamp = message.stamp(), .noted = std::move(noted)};
  return request;
}

v1::ListChangesResponse ToProto(const ListChangesResponse& response) {
  v1::ListChangesResponse message;
  message.set_actor(static_cast<uint64_t>(response.actor));
  message.set_is_partial(response.is_partial);
  message.set_stamp(response.stamp);
  message.set_closed(response.closed);
  message.set_stable(response.stable);
  message.set_quarantined(PackQuarantined(response.quarantined));
  message.set_quarantine_stamp(response.quarantine_stamp);
  if (!response.held.empty()) message.set_held(gossip::PackToken(response.held));
  message.set_floor(response.floor);
  message.set_marks(response.marks.Pack());
  message.set_entries(PackEntries({}, response.page.entries));
  if (response.page.next.has_value()) message.set_next(std::string(response.page.next->view()));
  return message;
}

absl::StatusOr<ListChangesResponse> FromProto(const v1::ListChangesResponse& message) {
  absl::StatusOr<gossip::Marks> marks = gossip::Marks::Unpack(message.marks());
  if (!marks.ok()) return InvalidField("marks", marks.status().message());
  ListChangesResponse response{.actor = base::ActorId{message.actor()},
                               .marks = *std::move(marks),
                               .is_partial = message.is_partial(),
                               .stamp = message.stamp(),
                               .closed = message.closed(),
                               .stable = message.stable(),
                               .floor = message.floor()};
  absl::StatusOr<QuarantinedKeys> quarantined = UnpackQuarantined(message.quarantined());
  if (!quarantined.ok()) return InvalidField("quarantined", quarantined.status().message());
  response.quarantined = *std::move(quarantined);
  response.quarantine_stamp = message.quarantine_stamp();
  SLIP_ASSIGN_OR_RETURN(response.held, TokenFromBytes("held", message.held()));
  auto& entries = response.page.entries;
  SLIP_ASSIGN_OR_RETURN(entries, UnpackEntries("entries", {}, message.entries()));
  const auto is_before = [](const auto& left, const auto& right) {
    return left.key_id < right.key_id;
  };
  if (!std::is_sorted(entries.begin(), entries.end(), is_before)) {
    return InvalidField("entries", "are not in key_id order");
  }
  if (!message.next().empty()) {
    SLIP_ASSIGN_OR_RETURN(response.page.next, KeyIdFromBytes("next", message.next()));
  }
  return response;
}

v1::ReadVersionsRequest ToProto(const ReadVersionsRequest& request) {
  v1::ReadVersionsRequest message;
  message.set_key_ids(PackKeyIds({}, request.key_ids));
  return message;
}

absl::StatusOr<ReadVersionsRequest> FromProto(const v1::ReadVersionsRequest& message) {
  ReadVersionsRequest request;
  SLIP_ASSIGN_OR_RETURN(request.key_ids, UnpackKeyIds("key_ids", {}, message.key_ids()));
  return request;
}

v1::ReadVersionsResponse ToProto(const ReadVersionsResponse& response) {
  v1::ReadVersionsResponse message;
  message.set_actor(static_cast<uint64_t>(response.actor));
  message.set_votes(response.votes);
  message.set_floor(response.floor);
  for (const KeyVersion& key : response.versions) {
    v1::KeyVersion& added = *message.add_versions();
    *added.mutable_version() = ToProto(key.version);
    added.set_expires_at_ms(key.expires_at_ms);
    added.set_tombstone(key.tombstone);
    added.set_is_own(key.is_own);
  }
  return message;
}

absl::StatusOr<ReadVersionsResponse> FromProto(const v1::ReadVersionsResponse& message) {
  ReadVersionsResponse response{
      .actor = base::ActorId{message.actor()}, .votes = message.votes(), .floor = message.floor()};
  for (const v1::KeyVersion& key : message.versions()) {
    response.versions.push_back({.version = FromProto(key.version()),
                                 .expires_at_ms = key.expires_at_ms(),
                                 .tombstone = key.tombstone(),
                                 .is_own = key.is_own()});
  }
  return response;
}

}  // namespace slipstream::node
