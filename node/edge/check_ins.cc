#include "node/edge/check_ins.h"

#include <algorithm>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "base/old_programs.h"
#include "base/program_version.h"
#include "node/edge/hub_certificate.h"
#include "node/edge/hub_connection.h"
#include "node/edge/mirror_status.h"
#include "node/edge/rollouts.h"
#include "node/threads/real_clock.h"

namespace slipstream::node {
namespace {

constexpr absl::Duration kClockLeapMin = absl::Seconds(30);
constexpr int kReportedAuthoritiesMax = 8;

v1::EdgeReport DescribeCredentials(const Credentials& own) {
  v1::EdgeReport report;
  report.set_certificate_expires_at_ms(absl::ToUnixMillis(own.first_to_end().expires_at()));
  report.set_certificate_key_id(own.certificate().key_id());
  std::multimap<absl::Time, std::string, std::greater<>> key_ids;
  for (const Certificate& each : own.trust().authorities()) {
    key_ids.emplace(each.begins_at(), each.key_id());
    if (own.certificate().IsMadeBy(each)) report.set_issuer_key_id(each.key_id());
  }
  for (const auto& [begin, key_id] : key_ids) {
    if (report.authority_key_ids_size() < kReportedAuthoritiesMax)
      report.add_authority_key_ids(key_id);
  }
  return report;
}

}  // namespace

CheckIns::CheckIns(const EdgeOptions* options, Parts parts)
    : options_(*options), parts_(std::move(parts)), callbacks_(parts_.executor) {}

void CheckIns::Look(const std::shared_ptr<HubConnection>& connection,
                    const std::vector<MirrorReport>& mirrors) {
  if (connection == nullptr) {
    refusal_ = absl::OkStatus();
    return call_.reset();
  }
  const absl::Duration now = SteadyNow();
  if (connection_.lock() != connection) {
    connection_ = connection;
    due_at_ = now;
  }
  v1::CheckInRequest request = Describe(mirrors);
  restless_roots_.Drop(*request.mutable_report(), now);
  const absl::Duration interval = IntervalFor(mirrors);
  // A root that is missing at only one look is about to be there.
  const bool is_busy = HasBusyDownload(request.report());
  const bool awaits_order = std::any_of(mirrors.begin(), mirrors.end(), [](const auto& each) {
    return each.phase == MirrorPhase::kStopped;
  });
  const bool hurries = (std::exchange(was_busy_, is_busy) && is_busy) || awaits_order;
  const bool is_hurried = hurries && now - told_at_ >= HurriedInterval(interval);
  if (now < due_at_ && !is_hurried && !HasNews(request)) return;

  request.mutable_report()->set_interval_ms(absl::ToInt64Milliseconds(interval));
  told_ = request;
  told_at_ = now;
  due_at_ = now + interval;
  call_ = std::make_unique<HubSide>(connection);
  call_->CheckIn(std::move(request), callbacks_.OnOutcome(std::bind_front(&CheckIns::Take, this)));
}

void CheckIns::Leave(const std::vector<MirrorReport>& mirrors, std::function<void()> done) {
  const std::shared_ptr<HubConnection> connection = connection_.lock();
  if (call_ == nullptr || !connection->has_answered()) return done();
  v1::CheckInRequest request = Describe(mirrors);
  request.set_leaves(true);
  call_ = std::make_unique<HubSide>(connection);
  // If this fails, the hub goes by the edge's silence.
  call_->CheckIn(std::move(request), [done = std::move(done)](const auto&) { done(); });
}

v1::CheckInRequest CheckIns::Describe(const std::vector<MirrorReport>& mirrors) {
  const absl::Time now = WallNow();
  v1::CheckInRequest request = CheckInOf(parts_.name, mirrors, now);
  v1::EdgeReport& report = *request.mutable_report();
  report.set_program_version(std::string(base::kProgramVersion));
  report.set_clock_ms(std::max<int64_t>(0, absl::ToUnixMillis(now)));
  if (parts_.describe) parts_.describe(report);
  if (options_.certificate != nullptr) {
    // There is a connection, so it was opened.
    const std::shared_ptr<const Credentials> own = options_.certificate->security()->credentials();
    if (std::exchange(credentials_, own) != own) of_credentials_ = DescribeCredentials(*own);
    report.MergeFrom(of_credentials_);
  }
  if (parts_.list_hosts) AddFolders(parts_.list_hosts(), report);
  return request;
}

absl::Duration CheckIns::IntervalFor(const std::vector<MirrorReport>& mirrors) const {
  const absl::Duration heartbeat = options_.heartbeat.value_or(kCheckInInterval);
  // While the hub refuses all mirrors, the edge has no more to say than they have.
  absl::Duration least_pause = absl::InfiniteDuration();
  for (const MirrorReport& each : mirrors) {
    least_pause = std::min(least_pause,
                           each.phase == MirrorPhase::kConnecting ? each.pause : absl::Duration());
  }
  return std::max(heartbeat, least_pause);
}

bool CheckIns::HasNews(const v1::CheckInRequest& request) const {
  if (request.agrees() != told_.agrees() || request.problem() != told_.problem()) return true;
  const absl::Duration passed = absl::Milliseconds(
      static_cast<int64_t>(request.report().clock_ms() - told_.report().clock_ms()));
  if (absl::AbsDuration(passed - (SteadyNow() - told_at_)) > kClockLeapMin) return true;
  v1::EdgeReport gist = GistOf(request.report());
  for (int index = 0; index < std::min(gist.mirrors_size(), told_.report().mirrors_size());
       ++index) {
    if (gist.mirrors(index).root().empty())
      gist.mutable_mirrors(index)->set_root(told_.report().mirrors(index).root());
  }
  return gist.SerializeAsString() != GistOf(told_.report()).SerializeAsString();
}

void CheckIns::Take(const absl::StatusOr<v1::CheckInResponse>& response) {
  if (absl::IsCancelled(response.status())) return;  // A newer one has taken its place.
  // The mirrors meet the cause of any other failure too, and report it.
  refusal_ = absl::IsInvalidArgument(response.status()) ? response.status() : absl::OkStatus();
  if (response.ok() && !response->knows_reports())
    refusal_ = absl::UnimplementedError(
        absl::StrCat("the hub is too old to confirm what is copied: ", base::kHowToUpgrade));
  if (!response.ok()) return;
  for (const v1::MirrorOrder& order : response->orders()) parts_.obey(order);
  if (options_.certificate == nullptr) return;
  const HandedOver offer{response->certificate(), response->authority()};
  renewal_error_ = offer == HandedOver() ? options_.certificate->Save()
                                         : options_.certificate->Take(offer, WallNow());
}

}  // namespace slipstream::node
