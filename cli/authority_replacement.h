// The three steps in which a cluster gets a new authority while it serves: docs/security.md.
//
// Nobody may show a certificate that somebody else does not believe. So all first believe both
// authorities, then all get certificates of the new one, and only then is the old one dropped. Each
// step writes the directories of all nodes and clients, and refuses to begin unless the step before
// has arrived at every member. One that was interrupted can be made again.
#ifndef SLIPSTREAM_CLI_AUTHORITY_REPLACEMENT_H_
#define SLIPSTREAM_CLI_AUTHORITY_REPLACEMENT_H_

#include <ostream>
#include <set>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "cli/cert/authority_directory.h"
#include "cli/cert/tls_directory.h"
#include "cli/mirror/edge_authorities.h"
#include "cli/terminal/session.h"

namespace slipstream::cli {

// FAILED_PRECONDITION, before anything is written, if a step is not the next, if somebody with a
// living certificate is not among the holders, or if a member is not ready. Not thread-safe.
class AuthorityReplacement {
 public:
  // All must outlive this. The members are asked as `session` says; null: they are not asked.
  // `notes` is told what the operator should know beside the outcome.
  AuthorityReplacement(AuthorityDirectory* authority, std::vector<Holder>* holders,
                       const Session* session, std::ostream* notes)
      : authority_(*authority), holders_(*holders), session_(session), notes_(*notes) {}

  // Makes an authority that is valid for so long, and has the holders believe both.
  absl::Status Add(absl::Time now, absl::Duration valid_for);
  // Gives the holders certificates of the new authority that are valid for so long.
  absl::Status Switch(absl::Time now, absl::Duration valid_for);
  // Has the holders believe the new authority alone, and deletes the key of the old one.
  absl::Status Drop(absl::Time now);

  // After a step: whether an edge has a certificate in force.
  bool has_edges() const { return !edges_.empty(); }

 private:
  // An edge may be left out unless nobody is asked, as it gets the new authority from its hub.
  absl::Status CheckNobodyIsLeftOut(absl::Time now);
  absl::Status AskEdges(EdgeNeed need) const;
  absl::Status WriteTrustOfAll() const;

  AuthorityDirectory& authority_;
  std::vector<Holder>& holders_;
  const Session* const session_;
  std::ostream& notes_;
  std::set<std::string> edges_;  // As CheckEdges takes them.
};

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_AUTHORITY_REPLACEMENT_H_
