// SourceState: what a Redis tells of itself, as far as its user may ask.
#ifndef SLIPSTREAM_CLI_REDIS_SOURCE_STATE_H_
#define SLIPSTREAM_CLI_REDIS_SOURCE_STATE_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "cli/redis/redis_link.h"

namespace slipstream::cli {

// Thread-compatible.
class SourceState {
 public:
  static absl::StatusOr<SourceState> Read(RedisLink& link);

  // These return a reason against reading it; empty if there is none.
  std::string WhyBehind() const;
  std::string WhyTooFull() const;

  bool is_in_cluster() const {
    return Field("cluster_enabled") == "1" || Field("mode") == "cluster";
  }
  // Since its start; nothing if it does not tell.
  std::optional<int64_t> evicted_count() const { return Number("evicted_keys"); }

  // Returns the number of keys of the database `only`, or else of each that has any. It may select
  // any of them.
  absl::StatusOr<std::map<int64_t, uint64_t>> CountKeys(std::optional<int64_t> only,
                                                        RedisLink& link) const;

 private:
  bool is_replica() const { return Field("role") == "slave" || Field("role") == "replica"; }
  absl::string_view Field(const std::string& name) const;
  std::optional<int64_t> Number(const std::string& name) const;

  std::map<std::string, std::string> fields_;  // Of INFO, or else of HELLO.
};

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_REDIS_SOURCE_STATE_H_
