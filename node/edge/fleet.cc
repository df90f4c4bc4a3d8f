#include "node/edge/fleet.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/error_reason.h"
#include "base/manifest_key.h"
#include "base/old_programs.h"
#include "base/status_macros.h"
#include "node/edge/edge_verdict.h"
#include "node/edge/mirror_status.h"
#include "node/edge/rollouts.h"
#include "node/mirror/mirror_state.h"
#include "node/service/field_error.h"
#include "node/threads/real_clock.h"

namespace slipstream::node {
namespace {

// In one list, for each direction.
constexpr absl::Duration kHashingTimeMax = absl::Milliseconds(200);
constexpr absl::Duration kCountWaitMax = absl::Milliseconds(500);

absl::Status CheckCheckIn(const v1::CheckInRequest& request) {
  if (request.name().empty()) return InvalidField("name", "is empty");
  const size_t report_bytes = request.report().ByteSizeLong();
  if (request.ByteSizeLong() - report_bytes > kCheckInBytesMax) {
    return InvalidField("problem",
                        absl::StrCat("a check-in has at most ", kCheckInBytesMax, " bytes"));
  }
  if (report_bytes > kEdgeReportBytesMax ||
      static_cast<size_t>(request.report().mirrors_size()) > kMirroredPrefixesMax) {
    return InvalidField("report", absl::StrCat("has at most ", kEdgeReportBytesMax, " bytes and ",
                                               kMirroredPrefixesMax, " mirrors"));
  }
  return absl::OkStatus();
}

// Refuses an edge that is too old. Its record says why, and confirms no mirror.
absl::Status CheckEdgeVersion(v1::EdgeStatus& edge) {
  if (!base::IsOldProgram(edge.report().program_version())) return absl::OkStatus();
  edge.set_agrees(false);
  edge.set_problem(absl::StrCat("the version is too old for the hub: ", base::kHowToUpgrade));
  for (v1::MirrorStatus& mirror : *edge.mutable_report()->mutable_mirrors()) mirror.clear_phase();
  return absl::FailedPreconditionError(edge.problem());
}

}  // namespace

Fleet::Fleet(const Service* service, const FleetOptions& options)
    : service_(*service),
      options_(options),
      records_(service),
      roster_(service, SteadyNow()),
      roots_(service, &loop_),
      hosts_(service, &loop_, options.hosts) {}

absl::Status Fleet::CheckIn(const v1::CheckInRequest& request) {
  SLIP_RETURN_IF_ERROR(CheckCheckIn(request));
  const absl::Time now = WallNow();
  Guest guest{
      .silent_at = SteadyNow() + options_.silence_max.value_or(SilenceMaxOf(request.report())),
      .is_new = true};
  if (request.leaves()) guest = {.silent_at = -absl::InfiniteDuration()};
  v1::EdgeStatus& status = guest.status;
  status.set_name(request.name());
  status.set_connected(true);
  status.set_seen_at_ms(absl::ToUnixMillis(now));
  status.set_agrees(request.agrees());
  status.set_problem(request.problem());
  status.set_certificate_expires_at_ms(request.report().certificate_expires_at_ms());
  if (request.has_report()) {
    *status.mutable_report() = request.report();
    const absl::Duration error =
        absl::FromUnixMillis(static_cast<int64_t>(request.report().clock_ms())) - now;
    if (absl::AbsDuration(error) > MirrorOptions().clock_skew_max)
      status.set_clock_error_ms(absl::ToInt64Milliseconds(error));
  }
  const absl::Status refusal = CheckEdgeVersion(status);
  const std::string id = GuestIdOf(status);
  absl::MutexLock lock(&mutex_);
  if (!guests_.contains(id)) SLIP_RETURN_IF_ERROR(CheckRoom(request.name()));
  if (!std::exchange(is_sweeping_, true))
    loop_.RunAfter(options_.sweep_period, [this] { Sweep(); });
  guests_[id] = std::move(guest);
  return refusal;
}

absl::Status Fleet::CheckRoom(const std::string& name) const {
  const auto refuse = [](size_t count, absl::string_view what) {
    return base::WithReason(
        absl::ResourceExhaustedError(absl::StrCat("the node has ", count, " ", what, " already")),
        base::kReasonTooBusy);
  };
  if (guests_.size() >= options_.edges_max) return refuse(options_.edges_max, "edges");
  // An id is the name, a slash and more. A zero follows the slash in ASCII.
  const auto count = static_cast<size_t>(
      std::distance(guests_.lower_bound(name + "/"), guests_.lower_bound(name + "0")));
  return count < options_.machines_max ? absl::OkStatus() : refuse(count, "edges with this name");
}

absl::StatusOr<v1::ListEdgesResponse> Fleet::List() {
  // First: a root that is looked up later is no older.
  const absl::Time now = WallNow();
  SLIP_ASSIGN_OR_RETURN(std::vector<v1::EdgeStatus> edges, roster_.Read(SteadyNow()));
  // The many uploads must not use up the time of the downloads.
  std::map<RootNeed, absl::Duration> time_left = {{RootNeed::kOfDownload, kHashingTimeMax},
                                                  {RootNeed::kOfUpload, kHashingTimeMax}};
  const auto find_root = [&](const std::string& prefix, RootNeed need) {
    const absl::Duration begin = SteadyNow();
    const PrefixRoot root = roots_.Look(prefix, begin + time_left[need]);
    time_left[need] -= SteadyNow() - begin;
    return root;
  };
  v1::ListEdgesResponse response;
  response.set_clock_ms(absl::ToUnixMillis(now));
  for (v1::EdgeStatus& edge : edges) {
    JudgeEdge(find_root, now, edge);
    if (edge.connected()) edge.set_seen_at_ms(response.clock_ms());
    for (int index = 0; index < edge.report().folders_size(); ++index)
      edge.mutable_report()->mutable_folders(index)->mutable_report()->clear_output();
    *response.add_edges() = std::move(edge);
  }
  roots_.ForgetUnused();
  return response;
}

absl::StatusOr<v1::ListRolloutsResponse> Fleet::ListRollouts(const std::string& prefix) {
  SLIP_ASSIGN_OR_RETURN(const std::vector<v1::EdgeStatus> edges, roster_.Read(SteadyNow()));
  SLIP_ASSIGN_OR_RETURN(std::vector<v1::FolderHost> direct, hosts_.Read());
  const auto find_version = [this](const std::string& each) -> absl::StatusOr<PresentVersion> {
    const absl::Time now = WallNow();
    SLIP_ASSIGN_OR_RETURN(const storage::ReadResult manifest,
                          service_.replica->Get(each + base::kManifestPath, now));
    if (!manifest.found) return PresentVersion();
    return PresentVersion{base::VersionIdOf(manifest.value),
                          now - base::TimeFromHlc(manifest.version.hlc)};
  };
  return JudgeRollouts(prefix, std::move(direct), edges, find_version);
}

FleetCounts Fleet::Count() {
  absl::MutexLock lock(&mutex_);
  if (std::exchange(has_counted_, false)) loop_.RunAfter({}, [this] { Recount(); });
  counted_.Await(&mutex_, absl::Condition(&has_counted_), kCountWaitMax);
  return counts_;
}

void Fleet::Recount() {
  // A node that cannot list them has no such metrics. Its other ones say why.
  const v1::ListEdgesResponse listed = List().value_or(v1::ListEdgesResponse());
  FleetCounts counts;
  for (const v1::EdgeStatus& edge : listed.edges()) {
    const v1::EdgeReport& report = edge.report();
    ++counts.by_state[edge.state()];
    if (edge.connected() && (report.disk_is_nearly_full() || report.damaged_key_count() > 0 ||
                             edge.clock_error_ms() != 0)) {
      ++counts.troubled_count;
    }
    const auto lower = [](uint64_t& first_ms, uint64_t time_ms) {
      if (time_ms != 0 && (first_ms == 0 || time_ms < first_ms)) first_ms = time_ms;
    };
    lower(counts.first_certificate_end_ms, edge.certificate_expires_at_ms());
    lower(counts.first_certificate_end_ms, report.node_certificate_expires_at_ms());
    lower(counts.first_seen_at_ms, edge.seen_at_ms());
  }
  const v1::ListRolloutsResponse rollouts = ListRollouts("").value_or(v1::ListRolloutsResponse());
  for (const v1::Rollout& rollout : rollouts.rollouts()) {
    for (const v1::FolderHost& host : rollout.hosts()) ++counts.hosts_by_state[host.state()];
  }
  absl::MutexLock lock(&mutex_);
  counts_ = std::move(counts);
  has_counted_ = true;
  counted_.Notify();
}

void Fleet::Sweep() {
  for (const v1::EdgeStatus& edge : TakeNews()) {
    const bool is_stored = records_.Update(edge);
    absl::MutexLock lock(&mutex_);
    const auto guest = guests_.find(GuestIdOf(edge));
    // The next check-in may be minutes away, so the next sweep tries again.
    if (!is_stored && SteadyNow() < guest->second.silent_at) guest->second.is_new = true;
    if (is_stored && !edge.connected() && !guest->second.is_new) guests_.erase(guest);
  }
  absl::MutexLock lock(&mutex_);
  is_sweeping_ = !guests_.empty();
  if (is_sweeping_) loop_.RunAfter(options_.sweep_period, [this] { Sweep(); });
}

std::vector<v1::EdgeStatus> Fleet::TakeNews() {
  const absl::Duration now = SteadyNow();
  std::vector<v1::EdgeStatus> news;
  absl::MutexLock lock(&mutex_);
  for (auto& [id, guest] : guests_) {
    const bool is_silent = !guest.is_new && now > guest.silent_at;
    guest.status.set_connected(!is_silent);
    if (std::exchange(guest.is_new, false) || is_silent) news.push_back(guest.status);
  }
  return news;
}

}  // namespace slipstream::node
