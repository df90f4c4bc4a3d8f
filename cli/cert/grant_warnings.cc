#include "cli/cert/grant_warnings.h"

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "cli/terminal/text.h"
#include "node/mirror/state/prefixes.h"

namespace slipstream::cli {

void WarnOfOpenPrefixes(const node::Identity& client, std::ostream& error) {
  for (const node::Grant& grant : client.grants.list()) {
    const std::string& prefix = grant.prefix;
    if (absl::StartsWith(prefix, node::kAnchorPrefix)) continue;  // Its own prefix has the warning.
    if (prefix.back() == '*') {
      error << "slipctl: warning: a prefix is no pattern, so " << Quote(prefix)
            << " holds only keys with that star\n";
    } else if (absl::ascii_isalnum(static_cast<unsigned char>(prefix.back()))) {
      error << "slipctl: warning: the prefix " << Quote(prefix) << " also holds "
            << Quote(prefix + "2/") << "; end it with a separator if that is not meant\n";
    }
  }
}

void WarnOfWiderCertificates(const node::Identity& client, const AuthorityDirectory& authority,
                             absl::Time now, std::ostream& error) {
  const absl::StatusOr<std::vector<node::Certificate>> living = authority.Living(now, client.name);
  if (!living.ok()) {
    error << "slipctl: warning: earlier certificates of " << client.name
          << " may have wider rights: " << living.status().message() << "\n";
    return;
  }
  for (const node::Certificate& certificate : *living) {
    const absl::StatusOr<node::Identity> earlier = certificate.identity();
    if (!earlier.ok() || earlier->name != client.name || earlier->role == node::Role::kPeer)
      continue;
    if (HasRightsOf(client, *earlier)) continue;
    error << "slipctl: warning: an earlier certificate of " << client.name
          << " has wider rights, and counts until " << certificate.LastDay()
          << "\nhint: slipctl cert revoke " << certificate.serial() << " --ca-dir "
          << authority.path() << "\n";
  }
}

}  // namespace slipstream::cli
