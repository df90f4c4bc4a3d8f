#include "node/edge/edge_records.h"

#include <algorithm>
#include <cstdint>
#include <memory>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/status_macros.h"
#include "google/protobuf/util/json_util.h"
#include "node/edge/mirror_status.h"
#include "node/mirror/prefixes.h"
#include "node/service/ranges/digest_run.h"
#include "node/threads/real_clock.h"

namespace slipstream::node {
namespace {

constexpr uint64_t kEdgeRecordAgeMaxMs = 3'600'000;

std::string MainKeyOf(const v1::EdgeStatus& edge) {
  return absl::StrCat(kEdgeRecordPrefix, edge.name());
}

std::string TwinKeyOf(const v1::EdgeStatus& edge) {
  return absl::StrCat(kEdgeRecordPrefix, GuestIdOf(edge));
}

// A node that has stopped cannot say that its edges are gone.
std::set<base::ActorId> RunningActors(Replica& replica) {
  std::set<base::ActorId> actors = {replica.engine().actor()};
  const std::shared_ptr<const ClusterView> view = replica.view();
  for (const MemberState& member : view->members) {
    if (member.reachable && member.summary.has_value()) actors.insert(member.summary->actor);
  }
  return actors;
}

// It has no name if `value` is no record.
v1::EdgeStatus EdgeOfRecord(const std::string& value, bool is_writer_running) {
  google::protobuf::util::JsonParseOptions of_any_version;
  of_any_version.ignore_unknown_fields = true;
  v1::EdgeStatus edge;
  if (!JsonStringToMessage(value, &edge, of_any_version).ok()) return {};
  edge.set_connected(edge.connected() && is_writer_running);
  return edge;
}

bool IsWorthARecord(const v1::EdgeStatus& before, const v1::EdgeStatus& edge) {
  const auto waiting_count = [](const v1::EdgeStatus& each) {
    uint64_t count = 0;
    for (const v1::MirrorStatus& mirror : each.report().mirrors())
      count += mirror.waiting_key_count();
    return each.agrees() ? 0 : count;
  };
  return edge.agrees() != before.agrees() || edge.problem() != before.problem() ||
         edge.seen_at_ms() - before.seen_at_ms() > kEdgeRecordAgeMaxMs ||
         edge.clock_error_ms() / 60'000 != before.clock_error_ms() / 60'000 ||
         waiting_count(edge) != waiting_count(before) || HasBusyDownload(edge.report()) ||
         GistOf(edge.report()).SerializeAsString() != GistOf(before.report()).SerializeAsString();
}

}  // namespace

std::string GuestIdOf(const v1::EdgeStatus& edge) {
  return absl::StrCat(edge.name(), "/", absl::Hex(edge.report().actor(), absl::kZeroPad16));
}

absl::StatusOr<std::vector<v1::EdgeStatus>> ReadEdgeRecords(const Service& service) {
  Replica& replica = *service.replica;
  const storage::ListRange range = storage::RangeOfPrefix(kEdgeRecordPrefix);
  SLIP_RETURN_IF_ERROR(CheckKeyIndex(replica, range));
  const std::set<base::ActorId> running = RunningActors(replica);
  std::vector<v1::EdgeStatus> edges;
  ReplicaList records = replica.List({.range = range});
  for (bool is_last = false; !is_last;) {
    SLIP_ASSIGN_OR_RETURN(const ListPage page, records.Next({}, WallNow()));
    is_last = page.is_last;
    for (const ListItem& item : page.items) {
      v1::EdgeStatus edge = EdgeOfRecord(item.value, running.contains(item.version.actor));
      // Any writer may put such a key.
      if (!edge.name().empty() &&
          (item.key == MainKeyOf(edge) || (item.key == TwinKeyOf(edge) && edge.connected()))) {
        edges.push_back(std::move(edge));
      }
    }
  }
  std::stable_sort(edges.begin(), edges.end(),
                   [](const auto& a, const auto& b) { return a.name() < b.name(); });
  return edges;
}

bool EdgeRecords::Update(const v1::EdgeStatus& edge) {
  const auto stored = stored_.find(GuestIdOf(edge));
  const bool was_here = stored != stored_.end();
  // Else the edge has moved to another node, or an operator has removed it, or it has a twin.
  const bool is_own = was_here && stored->second.version == service_.replica->store().VersionOf(
                                                                base::KeyIdOf(stored->second.key));
  if (!edge.connected()) {
    if (is_own && !Store(stored->second.key, edge)) return false;
    stored_.erase(GuestIdOf(edge));
    return true;
  }
  const bool has_main_key = is_own && stored->second.key == MainKeyOf(edge);
  const std::string key = has_main_key ? MainKeyOf(edge) : ChooseKey(edge, was_here);
  if (is_own && key == stored->second.key && !IsWorthARecord(stored->second.status, edge))
    return true;
  return Store(key, edge);
}

// A life that is new takes the main key, as the last one has most likely ended. If that checks in
// again, the two are twins.
std::string EdgeRecords::ChooseKey(const v1::EdgeStatus& edge, bool was_here) const {
  Replica& replica = *service_.replica;
  const auto read = [&replica](const std::string& key) {
    return replica.Get(key, WallNow()).value_or(storage::ReadResult());
  };
  if (!was_here && !read(TwinKeyOf(edge)).found) return MainKeyOf(edge);
  const storage::ReadResult main = read(MainKeyOf(edge));
  const v1::EdgeStatus holder =
      EdgeOfRecord(main.value, RunningActors(replica).contains(main.version.actor));
  return holder.connected() && GuestIdOf(holder) != GuestIdOf(edge) ? TwinKeyOf(edge)
                                                                    : MainKeyOf(edge);
}

bool EdgeRecords::Store(const std::string& key, const v1::EdgeStatus& edge) {
  std::string value;
  SLIP_CHECK(google::protobuf::util::MessageToJsonString(edge, &value).ok());
  const std::string twin_key = TwinKeyOf(edge);
  std::vector<storage::Mutation> writes = {{.key = key, .value = value}};
  if (key == twin_key) {
    writes[0].expires_at_ms = edge.seen_at_ms() + 3 * kEdgeRecordAgeMaxMs;
  } else if (service_.replica->Get(twin_key, WallNow()).value_or(storage::ReadResult()).found) {
    writes.push_back({.kind = storage::Mutation::Kind::kDelete, .key = twin_key});
  }
  const absl::StatusOr<storage::WriteResult> written =
      service_.Write(writes, storage::Atomicity::kEach);
  if (!written.ok()) return false;
  stored_[GuestIdOf(edge)] = {key, edge, written->versions.front()};
  service_.host->RunWhenDurable(written->lsn, [](const absl::Status&) {});  // Begins a flush.
  return true;
}

}  // namespace slipstream::node
