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
  LookAtExpiry(security.credentials()->certificate(), now, events);
  LookAtRefusals(now, events);
  return events;
}

void CertificateWatch::LookAtFiles(TransportSecurity& security, absl::Time now,
                                   std::vector<StateEvent>& events) {
  const absl::StatusOr<bool> is_new = security.Refresh(now);
  if (!is_new.ok()) {
    const std::string wrong(is_new.status().message());
    wrong_looks_ = wrong == wrong_ ? wrong_looks_ + 1 : 1;
    wrong_ = wrong;
    if (wrong_looks_ != kWrongLooksMin) return;
    events.push_back(
        {.level = LogLevel::kWarning,
         .name = "certificates_wrong",
         .message = absl::StrCat("goes on with the certificates that it has: ", wrong)});
    return;
  }
  wrong_.clear();
  if (!*is_new) return;
  expiry_told_at_ = absl::InfinitePast();
  events.push_back({.level = LogLevel::kInfo,
                    .name = "certificates_taken_up",
                    .message = absl::StrCat("took up new certificates; the own one counts until ",
                                            security.credentials()->certificate().LastDay())});
}

void CertificateWatch::LookAtExpiry(const Certificate& own, absl::Time now,
                                    std::vector<StateEvent>& events) {
  const absl::Time end = own.expires_at();
  if (now < end - kExpiryNotice || now - expiry_told_at_ < kExpiryPeriod) return;
  expiry_told_at_ = now;
  const bool is_over = now >= end;
  events.push_back({.level = is_over ? LogLevel::kError : LogLevel::kWarning,
                    .name = "certificate_expires",
                    .message = absl::StrCat(
                        "this node's certificate ", is_over ? "expired on " : "expires on ",
                        own.LastDay(), is_over ? ": nobody can connect to it" : "",
                        "; slipctl cert node --replace makes a new one, which needs no restart")});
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
