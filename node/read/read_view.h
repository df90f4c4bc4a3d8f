// ReadView: the one gate for reads. It decides whether this node may answer for a key or a range.
//
// A node's copy can be wrong about a key in six ways: a mirror has yet to bring the key, its record
// is in quarantine, its value was dropped by a clock that was ahead, the clock cannot judge its
// expiry, the node is incomplete, or it has a debt. Readers get their data here, and ask none of
// those questions themselves. Waits do not belong here. Rules: docs/internals/server.md, "Reads".
#ifndef SLIPSTREAM_NODE_READ_READ_VIEW_H_
#define SLIPSTREAM_NODE_READ_READ_VIEW_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "absl/types/span.h"
#include "base/key_id.h"
#include "base/version.h"
#include "gossip/marks/debt_kind.h"
#include "node/clock/clock_trust.h"
#include "node/read/gaps.h"
#include "node/read/quarantine.h"
#include "storage/engine.h"
#include "storage/key_list.h"
#include "storage/precondition.h"
#include "storage/transaction/transaction.h"

namespace slipstream::node {

// Why an answer about a range may be incomplete, from the mildest cause to the gravest.
enum class Shortfall : uint8_t { kNone, kHeldBack, kCatchingUp, kMirrorGap, kDamage };

// Returns a sentence for the client, which names no key.
absl::string_view Describe(Shortfall shortfall);
// UNAVAILABLE (NODE_STALE, MIRROR_INCOMPLETE) or DATA_LOSS (RECORD_DAMAGED), with that sentence;
// OK for kNone. Clients try another node after each.
absl::Status RefusalOf(Shortfall shortfall);

// What becomes of a read at a node that may lack writes.
enum class Behind : uint8_t {
  kRefused,
  kVouched,  // Intact members have just made its keys current, so only a mirror's gaps count.
  kAllowed,  // The client accepts the node's own copy.
};

// A blank node, or one with a gap, serves the keys that it has, but builds no write on them.
enum class Reading : uint8_t { kForAnswer, kForWrite };

// The live keys of a range that are in quarantine.
struct RangeDamage {
  bool is_empty() const { return keys.empty() && !has_unnamed; }

  std::set<std::string> keys;
  bool has_unnamed = false;  // A key whose name is unknown may belong to any range.
};

// Taken once for each call, or for each step of a long call. Thread-compatible. Its methods may
// wait for the disk, unless they say otherwise.
class ReadView {
 public:
  // All of them must outlive the view.
  struct Parts {
    storage::Engine* engine = nullptr;
    Quarantine* quarantine = nullptr;
    ClockTrust* clock = nullptr;
    bool awaits_sync = true;     // Otherwise ReadResult::lsn is 0.
    const Gaps* gaps = nullptr;  // Null except for the clients of an edge.
    gossip::DebtKind debt = gossip::DebtKind::kNone;
    // In both cases the node is incomplete: it may lack any key.
    bool is_blank = false;
    bool lacks_records = false;
    Behind behind = Behind::kRefused;
    Reading reading = Reading::kForAnswer;
  };

  ReadView(Parts parts, absl::Time now)
      : parts_(std::move(parts)), now_(now), clock_(parts_.clock->ForRead(now)) {}

  absl::Time now() const { return now_; }
  // The clock by which this view judges expiry.
  const ReadClock& clock() const { return clock_; }
  // Whether a call must first fetch its keys from the members: node/service/current_keys.h.
  bool reads_through() const {
    return parts_.debt != gossip::DebtKind::kNone && parts_.behind != Behind::kAllowed;
  }
  Behind behind() const { return parts_.behind; }
  // Returns this view for keys that WhenKeysAreCurrent has passed with `behind`.
  ReadView With(Behind behind) const;

  // Keys. A read is refused with UNAVAILABLE (NODE_STALE, MIRROR_INCOMPLETE, CLOCK_WRONG) or
  // DATA_LOSS (RECORD_DAMAGED). Other errors are those of the engine's method of the same name.

  absl::StatusOr<storage::ReadResult> Get(absl::string_view key) const;
  std::vector<absl::StatusOr<storage::ReadResult>> GetMany(absl::Span<const absl::string_view> keys,
                                                           size_t bytes_max) const;
  // Never waits. Returns nothing if only Get can answer or refuse.
  absl::optional<storage::ReadResult> GetInMemory(absl::string_view key) const;
  // Returns tombstones and expired entries too, and none for a key that is absent or in quarantine.
  absl::StatusOr<std::vector<absl::optional<storage::Entry>>> GetEntries(
      absl::Span<const absl::string_view> keys) const;
  // Returns what is known of the record of a key that Get refuses as damaged; none if its
  // quarantine is inherited.
  absl::StatusOr<absl::optional<storage::Entry>> GetDamaged(absl::string_view key) const;
  // Returns the value of a key that Get has called absent, if it has merely expired.
  absl::StatusOr<storage::ReadResult> GetExpired(absl::string_view key) const;

  // The transaction is to be read through this view.
  storage::Transaction BeginTransaction() const;
  absl::StatusOr<storage::ReadResult> Get(storage::Transaction& transaction,
                                          absl::string_view key) const;

  // Refuses `key` if the node may lack it, and has no record that is good enough.
  absl::Status CheckKnown(absl::string_view key) const;
  // Whether the entry of `key` is the last word on it, so that no Get is needed. Never waits.
  bool IsKnown(absl::string_view key) const { return FindGap(key).ok(); }
  // Refuses conditions that would take a key for absent which Get refuses.
  absl::Status CheckConditions(absl::Span<const storage::Precondition> conditions) const;

  // Returns the first `count_max` ids of `range` that have an entry.
  absl::StatusOr<std::vector<base::KeyId>> FindKeyIds(const base::KeyRange& range,
                                                      size_t count_max) const;
  // Errors as Engine::GetRecord.
  absl::StatusOr<std::string> KeyOf(const base::KeyId& key_id) const;

  // Ranges. node/service/range_cursors.h asks these in the right order.

  // UNAVAILABLE (MIRROR_INCOMPLETE) if a mirror has yet to bring keys of `range`. Never waits.
  absl::Status CheckKnown(const storage::ListRange& range) const;
  // Takes a bounded step of the search for lost values, if none has ended since the node has
  // started or its clock was set back. Returns whether FindDamage has to wait for further steps.
  absl::StatusOr<bool> SearchLostValues() const;
  // Adds what is in quarantine of `range` now to `damage`.
  absl::Status FindDamage(const storage::ListRange& range, RangeDamage& damage) const;
  // These two return why the node may lack writes of any key, or keys of `range`. They know nothing
  // of the quarantine, and never wait.
  Shortfall lag() const;
  Shortfall ShortfallOf(const storage::ListRange& range) const;
  gossip::DebtKind debt() const { return parts_.debt; }
  bool lacks_records() const { return parts_.lacks_records; }
  // Whether `range` can be listed without a search through all keys.
  bool HasKeyIndex(const storage::ListRange& range) const;
  // Whether a key of that index may be listed without a look at its entry.
  bool trusts_key_index() const;
  // Whether a list may read values without a look at their entries first: no key is in quarantine.
  bool trusts_values() const;
  // Whether a list must leave out `version` of a key, as a newer one is in quarantine. Never waits.
  bool Hides(const base::KeyId& key_id, const base::Version& version) const {
    return parts_.quarantine->Hides(key_id, version);
  }
  // These three are those of Quarantine, and never wait.
  base::Version ExpiredVersion(const base::KeyId& key_id) const {
    return parts_.quarantine->ExpiredVersion(key_id, clock_.time());
  }
  uint64_t quarantine_arrival_count() const { return parts_.quarantine->arrival_count(); }
  std::shared_ptr<const Quarantine::List> quarantined() const { return parts_.quarantine->last(); }

 private:
  absl::Status FindGap(absl::string_view key) const;
  // The part of that which is no matter of a mirror.
  absl::Status FindLack(absl::string_view key) const;
  bool MayHaveLost(const storage::ListRange& range) const;
  // Judges `read` of `key`. `gap` was asked for before the read, as it may close right after it.
  absl::StatusOr<storage::ReadResult> Judge(absl::string_view key, const absl::Status& gap,
                                            absl::StatusOr<storage::ReadResult> read) const;

  Parts parts_;
  absl::Time now_;
  ReadClock clock_;
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_READ_READ_VIEW_H_
