// The engine's side of many reads at once.
//
// What goes wrong with a read, be it that compaction moved its record meanwhile, is left to a
// single read of the key, which knows what to do about it.
//
// Compressed values may be many times as long as their records. So results end also once their
// values are longer together than what may be read.

#include <memory>
#include <utility>

#include "absl/types/span.h"
#include "base/status_macros.h"
#include "storage/background/live_scan.h"
#include "storage/engine/engine_impl.h"
#include "storage/log/log_read.h"

namespace slipstream::storage {
namespace {

// The marks of a scan take this part of the memory limit, which covers a log of 20 times the limit.
constexpr uint64_t kLimitPerScanMarks = 32;
// What GetMany finds of so many keys stays in the processor's cache until it is used.
constexpr size_t kSoughtAtOnce = 512;

// A key of GetMany, and what memory has of it.
struct SoughtKey {
  base::KeyId key_id;
  absl::optional<ReadResult> kept;  // By the value cache.
  ValueCache::Lease lease;          // If it is not.
  absl::optional<KeyDir::Lookup> lookup;
};

// A record that GetMany and GetRecords read together with others.
struct WaitingRead {
  size_t index = 0;  // Of its key.
  LocatedEntry located;
  Lsn lsn = 0;  // As ReadResult::lsn.
  ValueCache::Lease lease;
  StartedLogRead read;
};

JoinedReads ReadTogether(FileSystem* fs, absl::Span<const WaitingRead> waiting) {
  std::vector<const StartedLogRead*> reads;
  reads.reserve(waiting.size());
  for (const WaitingRead& one : waiting) reads.push_back(&one.read);
  return JoinedReads(fs, reads);
}

// Returns the record that `one` has waited for, which points into `bytes`.
absl::StatusOr<CurrentRecord> DecodeAwaited(const WaitingRead& one,
                                            const absl::StatusOr<absl::string_view>& bytes) {
  SLIP_RETURN_IF_ERROR(bytes.status());
  CurrentRecord current{
      .entry = one.located.entry, .location = one.located.location, .lsn = one.lsn};
  SLIP_RETURN_IF_ERROR(DecodeCurrent(one.located.entry, *bytes, Check::kChecksum, current));
  return current;
}

}  // namespace

std::vector<absl::StatusOr<Record>> EngineImpl::GetRecords(absl::Span<const base::KeyId> key_ids,
                                                           size_t bytes_max) {
  // If that fails, the single reads below meet the same error.
  const FoundEntries entries = PeekEntries(key_ids).value_or(FoundEntries(key_ids.size()));
  std::vector<absl::StatusOr<Record>> records;
  std::vector<WaitingRead> waiting;
  size_t bytes = 0;
  for (const base::KeyId& key_id : key_ids) {
    const absl::optional<LocatedEntry>& found = entries[records.size()];
    if (found.has_value() && !found->damaged) {
      const LocatedEntry& located = *found;
      bytes += located.entry.record_bytes;
      if (bytes > bytes_max && !records.empty()) break;
      absl::StatusOr<StartedLogRead> read =
          log_->StartRead(located.location, located.entry.record_bytes);
      if (read.ok()) {
        waiting.push_back({.index = records.size(), .located = located, .read = *std::move(read)});
        records.emplace_back();
        continue;
      }
    }
    const absl::StatusOr<Record>& record = records.emplace_back(GetRecord(key_id, nullptr));
    if (found.has_value() || !record.ok()) continue;
    bytes += record->key.size() + record->value.size();
    if (bytes > bytes_max) break;
  }
  const JoinedReads reads = ReadTogether(fs_, waiting);
  size_t value_bytes = 0;
  for (size_t i = 0; i < waiting.size(); ++i) {
    const WaitingRead& one = waiting[i];
    if (value_bytes > bytes_max) {
      records.resize(one.index, absl::UnknownError(""));
      return records;
    }
    const absl::StatusOr<CurrentRecord> current = DecodeAwaited(one, reads.bytes(i));
    absl::StatusOr<Record>& record = records[one.index];
    record = current.ok() ? RecordOf(*current) : GetRecord(key_ids[one.index], nullptr);
    if (record.ok()) value_bytes += record->value.size();
  }
  return records;
}

absl::StatusOr<std::unique_ptr<RecordScan>> EngineImpl::ScanRecords() {
  SLIP_ASSIGN_OR_RETURN(const LogCut cut, log_->Cut());
  const auto walk = [this](const base::KeyId& first,
                           absl::FunctionRef<void(const Location&)> visit) {
    size_t count = 0;
    return VisitFrom(first, [&](const LocatedEntry& located) {
      if (!located.damaged && !collector_.Collects(located.entry)) visit(located.location);
      return ++count < 4 * kVisitLookEntriesMax;
    });
  };
  const uint64_t limit =
      options_.memory_limit_bytes == 0 ? UINT64_MAX : options_.memory_limit_bytes;
  return std::make_unique<LiveScan>(log_.get(), cut, walk, limit / kLimitPerScanMarks);
}

// Not thread-safe.
class EngineImpl::ManyReads {
 public:
  using Result = absl::StatusOr<ReadResult>;

  ManyReads(EngineImpl* engine, absl::Span<const absl::string_view> keys, absl::Time now,
            size_t bytes_max)
      : engine_(*engine), keys_(keys), now_(now), bytes_max_(bytes_max) {}

  std::vector<Result> Run() && {
    results_.reserve(keys_.size());
    size_t bytes = 0;  // Of what is there, and of what will be read.
    for (size_t next = 0; results_.size() < keys_.size() && bytes <= bytes_max_; ++next) {
      if (next == sought_.size()) {
        Seek(keys_.subspan(results_.size(), kSoughtAtOnce), bytes_max_ - bytes);
        next = 0;
      }
      absl::optional<Result> result = Begin(sought_[next], keys_[results_.size()]);
      const size_t next_bytes = !result.has_value() ? waiting_.back().located.entry.record_bytes
                                : result->ok()      ? (*result)->value.size()
                                                    : 0;
      if (bytes != 0 && bytes + next_bytes > bytes_max_) {
        if (!result.has_value()) waiting_.pop_back();
        break;
      }
      bytes += next_bytes;
      result.has_value() ? results_.emplace_back(*std::move(result))
                         : results_.emplace_back(absl::in_place);
    }
    FinishReads();
    return std::move(results_);
  }

 private:
  // Looks for `keys` in memory, all at once: for as many from the front as have no more than
  // `bytes_max` bytes of values there, and one more.
  void Seek(absl::Span<const absl::string_view> keys, size_t bytes_max) {
    sought_.clear();
    sought_.reserve(keys.size());
    std::vector<base::KeyId> missed;  // By the value cache.
    size_t bytes = 0;
    for (const absl::string_view key : keys) {
      if (bytes > bytes_max) break;
      SoughtKey& each = sought_.emplace_back();
      if (!CheckKeySize(key, kKeyBytesCeiling).ok()) continue;
      each.key_id = base::KeyIdOf(key);
      each.kept = engine_.FindKept(each.key_id, key, now_);
      if (each.kept.has_value()) {
        bytes += each.kept->value.size();
        continue;
      }
      each.lease = engine_.value_cache_.LeaseFor(each.key_id);
      missed.push_back(each.key_id);
    }
    const std::vector<KeyDir::Lookup> lookups = engine_.keydir_.FindMany(missed);
    std::vector<base::KeyId> cold;
    size_t next = 0;
    for (SoughtKey& each : sought_) {
      if (next == missed.size()) break;
      if (each.kept.has_value() || each.key_id != missed[next]) continue;
      each.lookup = lookups[next++];
      if (!each.lookup->located.has_value() && !each.lookup->complete) cold.push_back(each.key_id);
    }
    // They wait together for the disk. Begin finds them in memory, or meets the same error.
    if (cold.size() > 1) engine_.LoadCold(std::move(cold)).IgnoreError();
  }

  // Reads `key`, which was looked for, as Get. Or starts the read of the log that this takes, and
  // returns nothing.
  absl::optional<Result> Begin(SoughtKey& sought, absl::string_view key) {
    if (sought.kept.has_value()) return *std::move(sought.kept);
    if (!sought.lookup.has_value()) return engine_.Get(key, now_);
    absl::optional<LocatedEntry>& found = sought.lookup->located;
    if (!found.has_value() && !sought.lookup->complete) {
      const absl::StatusOr<absl::optional<LocatedEntry>> cold = engine_.FindEntry(sought.key_id);
      if (!cold.ok()) return engine_.Get(key, now_);
      found = *cold;
    }
    if (!found.has_value() || engine_.collector_.Collects(found->entry)) return ReadResult{};
    if (found->damaged) return engine_.Get(key, now_);
    const Lsn lsn = engine_.LsnToAwait(found->location);
    if (IsHidden(found->entry, now_)) {
      return engine_.Reveal(sought.key_id, sought.lease, key,
                            {.entry = found->entry, .location = found->location, .lsn = lsn}, now_);
    }
    absl::StatusOr<StartedLogRead> read =
        engine_.log_->StartRead(found->location, found->entry.record_bytes,
                                waiting_.empty() ? nullptr : &waiting_.back().read);
    if (!read.ok()) return engine_.Get(key, now_);
    if (waiting_.empty()) waiting_.reserve(keys_.size() - results_.size());
    waiting_.push_back({.index = results_.size(),
                        .located = *found,
                        .lsn = lsn,
                        .lease = sought.lease,
                        .read = *std::move(read)});
    return absl::nullopt;
  }

  // Reads what is waited for, and fills in its results.
  void FinishReads() {
    const JoinedReads reads = ReadTogether(engine_.fs_, waiting_);
    size_t value_bytes = 0;
    for (size_t i = 0; i < waiting_.size(); ++i) {
      const WaitingRead& one = waiting_[i];
      if (value_bytes > bytes_max_) return results_.resize(one.index, absl::UnknownError(""));
      const absl::StatusOr<CurrentRecord> current = DecodeAwaited(one, reads.bytes(i));
      const absl::string_view key = keys_[one.index];
      Result& result = results_[one.index];
      result = current.ok()
                   ? engine_.Reveal(one.located.entry.key_id, one.lease, key, *current, now_)
                   : engine_.Get(key, now_);
      if (result.ok()) value_bytes += result->value.size();
    }
  }

  EngineImpl& engine_;
  const absl::Span<const absl::string_view> keys_;
  const absl::Time now_;
  const size_t bytes_max_;
  std::vector<SoughtKey> sought_;
  std::vector<WaitingRead> waiting_;
  std::vector<Result> results_;
};

std::vector<absl::StatusOr<ReadResult>> EngineImpl::GetMany(
    absl::Span<const absl::string_view> keys, absl::Time now, size_t bytes_max) {
  return ManyReads(this, keys, now, bytes_max).Run();
}

}  // namespace slipstream::storage
