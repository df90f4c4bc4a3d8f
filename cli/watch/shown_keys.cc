#include "cli/watch/shown_keys.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <fstream>
#include <set>

#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "cli/terminal/interrupt.h"
#include "cli/terminal/output_file.h"
#include "cli/terminal/text.h"

namespace slipstream::cli {
namespace {

constexpr absl::string_view kShownKeysHeading = "slipctl watched keys 1";
constexpr absl::string_view kOverflowLine = "!";
constexpr size_t kAppendedBytesMin = 64 << 10;

bool Covers(const v1::WatchRequest& request, const std::string& key) {
  if (request.has_key()) return key == request.key();
  const v1::KeyRange& range = request.range();
  return absl::StartsWith(key, range.prefix()) && key >= range.from() &&
         (range.to().empty() || key < range.to());
}

std::string LineOf(const char* sign, const std::string& key) {
  return absl::StrCat(sign, absl::Base64Escape(key), "\n");
}

// Returns whether the file was there, and has all of `lines` on its disk.
bool AppendDurably(const std::string& path, absl::string_view lines) {
  const int file = ::open(path.c_str(), O_WRONLY | O_APPEND | O_CLOEXEC);
  if (file < 0) return false;
  const bool is_done =
      ::write(file, lines.data(), lines.size()) == static_cast<ssize_t>(lines.size()) &&
      ::fdatasync(file) == 0;
  ::close(file);
  return is_done;
}

}  // namespace

absl::Status ShownKeys::Load(const v1::WatchRequest& request) {
  if (path_.empty() || ::access(path_.c_str(), F_OK) != 0) return absl::OkStatus();
  std::ifstream file(path_);
  std::string line;
  if (!std::getline(file, line) || line != kShownKeysHeading) {
    return absl::FailedPreconditionError(
        absl::StrCat("--token-file: the watch keeps its keys in \"", Escape(path_),
                     "\", which is unreadable or holds something else; move it away"));
  }
  // What a crash has cut or garbled was never shown.
  for (std::string key; std::getline(file, line) && !file.eof();) {
    if (line == kOverflowLine) has_overflowed_ = true;
    if (line.empty() || !absl::Base64Unescape(line.substr(1), &key)) continue;
    if (line[0] == '+' && Covers(request, key)) Add(key);
    if (line[0] == '-') Remove(key);
  }
  if (file.bad()) return absl::UnknownError(absl::StrCat("cannot read ", Escape(path_)));
  return Rewrite();
}

absl::Status ShownKeys::NotePuts(const v1::WatchResponse& response) {
  const bool had_overflowed = has_overflowed_;
  std::string lines;
  for (const auto& event : response.events()) {
    if (!event.deleted() && Add(event.key())) lines += LineOf("+", event.key());
  }
  if (has_overflowed_ != had_overflowed) absl::StrAppend(&lines, kOverflowLine, "\n");
  return Save(lines);
}

absl::Status ShownKeys::NoteDeletes(const v1::WatchResponse& response) {
  std::set<std::string> deleted;
  for (const auto& event : response.events()) {
    if (event.deleted()) {
      deleted.insert(event.key());
    } else {
      deleted.erase(event.key());
    }
  }
  std::string lines;
  for (const std::string& key : deleted) {
    if (Remove(key)) lines += LineOf("-", key);
  }
  return Save(lines);
}

void ShownKeys::StartOver() {
  is_starting_over_ = true;
  for (auto& [key, has_come] : has_come_) has_come = false;
}

v1::WatchResponse ShownKeys::TakeMissedDeletes() {
  v1::WatchResponse deletes;
  if (!std::exchange(is_starting_over_, false)) return deletes;
  for (const auto& [key, has_come] : has_come_) {
    if (has_come) continue;
    v1::WatchResponse::Event& event = *deletes.add_events();
    event.set_key(key);
    event.set_deleted(true);
  }
  return deletes;
}

bool ShownKeys::OwesDeletes() const {
  // From the back, as keys come in byte order.
  return is_starting_over_ && std::any_of(has_come_.rbegin(), has_come_.rend(),
                                          [](const auto& key) { return !key.second; });
}

bool ShownKeys::Add(const std::string& key) {
  const auto [place, is_new] = has_come_.insert_or_assign(key, true);
  if (!is_new) return false;
  bytes_ += key.size() + kShownKeyOverheadBytes;
  if (bytes_ <= kShownKeysBytesMax) return true;
  has_overflowed_ = true;
  Remove(key);
  return false;
}

bool ShownKeys::Remove(const std::string& key) {
  if (has_come_.erase(key) == 0) return false;
  bytes_ -= key.size() + kShownKeyOverheadBytes;
  return true;
}

absl::Status ShownKeys::Save(const std::string& lines) {
  if (path_.empty() || lines.empty()) return absl::OkStatus();
  appended_bytes_ += lines.size();
  const bool is_short = appended_bytes_ <= std::max(bytes_, kAppendedBytesMin);
  // Rewrite mends what a failed append has left, or names the cause.
  return is_short && AppendDurably(path_, lines) ? absl::OkStatus() : Rewrite();
}

absl::Status ShownKeys::Rewrite() {
  std::string text = absl::StrCat(kShownKeysHeading, "\n");
  if (has_overflowed_) absl::StrAppend(&text, kOverflowLine, "\n");
  for (const auto& [key, has_come] : has_come_) text += LineOf("+", key);
  appended_bytes_ = 0;
  const Interrupt interrupt;
  const absl::Status status = WriteFile(path_, text, OnExisting::kReplace, Readers::kOwner);
  interrupt.End();
  return status;
}

}  // namespace slipstream::cli
