#include "storage/engine/record_batch.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/digest.h"
#include "base/status_macros.h"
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

void RecordBatch::Reserve(size_t count) {
  records.reserve(count + 1);
  key_ids.reserve(count);
}

void RecordBatch::Compress(PendingRecord& record, Compression policy) {
  constexpr size_t kShortBytesMax = 512;
  constexpr size_t kVainMax = 4;
  constexpr size_t kValuesPerSample = 32;
  if (record.value.size() < kCompressedRawBytesMin) return;
  if (record.value.size() < kShortBytesMax && ++vain_count > kVainMax &&
      vain_count % kValuesPerSample != 0)
    return;
  StoredValue stored = CompressValue(record.value, policy);
  if (stored.codec == Codec::kNone) return;
  vain_count = 0;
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

void RecordBatch::AddRaw(const Record& record, Compression policy) {
  PendingRecord pending = MakePending(record.tombstone, record.key, record.value);
  pending.header.hlc = record.version.hlc;
  pending.header.actor = static_cast<uint64_t>(record.version.actor);
  pending.header.sequence = record.sequence;
  pending.header.expires_at_ms = record.expires_at_ms;
  if (record.dropped_digest.has_value()) {
    pending.header.value_digest = *record.dropped_digest;
    DropValue(pending.header);
  }
  Compress(pending, policy);
  Add(pending, base::KeyIdOf(record.key));
}

void RecordBatch::AddStored(const RecordView& record) {
  SLIP_CHECK(IsChange(record.header) && record.header.flags == 0);
  PendingRecord pending{.header = record.header, .key = record.key, .value = record.value};
  // A transaction has another number in this log.
  if (pending.header.tx_id != 0) pending.header.tx_id = pending.header.crc32c = 0;
  Add(pending, base::KeyIdOf(record.key));
}

absl::Status RecordBatch::KeepStored() {
  for (const PendingRecord& record : records) {
    const RecordHeader& header = record.header;
    absl::string_view& raw = to_keep.emplace_back(record.value);
    if (!HasValue(header)) continue;
    if (header.codec == Codec::kNone && base::DigestOfValue(raw) == header.value_digest) continue;
    SLIP_ASSIGN_OR_RETURN(compressed.emplace_back(), DecompressValue(header, raw));
    raw = compressed.back();
  }
  return absl::OkStatus();
}

void RecordBatch::AddCommit(uint64_t tx_id) {
  PendingRecord commit;
  commit.header.type = RecordType::kCommit;
  commit.header.tx_id = tx_id;
  commit.header.sequence = records.size();
  for (PendingRecord& record : records) {
    record.header.tx_id = tx_id;
    record.header.crc32c = 0;
  }
  SetCrc(commit);
  records.push_back(commit);
  payload_bytes += commit.bytes();
}

RecordBatch RecordBatch::Part(size_t first, uint64_t bytes_max) const {
  RecordBatch part;
  for (size_t i = first; i < records.size(); ++i) {
    if (i > first && part.payload_bytes + records[i].bytes() > bytes_max) break;
    part.Add(records[i], key_ids[i]);
    if (!to_keep.empty()) part.to_keep.push_back(to_keep[i]);
  }
  return part;
}

std::string RecordBatch::Stored() const {
  std::string bytes;
  bytes.reserve(payload_bytes);
  for (const PendingRecord& record : absl::MakeConstSpan(records).first(key_ids.size())) {
    bytes.append(reinterpret_cast<const char*>(&record.header), kRecordHeaderBytes);
    bytes.append(record.key.data(), record.key.size());
    bytes.append(record.value.data(), record.value.size());
  }
  return bytes;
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
