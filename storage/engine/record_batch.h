// RecordBatch: records on their way to the log, to be appended together.
#ifndef SLIPSTREAM_STORAGE_ENGINE_RECORD_BATCH_H_
#define SLIPSTREAM_STORAGE_ENGINE_RECORD_BATCH_H_

#include <cstdint>
#include <list>
#include <string>

#include "absl/container/inlined_vector.h"
#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "base/key_id.h"
#include "storage/entry.h"
#include "storage/format/record.h"
#include "storage/log/log.h"
#include "storage/memory/keydir.h"
#include "storage/options.h"

namespace slipstream::storage {

// Returns a record without version, dot and checksum; it views `key` and `value`.
PendingRecord MakePending(bool deletes, absl::string_view key, absl::string_view value);

// Completes a record whose other fields are all set.
void SetCrc(PendingRecord& record);

// The records and whose they are. A Commit has no key_id. Not thread-safe.
struct RecordBatch {
  absl::InlinedVector<PendingRecord, 2> records;
  absl::InlinedVector<base::KeyId, 2> key_ids;
  StripeMask stripes = 0;
  uint64_t payload_bytes = 0;
  bool spans_frames = false;  // One may be too small for it.
  bool is_urgent = false;     // As Mutation::is_urgent, of all its records.
  // The raw values that peers have handed over, one for each of `records`, if the value cache is
  // to have them.
  absl::InlinedVector<absl::string_view, 2> to_keep;
  // What the values of `records` point into where compressed, and those of `to_keep`; a list, as
  // its elements stay put.
  std::list<std::string> compressed;

  size_t vain_count = 0;  // Short values in a row that compression has left as they were.

  void Reserve(size_t count);
  // Replaces the value of `record` by its compressed form if the policy has one for it. After some
  // short values in a row without one, it tries only a sample of those.
  void Compress(PendingRecord& record, Compression policy);
  void Add(const PendingRecord& record, const base::KeyId& key_id);
  // Each adds what is to be stored of a record that a peer has handed over, and views it.
  void AddRaw(const Record& record, Compression policy);
  void AddStored(const RecordView& record);
  // Sets `to_keep` of records that came by AddStored. DATA_LOSS if a value has another digest:
  // nothing checks it on its way out of the cache.
  absl::Status KeepStored();
  // Makes the records one transaction. Their checksums are then to be set again.
  void AddCommit(uint64_t tx_id);
  // Returns a view of the records from `first` on that have up to `bytes_max` bytes, or of one.
  RecordBatch Part(size_t first, uint64_t bytes_max) const;
  // Returns the changes as the log has them.
  std::string Stored() const;
  // Whether it puts nothing.
  bool deletes() const;
  // Whether it deletes keys, and puts only markers beside them: empty values that expire.
  bool logs_out() const;
  // Whether it may use the room that a full disk keeps for deletes.
  bool counts_as_delete() const { return is_urgent || deletes() || logs_out(); }
};

}  // namespace slipstream::storage

#endif  // SLIPSTREAM_STORAGE_ENGINE_RECORD_BATCH_H_
