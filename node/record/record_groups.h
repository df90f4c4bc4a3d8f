// RecordGroups: the records of a push, in one buffer. A group is a write of its own, or
// several of them as the log has them.
//
// The buffer has the bytes that Protobuf gives the field `groups` of PushRecordsRequest in
// proto/slipstream/v1/peer.proto. So a write is encoded once, however many peers get it, and no
// record takes an allocation of its own on either side.
#ifndef SLIPSTREAM_NODE_RECORD_RECORD_GROUPS_H_
#define SLIPSTREAM_NODE_RECORD_RECORD_GROUPS_H_

#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "base/version.h"
#include "storage/entry.h"
#include "storage/options.h"

namespace slipstream::node {

// A storage::Record whose bytes stand elsewhere.
struct RecordRef {
  absl::string_view key = {};
  absl::string_view value = {};
  base::Version version = {};
  uint64_t sequence = 0;
  uint64_t expires_at_ms = 0;
  bool tombstone = false;
  absl::string_view dropped_digest = {};  // Empty, or as long as a base::ValueDigest.
};

RecordRef RefTo(const storage::Record& record);
// Makes `record` a copy of `ref`, in the memory that it has if that is enough.
void Assign(const RecordRef& ref, storage::Record& record);

// Returns NodeSummary::stored_form of a node with that policy.
inline uint32_t StoredFormOf(storage::Compression policy) {
  return 1 + static_cast<uint32_t>(policy);
}

// Thread-compatible.
class RecordGroups {
 public:
  enum class Form : uint8_t {
    kPlain,        // Messages, which every version reads. They are applied all or nothing.
    kStoredEach,   // As the log has them, and each a write of its own.
    kStoredAtomic  // Likewise, but one transaction.
  };

  // What is known of a group without a look at its records.
  struct Group {
    size_t end = 0;  // Of its bytes in the buffer.
    size_t record_count = 0;
    size_t message_bytes = 0;  // The sum of MessageBytes of its records.
    base::Hlc first_hlc = 0;   // Of its first record,
    base::Hlc last_hlc = 0;    // and of its last.
    Form form = Form::kPlain;
  };

  RecordGroups() = default;
  RecordGroups(std::initializer_list<std::vector<storage::Record>> groups);

  // Takes groups off the front of `bytes`, which may be hostile. Stops before the first that is
  // empty, is laid out otherwise than Add would, fails CheckStored, or has a plain record that is
  // not `is_sound`.
  static RecordGroups TakeFront(absl::string_view& bytes,
                                absl::FunctionRef<bool(const RecordRef&)> is_sound);

  // Each appends one group. A record has a key or a version, at least.
  void Add(absl::Span<const RecordRef> records);
  void Add(absl::Span<const storage::Record> records);
  // `records` have passed CheckStored, or are of WriteResult::stored.
  void AddStored(absl::string_view records);
  void AddFrom(const RecordGroups& other, size_t index);

  // Makes room for so many groups and bytes in all.
  void Reserve(size_t group_count, size_t bytes);

  // Calls `visit` for each record of a plain group. Its views are good until the next change.
  void Visit(size_t index, absl::FunctionRef<void(const RecordRef&)> visit) const;
  // Returns the records of a stored group.
  absl::string_view StoredAt(size_t index) const;
  // Returns a copy of the records of a group. Those of a stored one must fit their digests.
  std::vector<storage::Record> Unpack(size_t index) const;

  size_t size() const { return groups_.size(); }
  bool empty() const { return groups_.empty(); }
  const Group& operator[](size_t index) const { return groups_[index]; }
  const std::string& bytes() const { return bytes_; }

 private:
  absl::string_view BytesOf(size_t index) const;

  std::string bytes_;
  std::vector<Group> groups_;
};

// INVALID_ARGUMENT (MESSAGE_INVALID) unless `records`, which may be hostile, are what
// RecordGroup.stored says, and have their checksums. Thread-safe.
absl::Status CheckStored(absl::string_view records);

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_RECORD_RECORD_GROUPS_H_
