// Quarantine: the keys of which a node knows the current version, and cannot give the record.
//
// The engine has those whose records are damaged here. The others are *inherited*: a peer had them
// in quarantine when this node took its marks. Without them, those marks would vouch for an older
// value. An inherited key hides every older entry, and leaves when its version or a newer one
// arrives.
#ifndef SLIPSTREAM_NODE_READ_QUARANTINE_H_
#define SLIPSTREAM_NODE_READ_QUARANTINE_H_

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <string>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "base/key_id.h"
#include "base/version.h"
#include "node/files/quarantine_file.h"
#include "storage/change_observer.h"
#include "storage/engine.h"
#include "storage/io/file_system.h"

namespace slipstream::node {

// Thread-safe but for Load.
class Quarantine {
 public:
  // All keys at one moment.
  struct List {
    bool is_empty() const { return keys.empty() && stamp != 0; }

    QuarantinedKeys keys;
    uint64_t stamp = 1;  // Another one whenever the keys change; 0 if there are too many to list.
  };

  // `fs` and `observer` must outlive this object. `observer` hears of entries that are hidden or
  // shown.
  Quarantine(storage::FileSystem* fs, absl::string_view directory,
             storage::ChangeObserver* observer)
      : fs_(fs), directory_(directory), observer_(*observer) {}

  // Reads the file. `engine` must outlive all later calls. Errors as ReadQuarantineFile, but for
  // NOT_FOUND.
  absl::Status Load(storage::Engine* engine) ABSL_LOCKS_EXCLUDED(change_mutex_);

  // Inherits those of `keys` that the engine lacks, durably. RESOURCE_EXHAUSTED beyond
  // kQuarantinedMax; others as the file system.
  absl::Status Inherit(const QuarantinedKeys& keys) ABSL_LOCKS_EXCLUDED(change_mutex_);
  // Lets go of the inherited keys that are healed or collectable, and of all up to `hlc`. Errors as
  // Engine::Flush and the file system.
  absl::Status Release(base::Hlc hlc = 0) ABSL_LOCKS_EXCLUDED(change_mutex_);

  // Looks at all entries if the engine's keys have changed; errors as Engine::VisitEntries. Shared,
  // as many peers may ask.
  absl::StatusOr<std::shared_ptr<const List>> Current() ABSL_LOCKS_EXCLUDED(change_mutex_);
  // The same, but it may have keys that were healed since. Costs nothing unless keys have arrived.
  absl::StatusOr<std::shared_ptr<const List>> Recent() ABSL_LOCKS_EXCLUDED(change_mutex_);
  // What Current has returned last. Never waits for the disk.
  std::shared_ptr<const List> last() const ABSL_LOCKS_EXCLUDED(mutex_);

  // As ChangeObserver::OnQuarantine.
  void NoteArrival() { ++arrival_count_; }
  // Rises whenever a key enters quarantine.
  uint64_t arrival_count() const { return arrival_count_.load(); }
  // Whether `key_id` is in quarantine now.
  bool Has(const base::KeyId& key_id) const { return IsDamaged(key_id) || !Check(key_id).ok(); }

  // Returns the version of `key_id` if last() has it, and it has expired by `now`; else zero. Such
  // a key is known to be absent, though its record is missing.
  base::Version ExpiredVersion(const base::KeyId& key_id, absl::Time now) const;

  size_t inherited_count() const { return inherited_count_.load(); }
  // Whether a newer version of `key_id` than `held` is inherited.
  bool Hides(const base::KeyId& key_id, const base::Version& held) const {
    return inherited_count() != 0 && held < InheritedVersion(key_id);
  }
  // DATA_LOSS (RECORD_DAMAGED) if it is. The second asks the engine what it holds.
  absl::Status Check(absl::string_view key, const base::Version& held) const;
  absl::Status Check(const base::KeyId& key_id) const;
  // The same, unless the key has expired by `now`, and the engine takes it for absent too.
  absl::Status CheckCondition(const base::KeyId& key_id, absl::Time now) const;

 private:
  using Inherited = std::map<base::KeyId, storage::QuarantinedKey>;

  Inherited inherited() const ABSL_LOCKS_EXCLUDED(mutex_);
  base::Version InheritedVersion(const base::KeyId& key_id) const ABSL_LOCKS_EXCLUDED(mutex_);
  base::Version HeldVersion(const base::KeyId& key_id) const;
  bool IsDamaged(const base::KeyId& key_id) const;
  // Takes the older record that an inherited key hides out of the engine.
  absl::Status DropHidden(const base::KeyId& key_id);
  absl::Status Save(Inherited next) ABSL_EXCLUSIVE_LOCKS_REQUIRED(change_mutex_);
  void Set(Inherited next) ABSL_LOCKS_EXCLUDED(mutex_);

  storage::FileSystem* const fs_;
  const std::string directory_;
  storage::ChangeObserver& observer_;
  storage::Engine* engine_ = nullptr;
  std::atomic<size_t> inherited_count_ = 0;
  std::atomic<uint64_t> arrival_count_ = 1;
  std::atomic<uint64_t> listed_arrival_count_ = 0;  // As of `last_`.
  std::atomic<size_t> listed_count_ = 0;            // Its keys.

  absl::Mutex change_mutex_;                                   // Held while the disk works.
  QuarantinedKeys damaged_ ABSL_GUARDED_BY(change_mutex_);     // Of the engine,
  uint64_t damaged_count_ ABSL_GUARDED_BY(change_mutex_) = 0;  // when it counted so many.
  uint64_t stamp_ ABSL_GUARDED_BY(change_mutex_) = 1;

  mutable absl::Mutex mutex_;  // Taken under the engine's locks.
  Inherited inherited_ ABSL_GUARDED_BY(mutex_);
  std::shared_ptr<const List> last_ ABSL_GUARDED_BY(mutex_) = std::make_shared<const List>();
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_READ_QUARANTINE_H_
