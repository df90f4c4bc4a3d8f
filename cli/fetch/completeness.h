// Completeness: chooses the node to fetch a snapshot from. It asks each endpoint once, settles for
// the one that lacks least, and remembers what that lacks.
#ifndef SLIPSTREAM_CLI_FETCH_COMPLETENESS_H_
#define SLIPSTREAM_CLI_FETCH_COMPLETENESS_H_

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
  // Returns OK if the answer of `endpoint` that has `incomplete` is to be used. Otherwise ask
  // MovesOn.
  absl::Status Admit(const std::string& endpoint, const v1::Incomplete& incomplete);

  // Notes an answer that is used whatever it says.
  void Use(const std::string& endpoint, const v1::Incomplete& incomplete);

  // Returns whether Admit wants another endpoint, and `move_on` has found one.
  bool MovesOn(absl::FunctionRef<absl::Status()> move_on);

  // DATA_LOSS (RECORD_DAMAGED) if the answers that were used lack keys.
  absl::Status Check() const;
  // Ends a command: as Check, but with kAllow missing keys are only a warning on `error`, as every
  // other cause is.
  absl::Status Conclude(node::IfBehind if_behind, std::ostream& error) const;

 private:
  std::map<std::string, int> refused_;  // How bad the answer of each endpoint was.
  size_t pass_count_ = 0;               // Of endpoints that were left a second time.
  bool wants_another_ = false;
  v1::Incomplete used_;  // The gravest of the answers that were used,
  std::string used_at_;  // and its endpoint.
};

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_FETCH_COMPLETENESS_H_
