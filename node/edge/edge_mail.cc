#include "node/edge/edge_mail.h"

#include <algorithm>
#include <string>
#include <utility>

#include "absl/strings/ascii.h"
#include "base/status_macros.h"
#include "google/protobuf/util/json_util.h"
#include "node/mirror/anchor.h"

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
  // The key expires with its certificate.
  SLIP_ASSIGN_OR_RETURN(
      storage::ReadResult renewal,
      service.replica->Get(RenewalKeyOf(request.name(), report.certificate_key_id()),
                           service.host->Now()));
  const bool is_text = std::all_of(renewal.value.begin(), renewal.value.end(), absl::ascii_isascii);
  if (renewal.found && is_text && renewal.expires_at_ms > report.certificate_expires_at_ms())
    response.set_certificate(std::move(renewal.value));
  return response;
}

}  // namespace slipstream::node
