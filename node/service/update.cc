#include "node/service/update.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error_reason.h"
#include "base/status_macros.h"
#include "base/ttl.h"
#include "node/service/operation.h"

namespace slipstream::node {
namespace {

constexpr size_t kQuickUpdateBytesMax = 64 << 10;
constexpr size_t kReadAheadBytesMax = 1 << 20;
constexpr size_t kUpdateBytesMax = 64 << 20;

}  // namespace

Update::Update(const Service* service, Source source, const UpdateContext* context, Behind behind,
               Reading reading)
    : service_(*service),
      source_(source),
      context_(context),
      view_(service->Read(behind, reading)) {}

const storage::ReadResult& Update::Read(absl::string_view key) {
  if (!keys_.contains(key)) Give(key, Fetch(key));
  Key& known = keys_.find(key)->second;
  if (std::exchange(known.lacks_value, false)) {
    storage::ReadResult read = Fetch(key);
    if (!read.found || read.version != known.state.version)
      Fail(storage::ConflictOver(key, "has changed"));
    CountBytes(read.value.size());
    known.state = std::move(read);
  }
  return known.state;
}

const storage::ReadResult& Update::ReadWithoutValue(absl::string_view key) {
  if (const auto known = keys_.find(key); known != keys_.end()) return known->second.state;
  absl::optional<storage::ReadResult> read = FetchWithoutValue(key);
  if (!read.has_value()) return Read(key);
  Give(key, *std::move(read));
  Key& given = keys_.find(key)->second;
  given.lacks_value = true;
  return given.state;
}

// Fetch meets whatever this passes over: errors, and the keys beyond its bound.
void Update::ReadAhead(absl::Span<const std::string> keys) {
  if (!may_wait() || is_in_vain()) return;
  std::vector<absl::string_view> unread;
  for (const std::string& key : keys) {
    if (!keys_.contains(key)) unread.push_back(key);
  }
  if (unread.size() < 2) return;
  auto reads = view_.GetMany(unread, kReadAheadBytesMax);
  for (size_t index = 0; index < reads.size(); ++index) {
    if (reads[index].ok() && !keys_.contains(unread[index]))
      Give(unread[index], *std::move(reads[index]));
  }
}

void Update::Put(absl::string_view key, std::string value, uint64_t expires_at_ms) {
  Fail(CheckOperation({.key = key, .value = value, .expires_at_ms = expires_at_ms}, limits()));
  storage::ReadResult& state = Written(key).state;
  if (is_in_vain()) return;
  bytes_ -= state.value.size();
  CountBytes(value.size());
  state.found = true;
  state.value.swap(value);  // An assignment of a short value would keep the old memory.
  state.expires_at_ms = expires_at_ms;
}

void Update::Delete(absl::string_view key) {
  Put(key, "", 0);
  keys_.find(key)->second.state.found = false;
}

bool Update::Ask(absl::Span<const std::string> keys, gossip::Level level) {
  RequireSnapshot();
  if (!service_.replica->has_peers()) return true;
  if (context_ == nullptr || is_in_vain()) return false;
  bool is_answered = true;
  for (const std::string& key : keys) {
    const auto found = context_->questions.find(key);
    const auto question =
        found == context_->questions.end() ? UpdateContext::Question() : found->second;
    is_answered = is_answered && question.answered >= level;
    if (question.asked >= level) continue;
    if (unasked_keys_.insert(key).second) CountBytes(key.size());
    unasked_level_ = std::max(unasked_level_, level);
  }
  return is_answered;
}

// No mark ends within a batch. The snapshot notices a record that came between its read and this.
// A listing commits nothing, so an update that may wait also looks for itself.
bool Update::HasBatchOf(const base::Version& version, absl::string_view key) {
  RequireSnapshot();
  return service_.replica->store().ledger().Covers({version}) &&
         (!may_wait() || Read(key).version == Fetch(key).version);
}

bool Update::HasWritten(absl::string_view key) const {
  const auto found = keys_.find(key);
  return found != keys_.end() && found->second.write_number != 0;
}

std::vector<std::string> Update::WrittenKeys(const storage::ListRange& range) const {
  std::vector<std::string> written;
  for (auto each = keys_.lower_bound(range.first);
       each != keys_.end() && range.Contains(each->first); ++each) {
    if (each->second.write_number != 0) written.push_back(each->first);
  }
  return written;
}

void Update::Give(absl::string_view key, storage::ReadResult read) {
  using Is = storage::Precondition::Kind;
  CountBytes(key.size() + read.value.size());
  if (!read.found) read.expires_at_ms = 0;
  // A serial read leaves a tombstone for an expired value. That shows a key which came and went.
  const bool is_tombstone = source_ == Source::kGiven && read.version.hlc != 0;
  const Is unchanged = read.found || is_tombstone ? Is::kVersion : Is::kAbsent;
  keys_.emplace(key, Key{.state = std::move(read), .unchanged = unchanged});
}

void Update::VisitVersions(absl::FunctionRef<void(const base::Version&)> visit) const {
  for (const auto& [name, key] : keys_) visit(key.state.version);
}

absl::StatusOr<storage::WriteResult> Update::Commit(const storage::Caller& caller) const {
  storage::Lsn lsn = listed_lsn_;
  if (!has_written() && (!needs_snapshot_ || keys_.size() < 2)) {
    for (const auto& [name, key] : keys_) lsn = std::max(lsn, key.state.lsn);
    return storage::WriteResult{.lsn = lsn};
  }
  std::vector<storage::Precondition> preconditions;
  std::vector<storage::Mutation> mutations(write_count_);
  for (const auto& [name, key] : keys_) {
    if (key.unchanged.has_value())
      preconditions.push_back({*key.unchanged, name, key.state.version});
    if (key.write_number == 0) continue;
    using Kind = storage::Mutation::Kind;
    mutations[key.write_number - 1] = {key.state.found ? Kind::kPut : Kind::kDelete, name,
                                       key.state.value, key.state.expires_at_ms};
  }
  SLIP_ASSIGN_OR_RETURN(storage::WriteResult result,
                        service_.Transact(&caller, preconditions, mutations, now_, &lsn));
  result.lsn = std::max(lsn, listed_lsn_);
  return result;
}

Command Update::AsCommand() const {
  SLIP_CHECK(keys_.size() == 1);
  const auto& [name, key] = *keys_.begin();
  Command command{.kind = key.state.found ? Command::Kind::kPut : Command::Kind::kDelete,
                  .key = name,
                  .value = key.state.value};
  if (key.unchanged.has_value()) command.conditions.push_back({*key.unchanged, key.state.version});
  const uint64_t expires_at_ms = key.state.expires_at_ms;
  if (expires_at_ms == 0) return command;
  const absl::Duration left = absl::FromUnixMillis(static_cast<int64_t>(expires_at_ms)) - now_;
  command.ttl = std::clamp(left, absl::Milliseconds(1), base::kTtlMax);
  if (expires_at_ms != relative_expiry_ms_ || left > base::kTtlMax)
    command.expires_at_ms = expires_at_ms;
  return command;
}

storage::ReadResult Update::Fetch(absl::string_view key) {
  if (is_in_vain()) return {};
  if (source_ == Source::kDisk) {
    absl::StatusOr<storage::ReadResult> read = view_.Get(key);
    Fail(read.status());
    return std::move(read).value_or(storage::ReadResult());
  }
  if (source_ == Source::kMemory) {
    if (auto known = view_.GetInMemory(key)) return *std::move(known);
  }
  lacks_read_ = true;
  return {};
}

// Fetch meets whatever error this passes over.
absl::optional<storage::ReadResult> Update::FetchWithoutValue(absl::string_view key) {
  if (source_ != Source::kDisk || is_in_vain() || !view_.IsKnown(key)) return absl::nullopt;
  const auto entries = view_.GetEntries({key});
  if (!entries.ok() || !entries->front().has_value()) return absl::nullopt;
  const storage::Entry& entry = *entries->front();
  if (storage::IsHidden(entry, now_)) return absl::nullopt;
  return storage::ReadResult{.found = true,
                             .version = entry.version,
                             .expires_at_ms = entry.expires_at_ms,
                             .lsn = service_.replica->store().ExposedLsn()};
}

Update::Key& Update::Written(absl::string_view key) {
  const auto [place, is_new] = keys_.try_emplace(std::string(key));
  if (is_new) CountBytes(key.size());
  place->second.lacks_value = false;
  if (place->second.write_number == 0) place->second.write_number = ++write_count_;
  return place->second;
}

void Update::HoldBeside(size_t bytes) {
  if (bytes <= std::max(beside_bytes_, kQuickUpdateBytesMax)) return;
  beside_bytes_ = bytes;
  Hold();
}

void Update::Hold() {
  if (context_ != nullptr && !is_in_vain()) Fail(context_->hold(bytes_ + beside_bytes_));
}

void Update::CountBytes(size_t bytes) {
  bytes_ += bytes;
  if (bytes_ <= kQuickUpdateBytesMax) return;
  if (source_ == Source::kMemory) lacks_read_ = true;
  Hold();
  if (bytes_ <= kUpdateBytesMax) return;
  Fail(base::WithReason(absl::InvalidArgumentError(absl::StrCat("its keys and values take over ",
                                                                kUpdateBytesMax, " bytes")),
                        base::kReasonTransactionSize));
}

}  // namespace slipstream::node
