#include "cli/import_command.h"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "base/arguments.h"
#include "base/status_macros.h"
#include "cli/client/client.h"
#include "cli/import_run.h"
#include "cli/import_sessions.h"
#include "cli/redis/redis_import.h"
#include "cli/sessions/session_records.h"
#include "cli/terminal/command_line.h"
#include "cli/terminal/duration.h"
#include "cli/terminal/error_message.h"
#include "cli/terminal/exit_code.h"
#include "cli/terminal/input.h"
#include "cli/terminal/interrupt.h"
#include "cli/terminal/json.h"
#include "cli/terminal/progress.h"
#include "cli/terminal/session.h"
#include "cli/terminal/text.h"
#include "cli/transfer/dialect.h"
#include "cli/transfer/pair.h"
#include "cli/transfer/pair_reader.h"
#include "cli/transfer/text/byte_input.h"
#include "cli/transfer/text/text_decoder.h"

namespace slipstream::cli {
namespace {

// Of a pipe, so much is kept, so that what fits is checked as a whole before anything is written.
constexpr size_t kPipeBytesMax = 64 << 20;
// How often the clock is asked.
constexpr uint64_t kPairsBetweenShows = 1024;

absl::StatusOr<std::optional<ImportFormat>> ParseImportFormat(absl::string_view text) {
  if (text == "auto") return std::optional<ImportFormat>();
  if (const std::optional<ImportFormat> format = FormatOfFlag(text)) return format;
  return UsageError(absl::StrCat(
      "--format: ", Quote(text),
      " is not a format; write auto, tsv, csv, jsonl, json, consul, etcd, env or properties"));
}

absl::StatusOr<std::optional<TextEncoding>> ParseEncoding(absl::string_view text) {
  if (text == "auto") return std::optional<TextEncoding>();
  if (text == "utf-16le") return std::optional(TextEncoding::kUtf16Le);
  if (text == "utf-16be") return std::optional(TextEncoding::kUtf16Be);
  if (text == "windows-1252") return std::optional(TextEncoding::kWindows1252);
  if (text == "bytes") return std::optional(TextEncoding::kBytes);
  return UsageError(absl::StrCat("--encoding: ", Quote(text),
                                 " is not known; write auto, utf-16le, utf-16be, windows-1252 or "
                                 "bytes, or turn the file into UTF-8 with iconv"));
}

absl::StatusOr<std::optional<char>> ParseSeparator(absl::string_view text) {
  if (text.empty()) return std::optional<char>();
  if (text == "tab" || text == "\t") return std::optional('\t');
  if (text == "," || text == ";") return std::optional(text.front());
  return UsageError(absl::StrCat("--separator: ", Quote(text),
                                 " is not a supported separator; write ',', ';' or tab"));
}

// Versions that know only these forms do not name them in JSON, and scripts may compare all of it.
bool IsUnnamedInJson(ImportFormat format) {
  return format == ImportFormat::kTsv || format == ImportFormat::kCsv ||
         format == ImportFormat::kJsonLines;
}

}  // namespace

absl::StatusOr<DialectHints> ImportCommand::ParseHints() const {
  DialectHints hints;
  hints.mode = delete_ ? ImportMode::kDelete : ImportMode::kPut;
  hints.file_name = file_;
  hints.columns = columns_;
  // --no-heading wins, as it is added to a command that is to go on further down.
  if (heading_) hints.first_row = FirstRow::kHeading;
  if (no_heading_) hints.first_row = FirstRow::kPair;
  SLIP_ASSIGN_OR_RETURN(hints.format, ParseImportFormat(format_text_));
  SLIP_ASSIGN_OR_RETURN(hints.separator, ParseSeparator(separator_text_));
  const ImportFormat format = hints.format.value_or(ImportFormat::kCsv);
  if (format == ImportFormat::kCsv) return hints;
  if (hints.separator.has_value()) return UsageError("--separator applies only to CSV");
  if (heading_) return UsageError("--heading applies only to CSV, which may be tab-separated");
  if (columns_.is_given() && format != ImportFormat::kJsonLines &&
      format != ImportFormat::kJsonEntries) {
    return UsageError(absl::StrCat(columns_.key.empty() ? "--value-column" : "--key-column",
                                   " applies only to csv, jsonl and json"));
  }
  return hints;
}

absl::StatusOr<ReadOptions> ImportCommand::ParseOptions() const {
  ReadOptions options;
  options.key_prefix = key_prefix_;
  SLIP_ASSIGN_OR_RETURN(options.dialect, ParseHints());
  SLIP_ASSIGN_OR_RETURN(options.encoding, ParseEncoding(encoding_text_));
  if (!absl::SimpleAtoi(from_line_text_, &options.from_line) || options.from_line == 0) {
    return UsageError(absl::StrCat("--from-line: ", Quote(from_line_text_),
                                   " is not a line number; lines are counted from 1"));
  }
  if (!absl::SimpleAtoi(from_entry_text_, &options.from_entry) || options.from_entry == 0) {
    return UsageError(absl::StrCat("--from-entry: ", Quote(from_entry_text_),
                                   " is not an entry number; entries are counted from 1"));
  }
  if (merge_) return UsageError("--merge is for a Redis; a file is always merged");
  if (sessions_ && (keep_going_ || options.from_line > 1 || options.from_entry > 1))
    return UsageError(
        "--sessions needs the whole file, as any line may hold a deadline or a logout");
  return options;
}

absl::Status ImportCommand::InFile(const absl::Status& status) const {
  if (status.ok()) return status;
  return WithMessage(status, absl::StrCat(file_name(), ": ", status.message()));
}

absl::StatusOr<ExitCode> ImportCommand::ImportFromRedis(Session& session) const {
  if (delete_ || heading_ || no_heading_ || columns_.is_given() || !separator_text_.empty() ||
      format_text_ != "auto" || encoding_text_ != "auto" || from_line_text_ != "1" ||
      from_entry_text_ != "1") {
    return UsageError("the flags for files do not apply to a Redis, except --key-prefix");
  }
  SLIP_ASSIGN_OR_RETURN(const RedisUrl url, ParseRedisUrl(file_));
  SLIP_ASSIGN_OR_RETURN(const Consistency consistency, consistency_.Open());
  SLIP_ASSIGN_OR_RETURN(const auto client, Client::Connect(session, consistency));
  return ImportRedis(
      {.url = url, .key_prefix = key_prefix_, .merges = merge_, .keeps_going = keep_going_},
      *client, session);
}

absl::StatusOr<ExitCode> ImportCommand::Import(Session& session) const {
  if (IsRedisUrl(file_)) return ImportFromRedis(session);
  SLIP_ASSIGN_OR_RETURN(ReadOptions options, ParseOptions());
  Input file(session.in);
  if (const absl::Status opened = file.Open(file_); !opened.ok()) {
    if (!MayHoldPassword(file_)) return opened;
    return WithMessage(opened, absl::StrCat("cannot read that file; ", kRedisUrlAdvice));
  }
  SLIP_ASSIGN_OR_RETURN(const Consistency consistency, consistency_.Open());
  SLIP_ASSIGN_OR_RETURN(const auto client, Client::Connect(session, consistency));
  // An old node would store the keys without their expiry.
  SLIP_RETURN_IF_ERROR(client->CheckVersion());
  ByteInput input(file.stream());
  if (sessions_) return StoreSessions(input, options, *client, session);
  if (!keep_going_) {
    const absl::StatusOr<bool> can_repeat = input.ReadAhead(kPipeBytesMax);
    if (!can_repeat.ok()) return InFile(can_repeat.status());
    if (*can_repeat) {
      const absl::Status status = Check(input, options, session);
      if (!status.ok()) {
        return InFile(
            absl::Status(status.code(), absl::StrCat(status.message(), "; nothing was done")));
      }
    }
  }
  return Store(input, options, *client, session);
}

absl::Status ImportCommand::Check(ByteInput& input, const ReadOptions& options,
                                  Session& session) const {
  ReadOptions with_repeats = options;
  with_repeats.finds_repeats = true;
  SLIP_ASSIGN_OR_RETURN(const std::unique_ptr<PairReader> pairs,
                        PairReader::Open(input, with_repeats));
  Progress progress(session.error, "checked");
  Pair pair;
  uint64_t count = 0;
  while (true) {
    SLIP_ASSIGN_OR_RETURN(const bool more, pairs->Next(pair));
    if (!more) {
      if (const PairReader::Repeats& repeats = pairs->repeats(); repeats.count > 0) {
        progress.Say(
            absl::StrCat("slipctl: ", file_name(), ": ",
                         FormatCount(repeats.count, pairs->place_word(), pairs->places_word()),
                         repeats.count == 1 ? " has" : " have",
                         " a key that stood above with another value, first ", pairs->place_word(),
                         " ", FormatCount(repeats.place), " that of ", pairs->place_word(), " ",
                         FormatCount(repeats.earlier_place), "; the last unexpired value counts"));
      }
      return input.Rewind();
    }
    if (++count % kPairsBetweenShows != 0) continue;
    progress.Show(
        {.key_count = count, .bytes = input.read_bytes(), .bytes_total = input.total_bytes()});
  }
}

absl::StatusOr<ExitCode> ImportCommand::Store(ByteInput& input, const ReadOptions& options,
                                              Client& client, Session& session) const {
  const absl::Time begin = absl::Now();
  const absl::StatusOr<std::unique_ptr<PairReader>> pairs = PairReader::Open(input, options);
  if (!pairs.ok()) return InFile(pairs.status());
  Progress progress(session.error, delete_ ? "deleted" : "stored");
  ImportRun run(**pairs, input, client, progress,
                {.mode = options.dialect.mode,
                 .on_fault = keep_going_ ? OnFault::kLeaveOut : OnFault::kStop,
                 .file_name = file_name(),
                 .warnings = MirrorWarnings::Read(client.endpoint(), session)});
  const Interrupt interrupt;
  const absl::Status status = run.Run(interrupt);
  for (const std::string& remark : (*pairs)->Remarks())
    progress.Say(absl::StrCat("slipctl: ", file_name(), ": ", remark));
  if (absl::IsCancelled(status) && interrupt.is_noted()) {
    progress.Say(absl::StrCat("slipctl: ", status.message()));
    interrupt.Obey();
  }
  SLIP_RETURN_IF_ERROR(status);
  if (const auto range = run.SentRange();
      range.has_value() && HasFurtherRecords(*range, client.endpoint(), session))
    progress.Say(SessionsWarning("what earlier ones have left stays, such as their logouts"));
  const ImportCounts counts = run.counts();
  Report(counts, **pairs, absl::Now() - begin, session);
  return counts.left_out_count > 0 ? ExitCode::kError : ExitCode::kOk;
}

absl::StatusOr<ExitCode> ImportCommand::StoreSessions(ByteInput& input, ReadOptions options,
                                                      Client& client, Session& session) const {
  const absl::Time begin = absl::Now();
  options.key_prefix.clear();
  const absl::StatusOr<std::unique_ptr<PairReader>> pairs = PairReader::Open(input, options);
  if (!pairs.ok()) return InFile(pairs.status());
  Progress progress(session.error, delete_ ? "deleted" : "stored");
  const ImportRun::Options run{.mode = options.dialect.mode,
                               .file_name = file_name(),
                               .warnings = MirrorWarnings::Read(client.endpoint(), session)};
  SLIP_ASSIGN_OR_RETURN(const ImportCounts counts,
                        ImportSessions(**pairs, key_prefix_, run, client, progress));
  for (const std::string& remark : (*pairs)->Remarks())
    progress.Say(absl::StrCat("slipctl: ", file_name(), ": ", remark));
  Report(counts, **pairs, absl::Now() - begin, session);
  return ExitCode::kOk;
}

void ImportCommand::Report(const ImportCounts& counts, const PairReader& pairs,
                           absl::Duration elapsed, Session& session) const {
  const Dialect& dialect = pairs.dialect();
  if (session.format == OutputFormat::kJson) {
    Json json;
    json["put"] = counts.put_count;
    json["deleted"] = counts.deleted_count;
    json["bytes"] = counts.sent_bytes;
    json["elapsed_ms"] = absl::ToInt64Milliseconds(elapsed);
    if (counts.expired_count > 0) json["expired"] = counts.expired_count;
    if (counts.left_out_count > 0) json["left_out"] = counts.left_out_count;
    if (counts.superseded_count > 0) json["superseded"] = counts.superseded_count;
    if (!IsUnnamedInJson(dialect.format)) json["format"] = std::string(FlagValueOf(dialect.format));
    session.out << Line(json);
    return;
  }
  if (!delete_) session.out << "stored " << FormatCount(counts.put_count, "key", "keys");
  if (delete_ || counts.deleted_count > 0) {
    session.out << (delete_ ? "deleted " : " and deleted ")
                << FormatCount(counts.deleted_count, "key", "keys");
  }
  session.out << " (" << FormatBytes(counts.sent_bytes) << ") in " << DescribeDuration(elapsed);
  if (dialect.format != ImportFormat::kTsv) session.out << ", read as " << DescribeDialect(dialect);
  if (counts.expired_count > 0) {
    session.out << "; left out " << FormatCount(counts.expired_count) << " that had expired";
  }
  if (counts.left_out_count > 0) {
    session.out << "; left out "
                << FormatCount(counts.left_out_count, absl::StrCat("wrong ", pairs.place_word()),
                               absl::StrCat("wrong ", pairs.places_word()));
  }
  if (counts.superseded_count > 0) {
    session.out << "; " << FormatCount(counts.superseded_count, "was", "were")
                << " superseded by a greater version";
  }
  session.out << "\n";
}

void ImportCommand::Register(CommandLine& line) {
  CLI::App& import = line.Add(
      {.name = "import",
       .help = {.group = "Keys",
                .summary = "Store or delete many keys",
                .details =
                    "Reads KEY<TAB>VALUE lines, CSV, JSON Lines from export, a JSON array or\n"
                    "object, the output of consul kv export and etcdctl get -w json, and .env and\n"
                    ".properties files. The format is detected automatically. A file is validated\n"
                    "in full before anything is written. If the import is interrupted, it says\n"
                    "how to resume.",
                .examples = {"slipctl import users.csv",
                             "slipctl import --key-column Code --value-column Name countries.csv",
                             "slipctl import --key-prefix shop/ .env",
                             "consul kv export | slipctl import",
                             "slipctl import redis://cache:6379",
                             "slipctl export --endpoint old:7400 | slipctl import --endpoint "
                             "new:7400",
                             "slipctl import --delete old-keys.txt"}}},
      [this](Session& session) { return Import(session); });
  import.add_option("FILE", file_, "Input file or redis://HOST:PORT\n(default -, standard input)");
  import.add_flag("--delete", delete_, "Delete the keys listed, one per line");
  import
      .add_option("--format", format_text_,
                  "auto, tsv, csv, jsonl, json, consul, etcd,\nenv or properties (default auto)")
      ->type_name("FORMAT");
  import.add_option("--key-prefix", key_prefix_, "Prepend this to each key")
      ->type_name("PREFIX")
      ->check(base::WhyNoValue);
  import.add_option("--key-column", columns_.key, "Key column: a name, or a number from 1")
      ->type_name("COLUMN")
      ->check(base::WhyNoValue);
  import.add_option("--value-column", columns_.value, "Value column: a name or a number")
      ->type_name("COLUMN")
      ->check(base::WhyNoValue);
  import.add_flag("--heading", heading_, "Skip the first CSV row as a header");
  import.add_flag("--no-heading", no_heading_, "Treat the first row as data, not a header");
  import.add_option("--separator", separator_text_, "CSV delimiter: ',', ';' or tab")
      ->type_name("CHARACTER")
      ->check(base::WhyNoValue);
  import
      .add_option("--encoding", encoding_text_,
                  "auto, utf-16le, utf-16be, windows-1252,\nor bytes: store them as they are")
      ->type_name("ENCODING");
  import.add_option("--from-line", from_line_text_, "Start at this line")->type_name("NUMBER");
  import.add_option("--from-entry", from_entry_text_, "Start at this entry of a JSON document")
      ->type_name("NUMBER");
  import.add_flag("--keep-going", keep_going_,
                  "Skip invalid lines, and do not validate the file\nbefore writing; accept a "
                  "source Redis\nthat is full or cut off");
  import.add_flag("--sessions", sessions_, kSessionsHelp);
  import.add_flag("--merge", merge_, "From Redis: allow existing keys that it lacks");
  consistency_.AddToWrite(import, ConsistencyFlags::Keys::kMany);
}

}  // namespace slipstream::cli
