// Gaps: the keys that an edge has yet to get from its hub. It serves those of them that it holds,
// but must not say that one is absent. See docs/mirrors.md.
#ifndef SLIPSTREAM_NODE_READ_GAPS_H_
#define SLIPSTREAM_NODE_READ_GAPS_H_

#include <atomic>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "absl/synchronization/mutex.h"
#include "base/version.h"
#include "storage/key_list.h"

namespace slipstream::node {

enum class GapCause {
  kNotCopied,    // The mirror has yet to bring the keys.
  kNotFetched,   // The hub may have more of an upload than this disk.
  kLostRecords,  // The edge has lost records to damage, and cannot tell of which keys.
};

// Returns a sentence for the client. It names no prefix, as that may have no grant for all of it.
absl::string_view Describe(GapCause cause);

// The gaps within one mirrored prefix.
struct PrefixGaps {
  static constexpr base::Hlc kNever = ~base::Hlc{0};

  std::vector<storage::ListRange> ranges = {};
  GapCause cause = GapCause::kNotCopied;
  // No fetch replaces a record above this HLC. So its key is in no gap, even if it has ended.
  base::Hlc own_after = kNever;
};

// Thread-safe.
class Gaps {
 public:
  // Replaces the gaps within `prefix`.
  void Set(const std::string& prefix, PrefixGaps gaps) ABSL_LOCKS_EXCLUDED(mutex_);

  // Both return UNAVAILABLE (MIRROR_INCOMPLETE) if they meet a gap. Ask before the read, as a gap
  // may close right after it.
  absl::Status Check(absl::string_view key) const ABSL_LOCKS_EXCLUDED(mutex_);
  absl::Status Check(const storage::ListRange& range) const ABSL_LOCKS_EXCLUDED(mutex_);
  // For a key that Check has refused: whether the record with `version` is the edge's own.
  bool IsOwn(absl::string_view key, const base::Version& version) const ABSL_LOCKS_EXCLUDED(mutex_);

  // Says that `range` is a gap for as long as it may lack records that the store has lost. So the
  // loss itself bars no read there. Only for the time before the first read.
  void AnswerForLoss(storage::ListRange range) { answered_.push_back(std::move(range)); }
  bool AnswersForLoss(const storage::ListRange& range) const;

 private:
  std::vector<storage::ListRange> answered_;
  std::atomic<bool> has_any_ = false;
  mutable absl::Mutex mutex_;
  std::map<std::string, PrefixGaps> ranges_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_READ_GAPS_H_
