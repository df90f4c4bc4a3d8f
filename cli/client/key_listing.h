// The keys of a range, and the node to ask for them.
#ifndef SLIPSTREAM_CLI_CLIENT_KEY_LISTING_H_
#define SLIPSTREAM_CLI_CLIENT_KEY_LISTING_H_

#include "absl/status/status.h"
#include "cli/client/client.h"
#include "slipstream/v1/kv.pb.h"

namespace slipstream::cli {

// For a command that covers a range, and names no level. A node that is cut off cannot tell that it
// lacks keys. So this moves `client` to the first endpoint that soon has all that a majority has.
// If none has, it comes back to the first. Errors as Client::MoveOn.
absl::Status PreferCurrentNode(Client& client, const Nodes& nodes);
// The same at any level of `client`.
absl::Status SeekCurrentNode(Client& client, const Nodes& nodes);

// As Client::List, but in the order of SHA-256(key). `request` has no bounds, and is not for the
// reverse.
absl::Status ScanKeys(const v1::ListRequest& request, Client& client, Client::TakeItems take);

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_CLIENT_KEY_LISTING_H_
