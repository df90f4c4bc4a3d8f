// Offers: the prefixes that a hub lets its edges mirror, as the keys under "mirror:" say.
#ifndef SLIPSTREAM_CLI_MIRROR_OFFERS_H_
#define SLIPSTREAM_CLI_MIRROR_OFFERS_H_

#include <cstdint>
#include <map>
#include <memory>
#include <string>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/types/optional.h"
#include "cli/client/client.h"
#include "cli/terminal/session.h"
#include "node/mirror/state/anchor.h"

namespace slipstream::cli {

// Each map is by prefixes.
struct Offers {
  std::map<std::string, node::Anchor> anchors;
  std::map<std::string, node::Anchor> removed;  // The anchors that are switched off.
  std::map<std::string, uint64_t> bytes_max;
  std::map<std::string, uint64_t> replaced_counts;  // Of the values that were set aside.
};

absl::StatusOr<std::unique_ptr<Client>> ConnectAt(v1::Level level, const Session& session);

void AddOffer(absl::string_view key, absl::string_view value, Offers& offers);
// Returns what the node has.
absl::StatusOr<Offers> ReadOffers(Client& client);
// The node first catches up with a majority. `client` is at QUORUM.
absl::StatusOr<Offers> ReadCurrentOffers(Client& client);

// Hands the anchor of `prefix` to `change`, and again while that is ABORTED. NOT_FOUND if there is
// none. `serial` is at SERIAL.
absl::Status ChangeAnchor(const std::string& prefix, Client& serial,
                          absl::FunctionRef<absl::Status(const node::Anchor&)> change);
// Replaces it; none stands for no anchor. ABORTED if it is not `before`.
absl::Status SwapAnchor(const std::string& prefix, const absl::optional<node::Anchor>& before,
                        const absl::optional<node::Anchor>& after, Client& serial);

// `expires_at_ms` may be 0.
absl::Status PutKey(std::string key, std::string value, uint64_t expires_at_ms, Client& client);

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_MIRROR_OFFERS_H_
