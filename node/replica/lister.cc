#include "node/replica/lister.h"

#include <algorithm>

#include "absl/status/status.h"
#include "node/replica/peer_answer.h"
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
  if (is_sampling()) request.entries_max = options_.sample_count - listed_count_;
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
  }
  is_partial_ = is_partial_ || response.is_partial;
  next_ = page.next;
  listed_count_ += page.entries.size();
  // The peer has no clock to bound its work by, so this side times it. A sample may have been full
  // after the first read.
  const bool has_filled_sample = listed_count_ == options_.sample_count && !page.entries.empty();
  const double effort_taken = has_filled_sample ? 1.0 / kReadsPerEffort : effort_;
  const double effort = effort_taken * absl::FDivDuration(options_.page_time, took);
  effort_ = static_cast<uint32_t>(std::clamp<double>(effort, 1, kEffortMax));
  std::vector<merkle::EntrySummary> lacking = Lacking(page.entries);
  lacking_count_ += lacking.size();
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
  if (own_count > kWalkedPerLookUp * static_cast<double>(entries.size())) {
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

double Lister::RestPerListed() const {
  return is_done() ? 0 : 1 / std::max(ShareBefore(*next_), 0x1p-32) - 1;
}

double Lister::EstimateRestBytes() const {
  return RestPerListed() * static_cast<double>(listed_count_) * kListedBytes;
}

uint64_t Lister::EstimateUnlisted() const {
  return has_descended_ ? 0 : static_cast<uint64_t>(RestPerListed() * lacking_count_);
}

bool Lister::PrefersDescent() const {
  // A descent to nothing costs about as much as half a sample.
  const double descent_bytes = kListedBytes * static_cast<double>(options_.sample_count) / 2 +
                               kDescentBytes * static_cast<double>(EstimateUnlisted());
  return takes_descent() && descent_bytes < EstimateRestBytes();
}

}  // namespace slipstream::node
