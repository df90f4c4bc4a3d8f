// SnapshotKeys: the live keys of a range of a snapshot, in order, as a node would list them.
//
// The log is read once, and the whole snapshot is verified before the first key is given. What does
// not fit in memory waits in scratch files. docs/slipctl.md, "Read a snapshot", has the figures.
#ifndef SLIPSTREAM_CLI_OFFLINE_SNAPSHOT_KEYS_H_
#define SLIPSTREAM_CLI_OFFLINE_SNAPSHOT_KEYS_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "cli/offline/external_sorter.h"
#include "google/protobuf/repeated_ptr_field.h"
#include "slipstream/v1/kv.pb.h"
#include "storage/format/record.h"

namespace slipstream::cli {

enum class KeyOrder {
  kBytes,
  kHash,  // Of SHA-256(key), as a Scan has it.
};

bool IsInRange(const v1::KeyRange& range, absl::string_view key);

// Says that a snapshot lacks the values of `count` keys that have not expired; empty for 0.
std::string DescribeLostValues(uint64_t count);

// Hears of the keys outside of a range, deleted ones too, and returns which to read all the same.
using AlsoWanted = std::function<bool(absl::string_view key)>;

// Not thread-safe.
class SnapshotKeys {
 public:
  using Item = v1::ScanResponse::Item;
  using Items = google::protobuf::RepeatedPtrField<Item>;

  // Reads what `request` asks for from the snapshot in `directory`, which it does not change. Keys
  // that have expired at `now` are absent. Errors as of storage::VerifySnapshot and ScratchFile.
  static absl::StatusOr<std::unique_ptr<SnapshotKeys>> Open(const std::string& directory,
                                                            const v1::ListRequest& request,
                                                            KeyOrder order, absl::Time now,
                                                            const AlsoWanted& also = nullptr);

  // Returns the next key, with its version, expiry and digest whatever the request's detail;
  // nothing at the end, however often it is asked.
  absl::StatusOr<std::optional<Item>> Next();
  // Hands the remaining keys to `take`, as Client::List does. An error of it ends the listing.
  absl::Status List(absl::FunctionRef<absl::Status(const Items&)> take);

  // Of the range, whatever the limit: the keys that are live, and those that have expired.
  uint64_t key_count() const { return key_count_; }
  uint64_t expired_count() const { return expired_count_; }
  // Says how many of the latter have not expired yet, but have lost their values; empty: none.
  std::string LossInWords() const { return DescribeLostValues(lost_count_); }

 private:
  explicit SnapshotKeys(const v1::ListRequest& request);

  absl::Status Add(const storage::RecordView& record, KeyOrder order, absl::Time now);

  const bool has_values_;
  uint64_t left_count_;  // By the limit.
  ExternalSorter rows_;
  uint64_t key_count_ = 0;
  uint64_t expired_count_ = 0;
  uint64_t lost_count_ = 0;
};

// A usage error if the file `path` would stand in the snapshot `directory`, which is damaged by any
// file that it does not name.
absl::Status CheckOutsideSnapshot(const std::string& path, const std::string& directory);

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_OFFLINE_SNAPSHOT_KEYS_H_
