// RedisReader: the keys of one database of a running Redis, as our Redis port stores them.
//
// It first lists all names with their expiries. So it can tell a key that has expired from one that
// has vanished, without the right to INFO.
#ifndef SLIPSTREAM_CLI_REDIS_REDIS_READER_H_
#define SLIPSTREAM_CLI_REDIS_REDIS_READER_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/types/span.h"
#include "cli/offline/external_sorter.h"
#include "cli/redis/redis_link.h"
#include "cli/redis/source_value.h"

namespace slipstream::cli {

// It holds one large value, or a few small ones. Not thread-safe.
class RedisReader {
 public:
  struct Key {
    std::string name;
    int64_t expires_at_ms = 0;  // 0: never.
    std::string value = {};
    bool is_set = false;            // Sorted or not.
    std::string why_left_out = {};  // Words that can follow "3 keys "; empty if it was read.
  };

  // `link` has selected the database, and must outlive the reader.
  explicit RedisReader(RedisLink* link) : link_(*link) {}

  // Comes before Next.
  absl::Status ListNames();
  // Returns each key once that is still there, and then nothing.
  absl::StatusOr<std::optional<Key>> Next();

  // Of the keys that were gone before their time.
  uint64_t vanished_count() const { return vanished_count_; }

 private:
  struct Entry {
    Key key;
    absl::Status status = {};  // After an error nothing more is asked about it.
    const SourceType* type = nullptr;
    int64_t element_count = 0;
    int64_t reply_bytes = 0;  // An estimate. Beyond kPieceBytesMax it comes in pieces.
  };
  using Entries = absl::Span<Entry>;
  using Commands = std::vector<RedisLink::Texts>;

  // Sends the commands that `ask` makes for each entry, and hands each reply to `take`, whose error
  // becomes that of the entry.
  absl::Status AskEach(Entries entries, absl::FunctionRef<Commands(const Entry&)> ask,
                       absl::FunctionRef<absl::Status(Entry&, const RedisLink::Reply&)> take);

  absl::Status TurnPage();
  absl::Status FindTypes(Entries entries);
  absl::Status CountElements(Entries entries);
  absl::Status WeighCollections(Entries entries);
  // Reads as many further entries of the page as make one piece.
  absl::Status ReadSome();
  absl::Status ReadValues(Entries entries);
  absl::Status CheckFields(Entries entries);
  absl::Status ReadExpiries(Entries entries);
  absl::Status MakeExpiriesExact(Entries entries);

  RedisLink& link_;
  ExternalSorter names_;
  std::optional<std::string> last_name_;
  std::vector<Entry> page_;
  size_t read_count_ = 0;  // Of the page.
  size_t given_count_ = 0;
  bool may_expire_fields_ = true;
  uint64_t vanished_count_ = 0;
};

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_REDIS_REDIS_READER_H_
