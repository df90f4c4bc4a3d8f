#include "node/record/record_groups.h"

#include <algorithm>
#include <cstring>

#include "base/check.h"
#include "base/coding.h"
#include "base/digest.h"
#include "node/record/record_check.h"

namespace slipstream::node {
namespace {

// A tag is the number of a field, times eight, and how its value is laid out.
constexpr char Varint(int field) { return static_cast<char>(field << 3); }
constexpr char Fixed64(int field) { return static_cast<char>(field << 3 | 1); }
constexpr char Sized(int field) { return static_cast<char>(field << 3 | 2); }

constexpr char kGroupTag = Sized(1);   // In PushRecordsRequest.
constexpr char kRecordTag = Sized(1);  // In RecordGroup.
constexpr char kKeyTag = Sized(1);     // In Record, like the next six.
constexpr char kValueTag = Sized(2);
constexpr char kVersionTag = Sized(3);
constexpr char kSequenceTag = Varint(4);
constexpr char kExpiryTag = Varint(5);
constexpr char kTombstoneTag = Varint(6);
constexpr char kDigestTag = Sized(7);
constexpr char kHlcTag = Fixed64(1);  // In Version, like the next.
constexpr char kActorTag = Fixed64(2);

constexpr size_t kDigestBytes = sizeof(base::ValueDigest::bytes);

// The next two take the same calls: one counts the bytes that the other writes.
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

// Reads the fields of a message in the order of their numbers. A field that is not next reads as
// zero or empty, and so does one that is malformed. Such bytes stay, so that is_done() is false.
class FieldReader {
 public:
  explicit FieldReader(absl::string_view bytes) : rest_(bytes) {}

  uint64_t Number(char tag) {
    if (rest_.empty() || rest_[0] != tag) return 0;
    uint64_t number = 0;
    for (size_t index = 1; index < rest_.size() && index <= kVarintBytesMax; ++index) {
      const auto byte = static_cast<uint8_t>(rest_[index]);
      number |= uint64_t{byte & 0x7fU} << 7 * (index - 1);
      if (byte >= 0x80) continue;
      // Only the shortest form of a number that is not zero, and that has 64 bits at most.
      if (byte == 0 || (index == kVarintBytesMax && byte > 1)) return 0;
      rest_.remove_prefix(index + 1);
      return number;
    }
    return 0;
  }

  uint64_t Fixed64(char tag) {
    if (rest_.size() <= sizeof(uint64_t) || rest_[0] != tag) return 0;
    const auto number = base::LoadLittle<uint64_t>(rest_.data() + 1);
    if (number != 0) rest_.remove_prefix(1 + sizeof(uint64_t));
    return number;
  }

  absl::string_view Bytes(char tag) {
    FieldReader ahead = *this;
    const uint64_t count = ahead.Number(tag);
    if (count > ahead.rest_.size()) return {};
    rest_ = ahead.rest_.substr(count);
    return ahead.rest_.substr(0, count);
  }

  bool is_done() const { return rest_.empty(); }
  absl::string_view rest() const { return rest_; }

 private:
  static constexpr size_t kVarintBytesMax = 10;

  absl::string_view rest_;
};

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

}  // namespace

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

std::vector<storage::Record> RecordGroups::Unpack(size_t index) const {
  std::vector<storage::Record> records;
  Visit(index, [&records](const RecordRef& record) { Assign(record, records.emplace_back()); });
  return records;
}

absl::string_view RecordGroups::BytesOf(size_t index) const {
  const size_t begin = index == 0 ? 0 : groups_[index - 1].end;
  return absl::string_view(bytes_).substr(begin, groups_[index].end - begin);
}

}  // namespace slipstream::node
