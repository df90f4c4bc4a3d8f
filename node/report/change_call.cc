#include "node/report/change_call.h"

#include <cstddef>
#include <cstdint>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "base/key_id.h"
#include "base/status_macros.h"
#include "gossip/members/address_book.h"
#include "gossip/members/epoch.h"
#include "gossip/members/order.h"
#include "gossip/node_summary.h"
#include "node/record/record_check.h"
#include "node/replica/replica.h"
#include "node/report/epoch_status.h"
#include "node/service/field_error.h"
#include "node/service/operation.h"
#include "node/sockets/endpoint.h"
#include "node/store/key_totals.h"
#include "node/store/replica_store.h"

namespace slipstream::node {
namespace {

absl::StatusOr<std::string> CheckedEndpoint(absl::string_view field, absl::string_view text) {
  const absl::StatusOr<Endpoint> endpoint = ParseEndpoint(text);
  if (!endpoint.ok()) return InvalidField(field, endpoint.status().message());
  if (endpoint->port == 0 || gossip::IsWildcard(ToString(*endpoint))) {
    return InvalidField(
        field, absl::StrCat(ToString(*endpoint), " is no address that a member could call"));
  }
  return ToString(*endpoint);
}

absl::StatusOr<gossip::Order> OrderOf(const v1::ChangeMembersRequest& request) {
  using Kind = gossip::Order::Kind;
  gossip::Order order;
  if (request.has_add()) {
    order = {.kind = Kind::kAdd, .wants_no_vote = request.add().non_voter()};
    SLIP_ASSIGN_OR_RETURN(order.endpoint,
                          CheckedEndpoint("add.endpoint", request.add().endpoint()));
  } else if (request.has_replace()) {
    order = {.kind = Kind::kReplace, .members = {request.replace().member()}};
    SLIP_ASSIGN_OR_RETURN(order.endpoint,
                          CheckedEndpoint("replace.endpoint", request.replace().endpoint()));
  } else if (request.has_start_over()) {
    order.kind = Kind::kStartOver;
  } else if (request.has_remove()) {
    const auto& members = request.remove().members();
    if (members.empty() || static_cast<size_t>(members.size()) > gossip::kSeatsMax) {
      return InvalidField("remove.members",
                          absl::StrCat(members.size(), " members, not 1 to ", gossip::kSeatsMax));
    }
    order = {.kind = Kind::kRemove,
             .members = {members.begin(), members.end()},
             .may_force = request.remove().force()};
  } else {
    return InvalidField("change", "is missing");
  }
  return order;
}

// Key ids are hashes, so the first records are a fair sample.
uint64_t MeanRecordBytes(ReplicaStore& store) {
  constexpr size_t kSampleCount = 64;
  std::vector<base::KeyId> key_ids;
  store.VisitEntries(base::RangeOf({}), kSampleCount, [&key_ids](const storage::Entry& entry) {
    if (!entry.tombstone) key_ids.push_back(entry.key_id);
    return key_ids.size() < kSampleCount;
  });
  uint64_t count = 0;
  uint64_t bytes = 0;
  for (const auto& record : store.engine().GetRecords(key_ids, kAnswerBytesMax)) {
    if (!record.ok()) continue;  // It is a sample.
    ++count;
    bytes += PayloadBytes(*record);
  }
  return count == 0 ? 0 : bytes / count;
}

void AddSeats(const gossip::Epoch& epoch, const std::set<gossip::NodeId>& ready,
              google::protobuf::RepeatedPtrField<v1::ChangeMembersResponse::Seat>& seats) {
  for (const gossip::Seat& seat : epoch.seats) {
    v1::ChangeMembersResponse::Seat& added = *seats.Add();
    added.set_name(seat.name);
    added.set_endpoint(seat.endpoint);
    added.set_node_id(seat.node_id);
    added.set_role(ToProto(seat.role, {.number = epoch.number}));
    added.set_ready(ready.contains(seat.node_id));
  }
}

}  // namespace

void AnswerChangeMembers(const Serving& serving, const v1::ChangeMembersRequest& request,
                         UnaryCall* call, v1::ChangeMembersResponse* response) {
  absl::StatusOr<gossip::Order> order = OrderOf(request);
  if (!order.ok()) return call->FinishWith(order.status());
  if (!request.dry_run()) call->LogAction();
  Replica& replica = *serving.replica;
  const storage::EngineStats stats = replica.engine().stats();
  response->set_key_count(TotalsOf(replica.store(), stats).found_count());
  response->set_data_bytes(response->key_count() * MeanRecordBytes(replica.store()));
  const auto done = [call, response](const absl::StatusOr<gossip::ChangePlan>& plan) {
    if (plan.ok()) {
      AddSeats(plan->before, plan->ready, *response->mutable_before());
      AddSeats(plan->after, plan->ready, *response->mutable_after());
      response->set_endangered_key_count(plan->endangered_key_count);
      response->set_epoch(plan->after.number);
      response->set_forced(plan->after.forced_from != 0 &&
                           plan->after.forced_from == plan->before.cluster_id);
    }
    call->FinishWith(plan.status());
  };
  replica.ChangeMembers({.order = *std::move(order),
                         .is_dry_run = request.dry_run(),
                         .timeout = call->consistency().Patience(),
                         .done = done});
  serving.service->host->WakeProtocol();
}

}  // namespace slipstream::node
