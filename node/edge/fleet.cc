#include "node/edge/fleet.h"

#include <cstdint>
#include <memory>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error_reason.h"
#include "base/status_macros.h"
#include "google/protobuf/util/json_util.h"
#include "node/edge/mirror_status.h"
#include "node/mirror/prefixes.h"
#include "node/service/field_error.h"
#include "node/service/ranges/digest_run.h"
#include "node/threads/real_clock.h"

namespace slipstream::node {
namespace {

constexpr uint64_t kEdgeRecordAgeMaxMs = 3'600'000;

std::string RecordKeyOf(const v1::EdgeStatus& edge) {
  return absl::StrCat(kEdgeRecordPrefix, edge.name());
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

}  // namespace

absl::Status Fleet::CheckIn(const v1::CheckInRequest& request) {
  if (request.name().empty()) return InvalidField("name", "is empty");
  if (request.ByteSizeLong() > kCheckInBytesMax) {
    return InvalidField("problem",
                        absl::StrCat("a check-in has at most ", kCheckInBytesMax, " bytes"));
  }
  Guest guest{.heard_at = SteadyNow(), .is_new = true};
  guest.status.set_name(request.name());
  guest.status.set_connected(true);
  guest.status.set_seen_at_ms(absl::ToUnixMillis(WallNow()));
  guest.status.set_agrees(request.agrees());
  guest.status.set_problem(request.problem());
  absl::MutexLock lock(&mutex_);
  if (guests_.size() >= options_.edges_max && !guests_.contains(request.name())) {
    return base::WithReason(absl::ResourceExhaustedError(absl::StrCat(
                                "the node has ", options_.edges_max, " edges already")),
                            base::kReasonTooBusy);
  }
  if (!std::exchange(is_sweeping_, true))
    loop_.RunAfter(options_.sweep_period, [this] { Sweep(); });
  guests_[request.name()] = std::move(guest);
  return absl::OkStatus();
}

absl::StatusOr<v1::ListEdgesResponse> Fleet::List() const {
  Replica& replica = *service_.replica;
  const storage::ListRange range = storage::RangeOfPrefix(kEdgeRecordPrefix);
  SLIP_RETURN_IF_ERROR(CheckKeyIndex(replica, range));
  const std::set<base::ActorId> running = RunningActors(replica);
  google::protobuf::util::JsonParseOptions of_any_version;
  of_any_version.ignore_unknown_fields = true;
  const absl::Time now = WallNow();
  v1::ListEdgesResponse response;
  ReplicaList records = replica.List({.range = range});
  for (bool is_last = false; !is_last;) {
    SLIP_ASSIGN_OR_RETURN(const ListPage page, records.Next({}, now));
    is_last = page.is_last;
    for (const ListItem& item : page.items) {
      v1::EdgeStatus edge;
      const bool is_record = JsonStringToMessage(item.value, &edge, of_any_version).ok() &&
                             RecordKeyOf(edge) == item.key;
      if (!is_record) continue;  // Any writer may put such a key.
      edge.set_connected(edge.connected() && running.contains(item.version.actor));
      if (edge.connected()) edge.set_seen_at_ms(absl::ToUnixMillis(now));
      *response.add_edges() = std::move(edge);
    }
  }
  return response;
}

void Fleet::Sweep() {
  for (const v1::EdgeStatus& edge : TakeNews()) {
    // Else the next check-in or sweep tries again.
    const bool is_stored = !NeedsRecord(edge) || Store(edge);
    if (edge.connected() || !is_stored) continue;
    stored_.erase(edge.name());
    absl::MutexLock lock(&mutex_);
    if (!guests_.at(edge.name()).is_new) guests_.erase(edge.name());
  }
  absl::MutexLock lock(&mutex_);
  is_sweeping_ = !guests_.empty();
  if (is_sweeping_) loop_.RunAfter(options_.sweep_period, [this] { Sweep(); });
}

std::vector<v1::EdgeStatus> Fleet::TakeNews() {
  const absl::Duration now = SteadyNow();
  std::vector<v1::EdgeStatus> news;
  absl::MutexLock lock(&mutex_);
  for (auto& [name, guest] : guests_) {
    const bool is_silent = !guest.is_new && now - guest.heard_at > options_.silence_max;
    guest.status.set_connected(!is_silent);
    if (std::exchange(guest.is_new, false) || is_silent) news.push_back(guest.status);
  }
  return news;
}

bool Fleet::NeedsRecord(const v1::EdgeStatus& edge) const {
  const auto stored = stored_.find(edge.name());
  const bool is_own = stored != stored_.end() &&
                      stored->second.version ==
                          service_.replica->store().VersionOf(base::KeyIdOf(RecordKeyOf(edge)));
  // Else the edge has moved to another node, or an operator has removed it.
  if (!edge.connected()) return is_own;
  if (!is_own) return true;
  const v1::EdgeStatus& before = stored->second.status;
  return edge.agrees() != before.agrees() || edge.problem() != before.problem() ||
         edge.seen_at_ms() - before.seen_at_ms() > kEdgeRecordAgeMaxMs;
}

bool Fleet::Store(const v1::EdgeStatus& edge) {
  const std::string key = RecordKeyOf(edge);
  std::string value;
  SLIP_CHECK(google::protobuf::util::MessageToJsonString(edge, &value).ok());
  const absl::StatusOr<storage::WriteResult> written =
      service_.Write({{.key = key, .value = value}}, storage::Atomicity::kEach);
  // The node's status says why it takes no writes.
  if (!written.ok()) return false;
  stored_[edge.name()] = {.status = edge, .version = written->versions.front()};
  service_.host->RunWhenDurable(written->lsn, [](const absl::Status&) {});  // Begins a flush.
  return true;
}

}  // namespace slipstream::node
