// Keys of a range, in order or counted, from nodes of any version.
//
// Earlier ones know a scan in the order of SHA-256(key) alone, with a prefix as its one condition.
#ifndef SLIPSTREAM_CLI_CLIENT_KEY_LISTING_H_
#define SLIPSTREAM_CLI_CLIENT_KEY_LISTING_H_

#include <cstdint>
#include <ostream>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "cli/client/client.h"
#include "slipstream/v1/kv.pb.h"

namespace slipstream::cli {

// For a command that covers a range, and names no level. A node that has just woken, or is cut off,
// cannot tell that it lacks keys. So this moves `client` to the first endpoint that soon has all
// that a majority has. If none has, it comes back to the first. Errors as Client::MoveOn.
absl::Status PreferCurrentNode(Client& client, const Nodes& nodes);

// Hands what `request` asks for to `take`, in byte order. If all endpoints are of earlier versions,
// that of SHA-256(key) has to do, which one line on `error` says.
absl::Status ListKeys(const v1::ListRequest& request, Client& client, Completeness& completeness,
                      std::ostream& error, Client::TakeItems take);

// Does the same by Client::Scan, which every version knows, in the order of SHA-256(key).
// UNIMPLEMENTED, in words, if `request` has bounds or is for the reverse.
absl::Status ScanKeys(const v1::ListRequest& request, Client& client, Completeness& completeness,
                      Client::TakeItems take, absl::Duration timeout = absl::ZeroDuration());

// Returns how many keys `range` has. Bears with a silence of `timeout`.
absl::StatusOr<uint64_t> CountKeys(const v1::KeyRange& range, absl::Duration timeout,
                                   Client& client, Completeness& completeness);

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_CLIENT_KEY_LISTING_H_
