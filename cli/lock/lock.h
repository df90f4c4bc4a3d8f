// Lock: one contender's calls about a lock. The lock is a key with a time to live, whose value
// names its holder. It compares values, as a new leader may give the key a new version:
// docs/serial.md. When to make which call is for lock_run.h.
#ifndef SLIPSTREAM_CLI_LOCK_LOCK_H_
#define SLIPSTREAM_CLI_LOCK_LOCK_H_

#include <cstdint>
#include <memory>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "cli/client/client.h"
#include "slipstream/v1/kv.pb.h"

namespace slipstream::cli {

// Each method makes one attempt, and may be called again after any error, also after an unknown
// outcome; it then asks the next endpoint. Not thread-safe.
class Lock {
 public:
  // `client` has the level serial.
  Lock(std::string name, absl::Duration ttl, std::unique_ptr<Client> client);

  // ABORTED, saying who holds it, if somebody else does.
  absl::Status Take();
  // These two are ABORTED if this contender does not hold it.
  absl::Status Renew();
  absl::Status Release();

  // Holds at a node for as long as that sees this contender as the holder.
  v1::Precondition IsOwn() const;

  // Whether the key may name this contender.
  bool may_be_held() const { return may_be_held_; }
  // Of the last Take that succeeded. Greater than that of every earlier holder.
  uint64_t fencing_token() const { return fencing_token_; }
  // When the last write that succeeded was sent, on the boot clock. The time to live has not
  // begun before that.
  absl::Duration renewed_at() const { return renewed_at_; }

 private:
  v1::Precondition IsAbsent() const;
  // Puts the holder's name, and returns the version.
  absl::StatusOr<v1::Version> PutIf(const v1::Precondition& precondition);
  absl::StatusOr<v1::Version> WriteIf(const v1::Precondition& precondition,
                                      v1::Operation operation);
  // Connects to the next endpoint if the last call has failed.
  absl::Status LeaveFailedNode();

  const std::string name_;
  const absl::Duration ttl_;
  const std::string holder_;
  const std::unique_ptr<Client> client_;
  bool has_failed_ = false;
  bool may_be_held_ = false;
  uint64_t fencing_token_ = 0;
  absl::Duration renewed_at_ = -absl::InfiniteDuration();
};

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_LOCK_LOCK_H_
