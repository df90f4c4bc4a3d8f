// LockRule: which keys a revert takes for locks. The rule: docs/slipctl.md, "revert".
#ifndef SLIPSTREAM_CLI_REVERT_LOCK_RULE_H_
#define SLIPSTREAM_CLI_REVERT_LOCK_RULE_H_

#include "node/redis/format/key_rules.h"
#include "slipstream/v1/admin.pb.h"
#include "slipstream/v1/kv.pb.h"

namespace slipstream::cli {

// Thread-safe.
class LockRule {
 public:
  explicit LockRule(const v1::StatusResponse& status);

  bool IsLock(const v1::ScanResponse::Item& item) const;

 private:
  const node::redis::KeyRules rules_;
};

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_REVERT_LOCK_RULE_H_
