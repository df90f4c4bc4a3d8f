// The engine's side of many reads at once.
//
// What goes wrong with a read, be it that compaction moved its record meanwhile, is left to a
// single read of the key, which knows what to do about it.
//
// Compressed values may be many times as long as their records. So results end also once their
// values are longer together than what may be read.

#include <memory>
#include <utility>
#include <variant>

#include "absl/types/span.h"
#include "base/status_macros.h"
#include "storage/background/live_scan.h"
#include "storage/engine/engine_impl.h"
#include "storage/log/log_read.h"

namespace slipstream::storage {
namespace {

// The marks of a scan take this part of the memory limit, which covers a log of 20 times the limit.
constexpr uint64_t kLimitPerScanMarks = 32;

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

std::vector<absl::StatusOr<ReadResult>> EngineImpl::GetMany(
    absl::Span<const absl::string_view> keys, absl::Time now, size_t bytes_max) {
  std::vector<SoughtKey> sought = Seek(keys, now, bytes_max);
  std::vector<absl::StatusOr<ReadResult>> results;
  std::vector<WaitingRead> waiting;
  size_t bytes = 0;  // Of what is there, and of what will be read.
  for (SoughtKey& each : sought) {
    if (bytes > bytes_max) break;
    BegunRead begun = Begin(std::move(each), keys[results.size()], now);
    auto* const result = std::get_if<absl::StatusOr<ReadResult>>(&begun);
    auto* const wait = std::get_if<WaitingRead>(&begun);
    size_t next_bytes = 0;
    if (wait != nullptr) {
      next_bytes = wait->located.entry.record_bytes;
    } else if (result->ok()) {
      next_bytes = (*result)->value.size();
    }
    if (bytes != 0 && bytes + next_bytes > bytes_max) break;
    bytes += next_bytes;
    if (wait != nullptr) {
      wait->index = results.size();
      waiting.push_back(std::move(*wait));
      results.emplace_back();
    } else {
      results.push_back(std::move(*result));
    }
  }
  FinishReads(absl::MakeSpan(waiting), keys, now, bytes_max, results);
  return results;
}

// Looks for `keys` in memory, all at once: for as many from the front as have no more than
// `bytes_max` bytes of values there, and one more.
std::vector<SoughtKey> EngineImpl::Seek(absl::Span<const absl::string_view> keys, absl::Time now,
                                        size_t bytes_max) {
  std::vector<SoughtKey> sought;
  std::vector<base::KeyId> missed;  // By the value cache.
  size_t bytes = 0;
  for (const absl::string_view key : keys) {
    if (bytes > bytes_max) break;
    SoughtKey& each = sought.emplace_back();
    if (!CheckKeySize(key, kKeyBytesCeiling).ok()) continue;
    each.key_id = base::KeyIdOf(key);
    each.kept = FindKept(each.key_id, key, now);
    if (each.kept.has_value()) {
      bytes += each.kept->value.size();
      continue;
    }
    each.lease = value_cache_.LeaseFor(each.key_id);
    missed.push_back(each.key_id);
  }
  std::vector<KeyDir::Lookup> lookups = keydir_.FindMany(missed);
  size_t next = 0;
  for (SoughtKey& each : sought) {
    if (next == missed.size()) break;
    if (!each.kept.has_value() && each.key_id == missed[next]) each.lookup = lookups[next++];
  }
  return sought;
}

// Reads `key`, which was looked for, as Get, or starts the read of the log that this takes.
BegunRead EngineImpl::Begin(SoughtKey sought, absl::string_view key, absl::Time now) {
  if (sought.kept.has_value()) return *std::move(sought.kept);
  if (!sought.lookup.has_value()) return Get(key, now);
  const base::KeyId& key_id = sought.key_id;
  absl::optional<LocatedEntry> found = sought.lookup->located;
  if (!found.has_value() && !sought.lookup->complete) {
    const absl::StatusOr<absl::optional<LocatedEntry>> cold = FindEntry(key_id);
    if (!cold.ok()) return Get(key, now);
    found = *cold;
  }
  if (!found.has_value() || collector_.Collects(found->entry)) return ReadResult{};
  if (found->damaged) return Get(key, now);
  const Lsn lsn = LsnToAwait(found->location);
  if (IsHidden(found->entry, now)) {
    return Reveal(key_id, sought.lease, key,
                  {.entry = found->entry, .location = found->location, .lsn = lsn}, now);
  }
  absl::StatusOr<StartedLogRead> read = log_->StartRead(found->location, found->entry.record_bytes);
  if (!read.ok()) return Get(key, now);
  return WaitingRead{.key_id = key_id,
                     .located = *found,
                     .lsn = lsn,
                     .lease = sought.lease,
                     .read = *std::move(read)};
}

// Reads what `waiting` waits for, and fills in its results.
void EngineImpl::FinishReads(absl::Span<WaitingRead> waiting,
                             absl::Span<const absl::string_view> keys, absl::Time now,
                             size_t bytes_max, std::vector<absl::StatusOr<ReadResult>>& results) {
  const JoinedReads reads = ReadTogether(fs_, waiting);
  size_t value_bytes = 0;
  for (size_t i = 0; i < waiting.size(); ++i) {
    const WaitingRead& one = waiting[i];
    if (value_bytes > bytes_max) {
      results.resize(one.index, absl::UnknownError(""));
      return;
    }
    const absl::StatusOr<CurrentRecord> current = DecodeAwaited(one, reads.bytes(i));
    const absl::string_view key = keys[one.index];
    absl::StatusOr<ReadResult>& result = results[one.index];
    result = current.ok() ? Reveal(one.key_id, one.lease, key, *current, now) : Get(key, now);
    if (result.ok()) value_bytes += result->value.size();
  }
}

}  // namespace slipstream::storage
