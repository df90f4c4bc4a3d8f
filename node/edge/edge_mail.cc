#include "node/edge/edge_mail.h"

#include <algorithm>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/ascii.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "base/status_macros.h"
#include "google/protobuf/util/json_util.h"
#include "node/mirror/state/anchor.h"
#include "node/tls/certificate.h"

namespace slipstream::node {
namespace {

absl::Status AddOrder(const Service& service, const std::string& name,
                      const v1::MirrorStatus& mirror, v1::CheckInResponse& response) {
  const absl::Time now = service.host->Now();
  SLIP_ASSIGN_OR_RETURN(const storage::ReadResult stored,
                        service.replica->Get(OrderKeyOf(name, mirror.stop_id()), now));
  v1::MirrorOrder order;
  // Any writer may put such a key.
  if (!stored.found || !google::protobuf::util::JsonStringToMessage(stored.value, &order).ok())
    return absl::OkStatus();
  if (mirror.uploads()) {
    SLIP_ASSIGN_OR_RETURN(const storage::ReadResult anchor,
                          service.replica->Get(AnchorKeyOf(order.prefix()), now));
    const Generation wanted{order.generation_count(), order.generation_tag()};
    if (ParseAnchor(anchor.value).value_or(Anchor()).generation != wanted) return absl::OkStatus();
  }
  *response.add_orders() = std::move(order);
  return absl::OkStatus();
}

// Any writer may put such a key, and a Protobuf string holds UTF-8 only.
absl::StatusOr<storage::ReadResult> ReadText(const Service& service, absl::string_view key) {
  SLIP_ASSIGN_OR_RETURN(storage::ReadResult read, service.replica->Get(key, service.host->Now()));
  const bool is_text = std::all_of(read.value.begin(), read.value.end(), absl::ascii_isascii);
  return is_text ? read : storage::ReadResult();
}

bool IsMadeBy(const std::string& certificate_pem, const std::string& authority_pem) {
  const auto certificates = Certificate::ReadAll(certificate_pem);
  const auto authorities = Certificate::ReadAll(authority_pem);
  return certificates.ok() && authorities.ok() &&
         certificates->front().IsMadeBy(authorities->front());
}

absl::Status AddCertificates(const Service& service, const v1::CheckInRequest& request,
                             v1::CheckInResponse& response) {
  const v1::EdgeReport& report = request.report();
  SLIP_ASSIGN_OR_RETURN(
      storage::ReadResult renewal,
      ReadText(service, RenewalKeyOf(request.name(), report.certificate_key_id())));
  SLIP_ASSIGN_OR_RETURN(const storage::ReadResult announced, ReadText(service, kNextAuthorityKey));
  const auto& trusted = report.authority_key_ids();
  const NextAuthority next = ParseNextAuthority(announced.value);
  const bool is_trusted = std::find(trusted.begin(), trusted.end(), next.key_id) != trusted.end();
  if (!is_trusted) response.set_authority(next.pem);
  // The key expires with its certificate.
  if (renewal.expires_at_ms > report.certificate_expires_at_ms() ||
      (is_trusted && report.issuer_key_id() != next.key_id && IsMadeBy(renewal.value, next.pem)))
    response.set_certificate(std::move(renewal.value));
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<v1::CheckInResponse> ReadEdgeMail(const Service& service,
                                                 const v1::CheckInRequest& request) {
  v1::CheckInResponse response;
  response.set_knows_reports(true);
  const v1::EdgeReport& report = request.report();
  for (const v1::MirrorStatus& mirror : report.mirrors()) {
    if (mirror.phase() != v1::MIRROR_PHASE_STOPPED) continue;
    SLIP_RETURN_IF_ERROR(AddOrder(service, request.name(), mirror, response));
  }
  if (report.certificate_key_id().empty()) return response;
  SLIP_RETURN_IF_ERROR(AddCertificates(service, request, response));
  return response;
}

}  // namespace slipstream::node
