// Update: one attempt to read some keys and write some in one step.
//
// It takes no lock. It remembers what it has read, and keeps its writes to itself. They are
// committed on the condition that those keys are unchanged. update_run.h makes the attempts.
#ifndef SLIPSTREAM_NODE_SERVICE_UPDATE_H_
#define SLIPSTREAM_NODE_SERVICE_UPDATE_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "node/record/command.h"
#include "node/service/service.h"
#include "storage/engine.h"

namespace slipstream::node {

// Not thread-safe.
class Update {
 public:
  enum class Source {
    kMemory,  // It neither waits nor takes long, so it may lack a read.
    kDisk,
    kGiven,  // It lacks each read but that of Give.
  };
  enum class Majority { kNotAsked, kAsked };

  // `service` must outlive the update.
  Update(const Service* service, Source source, Majority majority);

  // For the function that is attempted. It need not look for errors: after one, or after a read
  // that is lacking, its result is dropped.

  // Returns the key with this update's writes. The reference lasts as long as the update.
  const storage::ReadResult& Read(absl::string_view key);
  void Put(absl::string_view key, std::string value, uint64_t expires_at_ms);
  void Delete(absl::string_view key);
  void Fail(const absl::Status& why) { status_.Update(why); }

  void RequireWritable(absl::string_view key) { Fail(service_.CheckWritable(key)); }
  // All reads must be of one moment, even if nothing is written.
  void RequireSnapshot() { needs_snapshot_ = true; }
  // The result is to rest on what a majority has, if one answers soon.
  void PreferMajorityRead();
  // Likewise, the writes are to reach a majority.
  void PreferMajorityWrite() { prefers_majority_write_ = true; }
  // Says that this expiry stands for a time to live, which a leader measures by its own clock.
  void NoteRelativeExpiry(uint64_t expires_at_ms) { relative_expiry_ms_ = expires_at_ms; }

  absl::Time now() const { return now_; }
  const storage::Limits& limits() const { return service_.limits(); }
  bool is_in_vain() const { return lacks_read_ || !status_.ok(); }

  // For whoever makes the attempts.

  void Give(absl::string_view key, storage::ReadResult read);
  bool lacks_read() const { return lacks_read_; }
  const absl::Status& status() const { return status_; }
  bool has_written() const { return write_count_ > 0; }
  bool prefers_majority_write() const { return prefers_majority_write_; }

  // Those of what it has read.
  void VisitVersions(absl::FunctionRef<void(const base::Version&)> visit) const;
  // Errors as Service::Transact. The result's lsn covers the reads too.
  absl::StatusOr<storage::WriteResult> Commit() const;
  // Returns the commit of an update that has written, and has used only one key.
  Command AsCommand() const;

 private:
  struct Key {
    storage::ReadResult state;
    absl::optional<storage::Precondition::Kind> unchanged;  // None if it was written unread.
    size_t write_number = 0;  // From 1; versions are given in this order.
  };

  storage::ReadResult Fetch(absl::string_view key);
  Key& Written(absl::string_view key);
  void CountBytes(size_t bytes);

  const Service& service_;
  const Source source_;
  const Majority majority_;
  const absl::Time now_;
  std::map<std::string, Key, std::less<>> keys_;
  absl::Status status_;
  size_t write_count_ = 0;
  size_t bytes_ = 0;  // Of the keys and values that it holds.
  uint64_t relative_expiry_ms_ = 0;
  bool lacks_read_ = false;
  bool needs_snapshot_ = false;
  bool prefers_majority_write_ = false;
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_SERVICE_UPDATE_H_
