// KeyDirShard: the entries of one shard that are in memory, packed by hand.
//
// An entry takes 72 bytes in an IdTable, about 82 with all overhead. A *mortal* one is a tombstone
// or expires. How ids find their place is id_table.h's.
//
// An entry is *dirty* until a checkpoint has written it to a run of the Sorted Log, *flushing*
// while one does, and else *clean*: then it may be evicted (docs/decisions/0005).
#ifndef SLIPSTREAM_STORAGE_MEMORY_KEYDIR_SHARD_H_
#define SLIPSTREAM_STORAGE_MEMORY_KEYDIR_SHARD_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/types/optional.h"
#include "absl/types/span.h"
#include "base/key_id.h"
#include "base/version.h"
#include "storage/entry.h"
#include "storage/key_state.h"
#include "storage/location.h"
#include "storage/memory/actor_table.h"
#include "storage/memory/chunk_arena.h"
#include "storage/memory/id_table.h"
#include "storage/memory/mortal_walk.h"

namespace slipstream::storage {

// An entry on its way to a run.
struct DirtyEntry {
  LocatedEntry located;
  // As RunEntry::shadow_counted (run_format.h).
  bool shadow_counted = false;
};

// What compaction has made of a record.
struct RecordCopy {
  Location location;
  uint32_t record_bytes = 0;
  bool value_dropped = false;  // As Entry::value_dropped: only of a key that expires.
};

// What decides between an entry and one that comes after it.
enum class Precedence : uint8_t {
  kVersion,
  kOverride,  // The later one wins: as kRecordFlagOverrides (record.h).
};

// The outcome of an Upsert.
struct UpsertResult {
  bool taken = false;
  // The record that its key had before, if it had one: 0 bytes if not.
  Location replaced;
  uint32_t replaced_bytes = 0;
  // What its key was; nullopt if no entry says so, or a damaged one.
  absl::optional<KeyState> replaced_state;
};

// Not thread-safe; KeyDir guards it.
class KeyDirShard {
 public:
  // `arena` must outlive the shard.
  explicit KeyDirShard(ChunkArena* arena);
  KeyDirShard(const KeyDirShard&) = delete;
  KeyDirShard& operator=(const KeyDirShard&) = delete;

  absl::optional<LocatedEntry> Find(const base::KeyId& key_id) const;
  // The same for a reader's sake: the next sweep of Evict spares the entry.
  absl::optional<LocatedEntry> FindAndTouch(const base::KeyId& key_id);

  // As IdTable::Prefetch.
  void Prefetch(const base::KeyId& key_id, IdTable::Part part) const {
    entries_.Prefetch(key_id, part);
  }

  // Returns whether an upsert with `version` would be taken: it is newer than what is stored, or
  // not older and that is damaged.
  bool WouldTake(const base::KeyId& key_id, const base::Version& version) const;

  // Stores `located`, dirty, if it overrides or WouldTake says so; says whether it did, and what it
  // replaced. Its actor must be admitted, its id's shard byte that of all others, and its fields
  // within ceilings.h.
  UpsertResult Upsert(const LocatedEntry& located, Precedence precedence = Precedence::kVersion);

  // Points the entry of `key_id` to `copy`, and makes it dirty, if the record at `from` is still
  // its record; returns whether it was.
  bool Move(const base::KeyId& key_id, const Location& from, const RecordCopy& copy);

  // Stores `located`, clean, as the newest run has it; its key has no entry here. The rest as
  // Upsert.
  void InsertClean(const LocatedEntry& located);
  // The same for one whose record compaction has copied: dirty, and what the runs have of its key
  // is counted as dead.
  void InsertMoved(const LocatedEntry& located);

  // Notes that `shadow`, what the runs have of a key that has an entry here, is counted as dead;
  // returns false if it was counted before, or is what the entry stands for.
  bool CountShadow(const LocatedEntry& shadow);

  // Lets the next entries name `actors`; for those it needs room for, others that no entry names
  // are forgotten: so admit all actors of a batch at once, and store it before others are admitted.
  // RESOURCE_EXHAUSTED if entries name kActorsPerShardMax.
  absl::Status Admit(absl::Span<const base::ActorId> actors);
  bool IsAdmitted(base::ActorId actor) const { return actors_.Find(actor).has_value(); }

  // Marks the entry of `key_id` as damaged if its record is still the one at `location`; returns
  // whether it was.
  bool MarkDamaged(const base::KeyId& key_id, const Location& location);
  // Takes that mark off again, likewise.
  bool MarkSound(const base::KeyId& key_id, const Location& location);

  // Calls `visit` for each entry of `range` in key_id order, damaged ones too, until it returns
  // false; returns whether it never did. `range` lies in the shard or holds all of it.
  bool Visit(const base::KeyRange& range, absl::FunctionRef<bool(const LocatedEntry&)> visit) const;

  // Looks at the next few mortal entries from `first` on, as MortalWalk describes it.
  MortalLook VisitMortals(const base::KeyId& first, uint64_t until_ms,
                          absl::FunctionRef<void(const LocatedEntry&)> visit) const;

  // Forgets all entries and actors.
  void Clear();

  // Appends all dirty entries to `entries`, in key_id order, and makes them flushing.
  void BeginFlush(std::vector<DirtyEntry>& entries);
  // Makes what is still flushing clean, or dirty again if it did not become part of a run.
  void EndFlush(bool durable);

  // Removes clean entries that were not touched since the last sweep from the next `bucket_count`
  // buckets of some 32 entries; returns how many. Damaged ones stay. CLOCK (Corbato, 1969).
  size_t Evict(size_t bucket_count);

  // Removes the entry of `key_id`, which has one, if that is clean; returns whether it did.
  bool EraseIfClean(const base::KeyId& key_id);

  uint64_t entry_count() const { return entries_.item_count(); }
  uint64_t mortal_count() const { return mortal_count_; }
  uint64_t dirty_count() const { return dirty_count_; }
  // Of the buckets that Evict goes through.
  size_t bucket_count() const { return entries_.bucket_count(); }

  // Neither tombstones nor damaged.
  uint64_t live_count() const { return entries_.item_count() - tombstone_count_ - damaged_count_; }
  // Not damaged.
  uint64_t tombstone_count() const { return tombstone_count_; }
  uint64_t damaged_count() const { return damaged_count_; }
  // Memory, the allocator's overhead included.
  uint64_t bytes() const;

 private:
  struct PackedEntry;

  const PackedEntry* FindPacked(const base::KeyId& key_id) const;
  PackedEntry* FindPacked(const base::KeyId& key_id);
  void Count(const PackedEntry& packed, int delta);
  uint16_t ActorIndex(base::ActorId actor) const;
  void ShrinkIfEmpty();
  void ForgetActors(absl::Span<const base::ActorId> kept);
  template <typename Change>
  void Redirty(PackedEntry& packed, Change change);
  bool YieldsTo(const PackedEntry& packed, const base::Version& version) const;
  absl::optional<KeyState> StateIn(const PackedEntry& packed) const;
  static uint8_t FlagsOver(const PackedEntry& replaced);
  PackedEntry& InsertPacked(const base::KeyId& key_id);
  void Remove(const PackedEntry& packed);
  void Pack(const LocatedEntry& located, PackedEntry& packed);
  base::KeyId IdOf(const PackedEntry& packed) const;
  uint64_t ExpiryOf(const PackedEntry& packed) const;
  LocatedEntry Unpack(const PackedEntry& packed) const;
  base::Version VersionOf(const PackedEntry& packed) const;
  static Location LocationOf(const PackedEntry& packed);

  IdTable entries_;
  std::map<base::KeyId, uint64_t> far_expiries_;  // Those that an entry has no room for.
  uint8_t shard_byte_ = 0;
  uint64_t mortal_count_ = 0;
  uint64_t tombstone_count_ = 0;
  uint64_t damaged_count_ = 0;
  uint64_t dirty_count_ = 0;
  bool is_flushing_ = false;
  size_t evict_hand_ = 0;
  ActorTable actors_;
};

}  // namespace slipstream::storage

#endif  // SLIPSTREAM_STORAGE_MEMORY_KEYDIR_SHARD_H_
