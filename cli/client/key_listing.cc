#include "cli/client/key_listing.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "base/status_macros.h"
#include "cli/client/classify.h"

namespace slipstream::cli {
namespace {

// After so long, a node that is still catching up knows that, and says so.
constexpr absl::Duration kCatchUpTime = absl::Seconds(2);

}  // namespace

absl::Status PreferCurrentNode(Client& client, const Nodes& nodes) {
  if (client.level() != v1::LEVEL_UNSPECIFIED) return absl::OkStatus();
  for (size_t left = nodes.endpoints.size(); left > 0; --left) {
    const absl::Status status = client.CatchUp(kCatchUpTime);
    // Any other error is of a node that cannot be asked, or the command meets it too.
    if (!Classify(status).try_next || absl::IsUnimplemented(status) || nodes.endpoints.size() == 1)
      break;
    SLIP_RETURN_IF_ERROR(client.MoveOn());
  }
  return absl::OkStatus();
}

absl::Status ListKeys(const v1::ListRequest& request, Client& client, Completeness& completeness,
                      std::ostream& error, Client::TakeItems take) {
  const absl::Status status = client.List(request, take, completeness);
  if (!absl::IsUnimplemented(status)) return status;
  SLIP_RETURN_IF_ERROR(client.StartOver());
  // Only once it has answered: what is no Slipstream node does not know this call either.
  bool is_told = false;
  return ScanKeys(request, client, completeness, [&](const Client::Items& items) {
    if (!std::exchange(is_told, true)) {
      error << "slipctl: " << client.endpoint()
            << " is of an earlier version: it reads through all keys, and lists them in the order "
               "of SHA-256(key)\n";
    }
    return take(items);
  });
}

absl::Status ScanKeys(const v1::ListRequest& request, Client& client, Completeness& completeness,
                      Client::TakeItems take, absl::Duration timeout) {
  const v1::KeyRange& range = request.range();
  if (!range.from().empty() || !range.to().empty() || request.reverse()) {
    return absl::UnimplementedError(
        absl::StrCat(client.endpoint(),
                     " is of an earlier version, which has no --from, --to and --reverse: update "
                     "it, or use --prefix alone"));
  }
  v1::ScanRequest scan;
  scan.set_prefix(range.prefix());
  scan.set_page_size(request.limit());
  scan.set_keys_only(request.detail() != v1::LIST_DETAIL_VALUES);
  return client.Scan(scan, take, completeness, timeout);
}

absl::StatusOr<uint64_t> CountKeys(const v1::KeyRange& range, absl::Duration timeout,
                                   Client& client, Completeness& completeness) {
  absl::Status status;
  do {
    const absl::StatusOr<v1::CountResponse> response = client.Count(range, timeout);
    status = response.ok() ? completeness.Admit(client.endpoint(), response->incomplete())
                           : response.status();
    if (status.ok()) return response->count();
  } while (completeness.Retries(client.endpoint(), status, [&] { return client.MoveOn(); }));
  if (!absl::IsUnimplemented(status)) return status;
  SLIP_RETURN_IF_ERROR(client.StartOver());
  v1::ListRequest request;
  *request.mutable_range() = range;
  request.set_detail(v1::LIST_DETAIL_KEYS);
  uint64_t count = 0;
  const auto add = [&](const Client::Items& items) {
    count += static_cast<uint64_t>(items.size());
    return absl::OkStatus();
  };
  SLIP_RETURN_IF_ERROR(ScanKeys(request, client, completeness, add, timeout));
  return count;
}

}  // namespace slipstream::cli
