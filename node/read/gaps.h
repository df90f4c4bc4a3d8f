// Gaps: the keys that an edge has yet to get from its hub. It serves those of them that it holds,
// but must not say that one is absent. See docs/mirrors.md.
#ifndef SLIPSTREAM_NODE_READ_GAPS_H_
#define SLIPSTREAM_NODE_READ_GAPS_H_

#include <atomic>
#include <map>
#include <string>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "absl/synchronization/mutex.h"
#include "storage/key_list.h"

namespace slipstream::node {

enum class GapCause {
  kNotCopied,    // The mirror has yet to bring the keys.
  kLostRecords,  // The edge has lost records to damage, and cannot tell of which keys.
};

inline constexpr absl::string_view kLostRecordsExplanation =
    "this edge has lost records to damage, so it refuses lists and calls no key absent until it "
    "has "
    "compared the prefix with its hub";

// Thread-safe.
class Gaps {
 public:
  // Replaces the gaps within `prefix`.
  void Set(const std::string& prefix, std::vector<storage::ListRange> ranges,
           GapCause cause = GapCause::kNotCopied) ABSL_LOCKS_EXCLUDED(mutex_);

  // Both return UNAVAILABLE (MIRROR_INCOMPLETE) if they meet a gap. Ask before the read, as a gap
  // may close right after it.
  absl::Status Check(absl::string_view key) const ABSL_LOCKS_EXCLUDED(mutex_);
  absl::Status Check(const storage::ListRange& range) const ABSL_LOCKS_EXCLUDED(mutex_);

 private:
  struct OfPrefix {
    std::vector<storage::ListRange> ranges;
    GapCause cause = GapCause::kNotCopied;
  };

  std::atomic<bool> has_any_ = false;
  mutable absl::Mutex mutex_;
  std::map<std::string, OfPrefix> ranges_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_READ_GAPS_H_
