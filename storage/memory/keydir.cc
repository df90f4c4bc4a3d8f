#include "storage/memory/keydir.h"

#include <algorithm>
#include <bit>
#include <numeric>

#include "base/check.h"

namespace slipstream::storage {
namespace {

// Keys whose memory FindMany waits for at once: so much of it fits the nearest cache.
constexpr size_t kFoundAtOnce = 32;

}  // namespace

base::KeyRange RangeOfShard(uint8_t shard) {
  const base::KeyId shard_bits{.bytes = {shard}};
  return base::RangeOf(base::MakePrefix(shard_bits, 8));
}

// Which locks are held is data here, `mask`, and beyond what the thread-safety analysis can follow.
KeyDir::Exclusive::Exclusive(KeyDir* keydir, StripeMask mask) ABSL_NO_THREAD_SAFETY_ANALYSIS
    : keydir_(keydir),
      mask_(mask) {
  for (StripeMask rest = mask_; rest != 0; rest &= rest - 1) {
    keydir_->stripes_[std::countr_zero(rest)].mutex.Lock();
  }
}

KeyDir::Exclusive::~Exclusive() ABSL_NO_THREAD_SAFETY_ANALYSIS {
  for (StripeMask rest = mask_; rest != 0; rest &= rest - 1) {
    keydir_->stripes_[std::countr_zero(rest)].mutex.Unlock();
  }
}

KeyDir::Shard& KeyDir::Exclusive::shard(uint8_t shard) ABSL_NO_THREAD_SAFETY_ANALYSIS {
  SLIP_CHECK((mask_ & StripeOf(shard)) != 0);
  return keydir_->stripes_[shard / kShardsPerStripe].shards[shard % kShardsPerStripe];
}

KeyDir::Lookup KeyDir::Find(const base::KeyId& key_id) {
  Stripe& stripe = stripes_[key_id.shard() / kShardsPerStripe];
  absl::MutexLock lock(&stripe.mutex);
  Shard& shard = stripe.shards[key_id.shard() % kShardsPerStripe];
  return {.located = shard.table.FindAndTouch(key_id), .complete = shard.complete};
}

std::vector<KeyDir::Lookup> KeyDir::FindMany(absl::Span<const base::KeyId> key_ids) {
  const auto stripe_of = [](const base::KeyId& key_id) {
    return key_id.shard() / kShardsPerStripe;
  };
  // The indexes of all, ordered by their stripes: those of one end where the next one's begin.
  std::array<size_t, kStripeCount + 1> ends = {};
  for (const base::KeyId& key_id : key_ids) ++ends[stripe_of(key_id) + 1];
  std::partial_sum(ends.begin(), ends.end(), ends.begin());
  std::vector<size_t> order(key_ids.size());
  for (size_t i = 0; i < key_ids.size(); ++i) order[ends[stripe_of(key_ids[i])]++] = i;
  std::vector<Lookup> lookups(key_ids.size());
  size_t begin = 0;
  for (size_t number = 0; number < kStripeCount; ++number) {
    Stripe& stripe = stripes_[number];
    while (begin < ends[number]) {
      const size_t end = std::min(ends[number], begin + kFoundAtOnce);
      const absl::Span<const size_t> some = absl::MakeConstSpan(order).subspan(begin, end - begin);
      begin = end;
      absl::MutexLock lock(&stripe.mutex);
      for (const IdTable::Part part :
           {IdTable::Part::kBucket, IdTable::Part::kList, IdTable::Part::kItem}) {
        for (const size_t i : some) {
          stripe.shards[key_ids[i].shard() % kShardsPerStripe].table.Prefetch(key_ids[i], part);
        }
      }
      for (const size_t i : some) {
        Shard& shard = stripe.shards[key_ids[i].shard() % kShardsPerStripe];
        lookups[i] = {.located = shard.table.FindAndTouch(key_ids[i]), .complete = shard.complete};
      }
    }
  }
  return lookups;
}

void KeyDir::Prefetch(absl::Span<const base::KeyId> key_ids) {
  StripeMask mask = 0;
  for (const base::KeyId& key_id : key_ids) mask |= StripeOf(key_id.shard());
  Exclusive locked(this, mask);
  for (const IdTable::Part part :
       {IdTable::Part::kBucket, IdTable::Part::kList, IdTable::Part::kItem}) {
    for (const base::KeyId& key_id : key_ids)
      locked.shard(key_id.shard()).table.Prefetch(key_id, part);
  }
}

void KeyDir::Visit(const base::KeyRange& range,
                   absl::FunctionRef<bool(const LocatedEntry&)> visit) {
  for (int index = range.first.shard(); index <= range.last.shard(); ++index) {
    // The part of the range that lies in this shard.
    base::KeyRange part = RangeOfShard(static_cast<uint8_t>(index));
    part.first = std::max(part.first, range.first);
    part.last = std::min(part.last, range.last);
    Stripe& stripe = stripes_[index / kShardsPerStripe];
    absl::MutexLock lock(&stripe.mutex);
    if (!stripe.shards[index % kShardsPerStripe].table.Visit(part, visit)) return;
  }
}

void KeyDir::Clear() {
  for (Stripe& stripe : stripes_) {
    absl::MutexLock lock(&stripe.mutex);
    for (Shard& shard : stripe.shards) {
      shard.table.Clear();
      shard.last_sequence = 0;
      shard.complete = true;
    }
  }
}

KeyDirStats KeyDir::stats() const {
  KeyDirStats stats;
  for (const Stripe& stripe : stripes_) {
    absl::MutexLock lock(&stripe.mutex);
    stats.bytes += sizeof(Stripe) - sizeof(stripe.shards);
    for (const Shard& shard : stripe.shards) {
      stats.live_count += shard.table.live_count();
      stats.tombstone_count += shard.table.tombstone_count();
      stats.damaged_count += shard.table.damaged_count();
      stats.dirty_count += shard.table.dirty_count();
      stats.complete = stats.complete && shard.complete;
      stats.bytes += shard.table.bytes() + sizeof(Shard) - sizeof(KeyDirShard);
    }
  }
  return stats;
}

}  // namespace slipstream::storage
