// The keys in quarantine, for peers and for the operator.

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/types/optional.h"
#include "base/coding.h"
#include "base/key_id.h"
#include "base/status_macros.h"
#include "storage/engine/engine_impl.h"
#include "storage/format/record.h"

namespace slipstream::storage {
namespace {

// Returns the key in the bytes of a damaged record, if it is still that of `key_id`; else nothing.
std::string SalvageKey(absl::string_view record, const base::KeyId& key_id) {
  if (record.size() <= sizeof(RecordHeader)) return "";
  const auto key_bytes =
      base::LoadLittle<uint32_t>(record.data() + offsetof(RecordHeader, key_bytes));
  const absl::string_view key = record.substr(sizeof(RecordHeader), key_bytes);
  return base::KeyIdOf(key) == key_id ? std::string(key) : "";
}

}  // namespace

absl::StatusOr<std::vector<QuarantinedKey>> EngineImpl::ListQuarantined(size_t count_max) {
  std::vector<LocatedEntry> damaged;
  const auto note = [&](const LocatedEntry& located) {
    if (located.damaged && !collector_.Collects(located.entry)) damaged.push_back(located);
    return damaged.size() < count_max;
  };
  for (absl::optional<base::KeyId> first = base::KeyId{};
       first.has_value() && damaged.size() < count_max;) {
    SLIP_ASSIGN_OR_RETURN(
        const Visited visited,
        VisitSome({.first = *first, .last = base::RangeOf({}).last}, kVisitLookEntriesMax, note));
    first = visited.next;
  }
  std::vector<QuarantinedKey> keys;
  for (const LocatedEntry& located : damaged) {
    const Entry& entry = located.entry;
    // The segment may be gone, or the place unreadable. The key's id has to do then.
    const absl::StatusOr<LogBytes> bytes = log_->Read(located.location, entry.record_bytes);
    keys.push_back({.key_id = entry.key_id,
                    .version = entry.version,
                    .key = bytes.ok() ? SalvageKey(bytes->view(), entry.key_id) : "",
                    .ends_at_ms = entry.tombstone ? 1 : entry.expires_at_ms});
  }
  return keys;
}

}  // namespace slipstream::storage
