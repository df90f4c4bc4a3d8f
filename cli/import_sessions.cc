#include "cli/import_sessions.h"

#include <optional>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "base/status_macros.h"
#include "cli/sessions/session_records.h"
#include "cli/sessions/session_sorter.h"
#include "cli/terminal/error_message.h"

namespace slipstream::cli {
namespace {

absl::Status SortPairs(PairReader& pairs, absl::string_view key_prefix, ImportRun::Options& options,
                       SessionSorter& sorter) {
  while (true) {
    Pair pair;
    SLIP_ASSIGN_OR_RETURN(const bool more, pairs.Next(pair));
    if (!more) return absl::OkStatus();
    const auto [record, key] = SplitRecordKey(pair.key);
    v1::ScanResponse::Item item;
    item.set_key(RecordKeyOf(record, absl::StrCat(key_prefix, key)));
    item.set_value(std::string(pair.value));
    item.set_expires_at_ms(pair.expires_at_ms);
    options.warnings.NoteKey(item.key());
    const bool is_delete = options.mode == ImportMode::kDelete || pair.is_delete;
    SLIP_RETURN_IF_ERROR(sorter.Add(
        is_delete ? SessionSorter::Side::kUnwanted : SessionSorter::Side::kWanted, item));
  }
}

absl::StatusOr<ImportCounts> WriteSessions(SessionSorter& sorter, Client& client,
                                           Progress& progress) {
  ImportCounts counts;
  SessionWriter writer(&client, &counts);
  while (true) {
    SLIP_ASSIGN_OR_RETURN(std::optional<SortedSession> sorted, sorter.Next());
    if (!sorted.has_value()) break;
    SLIP_RETURN_IF_ERROR(writer.Add(*std::move(sorted)));
    progress.Show({.key_count = counts.put_count + counts.deleted_count});
  }
  SLIP_RETURN_IF_ERROR(writer.Flush());
  return counts;
}

}  // namespace

absl::StatusOr<ImportCounts> ImportSessions(PairReader& pairs, absl::string_view key_prefix,
                                            ImportRun::Options options, Client& client,
                                            Progress& progress) {
  SessionSorter sorter;
  if (const absl::Status read = SortPairs(pairs, key_prefix, options, sorter); !read.ok())
    return WithMessage(read,
                       absl::StrCat(options.file_name, ": ", read.message(), "; nothing was done"));
  for (const std::string& warning : options.warnings.Take()) progress.Say(warning);
  const absl::StatusOr<ImportCounts> counts = WriteSessions(sorter, client, progress);
  if (counts.ok()) return counts;
  return WithMessage(counts.status(),
                     absl::StrCat(counts.status().message(),
                                  "; some sessions may be done, and the command can be run again"));
}

}  // namespace slipstream::cli
