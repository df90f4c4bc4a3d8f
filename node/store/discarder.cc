#include "node/store/discarder.h"

#include <algorithm>
#include <cstdint>
#include <memory>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "base/status_macros.h"
#include "storage/format/file_names.h"

namespace slipstream::node {
namespace {

// Appends the field `name`: as text if that needs no escape, else in base64.
void AppendField(absl::string_view name, absl::string_view encoding_name, absl::string_view bytes,
                 std::string& line) {
  const bool is_plain = std::all_of(bytes.begin(), bytes.end(), [](char each) {
    return each >= ' ' && each <= '~' && each != '"' && each != '\\';
  });
  if (is_plain) return absl::StrAppend(&line, "\"", name, "\":\"", bytes, "\"");
  absl::StrAppend(&line, "\"", name, "\":\"", absl::Base64Escape(bytes), "\",\"", encoding_name,
                  "\":\"base64\"");
}

void AppendLine(const storage::Record& record, std::string& lines) {
  lines += "{";
  AppendField("key", "key_encoding", record.key, lines);
  if (record.tombstone) return absl::StrAppend(&lines, ",\"delete\":true}\n");
  lines += ",";
  AppendField("value", "encoding", record.value, lines);
  if (record.expires_at_ms != 0)
    absl::StrAppend(&lines, ",\"expires_at_ms\":", record.expires_at_ms);
  lines += "}\n";
}

// Returns the end of the last whole line. A full disk or a crash may have left a part of another.
absl::StatusOr<uint64_t> EndOfLines(const storage::File& file, uint64_t size) {
  constexpr uint64_t kBlockBytes = 4096;
  while (size > 0) {
    std::string block(std::min(size, kBlockBytes), '\0');
    size -= block.size();
    SLIP_RETURN_IF_ERROR(file.Read(size, block.size(), block.data()));
    if (const size_t last = block.rfind('\n'); last != block.npos) return size + last + 1;
  }
  return 0;
}

}  // namespace

Discarder::Discarder(storage::FileSystem* fs, absl::string_view directory)
    : fs_(fs),
      directory_(directory),
      folder_(storage::JoinPath(directory, storage::kSetAsideDirectoryName)) {
  Refresh();
}

absl::Status Discarder::KeepUnconfirmed(absl::Span<const storage::Record> records) {
  if (records.empty()) return absl::OkStatus();
  absl::MutexLock lock(&mutex_);
  has_unconfirmed_ = true;
  return Append(directory_, kUnconfirmedFileName, records);
}

absl::Status Discarder::KeepDiscarded(absl::Span<const storage::Record> records) {
  if (records.empty()) return absl::OkStatus();
  absl::MutexLock lock(&mutex_);
  has_folder_ = true;
  SLIP_RETURN_IF_ERROR(fs_->CreateDirectory(folder_));
  return Append(folder_, kDiscardedFileName, records);
}

absl::Status Discarder::Append(const std::string& directory, absl::string_view name,
                               absl::Span<const storage::Record> records) {
  const std::string path = storage::JoinPath(directory, name);
  absl::StatusOr<std::unique_ptr<storage::File>> opened =
      fs_->Open(path, storage::OpenMode::kReadWrite);
  if (absl::IsNotFound(opened.status())) opened = fs_->Open(path, storage::OpenMode::kCreate);
  SLIP_ASSIGN_OR_RETURN(const std::unique_ptr<storage::File> file, std::move(opened));
  SLIP_ASSIGN_OR_RETURN(const uint64_t size, file->Size());
  SLIP_ASSIGN_OR_RETURN(const uint64_t end, EndOfLines(*file, size));
  std::string lines;
  for (const storage::Record& record : records) AppendLine(record, lines);
  // A file cannot be shortened, so blanks cover the rest of a torn line.
  if (end + lines.size() < size) lines.insert(lines.size() - 1, size - end - lines.size(), ' ');
  SLIP_RETURN_IF_ERROR(file->Write(end, lines));
  SLIP_RETURN_IF_ERROR(file->SyncData());
  return fs_->SyncDirectory(directory);
}

void Discarder::Refresh() {
  absl::MutexLock lock(&mutex_);
  if (has_unconfirmed_)
    has_unconfirmed_ = fs_->Open(unconfirmed_file(), storage::OpenMode::kRead).ok();
  if (!has_folder_) return;
  const auto names = fs_->ListDirectory(folder_);
  has_folder_ = names.ok() ? !names->empty() : !absl::IsNotFound(names.status());
}

std::string Discarder::unconfirmed_file() const {
  return has_unconfirmed_ ? storage::JoinPath(directory_, kUnconfirmedFileName) : "";
}

}  // namespace slipstream::node
