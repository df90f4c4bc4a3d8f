#include "node/record/record_groups.h"

#include <algorithm>
#include <cstring>

#include "absl/container/inlined_vector.h"
#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/coding.h"
#include "base/digest.h"
#include "base/error_reason.h"
#include "node/record/field_reader.h"
#include "node/record/record_check.h"
#include "storage/format/compression.h"
#include "storage/format/record.h"

namespace slipstream::node {
namespace {

constexpr char kGroupTag = SizedTag(1);   // In PushRecordsRequest.
constexpr char kRecordTag = SizedTag(1);  // In RecordGroup.
constexpr char kStoredTag = SizedTag(2);  // Likewise.
constexpr char kKeyTag = SizedTag(1);     // In Record, like the next six.
constexpr char kValueTag = SizedTag(2);
constexpr char kVersionTag = SizedTag(3);
constexpr char kSequenceTag = VarintTag(4);
constexpr char kExpiryTag = VarintTag(5);
constexpr char kTombstoneTag = VarintTag(6);
constexpr char kDigestTag = SizedTag(7);
constexpr char kHlcTag = Fixed64Tag(1);  // In Version, like the next.
constexpr char kActorTag = Fixed64Tag(2);

constexpr size_t kDigestBytes = sizeof(base::ValueDigest::bytes);

// The next three take the same calls: one counts the bytes that the others write.
struct Counter {
  void Byte(char) { ++count; }
  void Bytes(absl::string_view bytes) { count += bytes.size(); }
  size_t count = 0;
};

struct Writer {
  void Byte(char byte) { *next++ = byte; }
  void Bytes(absl::string_view bytes) { next = std::copy(bytes.begin(), bytes.end(), next); }
  char* next;
};

struct Appender {
  void Byte(char byte) { text->push_back(byte); }
  void Bytes(absl::string_view bytes) { text->append(bytes.data(), bytes.size()); }
  std::string* text;
};

void PutVarint(char tag, uint64_t number, auto& out) {
  out.Byte(tag);
  for (; number >= 0x80; number >>= 7) out.Byte(static_cast<char>(number | 0x80));
  out.Byte(static_cast<char>(number));
}

// The next three leave out a field that is zero or empty, as Protobuf does.
void PutNumber(char tag, uint64_t number, auto& out) {
  if (number != 0) PutVarint(tag, number, out);
}

void PutFixed64(char tag, uint64_t number, auto& out) {
  if (number == 0) return;
  char bytes[sizeof(number)];
  base::StoreLittle(number, bytes);
  out.Byte(tag);
  out.Bytes({bytes, sizeof(bytes)});
}

void PutBytes(char tag, absl::string_view bytes, auto& out) {
  if (bytes.empty()) return;
  PutVarint(tag, bytes.size(), out);
  out.Bytes(bytes);
}

// Puts the message whose fields `put_fields` puts.
void PutMessage(char tag, const auto& put_fields, auto& out) {
  Counter counter;
  put_fields(counter);
  PutVarint(tag, counter.count, out);
  put_fields(out);
}

void PutFields(const RecordRef& record, auto& out) {
  const auto put_version = [&record](auto& into) {
    PutFixed64(kHlcTag, record.version.hlc, into);
    PutFixed64(kActorTag, static_cast<uint64_t>(record.version.actor), into);
  };
  PutBytes(kKeyTag, record.key, out);
  PutBytes(kValueTag, record.value, out);
  if (record.version != base::Version{}) PutMessage(kVersionTag, put_version, out);
  PutNumber(kSequenceTag, record.sequence, out);
  PutNumber(kExpiryTag, record.expires_at_ms, out);
  PutNumber(kTombstoneTag, record.tombstone ? 1 : 0, out);
  PutBytes(kDigestTag, record.dropped_digest, out);
}

void PutGroup(absl::Span<const RecordRef> records, auto& out) {
  const auto put_records = [records](auto& group) {
    for (const RecordRef& record : records) {
      const auto put_fields = [&record](auto& into) { PutFields(record, into); };
      PutMessage(kRecordTag, put_fields, group);
    }
  };
  PutMessage(kGroupTag, put_records, out);
}

// Calls `visit` for each record of `group`, the inside of a RecordGroup, until it returns false.
// Returns whether it never did, and all bytes were as PutGroup writes them.
bool VisitRecords(absl::string_view group, const auto& visit) {
  FieldReader records(group);
  while (!records.is_done()) {
    FieldReader fields(records.Bytes(kRecordTag));
    if (fields.is_done()) return false;
    RecordRef record{.key = fields.Bytes(kKeyTag), .value = fields.Bytes(kValueTag)};
    FieldReader version(fields.Bytes(kVersionTag));
    record.version = {.hlc = version.Fixed64(kHlcTag),
                      .actor = base::ActorId{version.Fixed64(kActorTag)}};
    record.sequence = fields.Number(kSequenceTag);
    record.expires_at_ms = fields.Number(kExpiryTag);
    const uint64_t tombstone = fields.Number(kTombstoneTag);
    record.tombstone = tombstone != 0;
    record.dropped_digest = fields.Bytes(kDigestTag);
    const bool fits = tombstone <= 1 && (record.dropped_digest.empty() ||
                                         record.dropped_digest.size() == kDigestBytes);
    if (!fits || !fields.is_done() || !version.is_done() || !visit(record)) return false;
  }
  return true;
}

void Count(const RecordRef& record, RecordGroups::Group& group) {
  if (group.record_count++ == 0) group.first_hlc = record.version.hlc;
  group.last_hlc = record.version.hlc;
  group.message_bytes += record.key.size() + record.value.size() + kRecordOverheadBytes;
}

// Returns what there is to know of a stored group that ends at `end`.
RecordGroups::Group DescribeStored(absl::string_view records, size_t end) {
  RecordGroups::Group group{.end = end};
  while (!records.empty()) {
    const storage::RecordView record = storage::ViewRecord(records);
    records.remove_prefix(record.bytes());
    Count({.key = record.key, .version = record.version()}, group);
    group.message_bytes += record.header.raw_bytes;
    group.form = record.header.tx_id == 0 ? RecordGroups::Form::kStoredEach
                                          : RecordGroups::Form::kStoredAtomic;
  }
  return group;
}

absl::Status InvalidStored(absl::string_view what) {
  return base::WithReason(absl::InvalidArgumentError(absl::StrCat("stored group: ", what)),
                          base::kReasonMessageInvalid);
}

}  // namespace

absl::Status CheckStored(absl::string_view records) {
  absl::InlinedVector<absl::string_view, 8> keys;  // Of a transaction.
  storage::RecordHeader last;
  do {
    const absl::StatusOr<storage::RecordView> record = storage::DecodeRecord(records);
    if (!record.ok()) return InvalidStored(record.status().message());
    const storage::RecordHeader& header = record->header;
    if (!IsChange(header) || header.flags != 0) return InvalidStored("a record is no new write");
    if (last.hlc != 0 &&
        (header.hlc <= last.hlc || header.actor != last.actor || header.tx_id != last.tx_id))
      return InvalidStored("its records do not follow each other");
    if (header.tx_id != 0) keys.push_back(record->key);
    last = header;
    records.remove_prefix(record->bytes());
  } while (!records.empty());
  std::sort(keys.begin(), keys.end());
  return std::adjacent_find(keys.begin(), keys.end()) == keys.end()
             ? absl::OkStatus()
             : InvalidStored("a key occurs twice in a transaction");
}

RecordRef RefTo(const storage::Record& record) {
  return {.key = record.key,
          .value = record.value,
          .version = record.version,
          .sequence = record.sequence,
          .expires_at_ms = record.expires_at_ms,
          .tombstone = record.tombstone,
          .dropped_digest = record.dropped_digest.has_value() ? record.dropped_digest->view()
                                                              : absl::string_view()};
}

void Assign(const RecordRef& ref, storage::Record& record) {
  record.key.assign(ref.key.data(), ref.key.size());
  record.value.assign(ref.value.data(), ref.value.size());
  record.version = ref.version;
  record.sequence = ref.sequence;
  record.expires_at_ms = ref.expires_at_ms;
  record.tombstone = ref.tombstone;
  record.dropped_digest.reset();
  if (ref.dropped_digest.empty()) return;
  SLIP_CHECK(ref.dropped_digest.size() == kDigestBytes);
  std::memcpy(record.dropped_digest.emplace().bytes.data(), ref.dropped_digest.data(),
              kDigestBytes);
}

RecordGroups::RecordGroups(std::initializer_list<std::vector<storage::Record>> groups) {
  for (const std::vector<storage::Record>& group : groups) Add(group);
}

RecordGroups RecordGroups::TakeFront(absl::string_view& bytes,
                                     absl::FunctionRef<bool(const RecordRef&)> is_sound) {
  RecordGroups taken;
  FieldReader reader(bytes);
  while (true) {
    const absl::string_view inside = reader.Bytes(kGroupTag);
    Group group{.end = bytes.size() - reader.rest().size()};
    FieldReader fields(inside);
    if (const absl::string_view stored = fields.Bytes(kStoredTag); !stored.empty()) {
      if (!fields.is_done() || !CheckStored(stored).ok()) break;
      taken.groups_.push_back(DescribeStored(stored, group.end));
      continue;
    }
    const auto check = [&group, is_sound](const RecordRef& record) {
      Count(record, group);
      return is_sound(record);
    };
    if (inside.empty() || !VisitRecords(inside, check)) break;
    taken.groups_.push_back(group);
  }
  taken.bytes_.assign(bytes.data(), taken.empty() ? 0 : taken.groups_.back().end);
  bytes.remove_prefix(taken.bytes_.size());
  return taken;
}

void RecordGroups::Add(absl::Span<const RecordRef> records) {
  // Such a record may have no bytes at all, and then could not be read again.
  const auto is_blank = [](const RecordRef& each) {
    return each.key.empty() && each.version == base::Version{};
  };
  SLIP_CHECK(std::none_of(records.begin(), records.end(), is_blank));
  Counter counter;
  PutGroup(records, counter);
  const size_t begin = bytes_.size();
  bytes_.resize(begin + counter.count);
  Writer writer{.next = bytes_.data() + begin};
  PutGroup(records, writer);
  Group& group = groups_.emplace_back(Group{.end = bytes_.size()});
  for (const RecordRef& record : records) Count(record, group);
}

void RecordGroups::Add(absl::Span<const storage::Record> records) {
  std::vector<RecordRef> refs;
  for (const storage::Record& record : records) refs.push_back(RefTo(record));
  Add(absl::MakeConstSpan(refs));
}

void RecordGroups::AddStored(absl::string_view records) {
  Appender appender{&bytes_};
  PutMessage(
      kGroupTag, [records](auto& out) { PutBytes(kStoredTag, records, out); }, appender);
  groups_.push_back(DescribeStored(records, bytes_.size()));
}

void RecordGroups::AddFrom(const RecordGroups& other, size_t index) {
  const absl::string_view bytes = other.BytesOf(index);
  bytes_.append(bytes.data(), bytes.size());
  groups_.emplace_back(other[index]).end = bytes_.size();
}

void RecordGroups::Reserve(size_t group_count, size_t bytes) {
  groups_.reserve(group_count);
  bytes_.reserve(bytes);
}

void RecordGroups::Visit(size_t index, absl::FunctionRef<void(const RecordRef&)> visit) const {
  const auto visit_all = [visit](const RecordRef& record) {
    visit(record);
    return true;
  };
  SLIP_CHECK(VisitRecords(FieldReader(BytesOf(index)).Bytes(kGroupTag), visit_all));
}

absl::string_view RecordGroups::StoredAt(size_t index) const {
  return FieldReader(FieldReader(BytesOf(index)).Bytes(kGroupTag)).Bytes(kStoredTag);
}

std::vector<storage::Record> RecordGroups::Unpack(size_t index) const {
  std::vector<storage::Record> records;
  if (groups_[index].form == Form::kPlain)
    Visit(index, [&records](const RecordRef& record) { Assign(record, records.emplace_back()); });
  for (absl::string_view rest = StoredAt(index); !rest.empty();) {
    const storage::RecordView stored = storage::ViewRecord(rest);
    rest.remove_prefix(stored.bytes());
    records.push_back(storage::RawRecordOf(stored).value());
  }
  return records;
}

absl::string_view RecordGroups::BytesOf(size_t index) const {
  const size_t begin = index == 0 ? 0 : groups_[index - 1].end;
  return absl::string_view(bytes_).substr(begin, groups_[index].end - begin);
}

}  // namespace slipstream::node
