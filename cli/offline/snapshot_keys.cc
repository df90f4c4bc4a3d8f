#include "cli/offline/snapshot_keys.h"

#include <cstring>
#include <filesystem>
#include <limits>
#include <system_error>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "base/key_id.h"
#include "base/status_macros.h"
#include "cli/terminal/error_message.h"
#include "cli/terminal/exit_code.h"
#include "cli/terminal/text.h"
#include "node/backup/merkle_entry_hasher.h"
#include "node/backup/snapshot_info.h"
#include "node/backup/snapshot_marks.h"
#include "storage/entry.h"
#include "storage/format/compression.h"
#include "storage/io/posix_file_system.h"
#include "storage/snapshot/snapshot_reader.h"

namespace slipstream::cli {
namespace {

absl::Status Verify(const std::string& directory, storage::WhatIsWanted wanted,
                    storage::OnSnapshotRecord use) {
  storage::PosixFileSystem disk;
  SLIP_ASSIGN_OR_RETURN(node::SnapshotInfo info, node::ReadSnapshotInfo(&disk, directory));
  SLIP_RETURN_IF_ERROR(node::VerifySnapshotMarks(&disk, directory));
  ExternalSorter changes;
  node::MerkleEntryHasher hasher;
  SLIP_ASSIGN_OR_RETURN(
      const storage::SnapshotContent content,
      storage::ReadSnapshotSorted(&disk, directory, changes, hasher, wanted, use));
  return storage::CheckSnapshotContent(directory, info.file, content);
}

}  // namespace

bool IsInRange(const v1::KeyRange& range, absl::string_view key) {
  return absl::StartsWith(key, range.prefix()) && key >= range.from() &&
         (range.to().empty() || key < range.to());
}

SnapshotKeys::SnapshotKeys(const v1::ListRequest& request)
    : has_values_(request.detail() != v1::LIST_DETAIL_KEYS &&
                  request.detail() != v1::LIST_DETAIL_VERSIONS),
      left_count_(request.limit() == 0 ? std::numeric_limits<uint64_t>::max() : request.limit()),
      rows_({.is_descending = request.reverse()}) {}

absl::StatusOr<std::unique_ptr<SnapshotKeys>> SnapshotKeys::Open(const std::string& directory,
                                                                 const v1::ListRequest& request,
                                                                 KeyOrder order, absl::Time now,
                                                                 const AlsoWanted& also) {
  std::unique_ptr<SnapshotKeys> keys(new SnapshotKeys(request));
  const auto wanted = [&](absl::string_view key) {
    if (!IsInRange(request.range(), key) && !(also && also(key))) return storage::Wanted::kNothing;
    return keys->has_values_ ? storage::Wanted::kKeyAndValue : storage::Wanted::kKey;
  };
  const auto add = [&](const storage::RecordView& record) { return keys->Add(record, order, now); };
  SLIP_RETURN_IF_ERROR(OfThisMachine(Verify(directory, wanted, add)));
  return keys;
}

absl::Status SnapshotKeys::Add(const storage::RecordView& record, KeyOrder order, absl::Time now) {
  const storage::RecordHeader& header = record.header;
  if (header.type == storage::RecordType::kDelete) return absl::OkStatus();
  if (storage::HasDroppedValue(header) || storage::IsExpired(header.expires_at_ms, now)) {
    ++expired_count_;
    if (!storage::IsExpired(header.expires_at_ms, now)) ++lost_count_;
    return absl::OkStatus();
  }
  ++key_count_;
  // A row has the record as the log has it, so its value stays compressed.
  const std::string payload =
      absl::StrCat(absl::string_view(reinterpret_cast<const char*>(&header), sizeof(header)),
                   record.key, record.value);
  if (order == KeyOrder::kBytes) return rows_.Add({.key = record.key, .payload = payload});
  return rows_.Add({.key = base::KeyIdOf(record.key).view(), .payload = payload});
}

std::string DescribeLostValues(uint64_t count) {
  if (count == 0) return "";
  return absl::StrCat("the snapshot lacks the values of ", FormatCount(count, "key", "keys"),
                      " that should still live, as the clock of its node was ahead");
}

absl::StatusOr<std::optional<SnapshotKeys::Item>> SnapshotKeys::Next() {
  if (left_count_ == 0) return std::nullopt;
  SLIP_ASSIGN_OR_RETURN(const auto row, rows_.Next());
  if (!row.has_value()) return std::nullopt;
  --left_count_;
  storage::RecordHeader header;
  std::memcpy(&header, row->payload.data(), sizeof(header));
  const absl::string_view key_and_value = row->payload.substr(sizeof(header));
  Item item;
  item.set_key(key_and_value.data(), header.key_bytes);
  item.mutable_version()->set_hlc(header.hlc);
  item.mutable_version()->set_actor(header.actor);
  item.set_expires_at_ms(header.expires_at_ms);
  item.set_value_digest(std::string(header.value_digest.view()));
  if (has_values_) {
    SLIP_ASSIGN_OR_RETURN(*item.mutable_value(),
                          storage::DecompressValue(header, key_and_value.substr(header.key_bytes)));
  }
  return item;
}

absl::Status SnapshotKeys::List(absl::FunctionRef<absl::Status(const Items&)> take) {
  Items one;
  one.Add();
  while (true) {
    SLIP_ASSIGN_OR_RETURN(std::optional<Item> item, Next());
    if (!item.has_value()) return absl::OkStatus();
    one[0] = *std::move(item);
    SLIP_RETURN_IF_ERROR(take(one));
  }
}

absl::Status CheckOutsideSnapshot(const std::string& path, const std::string& directory) {
  // A directory that is not there is for its user to tell of.
  std::error_code error;
  const std::filesystem::path parent = std::filesystem::absolute(path, error).parent_path();
  if (!std::filesystem::equivalent(parent, directory, error)) return absl::OkStatus();
  return UsageError(
      absl::StrCat("\"", Escape(path),
                   "\" would stand in the snapshot, and damage it; write to another directory"));
}

}  // namespace slipstream::cli
