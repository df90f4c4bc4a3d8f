#include "node/repair/lister.h"

#include <algorithm>
#include <cmath>

#include "absl/status/status.h"
#include "node/messages/peer_answer.h"
#include "node/repair/fetcher.h"
#include "node/store/scope.h"
#include "storage/engine.h"
#include "storage/entry.h"

namespace slipstream::node {
namespace {

// What a listed entry takes on the wire, and what a descent takes for each difference.
constexpr double kListedBytes = 36;
constexpr double kDescentBytes = 300;
// So many entries are walked over in the time of one look-up.
constexpr double kWalkedPerLookUp = 16;

}  // namespace

ListChangesRequest Lister::Next() const {
  ListChangesRequest request{.from = *next_, .effort = effort_};
  if (options_.peer_heads.has_value()) {
    request.known = store_.ledger().Beyond(*options_.peer_heads).All();
  }
  if (is_sampling()) request.entries_max = sample_count() - listed_count_;
  if (has_descended_) request.descent = Descent{.stamp = stamp_, .noted = noted_.heads()};
  return request;
}

absl::StatusOr<std::vector<merkle::EntrySummary>> Lister::OnPage(ListChangesResponse response,
                                                                 absl::Duration took) {
  const ChangePage& page = response.page;
  if (response.actor != options_.peer_actor) return absl::AbortedError("the peer has restarted");
  if (page.next.has_value() && page.next <= next_) {
    return merkle::InvalidMessage("list of changes that does not get on");
  }
  if (!options_.is_full && response.floor > store_.ledger().stable()) {
    return ScopeChanged("the peer has forgotten deletes that this node may lack");
  }
  if (next_ == base::KeyId{}) {
    closed_ = response.closed;
    stable_ = response.stable;
    noted_ = std::move(response.marks);
    stamp_ = response.stamp;
    // A node that is not ready may have taken records that it has not noted.
    if (response.closed != 0) held_ = std::move(response.held);
    quarantine_stamp_ = response.quarantine_stamp;
    quarantined_ = std::move(response.quarantined);
  }
  if (quarantine_stamp_ == 0 || response.quarantine_stamp != quarantine_stamp_)
    quarantined_.reset();
  const bool is_of_sample = is_sampling();
  const bool was_brief = is_of_sample && next_ == base::KeyId{};
  is_partial_ = is_partial_ || response.is_partial;
  next_ = page.next;
  listed_count_ += page.entries.size();
  // The peer has no clock to bound its work by, so this side times it. A sample may have been full
  // after the first read.
  const bool has_filled_sample = listed_count_ == sample_count() && !page.entries.empty();
  const double effort_taken = has_filled_sample ? 1.0 / kReadsPerEffort : effort_;
  const double effort = effort_taken * absl::FDivDuration(options_.page_time, took);
  if (!was_brief || has_filled_sample)
    effort_ = static_cast<uint32_t>(std::clamp<double>(effort, 1, kEffortMax));
  std::vector<merkle::EntrySummary> lacking = Lacking(page.entries);
  lacking_count_ += lacking.size();
  if (is_of_sample && !is_sampling() && !sampled_.has_value()) {
    const ListEstimate rest = EstimateRest();
    const ListEstimate whole{rest.entry_count + static_cast<double>(listed_count_),
                             rest.lacking_count + static_cast<double>(lacking_count_)};
    if (IsDescentCheaper(whole)) sampled_ = whole;
  }
  return lacking;
}

void Lister::OnLate() { effort_ = std::max<uint32_t>(1, effort_ / kLateDivisor); }

std::vector<merkle::EntrySummary> Lister::Lacking(
    absl::Span<const merkle::EntrySummary> entries) const {
  std::vector<merkle::EntrySummary> lacking;
  if (entries.empty()) return lacking;
  const base::KeyRange range{.first = entries.front().key_id, .last = entries.back().key_id};
  const double own_count = (ShareBefore(range.last) - ShareBefore(range.first)) *
                           static_cast<double>(store_.tree().leaf_count());
  const bool is_sparse = own_count > kWalkedPerLookUp * static_cast<double>(entries.size());
  // The records come in another order, in which each would cost a read of its entry's page.
  const bool is_loaded = store_.engine().LoadEntries(FetchOf(entries).key_ids);
  if (is_loaded || is_sparse) {
    for (const merkle::EntrySummary& entry : entries) {
      if (store_.VersionOf(entry.key_id) < entry.version) lacking.push_back(entry);
    }
    return lacking;
  }
  auto next = entries.begin();
  store_.VisitEntries(range, storage::Engine::kVisitLookEntriesMax, [&](const storage::Entry& own) {
    for (; next != entries.end() && next->key_id <= own.key_id; ++next) {
      if (next->key_id != own.key_id || next->version > own.version) lacking.push_back(*next);
    }
    return true;
  });
  lacking.insert(lacking.end(), next, entries.end());
  return lacking;
}

ListEstimate Lister::EstimateRest() const {
  if (is_done()) return {};
  if (options_.sampled.has_value() && listed_count_ <= sample_count()) return *options_.sampled;
  const double rest_per_listed = 1 / std::max(ShareBefore(*next_), 0x1p-32) - 1;
  return {.entry_count = rest_per_listed * static_cast<double>(listed_count_),
          .lacking_count = rest_per_listed * static_cast<double>(lacking_count_)};
}

double Lister::EstimateRestBytes() const { return EstimateRest().entry_count * kListedBytes; }

uint64_t Lister::EstimateUnlisted() const {
  return has_descended_ ? 0 : static_cast<uint64_t>(EstimateRest().lacking_count);
}

bool Lister::PrefersDescent() const { return IsDescentCheaper(EstimateRest()); }

bool Lister::IsDescentCheaper(const ListEstimate& list) const {
  // A descent to nothing costs about as much as half a sample.
  const double descent_bytes = kListedBytes * static_cast<double>(options_.sample_count) / 2 +
                               kDescentBytes * std::floor(list.lacking_count);
  return takes_descent() && descent_bytes < kListedBytes * list.entry_count;
}

}  // namespace slipstream::node
