#include "cli/sessions/session_writer.h"

#include <utility>

#include "absl/types/span.h"
#include "base/status_macros.h"
#include "cli/sessions/batch_calls.h"
#include "storage/ceilings.h"

namespace slipstream::cli {

absl::Status SessionWriter::Add(SortedSession sorted) {
  size_t bytes = 0;
  for (const auto& item : sorted.wanted)
    bytes += sorted.key.size() + (item.has_value() ? item->value().size() : 0);
  const size_t key_count = batch_.operations().size() + leftovers_.size() + kSessionRecords.size();
  if (batch_bytes_ + bytes > kBatchBytesMax || key_count > kBatchKeysMax)
    SLIP_RETURN_IF_ERROR(Flush());
  batch_bytes_ += bytes;

  const int64_t now_ms = absl::ToUnixMillis(client_.Now());
  for (auto& item : sorted.wanted) {
    const uint64_t expires_at_ms = item.has_value() ? item->expires_at_ms() : 0;
    if (expires_at_ms == 0 || expires_at_ms > static_cast<uint64_t>(now_ms)) continue;
    item.reset();
    ++counts_.expired_count;
  }
  const bool replaces =
      SessionValueOf(sorted.wanted).has_value() || sorted.unwanted[kSavedValue].has_value();
  for (const SessionRecord record : kSessionRecords) {
    std::string key = RecordKeyOf(record, sorted.key);
    if (sorted.wanted[record].has_value()) {
      AddPut(*sorted.wanted[record]);
    } else if (sorted.unwanted[record].has_value()) {
      AddDelete(key);
    } else if (replaces && !key.empty() && key.size() <= storage::kKeyBytesCeiling) {
      leftovers_.push_back(std::move(key));
    }
  }
  return absl::OkStatus();
}

absl::Status SessionWriter::Flush() {
  for (absl::Span<const std::string> keys = leftovers_; !keys.empty();) {
    SLIP_ASSIGN_OR_RETURN(const v1::MultiGetResponse response, ReadSomeKeys(keys, client_));
    for (const v1::MultiGetResponse::Item& held : response.items()) {
      if (held.found()) AddDelete(keys.front());
      keys.remove_prefix(1);
    }
  }
  leftovers_.clear();
  batch_bytes_ = 0;
  if (batch_.operations().empty()) return absl::OkStatus();
  SLIP_ASSIGN_OR_RETURN(const uint64_t superseded_count,
                        SendBatch(std::exchange(batch_, {}), client_));
  counts_.superseded_count += superseded_count;
  return absl::OkStatus();
}

void SessionWriter::AddPut(const v1::ScanResponse::Item& item) {
  v1::Operation& put = *batch_.add_operations();
  put.set_kind(v1::OPERATION_KIND_PUT);
  put.set_key(item.key());
  put.set_value(item.value());
  put.set_expires_at_ms(item.expires_at_ms());
  ++counts_.put_count;
  counts_.sent_bytes += item.key().size() + item.value().size();
}

void SessionWriter::AddDelete(const std::string& key) {
  v1::Operation& remove = *batch_.add_operations();
  remove.set_kind(v1::OPERATION_KIND_DELETE);
  remove.set_key(key);
  ++counts_.deleted_count;
  counts_.sent_bytes += key.size();
}

}  // namespace slipstream::cli
