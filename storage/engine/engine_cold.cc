// The two layers of EngineImpl as one: entries in memory above entries in the runs.
//
// Of a key, the entry in memory is never older than one in a run. What was read from the runs
// without a lock counts only if, under the lock, they are still the ones in force: else what memory
// lacks may have left it for a newer run meanwhile.

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/strings/str_cat.h"
#include "base/error_reason.h"
#include "base/status_macros.h"
#include "storage/engine/engine_impl.h"
#include "storage/format/index_file.h"
#include "storage/format/run_format.h"
#include "storage/io/nonblocking.h"
#include "storage/sorted_log/run_cursor.h"
#include "storage/sorted_log/run_reader.h"

namespace slipstream::storage {
namespace {

// What a look-up of many keys reads of a run at once, wherever the pages are.
constexpr size_t kPagesAtOnce = 32;
// Of a run, when it is walked.
constexpr size_t kEntriesPerRead = kRunCursorBytesPerRead / kPageBytes * kRunEntriesPerPage;

base::KeyRange Intersect(const base::KeyRange& a, const base::KeyRange& b) {
  return {.first = std::max(a.first, b.first), .last = std::min(a.last, b.last)};
}

// Visits what `table` and `cold`, which is sorted, have of `range`; the table's is the newer.
bool VisitBoth(const KeyDirShard& table, absl::Span<const LocatedEntry> cold,
               const base::KeyRange& range, absl::FunctionRef<bool(const LocatedEntry&)> visit) {
  size_t next = 0;
  const bool go_on = table.Visit(range, [&](const LocatedEntry& hot) {
    while (next < cold.size() && cold[next].entry.key_id < hot.entry.key_id) {
      if (!visit(cold[next++])) return false;
    }
    if (next < cold.size() && cold[next].entry.key_id == hot.entry.key_id) ++next;
    return visit(hot);
  });
  if (!go_on) return false;
  while (next < cold.size()) {
    if (!visit(cold[next++])) return false;
  }
  return true;
}

// Visits what the first shard of `range` has of it if that is all in memory; returns whether it is.
bool VisitIfInMemory(KeyDir& keydir, const base::KeyRange& range,
                     absl::FunctionRef<bool(const LocatedEntry&)> visit, Visited& visited) {
  const uint8_t index = range.first.shard();
  const base::KeyRange part = Intersect(RangeOfShard(index), range);
  KeyDir::Exclusive locked(&keydir, StripeOf(index));
  const KeyDir::Shard& shard = locked.shard(index);
  if (part.first == part.last) {
    const absl::optional<LocatedEntry> located = shard.table.Find(part.first);
    if (!located.has_value() && !shard.complete) return false;
    visited.stopped = located.has_value() && !visit(*located);
  } else {
    if (!shard.complete) return false;
    visited.stopped = !shard.table.Visit(part, visit);
  }
  visited.next = base::Successor(part.last);
  return true;
}

bool IsCold(const KeyDir::Lookup& lookup) {
  return !lookup.located.has_value() && !lookup.complete;
}

// Returns those of `key_ids` about which memory says nothing, by their `lookups`.
std::vector<base::KeyId> ColdOf(absl::Span<const base::KeyId> key_ids,
                                absl::Span<const KeyDir::Lookup> lookups) {
  std::vector<base::KeyId> cold;
  for (size_t i = 0; i < key_ids.size(); ++i) {
    if (IsCold(lookups[i])) cold.push_back(key_ids[i]);
  }
  return cold;
}

// Returns the newest entries that `runs` have of `key_ids`, in no order.
absl::StatusOr<std::vector<LocatedEntry>> FindInRuns(FileSystem* fs, const RunSet& runs,
                                                     std::vector<base::KeyId> key_ids,
                                                     EngineCounts& counts) {
  std::vector<base::KeyId> open = std::move(key_ids);  // No run so far has these.
  std::sort(open.begin(), open.end());
  std::vector<LocatedEntry> found;
  for (const std::shared_ptr<const SortedRun>& run : runs.runs()) {
    RunPageBuffer pages(kPagesAtOnce, RunPageBuffer::Missing::kOne);
    size_t kept = 0;
    for (size_t next = 0; next < open.size();) {
      SLIP_ASSIGN_OR_RETURN(const size_t count,
                            run->ReadAhead(fs, absl::MakeConstSpan(open).subspan(next), pages));
      for (const size_t end = next + count; next < end; ++next) {
        SLIP_ASSIGN_OR_RETURN(const absl::optional<RunEntry> entry, run->Find(open[next], pages));
        if (entry.has_value()) {
          found.push_back(entry->located);
        } else {
          open[kept++] = open[next];
        }
      }
    }
    open.resize(kept);
    counts.run_reads.fetch_add(pages.read_bytes() / (kPagesAtOnce * kPageBytes) + 1,
                               std::memory_order_relaxed);
  }
  return found;
}

}  // namespace

absl::StatusOr<absl::optional<LocatedEntry>> EngineImpl::FindEntry(const base::KeyId& key_id) {
  for (;;) {
    const KeyDir::Lookup lookup = keydir_.Find(key_id);
    if (!IsCold(lookup)) return collector_.Visible(lookup.located);
    const SortedLog::View view = sorted_log_.view();
    absl::StatusOr<absl::optional<RunEntry>> found = view.runs->Find(key_id);
    if (!found.ok()) return StopOver(found.status());
    if (found->has_value()) counts_.run_reads.fetch_add(1, std::memory_order_relaxed);
    // Had it left memory before the look into it, the runs would have it.
    if (!found->has_value()) return absl::nullopt;
    KeyDir::Exclusive locked(&keydir_, StripeOf(key_id.shard()));
    if (sorted_log_.generation() != view.generation) continue;
    KeyDir::Shard& shard = locked.shard(key_id.shard());
    if (const auto located = shard.table.Find(key_id)) return collector_.Visible(located);
    SLIP_RETURN_IF_ERROR(InsertClean((*found)->located, shard));
    return collector_.Visible((*found)->located);
  }
}

// Takes the newest entry that the runs have of a key into memory. Not a collectable one, whose
// record may be gone.
absl::Status EngineImpl::InsertClean(const LocatedEntry& located, KeyDir::Shard& shard) {
  if (collector_.Collects(located.entry)) return absl::OkStatus();
  SLIP_RETURN_IF_ERROR(hot_.Admit({located.entry.version.actor}, shard));
  const uint64_t bytes_before = shard.table.bytes();
  shard.table.InsertClean(located);
  hot_.NoteChange(shard, bytes_before);
  return absl::OkStatus();
}

// Does for many keys what FindEntry does. They wait together for memory, and for the disk.
absl::StatusOr<FoundEntries> EngineImpl::FindEntries(absl::Span<const base::KeyId> key_ids) {
  const std::vector<KeyDir::Lookup> lookups = keydir_.FindMany(key_ids);
  std::vector<base::KeyId> cold = ColdOf(key_ids, lookups);
  // The keys that need a look of their own. After an error that is all, and FindEntry meets it too.
  if (cold.size() > 1) cold = LoadCold(cold).value_or(cold);
  std::sort(cold.begin(), cold.end());
  FoundEntries found(key_ids.size());
  for (size_t i = 0; i < key_ids.size(); ++i) {
    if (IsCold(lookups[i]) && std::binary_search(cold.begin(), cold.end(), key_ids[i])) {
      SLIP_ASSIGN_OR_RETURN(found[i], FindEntry(key_ids[i]));
    } else {
      found[i] = collector_.Visible(lookups[i].located);
    }
  }
  return found;
}

// Like FindEntries, but leaves cold entries on disk: a peer that copies the store must not fill
// memory. Each entry was current at some moment of the call.
absl::StatusOr<FoundEntries> EngineImpl::PeekEntries(absl::Span<const base::KeyId> key_ids) {
  const std::vector<KeyDir::Lookup> lookups = keydir_.FindMany(key_ids);
  std::vector<LocatedEntry> cold;
  if (std::vector<base::KeyId> missed = ColdOf(key_ids, lookups); !missed.empty()) {
    const SortedLog::View view = sorted_log_.view();
    SLIP_ASSIGN_OR_RETURN(cold, FindInRuns(fs_, *view.runs, std::move(missed), counts_));
  }
  absl::flat_hash_map<absl::string_view, const LocatedEntry*> by_id(cold.size());
  for (const LocatedEntry& located : cold) by_id[located.entry.key_id.view()] = &located;

  FoundEntries found(key_ids.size());
  for (size_t i = 0; i < key_ids.size(); ++i) {
    const auto on_disk = by_id.find(key_ids[i].view());
    found[i] = collector_.Visible(on_disk == by_id.end() ? lookups[i].located : *on_disk->second);
  }
  return found;
}

bool EngineImpl::LoadEntries(absl::Span<const base::KeyId> key_ids) {
  // Before the look-ups, which would spare their entries from eviction at the cost of the clients'.
  if (!hot_.HasRoomFor(key_ids.size())) return false;
  std::vector<base::KeyId> cold = ColdOf(key_ids, keydir_.FindMany(key_ids));
  if (cold.empty()) return false;
  // LoadCold gives up when the runs change.
  const uint64_t generation = sorted_log_.generation();
  return LoadCold(std::move(cold)).ok() && sorted_log_.generation() == generation;
}

// Brings entries from the runs into memory; what it leaves out, FindEntry still finds. Returns
// those of `key_ids` that the runs have.
absl::StatusOr<std::vector<base::KeyId>> EngineImpl::LoadCold(std::vector<base::KeyId> key_ids) {
  const SortedLog::View view = sorted_log_.view();
  SLIP_ASSIGN_OR_RETURN(const std::vector<LocatedEntry> found,
                        FindInRuns(fs_, *view.runs, std::move(key_ids), counts_));
  std::vector<base::KeyId> found_ids;
  for (const LocatedEntry& located : found) found_ids.push_back(located.entry.key_id);
  for (const LocatedEntry& located : found) {
    const uint8_t index = located.entry.key_id.shard();
    KeyDir::Exclusive locked(&keydir_, StripeOf(index));
    // A newer run may have a newer entry.
    if (sorted_log_.generation() != view.generation) break;
    KeyDir::Shard& shard = locked.shard(index);
    if (shard.table.Find(located.entry.key_id).has_value()) continue;
    SLIP_RETURN_IF_ERROR(InsertClean(located, shard));
  }
  return found_ids;
}

// Brings what the runs have of `key_ids` into memory.
absl::StatusOr<Known> EngineImpl::MakeKnown(absl::Span<const base::KeyId> key_ids) {
  Known known{.generation = sorted_log_.generation()};
  if (Nonblocking::IsOn()) {
    for (const base::KeyId& key_id : key_ids) {
      if (IsCold(keydir_.Find(key_id))) return WouldBlockError();
    }
    known.absent.resize(key_ids.size());
  } else if (key_ids.size() == 1) {
    SLIP_ASSIGN_OR_RETURN(const absl::optional<LocatedEntry> located, FindEntry(key_ids[0]));
    known.absent.push_back(!located.has_value());
  } else if (!key_ids.empty()) {
    SLIP_ASSIGN_OR_RETURN(const FoundEntries found, FindEntries(key_ids));
    for (const auto& located : found) known.absent.push_back(!located.has_value());
  }
  return known;
}

// Returns whether, for all `key_ids`, what is not in memory is nowhere.
bool EngineImpl::IsKnown(absl::Span<const base::KeyId> key_ids, const Known& known,
                         KeyDir::Exclusive& locked) const {
  const bool in_force = sorted_log_.generation() == known.generation;
  for (size_t i = 0; i < key_ids.size(); ++i) {
    const KeyDir::Shard& shard = locked.shard(key_ids[i].shard());
    if (shard.complete || shard.table.Find(key_ids[i]).has_value()) continue;
    if (!in_force || !known.absent[i]) return false;
  }
  return true;
}

absl::Status EngineImpl::VisitEntries(const base::KeyRange& range,
                                      absl::FunctionRef<bool(const Entry&)> visit,
                                      size_t expected_count) {
  const size_t look_count = std::clamp<size_t>(expected_count, 1, kVisitLookEntriesMax);
  const auto visit_visible = [this, visit](const LocatedEntry& located) {
    return located.damaged || collector_.Collects(located.entry) || visit(located.entry);
  };
  absl::optional<base::KeyId> first = range.first;
  while (first.has_value() && *first <= range.last) {
    const base::KeyRange rest{.first = *first, .last = range.last};
    SLIP_ASSIGN_OR_RETURN(const Visited visited, VisitSome(rest, look_count, visit_visible));
    if (visited.stopped) return absl::OkStatus();
    first = visited.next;
  }
  return absl::OkStatus();
}

// Visits the beginning of `range`: what memory has all of, or what one look at the runs finds,
// of which it collects `look_count` entries: their pages are read with no lock held, and merged
// with what is in memory under it.
absl::StatusOr<Visited> EngineImpl::VisitSome(const base::KeyRange& range, size_t look_count,
                                              absl::FunctionRef<bool(const LocatedEntry&)> visit) {
  Visited visited{.next = range.first};
  if (VisitIfInMemory(keydir_, range, visit, visited)) return visited;
  const SortedLog::View view = sorted_log_.view();
  std::vector<LocatedEntry> cold;
  const absl::StatusOr<bool> all =
      view.runs->VisitRange(range, [&cold, look_count](const RunEntry& entry) {
        cold.push_back(entry.located);
        return cold.size() < look_count;
      });
  if (!all.ok()) return StopOver(all.status());
  const size_t reads_per_run = range.first == range.last ? 0 : 1 + cold.size() / kEntriesPerRead;
  counts_.run_reads.fetch_add(
      std::max(cold.empty() ? 0 : size_t{1}, view.runs->runs().size() * reads_per_run),
      std::memory_order_relaxed);
  const base::KeyRange chunk{.first = range.first,
                             .last = *all ? range.last : cold.back().entry.key_id};
  absl::Span<const LocatedEntry> rest = cold;
  for (int index = chunk.first.shard(); index <= chunk.last.shard(); ++index) {
    const auto shard = static_cast<uint8_t>(index);
    const base::KeyRange part = Intersect(RangeOfShard(shard), chunk);
    size_t count = 0;
    while (count < rest.size() && rest[count].entry.key_id.shard() == shard) ++count;
    KeyDir::Exclusive locked(&keydir_, StripeOf(shard));
    // Else what the runs said may be out of date: look again from here.
    if (sorted_log_.generation() != view.generation) return visited;
    visited.stopped = !VisitBoth(locked.shard(shard).table, rest.subspan(0, count), part, visit);
    if (visited.stopped) return visited;
    visited.next = base::Successor(part.last);
    rest.remove_prefix(count);
  }
  return visited;
}

// Stops the engine over a derived file that cannot be read or written, and returns why. The files
// are taken out of force: the next start builds them again from the log.
absl::Status EngineImpl::StopOver(const absl::Status& cause) {
  if (const absl::Status status = log_->status(); !status.ok()) return status;
  const std::string index = JoinPath(directory_, kIndexFileName);
  const absl::Status stopped = log_->Fail(absl::DataLossError(
      absl::StrCat(std::string(cause.message()),
                   "; the next start builds it from the log; if this comes again, "
                   "remove ",
                   index)));
  const absl::Status removed = fs_->Remove(index);
  if (removed.ok()) fs_->SyncDirectory(directory_).IgnoreError();  // Said what to do above.
  return stopped;
}

}  // namespace slipstream::storage
