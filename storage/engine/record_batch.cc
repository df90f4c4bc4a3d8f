#include "storage/engine/record_batch.h"

#include <algorithm>
#include <utility>

#include "base/digest.h"
#include "storage/format/compression.h"
#include "storage/format/record.h"

namespace slipstream::storage {

PendingRecord MakePending(bool deletes, absl::string_view key, absl::string_view value) {
  PendingRecord record;
  record.key = key;
  record.value = value;
  record.header.type = deletes ? RecordType::kDelete : RecordType::kPut;
  record.header.key_bytes = static_cast<uint32_t>(key.size());
  record.header.stored_bytes = record.header.raw_bytes = static_cast<uint32_t>(value.size());
  if (!deletes) record.header.value_digest = base::DigestOfValue(value);
  return record;
}

void SetCrc(PendingRecord& record) {
  record.header.crc32c = RecordCrc(record.header, record.key, record.value);
}

void RecordBatch::Compress(PendingRecord& record, Compression policy) {
  StoredValue stored = CompressValue(record.value, policy);
  if (stored.codec == Codec::kNone) return;
  compressed.push_back(std::move(stored.bytes));
  record.value = compressed.back();
  record.header.codec = stored.codec;
  record.header.stored_bytes = static_cast<uint32_t>(record.value.size());
}

void RecordBatch::Add(const PendingRecord& record, const base::KeyId& key_id) {
  records.push_back(record);
  key_ids.push_back(key_id);
  stripes |= StripeOf(key_id.shard());
  payload_bytes += record.bytes();
}

void RecordBatch::AddCommit(uint64_t tx_id) {
  PendingRecord commit;
  commit.header.type = RecordType::kCommit;
  commit.header.tx_id = tx_id;
  commit.header.sequence = records.size();
  for (PendingRecord& record : records) record.header.tx_id = tx_id;
  SetCrc(commit);
  records.push_back(commit);
  payload_bytes += commit.bytes();
}

bool RecordBatch::deletes() const {
  return std::all_of(records.begin(), records.end(), [](const PendingRecord& record) {
    return record.header.type != RecordType::kPut;
  });
}

bool RecordBatch::logs_out() const {
  bool has_delete = false;
  bool has_marker = false;
  for (const PendingRecord& record : records) {
    const RecordHeader& header = record.header;
    has_delete = has_delete || header.type == RecordType::kDelete;
    if (header.type != RecordType::kPut) continue;
    if (header.raw_bytes != 0 || header.expires_at_ms == 0) return false;
    has_marker = true;
  }
  return has_delete && has_marker;
}

}  // namespace slipstream::storage
