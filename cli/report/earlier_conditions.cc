#include "cli/report/earlier_conditions.h"

#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "base/version.h"
#include "cli/terminal/duration.h"
#include "cli/terminal/text.h"
#include "gossip/clock_check.h"
#include "gossip/marks/troubles.h"

namespace slipstream::cli {
namespace {

void AddDisk(const v1::StatusResponse& status, std::vector<std::string>& tasks) {
  const uint64_t free_bytes = status.disk_free_bytes();
  if (!gossip::IsNearlyFull(free_bytes, status.disk_bytes())) return;
  const bool uploads = std::any_of(status.mirrors().begin(), status.mirrors().end(),
                                   [](const v1::MirrorStatus& mirror) { return mirror.uploads(); });
  tasks.push_back(absl::StrCat(
      "This node's disk is nearly full: ", FormatBytes(free_bytes), " of ",
      FormatBytes(status.disk_bytes()), " are free. ",
      uploads ? "Give it room; a full disk takes no puts, but its uploads go on."
              : "Free some, or delete keys; a full disk takes no puts, only reads and deletes."));
}

void AddClock(const NodeAnswers& answers, Health& health) {
  const v1::StatusResponse& status = answers.status;
  std::vector<std::string>& tasks = health.tasks;
  if (!status.clock_problem().empty()) {
    tasks.push_back(absl::StrCat("The clock: ", Escape(status.clock_problem())));
    return;
  }
  if (status.clock_ms() == 0) return;
  const absl::Time clock = absl::FromUnixMillis(static_cast<int64_t>(status.clock_ms()));
  const absl::Duration ahead = base::TimeFromHlc(status.hlc()) - clock;
  if (ahead <= gossip::kClockSkewMax) return;
  if (answers.members.members_size() == 1) {
    health.remarks.push_back(absl::StrCat(
        "This node's writes are dated ", DescribeDuration(ahead),
        " ahead of its clock, as that was or is wrong. Alone it works as ever, but no other node "
        "can join it until then."));
    return;
  }
  tasks.push_back(absl::StrCat(
      "This node's writes are dated ", DescribeDuration(ahead),
      " ahead of its clock, as a clock was or is wrong. Set the clocks of all members right; until "
      "that time has come, other members hold its writes back."));
}

void AddCertificate(const v1::StatusResponse& status, std::vector<std::string>& tasks) {
  if (!status.tls_directory_problem().empty()) {
    tasks.push_back(absl::StrCat("This node's --tls-dir: ", Escape(status.tls_directory_problem()),
                                 ". Copy the right files there before the node's next start."));
  }
  if (!status.certificate_problem().empty()) {
    tasks.push_back(absl::StrCat("This node is locked out: ", Escape(status.certificate_problem()),
                                 ". Stop it, or copy a new certificate to it."));
    return;
  }
  if (status.certificate_expires_at_ms() == 0) return;
  const auto end = absl::FromUnixMillis(static_cast<int64_t>(status.certificate_expires_at_ms()));
  const absl::Duration left = end - absl::FromUnixMillis(static_cast<int64_t>(status.clock_ms()));
  if (left > gossip::kRenewalNotice) return;
  tasks.push_back(absl::StrCat(
      "This node's certificate ",
      left > absl::ZeroDuration() ? absl::StrCat("ends in ", DescribeDuration(left)) : "has ended",
      ". Make it a new one with slipctl cert renew, and copy that to the node. If slipctl cert "
      "show says that its authority ends then, replace that."));
}

}  // namespace

void AddEarlierConditions(const NodeAnswers& answers, Health& health) {
  AddDisk(answers.status, health.tasks);
  AddClock(answers, health);
  AddCertificate(answers.status, health.tasks);
}

}  // namespace slipstream::cli
