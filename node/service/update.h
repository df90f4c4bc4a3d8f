// Update: one attempt to read some keys and write some in one step.
//
// It takes no lock. It remembers what it has read, and keeps its writes to itself. They are
// committed on the condition that those keys are unchanged. update_run.h makes the attempts.
#ifndef SLIPSTREAM_NODE_SERVICE_UPDATE_H_
#define SLIPSTREAM_NODE_SERVICE_UPDATE_H_

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "absl/types/span.h"
#include "node/record/command.h"
#include "node/service/service.h"
#include "storage/engine.h"

namespace slipstream::node {

// How far a write is to get before it is answered, if the members can be had soon.
enum class Spread { kNone, kMajority, kAllReachable };

// What the updates of one pipeline share. Not thread-safe; they run one after the other.
struct UpdateContext {
  struct Question {
    gossip::Level asked = gossip::Level::kOne;
    gossip::Level answered = gossip::Level::kOne;
  };

  // By key. An answer serves only the requests that had arrived before its question.
  absl::flat_hash_map<std::string, Question> questions = {};
  // Returns keys that later requests may ask about, so that one question serves them too.
  std::function<std::vector<std::string>()> later_keys;
  // Is told how many bytes a large update holds. An error fails the update.
  std::function<absl::Status(size_t)> hold;
};

// Not thread-safe.
class Update {
 public:
  enum class Source {
    kMemory,  // It neither waits nor takes long, so it may lack a read.
    kDisk,
    kGiven,  // It lacks each read but that of Give.
  };

  // Both must outlive the update. Without a context, it asks no other member.
  Update(const Service* service, Source source, const UpdateContext* context = nullptr,
         Behind behind = Behind::kRefused, Reading reading = Reading::kForAnswer);

  // For the function that is attempted. It need not look for errors: after one, or after a read
  // that is lacking, its result is dropped.

  // Returns the key with this update's writes, but with the version that was read. The reference
  // lasts as long as the update.
  const storage::ReadResult& Read(absl::string_view key);
  // The same, but the value may be missing until Read is called. That mostly spares the disk.
  const storage::ReadResult& ReadWithoutValue(absl::string_view key);
  // Announces Read of each of `keys`, so that their reads go to the disk together.
  void ReadAhead(absl::Span<const std::string> keys);
  void Put(absl::string_view key, std::string value, uint64_t expires_at_ms);
  void Delete(absl::string_view key);
  void Fail(const absl::Status& why) { status_.Update(why); }
  // The attempt is about to take `bytes` beside the values. The greatest such number counts.
  void HoldBeside(size_t bytes);

  void RequireWritable(absl::string_view key) { Fail(service_.CheckWritable(key)); }
  // All reads must be of one moment, even if nothing is written.
  void RequireSnapshot() { needs_snapshot_ = true; }
  // The result is to rest on what the members of `level` have of `keys`, if they answer soon.
  // Returns whether they have answered. If they have yet to be asked, the attempt goes on to find
  // its other questions, and is then repeated.
  bool Ask(absl::Span<const std::string> keys, gossip::Level level);
  // Whether Read of `key` misses no write that was made together with that of `version`.
  bool HasBatchOf(const base::Version& version, absl::string_view key);
  void PreferSpread(Spread spread) { spread_ = std::max(spread_, spread); }
  // The result rests on a list of keys, which is durable with `lsn`.
  void NoteListed(storage::Lsn lsn) { listed_lsn_ = std::max(listed_lsn_, lsn); }
  bool HasWritten(absl::string_view key) const;
  // Returns those keys of `range` that it has put or deleted, in order.
  std::vector<std::string> WrittenKeys(const storage::ListRange& range) const;
  // Says that this expiry stands for a time to live, which a leader measures by its own clock.
  void NoteRelativeExpiry(uint64_t expires_at_ms) { relative_expiry_ms_ = expires_at_ms; }

  absl::Time now() const { return now_; }
  const Service& service() const { return service_; }
  const storage::Limits& limits() const { return service_.limits(); }
  bool is_in_vain() const { return lacks_read_ || !status_.ok(); }
  // Whether another attempt is sure to follow.
  bool is_provisional() const { return lacks_read_ || !unasked_keys_.empty(); }
  // Whether its result is the one that the client gets, unless the commit meets a conflict.
  bool counts() const { return status_.ok() && !is_provisional(); }
  size_t held_bytes() const { return bytes_; }
  // Whether only the keys of its UpdateRequest are current at this node.
  bool has_only_named_keys() const {
    return view_.reads_through() || view_.behind() == Behind::kVouched;
  }
  bool may_wait() const { return source_ == Source::kDisk; }

  // For whoever makes the attempts.

  void Give(absl::string_view key, storage::ReadResult read);
  bool lacks_read() const { return lacks_read_; }
  const absl::Status& status() const { return status_; }
  bool has_written() const { return write_count_ > 0; }
  Spread spread() const { return spread_; }
  // The question that has to come before the next attempt.
  const std::set<std::string>& unasked_keys() const { return unasked_keys_; }
  gossip::Level unasked_level() const { return unasked_level_; }

  // Those of what it has read.
  void VisitVersions(absl::FunctionRef<void(const base::Version&)> visit) const;
  // Errors as Service::Transact. The result's lsn covers the reads too.
  absl::StatusOr<storage::WriteResult> Commit(const storage::Caller& caller) const;
  // Returns the commit of an update that has written, and has used only one key.
  Command AsCommand() const;

 private:
  struct Key {
    storage::ReadResult state;
    absl::optional<storage::Precondition::Kind> unchanged;  // None if it was written unread.
    size_t write_number = 0;   // From 1; versions are given in this order.
    bool lacks_value = false;  // Only ReadWithoutValue has asked for it.
  };

  storage::ReadResult Fetch(absl::string_view key);
  // Returns nothing unless the entry alone shows that the key is there.
  absl::optional<storage::ReadResult> FetchWithoutValue(absl::string_view key);
  Key& Written(absl::string_view key);
  void CountBytes(size_t bytes);
  void Hold();

  const Service& service_;
  const Source source_;
  const UpdateContext* const context_;
  const ReadView view_;
  const absl::Time now_ = view_.now();
  std::map<std::string, Key, std::less<>> keys_;
  absl::Status status_;
  size_t write_count_ = 0;
  size_t bytes_ = 0;  // Of the keys and values that it holds.
  size_t beside_bytes_ = 0;
  uint64_t relative_expiry_ms_ = 0;
  bool lacks_read_ = false;
  bool needs_snapshot_ = false;
  Spread spread_ = Spread::kNone;
  storage::Lsn listed_lsn_ = 0;
  std::set<std::string> unasked_keys_;
  gossip::Level unasked_level_ = gossip::Level::kOne;
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_SERVICE_UPDATE_H_
