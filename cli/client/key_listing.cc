#include "cli/client/key_listing.h"

#include "absl/time/time.h"
#include "base/check.h"
#include "base/status_macros.h"
#include "cli/client/classify.h"

namespace slipstream::cli {
namespace {

// After so long, a node that is still catching up knows that, and says so.
constexpr absl::Duration kCatchUpTime = absl::Seconds(2);

}  // namespace

absl::Status PreferCurrentNode(Client& client, const Nodes& nodes) {
  return client.level() == v1::LEVEL_UNSPECIFIED ? SeekCurrentNode(client, nodes)
                                                 : absl::OkStatus();
}

absl::Status SeekCurrentNode(Client& client, const Nodes& nodes) {
  for (size_t left = nodes.endpoints.size(); left > 0; --left) {
    const absl::Status status = client.CatchUp(kCatchUpTime);
    // Any other error is of a node that cannot be asked, or the command meets it too.
    if (!Classify(status).try_next || absl::IsUnimplemented(status) || nodes.endpoints.size() == 1)
      break;
    SLIP_RETURN_IF_ERROR(client.MoveOn());
  }
  return absl::OkStatus();
}

absl::Status ScanKeys(const v1::ListRequest& request, Client& client, Client::TakeItems take) {
  const v1::KeyRange& range = request.range();
  SLIP_CHECK(range.from().empty() && range.to().empty() && !request.reverse());
  v1::ScanRequest scan;
  scan.set_prefix(range.prefix());
  scan.set_page_size(request.limit());
  scan.set_keys_only(request.detail() != v1::LIST_DETAIL_VALUES);
  return client.Scan(scan, take);
}

}  // namespace slipstream::cli
