#include "node/service/ranges/digest_run.h"

#include <algorithm>
#include <atomic>

#include "absl/strings/str_cat.h"
#include "absl/types/span.h"
#include "base/coding.h"
#include "base/error_reason.h"
#include "base/status_macros.h"
#include "node/service/field_error.h"
#include "node/service/range_cursors.h"

namespace slipstream::node {
namespace {

// Beginning a list costs about as much as looking at so many entries.
constexpr size_t kEntriesPerList = 32;
constexpr size_t kSharedPassesMax = 256;

absl::Status CheckFitForDigests(const Service& service, const storage::ListRange& range) {
  const ReadView view = service.Read();
  SLIP_RETURN_IF_ERROR(RefusalOf(view.lag()));
  SLIP_RETURN_IF_ERROR(view.CheckKnown(range));
  // A mirror deletes what its owner seems to lack.
  if (view.clock().is_disputed()) return ReadClock::DisputedError();
  return CheckKeyIndex(service, range);
}

// One pass over the keys of some ranges. Not thread-safe.
class DigestPass {
 public:
  explicit DigestPass(absl::Span<const storage::ListRange> ranges) : ranges_(ranges) {}

  absl::Status Step(const Service& service, size_t visited_max) {
    for (size_t visited = 0; visited < visited_max && !is_done();) {
      if (!list_.has_value()) SLIP_RETURN_IF_ERROR(BeginList(service));
      const size_t count = std::min(ListBounds().items_max, visited_max - visited);
      SLIP_ASSIGN_OR_RETURN(const ListPage page,
                            list_->Next({.items_max = count, .visited_max = count}));
      if (list_->shortfall() != Shortfall::kDamage)
        SLIP_RETURN_IF_ERROR(RefusalOf(list_->shortfall()));
      SLIP_RETURN_IF_ERROR(Hash(page, service.Read()));
      visited += page.is_last ? page.items.size() + kEntriesPerList : count;
      if (!page.is_last) continue;
      while (digests_.size() < listed_count_) digests_.push_back(hasher_.Finish());
      list_.reset();
    }
    return absl::OkStatus();
  }

  bool is_done() const { return digests_.size() == ranges_.size(); }
  const std::vector<RangeDigest>& digests() const { return digests_; }

 private:
  // Ranges that adjoin take one list.
  absl::Status BeginList(const Service& service) {
    storage::ListRange whole = ranges_[listed_count_++];
    for (const storage::ListRange& next : ranges_.subspan(listed_count_)) {
      if (whole.is_empty() || next.is_empty() || whole.end != next.first) break;
      whole.end = next.end;
      ++listed_count_;
    }
    SLIP_RETURN_IF_ERROR(CheckFitForDigests(service, whole));
    // The answer says if keys are damaged.
    list_.emplace(&service, ListOptions{.range = whole, .detail = ListDetail::kKeys},
                  Behind::kAllowed);
    return absl::OkStatus();
  }

  absl::Status Hash(const ListPage& page, const ReadView& view) {
    std::vector<absl::string_view> keys;
    for (const ListItem& item : page.items) keys.push_back(item.key);
    SLIP_ASSIGN_OR_RETURN(const auto entries, view.GetEntries(keys));
    for (size_t index = 0; index < keys.size(); ++index) {
      const absl::optional<storage::Entry>& entry = entries[index];
      if (!entry.has_value() || storage::IsHidden(*entry, view.now())) continue;
      while (!ranges_[digests_.size()].Contains(keys[index])) digests_.push_back(hasher_.Finish());
      hasher_.Add(keys[index], entry->expires_at_ms, entry->value_digest, entry->record_bytes);
    }
    return absl::OkStatus();
  }

  const absl::Span<const storage::ListRange> ranges_;
  std::vector<RangeDigest> digests_;  // Of the first ranges.
  size_t listed_count_ = 0;           // The ranges that `list_` or an earlier one covers.
  absl::optional<ListCursor> list_;
  RangeHasher hasher_;
};

}  // namespace

absl::Status CheckKeyIndex(const Service& service, const storage::ListRange& range) {
  if (service.Read().HasKeyIndex(range)) return absl::OkStatus();
  return base::WithReason(absl::UnavailableError(service.replica->options().storage.key_index
                                                     ? "the node is building its index of keys"
                                                     : "this needs a node with --key-index=on"),
                          kReasonKeyIndexMissing);
}

void RangeHasher::Add(absl::string_view key, uint64_t expires_at_ms,
                      const base::ValueDigest& value_digest, uint64_t record_bytes) {
  char number[sizeof(uint64_t)];
  base::StoreLittle<uint32_t>(static_cast<uint32_t>(key.size()), number);
  hash_.Add({number, sizeof(uint32_t)});
  hash_.Add(key);
  base::StoreLittle<uint64_t>(expires_at_ms, number);
  hash_.Add({number, sizeof(uint64_t)});
  hash_.Add(value_digest.view());
  ++sums_.count;
  sums_.bytes += record_bytes;
  if (expires_at_ms != 0 && (sums_.first_end_ms == 0 || expires_at_ms < sums_.first_end_ms))
    sums_.first_end_ms = expires_at_ms;
}

RangeDigest RangeHasher::Finish() {
  sums_.digest = hash_.Finish();
  return std::exchange(sums_, {});
}

// Passes follow each other, and each run that waits for one takes steps of the current one.
class DigestPasses::OfRanges {
 public:
  explicit OfRanges(std::vector<storage::ListRange> ranges) : ranges_(std::move(ranges)) {}

  const std::vector<storage::ListRange>& ranges() const { return ranges_; }
  uint64_t next_number() const { return begun_count_ + 1; }

  // Returns the digests once the pass `number`, or a later one, has ended.
  absl::StatusOr<absl::optional<std::vector<RangeDigest>>> StepTowards(uint64_t number,
                                                                       const Service& service,
                                                                       size_t visited_max) {
    absl::MutexLock lock(&mutex_);  // While the disk works: the others wait for this very step.
    if (ended_number_ >= number) return digests_;
    if (!pass_.has_value()) {
      ++begun_count_;
      pass_.emplace(ranges_);
    }
    const absl::Status status = pass_->Step(service, visited_max);
    if (status.ok() && !pass_->is_done()) return absl::nullopt;
    if (status.ok()) {
      digests_ = pass_->digests();
      ended_number_ = begun_count_;
    }
    pass_.reset();
    SLIP_RETURN_IF_ERROR(status);
    return ended_number_ >= number ? absl::make_optional(digests_) : absl::nullopt;
  }

 private:
  const std::vector<storage::ListRange> ranges_;
  std::atomic<uint64_t> begun_count_ = 0;
  absl::Mutex mutex_;
  absl::optional<DigestPass> pass_ ABSL_GUARDED_BY(mutex_);
  uint64_t ended_number_ ABSL_GUARDED_BY(mutex_) = 0;
  std::vector<RangeDigest> digests_ ABSL_GUARDED_BY(mutex_);
};

std::shared_ptr<DigestPasses::OfRanges> DigestPasses::Find(
    const std::vector<storage::ListRange>& ranges) {
  absl::MutexLock lock(&mutex_);
  std::erase_if(known_, [](const auto& each) { return each.expired(); });
  for (const std::weak_ptr<OfRanges>& each : known_) {
    if (auto passes = each.lock(); passes != nullptr && passes->ranges() == ranges) return passes;
  }
  auto passes = std::make_shared<OfRanges>(ranges);
  if (known_.size() < kSharedPassesMax) known_.push_back(passes);
  return passes;
}

absl::StatusOr<DigestRun> DigestRun::Open(const Consistency* consistency,
                                          std::vector<storage::ListRange> ranges,
                                          DigestPasses* shared) {
  if (ranges.size() > kDigestsMax) {
    return InvalidField("ranges", absl::StrCat("have more than ", kDigestsMax, " parts"));
  }
  for (const storage::ListRange& range : ranges) {
    SLIP_RETURN_IF_ERROR(consistency->client().grants().CheckRange(range, Access::kRead));
  }
  return DigestRun(&consistency->service(), std::move(ranges), shared);
}

absl::StatusOr<CallStep> DigestRun::Next(size_t visited_max) {
  if (passes_ == nullptr) {
    passes_ = shared_ != nullptr ? shared_->Find(ranges_) : DigestPasses().Find(ranges_);
    pass_number_ = passes_->next_number();
  }
  SLIP_ASSIGN_OR_RETURN(const auto digests,
                        passes_->StepTowards(pass_number_, service_, visited_max));
  if (digests.has_value()) digests_ = *digests;
  if (!digests_.empty()) SLIP_RETURN_IF_ERROR(LookForDamage());
  return CallStep{.lsn = service_.replica->store().ExposedLsn(), .is_last = digests.has_value()};
}

RangeDigests DigestRun::Result() const {
  const uint64_t cluster_id = service_.replica->store().scope().cluster_id;
  return {.digests = digests_,
          .clock = service_.host->Now(),
          .cluster_id = cluster_id != 0 ? cluster_id : service_.replica->store().node_id(),
          .has_damage = has_damage_};
}

absl::Status DigestRun::LookForDamage() {
  const ReadView view = service_.Read();
  RangeDamage damage;
  for (const storage::ListRange& range : ranges_)
    SLIP_RETURN_IF_ERROR(view.FindDamage(range, damage));
  has_damage_ = !damage.is_empty();
  return absl::OkStatus();
}

}  // namespace slipstream::node
