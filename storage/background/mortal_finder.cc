#include "storage/background/mortal_finder.h"

#include <algorithm>
#include <cstddef>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "base/coding.h"
#include "base/status_macros.h"
#include "storage/floor.h"
#include "storage/format/run_format.h"
#include "storage/io/aligned_buffer.h"
#include "storage/sorted_log/run_reader.h"

namespace slipstream::storage {
namespace {

// A look reads about so many pages, and one read takes no more.
constexpr uint64_t kDuePagesPerLook = 32;
// It goes through no more than about so many pages and mortal entries in memory.
constexpr uint64_t kItemsPerLook = 2048;
// As MortalLook::cost: of reading a page, and how many pages are passed over for one visit.
constexpr size_t kDuePageCost = 46;
constexpr size_t kPassedPagesPerVisit = 64;

// Returns from when on `entry` is hidden.
uint64_t DueTimeOf(const Entry& entry) {
  if (entry.tombstone || entry.value_dropped) return 0;
  return entry.expires_at_ms == 0 ? kNeverDue : entry.expires_at_ms;
}

bool IsDueBy(uint64_t due_ms, uint64_t until_ms) {
  return due_ms != kNeverDue && due_ms <= until_ms;
}

// Key ids are spread evenly, so their first eight bytes measure how many keys a range has.
uint64_t WidthOf(const base::KeyRange& range) {
  return base::LoadBig64(range.last.bytes.data()) - base::LoadBig64(range.first.bytes.data());
}

base::KeyRange CutTo(base::KeyRange range, uint64_t width) {
  const uint64_t begin = base::LoadBig64(range.first.bytes.data());
  base::StoreBig64(begin + std::min(width, WidthOf(range)), range.last.bytes.data());
  return range;
}

// What the runs have of the range of one look.
struct ColdMortals {
  base::KeyRange range;
  uint64_t until_ms = 0;
  Floor swept_floor;
  std::vector<LocatedEntry> due = {};  // Each is the newest entry that the runs have of its key.
  MortalLook look = {};
};

// One run's part of a look.
class RunLook {
 public:
  // Looks at `runs[index]`. All arguments must outlive this object.
  RunLook(const Runs* runs, size_t index, std::vector<uint64_t>* due_times, ColdMortals* found)
      : runs_(*runs), run_(*runs_[index]), due_times_(*due_times), found_(*found) {
    for (size_t i = 0; i < index; ++i) newer_pages_.emplace_back(1, RunPageBuffer::Missing::kOne);
  }

  absl::Status Run() {
    const RunPageRange pages = run_.PagesOf(found_.range);
    found_.look.cost += (pages.end - pages.first) / kPassedPagesPerVisit;
    for (uint64_t page = pages.first; page < pages.end;) {
      RunPageRange due{.first = page, .end = page};
      const uint64_t end_max = std::min(pages.end, page + kDuePagesPerLook);
      while (due.end < end_max && IsDueBy(due_times_[due.end], found_.until_ms)) ++due.end;
      if (due.end == page) {
        found_.look.PassOver(due_times_[page++]);
      } else {
        SLIP_RETURN_IF_ERROR(Read(due));
        page = due.end;
      }
    }
    return absl::OkStatus();
  }

 private:
  absl::Status Read(const RunPageRange& pages) {
    AlignedBuffer buffer((pages.end - pages.first) * kPageBytes);
    SLIP_RETURN_IF_ERROR(run_.ReadPages(pages, buffer.data()));
    for (uint64_t page = pages.first; page < pages.end; ++page) {
      const absl::string_view bytes =
          buffer.view().substr((page - pages.first) * kPageBytes, kPageBytes);
      SLIP_ASSIGN_OR_RETURN(const RunPageView view, run_.DecodePage(bytes, page));
      SLIP_ASSIGN_OR_RETURN(due_times_[page], Search(view));
      found_.look.cost += kDuePageCost;
    }
    return absl::OkStatus();
  }

  // Returns when `page` is due. An entry that is replaced stays so, and does not count. Nor does
  // one that is swept, unless compaction has yet to hear of its value.
  absl::StatusOr<uint64_t> Search(const RunPageView& page) {
    uint64_t page_due_ms = kNeverDue;
    for (size_t i = 0; i < page.entry_count(); ++i) {
      const LocatedEntry located = page.entry(i).located;
      const base::KeyId& key_id = located.entry.key_id;
      const uint64_t due_ms = DueTimeOf(located.entry);
      if (due_ms == 0 && IsCollectable(located.entry, found_.swept_floor)) continue;
      if (!IsDueBy(due_ms, found_.until_ms)) {
        found_.look.PassOver(due_ms);
      } else {
        SLIP_ASSIGN_OR_RETURN(const bool is_replaced, IsInNewerRun(key_id));
        if (is_replaced) continue;
        if (found_.range.first <= key_id && key_id <= found_.range.last)
          found_.due.push_back(located);
      }
      page_due_ms = std::min(page_due_ms, due_ms);
    }
    return page_due_ms;
  }

  absl::StatusOr<bool> IsInNewerRun(const base::KeyId& key_id) {
    ++found_.look.cost;
    for (size_t i = 0; i < newer_pages_.size(); ++i) {
      SLIP_ASSIGN_OR_RETURN(const auto newer, runs_[i]->Find(key_id, newer_pages_[i]));
      if (newer.has_value()) return true;
    }
    return false;
  }

  const Runs& runs_;
  const SortedRun& run_;
  std::vector<uint64_t>& due_times_;
  ColdMortals& found_;
  std::vector<RunPageBuffer> newer_pages_;  // One for each newer run.
};

// Visits what the look has of `shard`, which holds `keys`. Memory and runs are taken under one
// lock, as readers bring entries into memory and writers evict them.
void VisitMortalsOf(const KeyDir::Shard& shard, const base::KeyRange& keys, ColdMortals& cold,
                    absl::FunctionRef<void(const LocatedEntry&)> visit) {
  for (const LocatedEntry& located : cold.due) {
    const base::KeyId& key_id = located.entry.key_id;
    if (shard.complete || key_id.shard() != keys.first.shard()) continue;
    if (!shard.table.Find(key_id).has_value()) visit(located);
  }
  const base::KeyId last = std::min(keys.last, cold.range.last);
  const auto visit_within = [&](const LocatedEntry& located) {
    if (located.entry.key_id <= last) return visit(located);
    // If it is not due, it stands for others, which may lie within the range.
    const uint64_t due_ms = DueTimeOf(located.entry);
    if (due_ms > cold.until_ms) cold.look.PassOver(due_ms);
  };
  MortalLook part{.next = std::max(keys.first, cold.range.first)};
  while (part.next.has_value() && *part.next <= last) {
    part = shard.table.VisitMortals(*part.next, cold.until_ms, visit_within);
    cold.look.cost += part.cost;
  }
}

}  // namespace

absl::StatusOr<MortalLook> MortalFinder::Look(const base::KeyId& first, uint64_t until_ms,
                                              absl::FunctionRef<void(const LocatedEntry&)> visit) {
  const Runs runs = sorted_log_.runs();
  ForgetAllBut(runs);
  uint64_t item_count = 0;  // Of the shard.
  {
    KeyDir::Exclusive locked(&keydir_, StripeOf(first.shard()));
    const KeyDir::Shard& shard = locked.shard(first.shard());
    if (shard.complete) return shard.table.VisitMortals(first, until_ms, visit);
    item_count = shard.table.mortal_count() == 0 ? 0 : shard.table.entry_count();
  }
  for (const auto& run : runs) {
    due_times_[run->number()].resize(run->page_count());
    item_count += run->page_count() / base::kShardCount;
  }
  // It may span shards, as a page of a small run does.
  const base::KeyRange widest =
      CutTo({.first = first, .last = base::RangeOf({}).last},
            UINT64_MAX / (1 + item_count * base::kShardCount / kItemsPerLook));
  ColdMortals cold{.range = Narrow(widest, runs, until_ms),
                   .until_ms = until_ms,
                   .swept_floor = collector_.swept_floor()};
  for (size_t i = 0; i < runs.size(); ++i) {
    SLIP_RETURN_IF_ERROR(RunLook(&runs, i, &due_times_.at(runs[i]->number()), &cold).Run());
  }

  for (int index = first.shard(); index <= cold.range.last.shard(); ++index) {
    const auto shard = static_cast<uint8_t>(index);
    KeyDir::Exclusive locked(&keydir_, StripeOf(shard));
    VisitMortalsOf(locked.shard(shard), RangeOfShard(shard), cold, visit);
  }
  cold.look.next = base::Successor(cold.range.last);
  return cold.look;
}

uint64_t MortalFinder::memory_bytes() const {
  uint64_t bytes = 0;
  for (const auto& [number, times] : due_times_) bytes += times.size() * sizeof(times[0]);
  return bytes;
}

void MortalFinder::ForgetAllBut(const Runs& runs) {
  std::map<uint64_t, DueTimes> kept;
  for (const auto& run : runs) kept.insert(due_times_.extract(run->number()));
  due_times_ = std::move(kept);
}

base::KeyRange MortalFinder::Narrow(const base::KeyRange& range, const Runs& runs,
                                    uint64_t until_ms) const {
  uint64_t due_count = 0;
  for (const auto& run : runs) {
    const DueTimes& times = due_times_.at(run->number());
    const RunPageRange pages = run->PagesOf(range);
    for (uint64_t page = pages.first; page < pages.end; ++page)
      due_count += IsDueBy(times[page], until_ms);
  }
  return CutTo(range, WidthOf(range) / (1 + due_count / kDuePagesPerLook));
}

}  // namespace slipstream::storage
