// KeyLister: the Redis keys with a prefix, in byte order, and the cursors of SCAN among them.
#ifndef SLIPSTREAM_NODE_REDIS_COMMANDS_KEY_LISTER_H_
#define SLIPSTREAM_NODE_REDIS_COMMANDS_KEY_LISTER_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/types/optional.h"
#include "node/redis/commands/command.h"
#include "node/service/range_cursors.h"

namespace slipstream::node::redis {

// Not thread-safe. Its methods wait for the disk.
class KeyLister {
 public:
  // `shared` must outlive it. It begins behind the key `after`, if that is not empty.
  KeyLister(const Shared* shared, const std::string& prefix, const std::string& after,
            Behind behind = Behind::kRefused);

  // Returns the next keys that have a record, perhaps none. A session among them may have ended.
  // Errors as ListCursor::Next.
  absl::StatusOr<std::vector<std::string>> Next(size_t count_max);

  bool is_done() const { return values_.is_done() && keep_alives_.is_done(); }
  storage::Lsn lsn() const { return lsn_; }
  const std::string& last_key() const { return last_key_; }

  // Returns the cursor behind the last key. Nothing if there is none, or another record has it too.
  absl::StatusOr<absl::optional<uint64_t>> Cursor() const;
  // Returns the key behind which a scan of `prefix` goes on. Empty: it starts over.
  static absl::StatusOr<std::string> KeyOfCursor(uint64_t cursor, absl::string_view prefix,
                                                 const Shared& shared);

 private:
  struct Records {
    bool is_done() const { return !list.has_value() && keys.empty(); }
    bool is_dry() const { return list.has_value() && keys.empty(); }

    absl::string_view prefix;  // Before the Redis keys.
    absl::optional<ListCursor> list = {};
    std::deque<std::string> keys = {};
  };

  absl::Status Refill(Records& records, size_t count_max);

  const Shared& shared_;
  Records values_{""};
  Records keep_alives_{kKeepAlivePrefix};  // A session that is only read ends up with just that.
  std::string last_key_;
  absl::string_view last_prefix_;
  storage::Lsn lsn_ = 0;
};

}  // namespace slipstream::node::redis

#endif  // SLIPSTREAM_NODE_REDIS_COMMANDS_KEY_LISTER_H_
