#include "node/wire/wire_groups.h"

#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "base/status_macros.h"
#include "node/service/field_error.h"
#include "node/wire/wire_marks.h"
#include "node/wire/wire_values.h"

namespace slipstream::node {
namespace {

absl::StatusOr<gossip::GroupStanding> ReadGroupStanding(const v1::GroupStanding& message) {
  if (std::max({message.group().size(), message.name().size(), message.host().size()}) >
      gossip::kGroupTextBytesMax)
    return InvalidField("groups", "has too long a text");
  if (message.node_id() == 0 || message.port() > UINT16_MAX ||
      message.role() > static_cast<uint32_t>(gossip::GroupRole::kHandingOver) ||
      message.ability() > static_cast<uint32_t>(gossip::Ability::kFull))
    return InvalidField("groups", "has a number that is out of range");
  SLIP_ASSIGN_OR_RETURN(gossip::Token owed, TokenFromBytes("groups.owed", message.owed()));
  return gossip::GroupStanding{
      .group = message.group(),
      .node_id = message.node_id(),
      .run = message.run(),
      .sequence = message.sequence(),
      .age = absl::Milliseconds(message.age_ms()),
      .name = message.name(),
      .host = message.host(),
      .port = static_cast<uint16_t>(message.port()),
      .down_after = absl::Milliseconds(message.down_after_ms()),
      .users_crc = message.users_crc(),
      .runs_scripts = message.runs_scripts(),
      .role = static_cast<gossip::GroupRole>(message.role()),
      .ability = static_cast<gossip::Ability>(message.ability()),
      .term = message.term(),
      .reign = message.reign(),
      .active_for = absl::Milliseconds(std::min<uint64_t>(message.active_for_ms(), INT64_MAX)),
      .last_write = FromProto(message.last_write()),
      .owed = std::move(owed),
      .successor = message.successor(),
      .promise = {.run = message.promised_run(), .term = message.promised_term()},
      .request = {.reign = message.requested_reign(), .successor = message.requested_successor()}};
}

}  // namespace

void AddGroups(absl::Span<const gossip::GroupStanding> standings, GroupMessages& messages) {
  for (const gossip::GroupStanding& each : standings) {
    v1::GroupStanding& message = *messages.Add();
    message.set_group(each.group);
    message.set_node_id(each.node_id);
    message.set_run(each.run);
    message.set_sequence(each.sequence);
    message.set_age_ms(absl::ToInt64Milliseconds(each.age));
    message.set_name(each.name);
    message.set_host(each.host);
    message.set_port(each.port);
    message.set_down_after_ms(absl::ToInt64Milliseconds(each.down_after));
    message.set_users_crc(each.users_crc);
    message.set_runs_scripts(each.runs_scripts);
    message.set_role(static_cast<uint32_t>(each.role));
    message.set_ability(static_cast<uint32_t>(each.ability));
    message.set_term(each.term);
    message.set_reign(each.reign);
    message.set_active_for_ms(absl::ToInt64Milliseconds(each.active_for));
    *message.mutable_last_write() = ToProto(each.last_write);
    if (!each.owed.empty()) message.set_owed(gossip::PackToken(each.owed));
    message.set_successor(each.successor);
    message.set_promised_run(each.promise.run);
    message.set_promised_term(each.promise.term);
    message.set_requested_reign(each.request.reign);
    message.set_requested_successor(each.request.successor);
  }
}

absl::StatusOr<std::vector<gossip::GroupStanding>> ReadGroups(const GroupMessages& messages) {
  if (const size_t count = messages.size(); count > gossip::kGroupStandingsMax) {
    return InvalidField("groups",
                        absl::StrCat(count, " nodes, of at most ", gossip::kGroupStandingsMax));
  }
  std::vector<gossip::GroupStanding> standings;
  for (const v1::GroupStanding& message : messages) {
    SLIP_ASSIGN_OR_RETURN(standings.emplace_back(), ReadGroupStanding(message));
  }
  return standings;
}

}  // namespace slipstream::node
