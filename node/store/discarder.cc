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

}  // namespace

absl::Status Discarder::SetAside(absl::Span<const storage::Record> records) const {
  if (records.empty()) return absl::OkStatus();
  std::string lines;
  for (const storage::Record& record : records) {
    lines += "{";
    AppendField("key", "key_encoding", record.key, lines);
    lines += ",";
    AppendField("value", "encoding", record.value, lines);
    if (record.expires_at_ms != 0)
      absl::StrAppend(&lines, ",\"expires_at_ms\":", record.expires_at_ms);
    lines += "}\n";
  }
  const std::string path = storage::JoinPath(directory_, kUnconfirmedFileName);
  const auto mode = FindFile().empty() ? storage::OpenMode::kCreate : storage::OpenMode::kReadWrite;
  SLIP_ASSIGN_OR_RETURN(const std::unique_ptr<storage::File> file, fs_->Open(path, mode));
  SLIP_ASSIGN_OR_RETURN(const uint64_t size, file->Size());
  SLIP_RETURN_IF_ERROR(file->Write(size, lines));
  SLIP_RETURN_IF_ERROR(file->SyncData());
  return fs_->SyncDirectory(directory_);
}

std::string Discarder::FindFile() const {
  std::string path = storage::JoinPath(directory_, kUnconfirmedFileName);
  return fs_->Open(path, storage::OpenMode::kRead).ok() ? path : "";
}

}  // namespace slipstream::node
