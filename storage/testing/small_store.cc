#include "storage/testing/small_store.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "base/check.h"
#include "base/digest.h"
#include "base/key_id.h"
#include "base/status_macros.h"
#include "storage/format/manifest.h"
#include "storage/format/record.h"
#include "storage/format/segment.h"
#include "storage/log/log_recovery.h"
#include "storage/precondition.h"

namespace slipstream::storage::testing {
namespace {

constexpr uint64_t kKeyCount = 12;
constexpr uint64_t kValueBytesMax = 700;
// Of a stream: more is committed. Less than SmallOptions allows by what is added at a time.
constexpr uint64_t kStreamBytesMax = 10'000;

const absl::Time kExpiry = absl::FromUnixMillis(absl::ToUnixMillis(Noon()) + 1);
const uint64_t kExpiryMs = static_cast<uint64_t>(absl::ToUnixMillis(kExpiry));
const base::KeyRange kAllKeys = base::RangeOf(base::KeyPrefix{});

absl::Status Wrong(absl::string_view what) { return absl::InternalError(what); }

absl::StatusOr<std::vector<Entry>> ReadEntries(Engine& engine) {
  std::vector<Entry> entries;
  SLIP_RETURN_IF_ERROR(engine.VisitEntries(kAllKeys, [&entries](const Entry& entry) {
    entries.push_back(entry);
    return true;
  }));
  return entries;
}

// The records of a log, as far as they must differ from each other. Compaction copies records, of
// expired ones all but the value: then all that counts is the same.
struct LoggedRecords {
  using Dot = std::tuple<uint64_t, uint8_t, uint64_t>;

  absl::Status Note(const RecoveredRecord& recovered) {
    const RecordView& record = recovered.record;
    const base::KeyId key_id = base::KeyIdOf(record.key);
    const Dot dot(record.header.actor, key_id.shard(), record.header.sequence);
    const std::string what = absl::StrCat(record.key, "=", record.header.value_digest.view());
    const Entry entry = EntryOf(record.header, key_id);
    if (Overrides(record.header)) {
      overridden_before[key_id] = recovered.effect;
      newest[key_id] = entry;
    } else if (newest[key_id].version < entry.version &&
               overridden_before[key_id] < recovered.effect) {
      newest[key_id] = entry;
    }
    // The remnant of a streamed record has a version and a dot that were never given, and the
    // tombstone that discards a put has those of the put.
    if (entry.tombstone && IsCollectable(entry, floor)) return absl::OkStatus();
    const auto whole = std::make_pair(dot, what);
    if (versions.emplace(record.version(), whole).first->second != whole) {
      return Wrong("a version was given twice");
    }
    if (dots.emplace(dot, record.version()).first->second != record.version()) {
      return Wrong("a dot was given twice");
    }
    return absl::OkStatus();
  }

  Floor floor;
  std::map<base::KeyId, Entry> newest;
  std::map<base::KeyId, Location> overridden_before;
  std::map<base::Version, std::pair<Dot, std::string>> versions;
  std::map<Dot, base::Version> dots;
};

}  // namespace

std::string SegmentPath(uint64_t number) { return JoinPath(kDirectory, SegmentFileName(number)); }

absl::Time Noon() { return absl::FromUnixSeconds(1'700'000'000); }

Options SmallOptions() {
  Options options;
  options.limits = {.key_bytes_max = 64,
                    .value_bytes_max = 1024,
                    .batch_operations_max = 8,
                    .batch_bytes_max = 2048,
                    .transaction_operations_max = 100,
                    .transaction_buffer_bytes = 16 << 10,
                    .transaction_bytes_max = 16 << 10};
  options.segment_bytes = 16384;
  options.frame_bytes_target = 4096;
  options.unflushed_bytes_max = 4096;
  options.value_cache_bytes = 0;
  return options;
}

Options ColdOptions() {
  Options options = SmallOptions();
  options.memory_limit_bytes = 1;
  options.checkpoint_bytes = 12'288;
  return options;
}

void Account::Wrote(absl::Span<const Mutation> mutations, Atomicity atomicity,
                    const WriteResult& result) {
  ++revision_;
  const bool has_commit = atomicity == Atomicity::kAll && mutations.size() > 1;
  const Lsn first_lsn = result.lsn - (mutations.size() - 1) - (has_commit ? 1 : 0);
  if (has_commit) batches_.emplace_back(first_lsn, result.lsn);
  for (size_t i = 0; i < mutations.size(); ++i) {
    writes_.push_back({.key = std::string(mutations[i].key),
                       .value = std::string(mutations[i].value),
                       .tombstone = mutations[i].kind == Mutation::Kind::kDelete,
                       .expires = mutations[i].expires_at_ms != 0,
                       .version = result.versions[i],
                       .sequence = result.sequences[i],
                       .lsn = first_lsn + i});
  }
}

void Account::Committed(absl::Span<const Mutation> streamed, const WriteResult& result) {
  ++revision_;
  for (size_t i = 0; i < streamed.size(); ++i) {
    writes_.push_back({.key = std::string(streamed[i].key),
                       .value = std::string(streamed[i].value),
                       .tombstone = streamed[i].kind == Mutation::Kind::kDelete,
                       .expires = streamed[i].expires_at_ms != 0,
                       .version = result.versions[i],
                       .sequence = result.sequences[i],
                       .lsn = result.lsn});
  }
}

absl::Status Account::TookOver(absl::Span<const Record> records, Call call,
                               const WriteResult& result) {
  ++revision_;
  size_t taken_count = 0;
  for (const Record& record : records) {
    const Written offered{.key = record.key,
                          .value = record.value,
                          .tombstone = record.tombstone,
                          .expires = record.expires_at_ms != 0,
                          .version = record.version,
                          .sequence = record.sequence,
                          .lsn = result.lsn - result.applied_count + taken_count + 1,
                          .overrides = record.version.hlc <= floor_.hlc};
    if (!Takes(offered, call)) continue;
    writes_.push_back(offered);
    ++taken_count;
  }
  if (taken_count == result.applied_count) return absl::OkStatus();
  return Wrong(absl::StrFormat("stored %d records, not %d", result.applied_count, taken_count));
}

bool Account::Takes(const Written& offered, Call call) const {
  if (offered.overrides && call == Call::kApply) return false;
  const Written* const held = Newest(offered.key);
  if (held == nullptr || IsGone(*held)) return !IsGone(offered);
  if (IsGone(offered)) return offered.tombstone && offered.version >= held->version;
  return offered.version > held->version;
}

const Account::Written* Account::Newest(absl::string_view key) const {
  const Written* newest = nullptr;
  for (const Written& write : writes_) {
    if (write.key != key) continue;
    if (newest == nullptr || write.overrides || newest->version < write.version) newest = &write;
  }
  return newest;
}

bool Account::IsGone(const Written& written) const {
  const bool has_expired = written.expires && floor_.expiry_horizon_ms != 0;
  return (written.tombstone || has_expired) && written.version.hlc <= floor_.hlc;
}

std::vector<Record> Account::HistoryOf(absl::string_view key) const {
  std::vector<Record> history;
  for (const Written& write : writes_) {
    if (write.key != key) continue;
    history.push_back({.key = write.key,
                       .value = write.value,
                       .version = write.version,
                       .sequence = write.sequence,
                       .expires_at_ms = write.expires ? kExpiryMs : 0,
                       .tombstone = write.tombstone});
  }
  return history;
}

void Account::Durable(Lsn lsn) {
  if (lsn <= durable_lsn_) return;
  ++revision_;
  durable_lsn_ = lsn;
}

void Account::Raised(const Floor& floor) {
  ++revision_;
  floor_ = {.hlc = std::max(floor_.hlc, floor.hlc),
            .expiry_horizon_ms = std::max(floor_.expiry_horizon_ms, floor.expiry_horizon_ms)};
}

absl::Status Account::CheckReopened(Engine& engine) {
  SLIP_ASSIGN_OR_RETURN(const std::vector<Entry> entries, ReadEntries(engine));
  return CheckReopened(engine, entries);
}

absl::Status Account::CheckReopened(Engine& engine, absl::Span<const Entry> entries) {
  ++revision_;
  const Lsn last_lsn = engine.appended_lsn();
  if (last_lsn < durable_lsn_) {
    return Wrong(absl::StrFormat("ends at LSN %d, but %d was durable", last_lsn, durable_lsn_));
  }
  const Floor floor = engine.floor();
  if (floor.hlc < floor_.hlc || floor.expiry_horizon_ms < floor_.expiry_horizon_ms) {
    return Wrong("the floor has sunk");
  }
  floor_ = floor;
  for (const Written& write : writes_) {
    if (!write.overrides && write.version.hlc <= floor.hlc && write.lsn > last_lsn) {
      return Wrong("has lost a write below its floor");
    }
  }
  for (const auto& [first, last] : batches_) {
    if (first <= last_lsn && last_lsn < last) {
      return Wrong(
          absl::StrFormat("ends at LSN %d, within the batch %d to %d", last_lsn, first, last));
    }
  }
  std::erase_if(writes_, [last_lsn](const Written& write) { return write.lsn > last_lsn; });
  std::erase_if(batches_, [last_lsn](const auto& batch) { return batch.second > last_lsn; });
  durable_lsn_ = last_lsn;
  return CheckReads(engine, entries);
}

absl::Status Account::CheckReads(Engine& engine) const {
  SLIP_ASSIGN_OR_RETURN(const std::vector<Entry> entries, ReadEntries(engine));
  return CheckReads(engine, entries);
}

absl::Status Account::CheckReads(Engine& engine, absl::Span<const Entry> entries) const {
  std::set<base::KeyId> expected;
  for (const Written& write : writes_) {
    if (!expected.insert(base::KeyIdOf(write.key)).second) continue;
    SLIP_RETURN_IF_ERROR(CheckKey(engine, write.key));
  }
  for (const Entry& entry : entries) {
    if (expected.count(entry.key_id) == 0) return Wrong("holds a key that was not written");
  }
  return CheckList(engine, entries);
}

absl::Status Account::CheckKey(Engine& engine, absl::string_view key) const {
  const Written* const newest = Newest(key);
  const absl::StatusOr<ReadResult> read = engine.Get(key, Noon());
  // A device that was told to fail may say so.
  if (absl::IsUnavailable(read.status()) || absl::IsResourceExhausted(read.status())) {
    return read.status();
  }
  if (absl::IsUnavailable(read.status())) return read.status();
  if (!read.ok()) return Wrong(absl::StrCat(key, ": ", read.status().ToString()));
  if (IsGone(*newest)) {
    if (!read->found && read->version == base::Version{}) return absl::OkStatus();
    return Wrong(
        absl::StrCat(key, ": collectable, but of version ", base::ToString(read->version)));
  }
  if (newest->expires && !read->found && read->version == newest->version) {
    return CheckDropped(engine, *newest);
  }
  if (read->version != newest->version || read->found == newest->tombstone ||
      read->value != newest->value) {
    return Wrong(absl::StrFormat("%s: read version %s, found %d, %d bytes; written %s, %d bytes",
                                 key, base::ToString(read->version), read->found,
                                 read->value.size(), base::ToString(newest->version),
                                 newest->value.size()));
  }
  return absl::OkStatus();
}

absl::Status Account::CheckDropped(Engine& engine, const Written& written) {
  const absl::StatusOr<Record> record =
      engine.GetRecord(base::KeyIdOf(written.key), /*lsn=*/nullptr);
  if (absl::IsUnavailable(record.status())) return record.status();
  if (record.ok() && record->dropped_digest == base::DigestOfValue(written.value)) {
    return absl::OkStatus();
  }
  return Wrong(absl::StrCat(written.key, ": not found, and its value not dropped either"));
}

std::vector<Entry> AllEntries(Engine& engine) {
  absl::StatusOr<std::vector<Entry>> entries = ReadEntries(engine);
  SLIP_CHECK(entries.ok());
  return *std::move(entries);
}

absl::Status CheckList(Engine& engine, absl::Span<const Entry> entries) {
  const std::unique_ptr<KeyList> list = engine.ListKeys(RangeOfPrefix(""), KeyOrder::kRising);
  if (list == nullptr) return absl::OkStatus();
  std::set<base::KeyId> listed;
  std::string last_key;
  while (!list->has_ended()) {
    SLIP_ASSIGN_OR_RETURN(const KeyBatch batch, list->Next(100, 10'000, Noon()));
    for (const absl::string_view key : batch.views()) {
      if (key <= last_key) return Wrong(absl::StrCat("lists ", key, " after ", last_key));
      last_key = std::string(key);
      listed.insert(base::KeyIdOf(key));
    }
  }
  std::set<base::KeyId> live;
  for (const Entry& entry : entries) {
    if (!IsHidden(entry, Noon())) live.insert(entry.key_id);
  }
  if (listed == live) return absl::OkStatus();
  return Wrong(
      absl::StrFormat("lists %d keys that are not the %d live ones", listed.size(), live.size()));
}

absl::Status CheckEntriesAgainstLog(Engine& engine, FileSystem* fs) {
  SLIP_ASSIGN_OR_RETURN(const std::vector<Entry> entries, ReadEntries(engine));
  return CheckEntriesAgainstLog(engine, entries, fs);
}

absl::Status CheckEntriesAgainstLog(Engine& engine, absl::Span<const Entry> entries,
                                    FileSystem* fs) {
  SLIP_ASSIGN_OR_RETURN(const std::vector<std::string> names, fs->ListDirectory(kDirectory));
  std::vector<uint64_t> numbers;
  for (const std::string& name : names) {
    if (const auto number = ParseSegmentFileName(name)) numbers.push_back(*number);
  }
  Manifest manifest;
  if (absl::StatusOr<Manifest> found = ReadManifest(fs, kDirectory); found.ok()) {
    manifest = *std::move(found);
  } else if (!absl::IsNotFound(found.status())) {
    return found.status();
  }
  uint64_t segment_bytes = 0;
  if (!numbers.empty()) {
    const std::string path = SegmentPath(numbers.back());
    SLIP_ASSIGN_OR_RETURN(const std::unique_ptr<File> file, fs->Open(path, OpenMode::kRead));
    SLIP_ASSIGN_OR_RETURN(segment_bytes, file->Size());
  }
  LoggedRecords logged{.floor = engine.floor()};
  SLIP_ASSIGN_OR_RETURN(
      const LogRecovery recovery,
      RecoverLog(
          fs, kDirectory, numbers,
          {.node_id = engine.node_id(), .segment_bytes = segment_bytes, .gaps = manifest.gaps},
          [&logged](const RecoveredRecord& recovered) {
            return recovered.fate == RecordFate::kStreamed ? absl::OkStatus()
                                                           : logged.Note(recovered);
          }));
  if (recovery.tail.last_lsn != engine.appended_lsn()) {
    return Wrong(absl::StrFormat("the log ends at LSN %d, the engine says %d",
                                 recovery.tail.last_lsn, engine.appended_lsn()));
  }
  std::erase_if(logged.newest,
                [&](const auto& each) { return IsCollectable(each.second, logged.floor); });
  if (entries.size() != logged.newest.size()) {
    return Wrong("the log holds other keys than the KeyDir");
  }
  for (const Entry& entry : entries) {
    if (logged.newest[entry.key_id].version != entry.version) {
      return Wrong("the KeyDir holds another version");
    }
  }
  return absl::OkStatus();
}

Script::Script(FileSystem* fs, const Options& options, uint64_t seed)
    : fs_(fs), options_(options), rng_(seed) {}

Script::~Script() = default;

void Script::DropEngine() {
  stream_.reset();
  engine_.reset();
}

absl::Status Script::Open() {
  DropEngine();
  SLIP_ASSIGN_OR_RETURN(engine_, Engine::Open(fs_, kDirectory, options_, &rng_, nullptr));
  if (has_expiring_) engine_->AllowDroppingExpired(kExpiry);
  return account_.CheckReopened(*engine_);
}

absl::Status Script::Run(int step_count, OnError on_error) {
  SLIP_RETURN_IF_ERROR(Open());
  for (int step = 0; step < step_count; ++step) {
    absl::Status status = engine_ != nullptr ? Step() : Open();
    if (status.ok()) status = MaintainSome();
    if (status.ok()) continue;
    if (on_error == OnError::kStop || absl::IsInternal(status)) return status;
  }
  return absl::OkStatus();
}

absl::Status Script::Step() {
  if (is_collecting_ && rng_.Below(6) == 0) return RaiseFloor();
  if (is_filling_ && engine_->floor().hlc != 0 && rng_.Below(3) == 0) return FillSome();
  switch (rng_.Below(12)) {
    case 0:
    case 1:
      return FlushSome();
    case 2:
      return Maintain();
    case 3: {
      if (rng_.Below(2) != 0) return Maintain();
      // A clean restart, or one as after SIGKILL: what is not flushed is gone.
      stream_.reset();
      absl::Status closed = rng_.Below(2) != 0 ? engine_->Close() : absl::OkStatus();
      engine_.reset();
      SLIP_RETURN_IF_ERROR(closed);
      return Open();
    }
    default:
      return has_streams_ && rng_.Below(2) == 0 ? StreamSome() : WriteSome();
  }
}

absl::Status Script::MaintainSome() {
  for (int i = 0; i < maintenance_per_step_; ++i) {
    SLIP_RETURN_IF_ERROR(engine_->Maintain().status());
  }
  return absl::OkStatus();
}

absl::Status Script::Maintain() {
  if (options_.memory_limit_bytes == 0) return engine_->Maintain().status();
  // A checkpoint takes several steps, and so do a merge and an eviction.
  for (uint64_t steps = 1 + rng_.Below(8); steps > 0; --steps) {
    SLIP_RETURN_IF_ERROR(engine_->Maintain().status());
  }
  return account_.CheckReads(*engine_);
}

absl::Status Script::WriteSome() {
  uint64_t count = rng_.Below(3) == 0 ? 1 + rng_.Below(3) : 1;
  Atomicity atomicity = rng_.Below(3) == 0 ? Atomicity::kEach : Atomicity::kAll;
  const bool is_large = has_large_transactions_ && rng_.Below(3) == 0;
  if (is_large) {
    count = kKeyCount / 2 + rng_.Below(kKeyCount / 2 + 1);
    atomicity = Atomicity::kAll;
  }
  const uint64_t first_key = rng_.Below(kKeyCount);
  std::vector<std::string> texts;
  for (uint64_t i = 0; i < count; ++i) {
    texts.push_back(absl::StrCat("key", (first_key + i) % kKeyCount));
    const bool is_long = is_large || rng_.Below(4) == 0;
    std::string value = rng_.Bytes(rng_.Below(is_long ? kValueBytesMax : 40));
    // One value in four can be compressed.
    if (value.size() % 4 == 0) std::fill(value.begin(), value.end(), 'z');
    texts.push_back(std::move(value));
  }
  std::vector<Mutation> mutations;
  for (uint64_t i = 0; i < count; ++i) {
    Mutation mutation{.key = texts[2 * i], .value = texts[2 * i + 1]};
    if (rng_.Below(5) == 0) mutation = {.kind = Mutation::Kind::kDelete, .key = texts[2 * i]};
    MayExpire(mutation);
    mutations.push_back(mutation);
  }
  const Precondition holds{.kind = Precondition::Kind::kAbsent, .key = "never put"};
  SLIP_ASSIGN_OR_RETURN(const WriteResult result,
                        atomicity == Atomicity::kAll
                            ? engine_->Transact({holds}, mutations, Noon())
                            : engine_->Write(mutations, atomicity, Noon()));
  account_.Wrote(mutations, atomicity, result);
  account_.Durable(engine_->durable_lsn());
  return absl::OkStatus();
}

void Script::MayExpire(Mutation& mutation) {
  if (!has_expiring_ || mutation.kind == Mutation::Kind::kDelete) return;
  if (rng_.Below(is_lapsing_ ? 24 : 2) == 0) return;
  mutation.expires_at_ms = kExpiryMs;
}

// Adds to the open stream, or opens one; then commits or abandons it, or lets it be.
absl::Status Script::StreamSome() {
  if (stream_ == nullptr) {
    stream_ = std::make_unique<WriteStream>(engine_.get());
    streamed_.clear();
    streamed_texts_.clear();
  }
  const size_t first_new = streamed_.size();
  for (uint64_t count = 1 + rng_.Below(6); count > 0; --count) {
    const std::string& key =
        streamed_texts_.emplace_back(absl::StrCat("key", rng_.Below(kKeyCount)));
    const std::string& value = streamed_texts_.emplace_back(
        rng_.Bytes(rng_.Below(rng_.Below(2) == 0 ? kValueBytesMax : 40)));
    Mutation mutation{.key = key, .value = value};
    if (rng_.Below(5) == 0) mutation = {.kind = Mutation::Kind::kDelete, .key = key};
    MayExpire(mutation);
    streamed_.push_back(mutation);
  }
  const uint64_t what = rng_.Below(6);
  absl::Status status = engine_->Stream(absl::MakeSpan(streamed_).subspan(first_new), *stream_);
  if (status.ok() && (what < 2 || stream_->bytes > kStreamBytesMax)) {
    const Precondition holds{.kind = Precondition::Kind::kAbsent, .key = "never put"};
    const absl::StatusOr<WriteResult> result = engine_->CommitStream({holds}, *stream_, Noon());
    if (result.ok()) account_.Committed(streamed_, *result);
    status = result.status();
    stream_.reset();
  }
  if (!status.ok() || what == 2) stream_.reset();
  account_.Durable(engine_->durable_lsn());
  return status;
}

absl::Status Script::FlushSome() {
  const auto mode = rng_.Below(4) == 0 ? Engine::FlushMode::kWrite : Engine::FlushMode::kSync;
  SLIP_ASSIGN_OR_RETURN(const Lsn durable_lsn, engine_->Flush(mode));
  account_.Durable(durable_lsn);
  return absl::OkStatus();
}

absl::Status Script::RaiseFloor() {
  // The clock stands still, so each write takes the next HLC.
  const base::Hlc last = engine_->last_hlc();
  Floor floor{.hlc = last - std::min(last, rng_.Below(2) * rng_.Below(8))};
  if (rng_.Below(2) == 0) floor.expiry_horizon_ms = kExpiryMs;
  if (is_lapsing_ && floor.hlc == last && last != 0) {
    const absl::Time later = base::TimeFromHlc(last) + absl::Seconds(1);
    floor = {.hlc = base::HlcFromTime(later),
             .expiry_horizon_ms = static_cast<uint64_t>(absl::ToUnixMillis(later))};
  }
  SLIP_RETURN_IF_ERROR(engine_->RaiseFloor(floor));
  account_.Raised(floor);
  account_.Durable(engine_->durable_lsn());
  return account_.CheckReads(*engine_);
}

absl::Status Script::FillSome() {
  // Few keys, so that each goes through much.
  const uint64_t key_number = rng_.Below(kKeyCount / 3);
  std::vector<Record> records = {DrawRecord(key_number)};
  for (uint64_t count = rng_.Below(3); count > 0; --count) {
    // Above the floor the engine stores all that are newer than its entry, in whatever order.
    Record record = DrawRecord(key_number);
    if (record.version.hlc <= engine_->floor().hlc) records.push_back(std::move(record));
  }
  const auto call = rng_.Below(4) == 0 ? Account::Call::kApply : Account::Call::kFill;
  SLIP_ASSIGN_OR_RETURN(const WriteResult result,
                        call == Account::Call::kFill
                            ? engine_->Fill(records, Noon())
                            : engine_->Apply(records, Atomicity::kEach, Noon()));
  SLIP_RETURN_IF_ERROR(account_.TookOver(records, call, result));
  account_.Durable(engine_->durable_lsn());
  return account_.CheckReads(*engine_);
}

Record Script::DrawRecord(uint64_t key_number) {
  const std::string key = absl::StrCat("key", key_number);
  const std::vector<Record> history = account_.HistoryOf(key);
  if (!history.empty() && rng_.Below(4) != 0) {
    if (rng_.Below(2) == 0) return history[rng_.Below(history.size())];
    const Record& last = history.back();
    return {.key = key, .version = last.version, .sequence = last.sequence, .tombstone = true};
  }
  // All else follows from the key and the HLC, as a version is given once.
  const base::Hlc hlc = engine_->floor().hlc + 4 - rng_.Below(16);
  return {.key = key,
          .value = absl::StrCat("of a peer at ", hlc),
          .version = {.hlc = hlc, .actor = base::ActorId{key_number + 1}},
          .sequence = hlc % 1'000'000 + 1,
          .expires_at_ms = hlc % 3 == 0 ? kExpiryMs : 0};
}

}  // namespace slipstream::storage::testing
