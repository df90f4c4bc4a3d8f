#include "storage/memory/keydir_shard.h"

#include <algorithm>
#include <cstring>
#include <type_traits>
#include <utility>
#include <vector>

#include "absl/strings/str_format.h"
#include "base/check.h"
#include "storage/ceilings.h"
#include "storage/format/record.h"

namespace slipstream::storage {
namespace {

// An unsigned number in `kBytes` bytes, lowest first.
template <size_t kBytes>
struct PackedInt {
  static constexpr uint64_t kMax = ~uint64_t{0} >> (64 - 8 * kBytes);

  uint64_t get() const {
    uint64_t value = 0;
    std::memcpy(&value, bytes, kBytes);
    return value;
  }
  void set(uint64_t value) {
    SLIP_CHECK(value <= kMax);
    std::memcpy(bytes, &value, kBytes);
  }

  uint8_t bytes[kBytes];
};

// A segment number above an offset.
constexpr int kOffsetBits = 30;
constexpr int kSegmentNumberBits = 26;
using PackedLocation = PackedInt<(kOffsetBits + kSegmentNumberBits) / 8>;

// While there are more entries for each actor, what all the actors take is little beside them, and
// a look at all entries for one that none names any more is not worth it.
constexpr uint64_t kEntriesPerActorMin = 16;

// Of VisitMortals: the entries in one look, and how many are passed over in the time of one visit.
constexpr size_t kEntriesPerLook = 1024;
constexpr size_t kPassedPerVisit = 8;

// In an entry it stands for this time, in the year 10889, and for all later ones.
constexpr uint64_t kFarExpiryMs = PackedInt<6>::kMax;
constexpr size_t kFarExpiryBytes = 80;  // A node of a map.

uint64_t NumberOf(const Location& location) {
  SLIP_CHECK(location.offset < kSegmentBytesMax);
  return uint64_t{location.segment_number} << kOffsetBits | location.offset;
}

// Of an entry.
enum Flag : uint8_t {
  kTombstone = 1,
  kDamaged = 2,
  kValueDropped = 4,
  kDirty = 8,
  kFlushing = 16,
  kShadowCounted = 32,  // Says something only of dirty and flushing ones.
  kTouched = 64,
  kOverFlushing = 128,  // Replaced one that was flushing: whether a run has that is not known yet.
};

}  // namespace

struct KeyDirShard::PackedEntry {
  uint8_t id_suffix[kIdSuffixBytes];
  base::ValueDigest value_digest;
  PackedInt<8> hlc;
  PackedInt<6> sequence;
  PackedInt<6> expires_at_ms;
  PackedLocation location;
  PackedInt<3> record_bytes;
  PackedInt<2> actor_index;
  uint8_t flags;

  bool is_mortal() const { return has(kTombstone) || expires_at_ms.get() != 0; }
  bool has(Flag flag) const { return (flags & flag) != 0; }
  void set(Flag flag) { flags |= flag; }
  void clear(Flag flag) { flags &= static_cast<uint8_t>(~flag); }

  // What must hold of it, here because only members may name the type.
  static constexpr bool FitsCeilings() {
    return kSequenceCeiling <= decltype(sequence)::kMax &&
           kSegmentBytesMax <= uint64_t{1} << kOffsetBits &&
           kSegmentNumberMax < uint64_t{1} << kSegmentNumberBits &&
           kRecordHeaderBytes + kKeyBytesCeiling + kValueBytesCeiling <=
               decltype(record_bytes)::kMax &&
           kActorsPerShardMax - 1 <= decltype(actor_index)::kMax;
  }
};

KeyDirShard::KeyDirShard(ChunkArena* arena) : entries_(arena, sizeof(PackedEntry)) {
  static_assert(sizeof(PackedEntry) == 72);
  static_assert(alignof(PackedEntry) == 1);
  static_assert(std::is_trivially_copyable_v<PackedEntry>, "its bytes are moved");
  static_assert(PackedEntry::FitsCeilings());
}

const KeyDirShard::PackedEntry* KeyDirShard::FindPacked(const base::KeyId& key_id) const {
  return reinterpret_cast<const PackedEntry*>(entries_.Find(key_id));
}

KeyDirShard::PackedEntry* KeyDirShard::FindPacked(const base::KeyId& key_id) {
  return reinterpret_cast<PackedEntry*>(entries_.Find(key_id));
}

absl::optional<LocatedEntry> KeyDirShard::Find(const base::KeyId& key_id) const {
  const PackedEntry* const found = FindPacked(key_id);
  if (found == nullptr) return absl::nullopt;
  return Unpack(*found);
}

absl::optional<LocatedEntry> KeyDirShard::FindAndTouch(const base::KeyId& key_id) {
  PackedEntry* const found = FindPacked(key_id);
  if (found == nullptr) return absl::nullopt;
  if (!found->has(kTouched)) found->set(kTouched);
  return Unpack(*found);
}

bool KeyDirShard::WouldTake(const base::KeyId& key_id, const base::Version& version) const {
  const PackedEntry* const found = FindPacked(key_id);
  return found == nullptr || YieldsTo(*found, version);
}

bool KeyDirShard::YieldsTo(const PackedEntry& packed, const base::Version& version) const {
  const base::Version stored = VersionOf(packed);
  return version > stored || (packed.has(kDamaged) && version == stored);
}

UpsertResult KeyDirShard::Upsert(const LocatedEntry& located, Precedence precedence) {
  UpsertResult result;
  const base::KeyId& key_id = located.entry.key_id;
  PackedEntry* packed = FindPacked(key_id);
  uint8_t inherited_flags = 0;
  if (packed != nullptr) {
    if (precedence == Precedence::kVersion && !YieldsTo(*packed, located.entry.version)) {
      return result;
    }
    result.replaced = LocationOf(*packed);
    result.replaced_bytes = static_cast<uint32_t>(packed->record_bytes.get());
    result.replaced_state = StateIn(*packed);
    inherited_flags = FlagsOver(*packed);
    Remove(*packed);
  } else {
    packed = &InsertPacked(key_id);
  }
  Pack(located, *packed);
  packed->set(kDirty);
  packed->set(kTouched);
  packed->flags |= inherited_flags;
  Count(*packed, +1);
  result.taken = true;
  return result;
}

absl::optional<KeyState> KeyDirShard::StateIn(const PackedEntry& packed) const {
  if (packed.has(kDamaged)) return absl::nullopt;
  if (packed.has(kTombstone)) return KeyState::kGone;
  return packed.is_mortal() ? StateOf(Unpack(packed).entry) : KeyState::kLive;
}

// Returns what the entry that takes the place of `replaced`, whose record is counted as dead with
// that, says of what it shadows. If a run has the replaced one, it is that; if not, it is what that
// one shadowed. Of a flushing one EndFlush knows.
uint8_t KeyDirShard::FlagsOver(const PackedEntry& replaced) {
  uint8_t flags = replaced.flags & (kShadowCounted | kOverFlushing);
  if (replaced.has(kFlushing)) {
    flags |= kOverFlushing;
  } else if (!replaced.has(kDirty)) {
    flags |= kShadowCounted;
  }
  return flags;
}

bool KeyDirShard::Move(const base::KeyId& key_id, const Location& from, const RecordCopy& copy) {
  PackedEntry* const found = FindPacked(key_id);
  if (found == nullptr || LocationOf(*found) != from) return false;
  Redirty(*found, [found, &copy] {
    found->location.set(NumberOf(copy.location));
    found->record_bytes.set(copy.record_bytes);
    copy.value_dropped ? found->set(kValueDropped) : found->clear(kValueDropped);
  });
  SLIP_CHECK(!copy.value_dropped || found->is_mortal());
  return true;
}

// Changes an entry that stands for the same record as before.
template <typename Change>
void KeyDirShard::Redirty(PackedEntry& packed, Change change) {
  const uint8_t inherited_flags = FlagsOver(packed);
  Count(packed, -1);
  change();
  packed.clear(kFlushing);
  packed.clear(kShadowCounted);
  packed.set(kDirty);
  packed.flags |= inherited_flags;
  Count(packed, +1);
}

void KeyDirShard::InsertMoved(const LocatedEntry& located) {
  PackedEntry& packed = InsertPacked(located.entry.key_id);
  Pack(located, packed);
  packed.set(kDirty);
  packed.set(kShadowCounted);
  Count(packed, +1);
}

void KeyDirShard::InsertClean(const LocatedEntry& located) {
  PackedEntry& packed = InsertPacked(located.entry.key_id);
  Pack(located, packed);
  Count(packed, +1);
}

bool KeyDirShard::CountShadow(const LocatedEntry& shadow) {
  PackedEntry* const found = FindPacked(shadow.entry.key_id);
  // What is clean is what the runs have.
  const bool is_known = found == nullptr || !found->has(kDirty) || found->has(kShadowCounted) ||
                        LocationOf(*found) == shadow.location;
  if (is_known) return false;
  found->set(kShadowCounted);
  return true;
}

// Adds an item for `key_id`, which has none; all but its id is for the caller to fill in.
KeyDirShard::PackedEntry& KeyDirShard::InsertPacked(const base::KeyId& key_id) {
  if (entries_.item_count() == 0) shard_byte_ = key_id.shard();
  SLIP_CHECK(key_id.shard() == shard_byte_);
  return *reinterpret_cast<PackedEntry*>(entries_.Insert(key_id));
}

void KeyDirShard::Clear() {
  entries_.Clear();
  far_expiries_.clear();
  mortal_count_ = tombstone_count_ = damaged_count_ = dirty_count_ = 0;
  is_flushing_ = false;
  actors_ = ActorTable();
}

void KeyDirShard::BeginFlush(std::vector<DirtyEntry>& entries) {
  if (dirty_count_ == 0) return;
  is_flushing_ = true;
  entries.reserve(entries.size() + dirty_count_);
  const base::KeyRange all = base::RangeOf(base::KeyPrefix{});
  entries_.VisitMutable(all, [this, &entries](char* item) {
    PackedEntry& packed = *reinterpret_cast<PackedEntry*>(item);
    if (!packed.has(kDirty)) return true;
    entries.push_back({.located = Unpack(packed), .shadow_counted = packed.has(kShadowCounted)});
    packed.clear(kDirty);
    packed.set(kFlushing);
    return true;
  });
  dirty_count_ = 0;
}

void KeyDirShard::EndFlush(bool durable) {
  if (!is_flushing_) return;
  is_flushing_ = false;
  // A sweep that removes nothing, as no order is needed.
  size_t hand = 0;
  entries_.Sweep(entries_.bucket_count(), hand, [this, durable](char* item) {
    PackedEntry& packed = *reinterpret_cast<PackedEntry*>(item);
    if (packed.has(kOverFlushing) && durable) packed.set(kShadowCounted);
    packed.clear(kOverFlushing);
    if (!packed.has(kFlushing)) return false;
    packed.clear(kFlushing);
    if (!durable) {
      packed.set(kDirty);
      ++dirty_count_;
    }
    return false;
  });
}

size_t KeyDirShard::Evict(size_t bucket_count) {
  const size_t evicted_count = entries_.Sweep(bucket_count, evict_hand_, [this](char* item) {
    PackedEntry& packed = *reinterpret_cast<PackedEntry*>(item);
    if (packed.has(kDirty) || packed.has(kFlushing) || packed.has(kDamaged)) return false;
    if (packed.has(kTouched)) {
      packed.clear(kTouched);
      return false;
    }
    Remove(packed);
    return true;
  });
  ShrinkIfEmpty();
  return evicted_count;
}

bool KeyDirShard::EraseIfClean(const base::KeyId& key_id) {
  const PackedEntry& packed = *FindPacked(key_id);
  if (packed.has(kDirty) || packed.has(kFlushing)) return false;
  Remove(packed);
  entries_.Erase(key_id);
  ShrinkIfEmpty();
  return true;
}

// Frees the directory of a table that was large once, and actors that nothing names.
void KeyDirShard::ShrinkIfEmpty() {
  if (entries_.item_count() != 0) return;
  entries_.Clear();
  actors_ = ActorTable();
}

absl::Status KeyDirShard::Admit(absl::Span<const base::ActorId> actors) {
  for (const base::ActorId actor : actors) {
    if (IsAdmitted(actor)) continue;
    const bool is_last_room = actors_.size() == kActorsPerShardMax;
    if (is_last_room ||
        (actors_.is_full() && entries_.item_count() < kEntriesPerActorMin * actors_.size())) {
      ForgetActors(actors);
    }
    if (actors_.size() == kActorsPerShardMax) {
      return absl::ResourceExhaustedError(
          absl::StrFormat("a shard holds records of %d actors already", actors_.size()));
    }
    actors_.Add(actor);
  }
  return absl::OkStatus();
}

// Forgets the actors that no entry names but for `kept`. The others get new numbers.
void KeyDirShard::ForgetActors(absl::Span<const base::ActorId> kept) {
  ActorTable named;
  size_t hand = 0;
  // A sweep that removes nothing, as no order is needed.
  entries_.Sweep(entries_.bucket_count(), hand, [this, &named](char* item) {
    PackedEntry& packed = *reinterpret_cast<PackedEntry*>(item);
    packed.actor_index.set(named.Add(VersionOf(packed).actor));
    return false;
  });
  for (const base::ActorId actor : kept) {
    if (IsAdmitted(actor)) named.Add(actor);
  }
  actors_ = std::move(named);
}

bool KeyDirShard::MarkDamaged(const base::KeyId& key_id, const Location& location) {
  PackedEntry* const found = FindPacked(key_id);
  if (found == nullptr || LocationOf(*found) != location) return false;
  Redirty(*found, [found] { found->set(kDamaged); });
  return true;
}

bool KeyDirShard::MarkSound(const base::KeyId& key_id, const Location& location) {
  PackedEntry* const found = FindPacked(key_id);
  if (found == nullptr || LocationOf(*found) != location) return false;
  Redirty(*found, [found] { found->clear(kDamaged); });
  return true;
}

bool KeyDirShard::Visit(const base::KeyRange& range,
                        absl::FunctionRef<bool(const LocatedEntry&)> visit) const {
  return entries_.Visit(range, [this, visit](const char* item) {
    return visit(Unpack(*reinterpret_cast<const PackedEntry*>(item)));
  });
}

MortalLook KeyDirShard::VisitMortals(const base::KeyId& first, uint64_t until_ms,
                                     absl::FunctionRef<void(const LocatedEntry&)> visit) const {
  if (mortal_count_ == 0)
    return {.next = base::Successor(base::RangeOf(base::MakePrefix(first, 8)).last)};
  const PackedEntry* next_due = nullptr;
  uint64_t next_due_ms = 0;
  size_t count = 0;
  size_t visited_count = 0;
  const base::KeyId last = entries_.Scan(first, kEntriesPerLook, [&](const char* item) {
    const PackedEntry& packed = *reinterpret_cast<const PackedEntry*>(item);
    ++count;
    if (!packed.is_mortal()) return;
    const bool is_hidden = packed.has(kTombstone) || packed.has(kValueDropped);
    if (const uint64_t due_ms = is_hidden ? 0 : ExpiryOf(packed); due_ms <= until_ms) {
      ++visited_count;
      visit(Unpack(packed));
    } else if (next_due == nullptr || due_ms < next_due_ms) {
      next_due = &packed;
      next_due_ms = due_ms;
    }
  });
  if (next_due != nullptr) visit(Unpack(*next_due));
  return {.next = base::Successor(last),
          .cost = 1 + visited_count + (count - visited_count) / kPassedPerVisit};
}

uint64_t KeyDirShard::bytes() const {
  return sizeof(*this) + entries_.bytes() + far_expiries_.size() * kFarExpiryBytes +
         actors_.bytes();
}

// Forgets all that is kept beside an entry which is about to go, or to be overwritten.
void KeyDirShard::Remove(const PackedEntry& packed) {
  Count(packed, -1);
  if (packed.expires_at_ms.get() == kFarExpiryMs) far_expiries_.erase(IdOf(packed));
}

void KeyDirShard::Count(const PackedEntry& packed, int delta) {
  if (packed.has(kDirty)) dirty_count_ += delta;
  if (packed.is_mortal()) mortal_count_ += delta;
  if (packed.has(kDamaged)) {
    damaged_count_ += delta;
  } else if (packed.has(kTombstone)) {
    tombstone_count_ += delta;
  }
}

uint16_t KeyDirShard::ActorIndex(base::ActorId actor) const {
  const absl::optional<uint16_t> index = actors_.Find(actor);
  SLIP_CHECK(index.has_value());
  return *index;
}

// Fills in all but the id.
void KeyDirShard::Pack(const LocatedEntry& located, PackedEntry& packed) {
  const Entry& entry = located.entry;
  const Location& location = located.location;
  packed.value_digest = entry.value_digest;
  packed.hlc.set(entry.version.hlc);
  packed.sequence.set(entry.sequence);
  packed.expires_at_ms.set(std::min(entry.expires_at_ms, kFarExpiryMs));
  if (entry.expires_at_ms >= kFarExpiryMs) far_expiries_[entry.key_id] = entry.expires_at_ms;
  packed.location.set(NumberOf(location));
  packed.record_bytes.set(entry.record_bytes);
  packed.actor_index.set(ActorIndex(entry.version.actor));
  packed.flags =
      static_cast<uint8_t>((entry.tombstone ? kTombstone : 0) | (located.damaged ? kDamaged : 0) |
                           (entry.value_dropped ? kValueDropped : 0));
}

base::KeyId KeyDirShard::IdOf(const PackedEntry& packed) const {
  base::KeyId key_id;
  key_id.bytes[0] = shard_byte_;
  std::memcpy(key_id.bytes.data() + 1, packed.id_suffix, kIdSuffixBytes);
  return key_id;
}

uint64_t KeyDirShard::ExpiryOf(const PackedEntry& packed) const {
  const uint64_t expires_at_ms = packed.expires_at_ms.get();
  return expires_at_ms == kFarExpiryMs ? far_expiries_.at(IdOf(packed)) : expires_at_ms;
}

LocatedEntry KeyDirShard::Unpack(const PackedEntry& packed) const {
  LocatedEntry located;
  Entry& entry = located.entry;
  entry.key_id = IdOf(packed);
  entry.version = VersionOf(packed);
  entry.sequence = packed.sequence.get();
  entry.expires_at_ms = ExpiryOf(packed);
  entry.value_dropped = packed.has(kValueDropped);
  entry.value_digest = packed.value_digest;
  entry.record_bytes = static_cast<uint32_t>(packed.record_bytes.get());
  entry.tombstone = packed.has(kTombstone);
  located.location = LocationOf(packed);
  located.damaged = packed.has(kDamaged);
  return located;
}

base::Version KeyDirShard::VersionOf(const PackedEntry& packed) const {
  return {.hlc = packed.hlc.get(),
          .actor = actors_.at(static_cast<uint16_t>(packed.actor_index.get()))};
}

Location KeyDirShard::LocationOf(const PackedEntry& packed) {
  const uint64_t location = packed.location.get();
  return {.segment_number = static_cast<uint32_t>(location >> kOffsetBits),
          .offset = static_cast<uint32_t>(location & ((1u << kOffsetBits) - 1))};
}

}  // namespace slipstream::storage
