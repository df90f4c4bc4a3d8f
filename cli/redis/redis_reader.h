// RedisReader: the keys of one database of a running Redis, as our Redis port stores them.
#ifndef SLIPSTREAM_CLI_REDIS_REDIS_READER_H_
#define SLIPSTREAM_CLI_REDIS_REDIS_READER_H_

#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "cli/redis/redis_link.h"
#include "node/redis/format/stored_value.h"

namespace slipstream::cli {

// It holds one value at a time. Not thread-safe.
class RedisReader {
 public:
  struct Key {
    std::string name;
    std::string value = {};
    int64_t expires_at_ms = 0;  // By this machine's clock.
  };
  using LeaveOut = std::function<void(absl::string_view name, absl::string_view why)>;

  // `link` has selected the database, and must outlive the reader.
  RedisReader(RedisLink* link, LeaveOut leave_out)
      : link_(*link), leave_out_(std::move(leave_out)) {}

  // Returns nothing at the end. A key may come twice.
  absl::StatusOr<std::optional<Key>> Next();

 private:
  struct Asked {
    std::string name;
    node::redis::Type type;
  };

  // Finds the next names, and asks for their values.
  absl::Status AskForPage();
  absl::StatusOr<std::vector<Asked>> FindTypes(absl::Span<const std::string> names);
  // Returns nothing if the key is gone, or left out.
  absl::StatusOr<std::optional<Key>> ReceiveKey(Asked asked);

  RedisLink& link_;
  const LeaveOut leave_out_;
  std::optional<std::string> cursor_ = "0";  // None behind the last page.
  std::deque<Asked> asked_;
  int64_t asked_at_ms_ = 0;
};

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_REDIS_REDIS_READER_H_
