// Completeness: what a command does about answers that may be incomplete. It asks each endpoint
// once, settles for the best answer, and remembers what that lacks. The rules: docs/slipctl.md,
// "Incomplete answers".
#ifndef SLIPSTREAM_CLI_CLIENT_COMPLETENESS_H_
#define SLIPSTREAM_CLI_CLIENT_COMPLETENESS_H_

#include <cstddef>
#include <map>
#include <ostream>
#include <string>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "node/backup/if_behind.h"
#include "slipstream/v1/kv.pb.h"

namespace slipstream::cli {

// Serves one command. Not thread-safe.
class Completeness {
 public:
  // Returns OK if the answer of `endpoint` that has `told` is to be used. Otherwise the call
  // is to end with the error, which Retries knows.
  absl::Status Admit(const std::string& endpoint, const v1::Incomplete& told);
  // The same for a page of a listing. After a page with items, every endpoint has a new chance.
  template <typename Page>
  absl::Status AdmitPage(const std::string& endpoint, const Page& page) {
    if (!page.has_incomplete() && !page.items().empty() && !failures_.contains(endpoint))
      refused_.clear();
    return Admit(endpoint, page.incomplete());
  }

  // Notes an answer that is used whatever it says.
  void Use(const std::string& endpoint, const v1::Incomplete& incomplete);

  // Returns whether a call that `endpoint` has ended with `failure` is to be made again, and calls
  // `move_on` if that is for another endpoint. A node fails the call that first finds a damaged
  // record, and leaves the key out from then on.
  bool Retries(const std::string& endpoint, const absl::Status& failure,
               absl::FunctionRef<absl::Status()> move_on);

  // DATA_LOSS (RECORD_DAMAGED) if the answers that were used lack keys.
  absl::Status Check() const;
  // Ends a command: as Check, but with kAllow missing keys are only a warning on `error`, as every
  // other cause is.
  absl::Status Conclude(node::IfBehind if_behind, std::ostream& error) const;

 private:
  std::string Describe() const;

  std::map<std::string, int> refused_;  // How bad the answer of each endpoint was.
  size_t pass_count_ = 0;               // Of endpoints that were left a second time.
  // The endpoints that have failed at a damaged record.
  std::map<std::string, v1::Incomplete> failures_;
  size_t failure_count_ = 0;
  bool wants_another_ = false;
  v1::Incomplete used_;  // The gravest of the answers that were used,
  std::string used_at_;  // and its endpoint.
};

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_CLIENT_COMPLETENESS_H_
