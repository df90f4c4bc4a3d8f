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
#include "node/mirror/state/prefixes.h"
#include "node/threads/real_clock.h"

namespace slipstream::node {
namespace {

constexpr absl::Duration kRollCallLife = absl::Minutes(1);

// A key that cannot be read is put again by the next roll call.
bool IsRollCalled(const Service& service, absl::Time until) {
  const storage::ReadResult read =
      service.replica->Get(kRollCallKey, WallNow()).value_or(storage::ReadResult());
  return read.found && !storage::IsExpired(read.expires_at_ms, until);
}

bool HasUpload(const v1::EdgeReport& report) {
  return std::any_of(report.mirrors().begin(), report.mirrors().end(),
                     [](const v1::MirrorStatus& mirror) { return mirror.uploads(); });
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
         edge.certificate_expires_at_ms() != before.certificate_expires_at_ms() ||
         edge.clock_error_ms() / 60'000 != before.clock_error_ms() / 60'000 ||
         waiting_count(edge) != waiting_count(before) || HasBusyDownload(edge.report()) ||
         GistOf(edge.report()).SerializeAsString() != GistOf(before.report()).SerializeAsString();
}

}  // namespace

std::string GuestIdOf(const v1::EdgeStatus& edge) {
  return absl::StrCat(edge.name(), "/", absl::Hex(edge.report().actor(), absl::kZeroPad16));
}

std::string MainKeyOf(const v1::EdgeStatus& edge) {
  return absl::StrCat(kEdgeRecordPrefix, edge.name());
}

std::string TwinKeyOf(const v1::EdgeStatus& edge) {
  return absl::StrCat(kEdgeRecordPrefix, GuestIdOf(edge));
}

std::set<base::ActorId> RunningActors(Replica& replica) {
  std::set<base::ActorId> actors = {replica.engine().actor()};
  const std::shared_ptr<const ClusterView> view = replica.view();
  for (const MemberState& member : view->members) {
    if (member.reachable && member.summary.has_value()) actors.insert(member.summary->actor);
  }
  return actors;
}

v1::EdgeStatus ParseEdgeRecord(const std::string& value) {
  google::protobuf::util::JsonParseOptions of_any_version;
  of_any_version.ignore_unknown_fields = true;
  v1::EdgeStatus edge;
  if (!JsonStringToMessage(value, &edge, of_any_version).ok()) return {};
  return edge;
}

absl::Status CallRoll(const Service& service) {
  const absl::Time now = WallNow();
  if (IsRollCalled(service, now + kRollCallLife / 2)) return absl::OkStatus();
  const storage::Mutation put{
      .key = kRollCallKey,
      .expires_at_ms = static_cast<uint64_t>(absl::ToUnixMillis(now + kRollCallLife))};
  SLIP_ASSIGN_OR_RETURN(const storage::WriteResult written,
                        service.Write(/*caller=*/nullptr, {put}, storage::Atomicity::kEach));
  service.host->RunWhenDurable(written.lsn, [](const absl::Status&) {});  // Begins a flush.
  return absl::OkStatus();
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
  const bool is_same =
      is_own && key == stored->second.key && !IsWorthARecord(stored->second.status, edge);
  if (is_same && !(HasUpload(edge.report()) && IsRollCalled(service_, WallNow()))) return true;
  return Store(key, edge);
}

// A life that is new takes the main key, as the last one has most likely ended. If that checks in
// again, the two are twins.
std::string EdgeRecords::ChooseKey(const v1::EdgeStatus& edge, bool was_here) const {
  Replica& replica = *service_.replica;
  // A record that cannot be read is replaced by this check-in.
  const auto read = [&replica](const std::string& key) {
    return replica.Get(key, WallNow()).value_or(storage::ReadResult());
  };
  if (!was_here && !read(TwinKeyOf(edge)).found) return MainKeyOf(edge);
  const storage::ReadResult main = read(MainKeyOf(edge));
  const v1::EdgeStatus holder = ParseEdgeRecord(main.value);
  const bool is_held = holder.connected() && RunningActors(replica).contains(main.version.actor);
  return is_held && GuestIdOf(holder) != GuestIdOf(edge) ? TwinKeyOf(edge) : MainKeyOf(edge);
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
      service_.Write(/*caller=*/nullptr, writes, storage::Atomicity::kEach);
  if (!written.ok()) return false;
  stored_[GuestIdOf(edge)] = {key, edge, written->versions.front()};
  service_.host->RunWhenDurable(written->lsn, [](const absl::Status&) {});  // Begins a flush.
  return true;
}

}  // namespace slipstream::node
