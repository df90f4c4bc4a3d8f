#include "node/daemon/certificate_watch.h"

#include <utility>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"

namespace slipstream::node {

void CertificateWatch::NoteRefused(const absl::Status& why) {
  absl::MutexLock lock(&mutex_);
  const std::string text(why.message());
  // Whoever tries everything gets no more memory for it.
  if (refusals_.size() < kRefusalsMax || refusals_.contains(text)) ++refusals_[text].count;
}

std::vector<StateEvent> CertificateWatch::Look(TransportSecurity& security, absl::Time now) {
  std::vector<StateEvent> events;
  LookAtFiles(security, now, events);
  LookAtOwn(*security.credentials(), now, events);
  LookAtRefusals(now, events);
  if (use_ == Use::kForHub) {
    for (StateEvent& event : events) event.message.insert(0, "--hub-tls-dir: ");
  }
  return events;
}

void CertificateWatch::LookAtFiles(TransportSecurity& security, absl::Time now,
                                   std::vector<StateEvent>& events) {
  // An error that lasts becomes the directory's problem.
  if (security.Refresh(now).value_or(false)) {
    expiry_told_at_ = absl::InfinitePast();
    events.push_back(
        {.level = LogLevel::kInfo,
         .name = "certificates_taken_up",
         .message = absl::StrCat("reloaded the certificates; the own one counts until ",
                                 security.credentials()->first_to_end().LastDay())});
  }
  const std::string before = std::exchange(directory_problem_, security.DirectoryProblem());
  if (directory_problem_.empty() || directory_problem_ == before) return;
  events.push_back(
      {.level = LogLevel::kWarning, .name = "certificates_wrong", .message = directory_problem_});
}

void CertificateWatch::LookAtOwn(const Credentials& credentials, absl::Time now,
                                 std::vector<StateEvent>& events) {
  const std::string before =
      std::exchange(own_problem_, std::string(credentials.CheckOwn(now).message()));
  const Certificate& first = credentials.first_to_end();
  if (own_problem_.empty() && now < first.expires_at() - kExpiryNotice) return;
  if (own_problem_ == before && now - expiry_told_at_ < kExpiryPeriod) return;
  expiry_told_at_ = now;
  StateEvent event{.level = LogLevel::kWarning, .name = "certificate_expires"};
  if (!own_problem_.empty()) {
    event.level = LogLevel::kError;
    event.message = absl::StrCat(use_ == Use::kNode ? "nobody can connect to this node: "
                                                    : "the hub will refuse this edge: ",
                                 own_problem_, "; a new certificate needs no restart");
  } else if (first == credentials.certificate()) {
    event.message = absl::StrCat("this node's certificate expires on ", first.LastDay(),
                                 "; slipctl cert renew", use_ == Use::kForHub ? " --publish" : "",
                                 " makes a new one, which needs no restart");
  } else {
    event.message =
        absl::StrCat("this node's certificate expires on ", first.LastDay(), " with its authority ",
                     first.SubjectInWords(), ", which has to be replaced (docs/security.md)");
  }
  events.push_back(std::move(event));
}

void CertificateWatch::LookAtRefusals(absl::Time now, std::vector<StateEvent>& events) {
  absl::MutexLock lock(&mutex_);
  for (auto it = refusals_.begin(); it != refusals_.end();) {
    auto& [why, refusal] = *it;
    if (now - refusal.told_at < kRefusalPeriod) {
      ++it;
      continue;
    }
    if (refusal.count == 0) {
      it = refusals_.erase(it);
      continue;
    }
    events.push_back({.level = LogLevel::kWarning,
                      .name = "client_refused",
                      .message = absl::StrCat(
                          "did not let a client in: ", why,
                          refusal.count == 1 ? "" : absl::StrCat(" (", refusal.count, " times)"))});
    refusal = {.told_at = now, .count = 0};
    ++it;
  }
}

}  // namespace slipstream::node
