#include "cli/transfer/dialect.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "base/status_macros.h"
#include "cli/terminal/text.h"
#include "cli/transfer/csv_parser.h"
#include "cli/transfer/foreign_dump.h"
#include "cli/transfer/heading.h"
#include "cli/transfer/json_dialect.h"
#include "cli/transfer/pair_parser.h"
#include "cli/transfer/settings_dialect.h"
#include "cli/transfer/tsv_parser.h"

namespace slipstream::cli {
namespace {

constexpr size_t kSampleLinesMax = 100;
constexpr size_t kTitleLinesMax = 10;
// The rarer one is within text, the surer it parts columns.
constexpr absl::string_view kSeparators = "\t;,";

struct FormatNames {
  ImportFormat format;
  absl::string_view flag_value;
  absl::string_view description;
};
constexpr FormatNames kFormatNames[] = {
    {ImportFormat::kTsv, "tsv", "tab-separated lines"},
    {ImportFormat::kCsv, "csv", "CSV"},
    {ImportFormat::kJsonLines, "jsonl", "JSON Lines"},
    {ImportFormat::kJsonEntries, "json", "a list of JSON objects"},
    {ImportFormat::kJsonObject, "json", "a JSON object"},
    {ImportFormat::kConsul, "consul", "an export of Consul"},
    {ImportFormat::kEtcd, "etcd", "an export of etcd"},
    {ImportFormat::kEnv, "env", "a .env file"},
    {ImportFormat::kProperties, "properties", "a .properties file"},
};

const FormatNames& NamesOf(ImportFormat format) {
  return *absl::c_find_if(kFormatNames,
                          [format](const FormatNames& names) { return names.format == format; });
}

// Returns the lines of `head` that are not empty. One that is cut says little, unless it is all
// there is.
std::vector<TextLine> SampleOf(const TextHead& head, size_t lines_max) {
  std::vector<TextLine> lines;
  absl::string_view rest = head.text;
  for (uint64_t number = head.line_number; !rest.empty() && lines.size() < lines_max; ++number) {
    const size_t end = rest.find('\n');
    const bool has_end = end != absl::string_view::npos;
    if (!has_end && !head.is_all && !lines.empty()) break;
    const absl::string_view text = rest.substr(0, end);
    if (!absl::StripAsciiWhitespace(text).empty()) lines.push_back({text, number, has_end});
    rest.remove_prefix(has_end ? end + 1 : rest.size());
  }
  return lines;
}

// How the sample reads as a table in one dialect.
struct Reading {
  Dialect dialect;
  std::vector<TextLine> lines = {};  // Those that end a pair.
  std::vector<std::pair<std::string, std::string>> pairs = {};
  uint64_t fault_count = 0;
  // Some key holds a separator that would part columns more surely.
  bool is_doubtful = false;
  bool has_heading = false;
};

Reading Read(const std::vector<TextLine>& sample, const Dialect& dialect,
             const ColumnChoice& columns) {
  TsvParser tsv({.refuses_doubt = false, .keeps_cr = true});
  CsvParser csv(dialect.separator, ImportMode::kPut, {.columns = columns});
  PairParser& parser = dialect.format == ImportFormat::kTsv ? static_cast<PairParser&>(tsv) : csv;
  const absl::string_view surer = kSeparators.substr(0, kSeparators.find(dialect.separator));
  Reading reading{.dialect = dialect};
  bool is_unfinished = false;
  for (const TextLine& line : sample) {
    Pair pair;
    const absl::StatusOr<PairParser::Outcome> outcome = parser.Take(line, pair);
    if (!outcome.ok()) ++reading.fault_count;
    is_unfinished = outcome.ok() && *outcome == PairParser::Outcome::kUnfinished;
    if (!outcome.ok() || *outcome != PairParser::Outcome::kPair) continue;
    reading.lines.push_back(line);
    reading.pairs.emplace_back(pair.key, pair.value);
    // What stands in quotes was meant to be in the key.
    reading.is_doubtful =
        reading.is_doubtful || (!absl::StartsWith(line.text, "\"") &&
                                pair.key.find_first_of(surer) != absl::string_view::npos);
  }
  // The first value may be longer than the sample.
  if (is_unfinished && reading.lines.empty()) reading.lines.push_back(sample.front());
  reading.has_heading = csv.has_heading();
  return reading;
}

// Greater is better: a reading without faults, else the one that finds the most pairs.
std::tuple<bool, size_t, bool> Rank(const Reading& reading) {
  const bool is_whole = reading.fault_count == 0;
  return {is_whole, is_whole ? 0 : reading.lines.size(), !reading.is_doubtful};
}

// Returns the readings that find a pair, the best one first.
std::vector<Reading> ReadTables(const std::vector<TextLine>& sample, ImportFormat with_tabs,
                                const ColumnChoice& columns) {
  std::vector<Reading> readings;
  for (const char separator : kSeparators) {
    const ImportFormat format = separator == '\t' ? with_tabs : ImportFormat::kCsv;
    Reading reading = Read(sample, {.format = format, .separator = separator}, columns);
    if (!reading.lines.empty()) readings.push_back(std::move(reading));
  }
  std::stable_sort(readings.begin(), readings.end(), [](const Reading& one, const Reading& other) {
    return Rank(one) > Rank(other);
  });
  return readings;
}

absl::StatusOr<Dialect> ChooseSeparator(const std::vector<TextLine>& sample, ImportFormat with_tabs,
                                        const ColumnChoice& columns) {
  const std::vector<Reading> readings = ReadTables(sample, with_tabs, columns);
  if (readings.empty()) {
    // Its parser will say what is missing, or that there are too many columns.
    const std::vector<Reading> wide = ReadTables(sample, with_tabs, {"1", "2"});
    if (!wide.empty() && wide[0].fault_count == 0) return wide[0].dialect;
    return with_tabs == ImportFormat::kTsv ? Dialect() : Dialect{ImportFormat::kCsv, ','};
  }
  if (readings.size() > 1) {
    const Reading& best = readings[0];
    const Reading& next = readings[1];
    const bool is_close = best.is_doubtful && 2 * next.lines.size() >= best.lines.size();
    if (is_close || Rank(best) == Rank(next)) {
      return TwoReadings(next.lines.front(), best.dialect, next.dialect);
    }
  }
  return readings[0].dialect;
}

// Returns the separator that `line` names, as "sep=;" or by a heading. Else '\0'.
char NamedSeparator(const TextLine& line, const ColumnChoice& columns) {
  const absl::string_view text = absl::StripSuffix(line.text, "\r");
  if (text.size() == 5 && absl::StartsWithIgnoreCase(text, "sep=") &&
      absl::StrContains(kSeparators, text[4])) {
    return text[4];
  }
  for (const char separator : kSeparators) {
    // Whatever else may be wrong with the line.
    if (Read({line}, {ImportFormat::kCsv, separator}, columns).has_heading) return separator;
  }
  return '\0';
}

absl::StatusOr<Dialect> DetectTable(const std::vector<TextLine>& sample, ImportFormat with_tabs,
                                    const DialectHints& hints) {
  if (hints.separator.has_value()) return Dialect{ImportFormat::kCsv, *hints.separator};
  const TextLine& first = sample.front();
  const char separator = NamedSeparator(first, hints.columns);
  if (separator == '\0') return ChooseSeparator(sample, with_tabs, hints.columns);
  if (separator != '\t' || with_tabs == ImportFormat::kCsv) {
    return Dialect{ImportFormat::kCsv, separator};
  }
  // Alone it can be no heading.
  if (sample.size() == 1 || hints.first_row == FirstRow::kPair) return Dialect();
  return absl::InvalidArgumentError(absl::StrCat(
      "line ", FormatCount(first.number), " could be a heading or a pair: ", Quote(first.text),
      "; --format=csv leaves it out, --format=tsv stores it"));
}

// Settles what the first row of a table is, if nobody has said it.
void JudgeFirstRow(const TextHead& head, const DialectHints& hints, Dialect& dialect) {
  dialect.first_row = hints.first_row;
  if (hints.first_row == FirstRow::kPair) return;
  const Reading reading = Read(SampleOf(head, kSampleLinesMax), dialect, hints.columns);
  const HeadingGuess guess = GuessHeading(reading.pairs);
  const bool has_title = !reading.pairs.empty() && reading.pairs[0].second.empty();
  // The parser then names the heading, which it has found further down.
  if (reading.has_heading && has_title && reading.fault_count > 0)
    dialect.first_row = FirstRow::kUnknown;
  if (reading.has_heading) return;
  bool is_title = true;
  for (size_t i = 1; i < std::min(reading.pairs.size(), kTitleLinesMax); ++i) {
    if (guess == HeadingGuess::kSure) break;
    // A spreadsheet saves a title with empty cells beside it.
    is_title = is_title && reading.pairs[i - 1].second.empty();
    const HeadingGuess below = GuessHeading({reading.pairs.begin() + i, reading.pairs.end()});
    if (below < (is_title ? HeadingGuess::kPossible : HeadingGuess::kSure)) continue;
    const TextLine& line = reading.lines[i];
    dialect.remark =
        absl::StrCat("line ", FormatCount(line.number),
                     " is taken for a key, but may be a heading below a title: ",
                     Quote(absl::StripSuffix(line.text, "\r")), "; --from-line=", line.number + 1,
                     " leaves both out, --no-heading keeps it as data");
    return;
  }
  if (guess == HeadingGuess::kNone || hints.first_row == FirstRow::kHeading) return;
  const TextLine& line = reading.lines.front();
  // Tab-separated lines are what programs write, and further down an import may be going on.
  const bool is_heading = guess == HeadingGuess::kSure && dialect.format == ImportFormat::kCsv &&
                          head.line_number == 1 && reading.fault_count == 0;
  if (is_heading) dialect.first_row = FirstRow::kHeading;
  dialect.remark = absl::StrCat(
      "line ", FormatCount(line.number),
      is_heading ? " is left out as a heading: " : " is taken for a key, but may be a heading: ",
      Quote(absl::StripSuffix(line.text, "\r")),
      is_heading ? "; --no-heading takes it for a key"
                 : "; --heading leaves it out, --no-heading keeps it as data");
}

absl::StatusOr<std::optional<ImportFormat>> DetectSettingsIn(const TextHead& head,
                                                             const DialectHints& hints) {
  // Any line is a key to delete.
  TableFit table{.is_whole = true};
  if (hints.mode == ImportMode::kPut) {
    const std::vector<TextLine> sample = SampleOf(head, kSampleLinesMax);
    if (NamedSeparator(sample.front(), {}) != '\0') return std::nullopt;
    const std::vector<Reading> readings = ReadTables(sample, ImportFormat::kTsv, {});
    table = readings.empty() ? TableFit()
                             : TableFit{.pair_count = readings[0].lines.size(),
                                        .is_whole = readings[0].fault_count == 0,
                                        .dialect = readings[0].dialect};
  }
  // Comments alone may fill a sample.
  return DetectSettings(SampleOf(head, head.text.size()), hints, table);
}

// A comment, or a fence of Markdown, is no pair in any form, and hides that JSON follows.
absl::Status CheckNoJsonBelow(const std::vector<TextLine>& sample) {
  const absl::string_view first = sample.front().text;
  if (sample.size() == 1 || first.find_first_of(kSeparators) != absl::string_view::npos ||
      !(absl::StartsWith(first, "//") || absl::StartsWith(first, "```")) ||
      !BeginsJson(sample[1].text, ImportMode::kPut)) {
    return absl::OkStatus();
  }
  return absl::InvalidArgumentError(absl::StrCat(
      "line ", FormatCount(sample.front().number), " is not JSON, but the following lines are: ",
      Quote(first), "; --from-line=", sample[1].number, " leaves it out"));
}

// Finds the form among those that import reads.
absl::StatusOr<Dialect> DetectKnownDialect(const TextHead& head, const DialectHints& hints) {
  bool is_csv = hints.format == ImportFormat::kCsv || hints.separator.has_value();
  const bool is_json = hints.format == ImportFormat::kJsonEntries;
  if (hints.format.has_value() && !is_csv && !is_json) return Dialect{.format = *hints.format};
  const std::vector<TextLine> sample = SampleOf(head, kSampleLinesMax);
  if (sample.empty() && hints.separator.has_value()) {
    return Dialect{ImportFormat::kCsv, *hints.separator};
  }
  if (sample.empty() && !is_json) return Dialect();
  if (is_json || (!is_csv && BeginsJson(sample.front().text, hints.mode))) {
    SLIP_ASSIGN_OR_RETURN(const ImportFormat format, DetectJson(head, hints));
    return Dialect{.format = format, .remark = RemarkOnJson(head, hints, format)};
  }
  is_csv = is_csv || hints.columns.is_given() || hints.first_row == FirstRow::kHeading;
  if (!is_csv) {
    SLIP_ASSIGN_OR_RETURN(const std::optional<ImportFormat> format, DetectSettingsIn(head, hints));
    if (format.has_value()) return Dialect{.format = *format};
    if (hints.mode == ImportMode::kDelete) return Dialect();
    SLIP_RETURN_IF_ERROR(CheckNoJsonBelow(sample));
  }
  SLIP_ASSIGN_OR_RETURN(
      Dialect dialect,
      DetectTable(sample, is_csv ? ImportFormat::kCsv : ImportFormat::kTsv, hints));
  JudgeFirstRow(head, hints, dialect);
  return dialect;
}

// Who says how a file is to be read knows what it is.
std::optional<ForeignDump> RecognizeDump(const TextHead& head, const DialectHints& hints) {
  const std::vector<TextLine> sample = SampleOf(head, kSampleLinesMax);
  if (sample.empty() || hints.format.has_value() || hints.separator.has_value() ||
      hints.columns.is_given() || hints.first_row == FirstRow::kHeading) {
    return std::nullopt;
  }
  if (BeginsJson(sample.front().text, hints.mode)) return RecognizeJsonDump(head);
  // Any line is a key to delete, and a file of settings may have any keys.
  if (hints.mode == ImportMode::kDelete || FormatOfName(hints.file_name).has_value())
    return std::nullopt;
  if (std::optional<ForeignDump> dump = RecognizeTextDump(head, sample)) return dump;
  if (std::optional<ForeignDump> named = RecognizeConfiguration(hints.file_name)) {
    const auto settings = DetectSettingsIn(head, hints);
    if (settings.ok() && !settings->has_value() && !absl::StrContains(sample.front().text, '\t'))
      return named;
  }
  return RecognizeYaml(hints.file_name, sample);
}

}  // namespace

absl::StatusOr<Dialect> DetectDialect(const TextHead& head, const DialectHints& hints) {
  const std::optional<ForeignDump> dump = RecognizeDump(head, hints);
  if (dump.has_value() && dump->is_sure) {
    return absl::InvalidArgumentError(absl::StrCat(
        "seems to be ", dump->description, ". If it is something else, --format says what"));
  }
  SLIP_ASSIGN_OR_RETURN(Dialect dialect, DetectKnownDialect(head, hints));
  if (dump.has_value()) {
    absl::StrAppend(&dialect.remark, dialect.remark.empty() ? "" : ". Also, ", "it is read as ",
                    DescribeDialect(dialect), ", but may be ", dump->description);
  }
  return dialect;
}

std::optional<Dialect> NamedDialect(const TextHead& head, const DialectHints& hints) {
  if (hints.format.value_or(ImportFormat::kCsv) != ImportFormat::kCsv) return std::nullopt;
  for (const TextLine& line : SampleOf(head, hints.columns.is_given() ? kTitleLinesMax : 1)) {
    const char separator = NamedSeparator(line, hints.columns);
    if (separator != '\0' && hints.separator.value_or(separator) == separator) {
      return Dialect{ImportFormat::kCsv, separator};
    }
  }
  return std::nullopt;
}

absl::Status TwoReadings(const TextLine& line, const Dialect& one, const Dialect& other) {
  return absl::InvalidArgumentError(
      absl::StrCat("line ", FormatCount(line.number), " could be ", DescribeDialect(one), " or ",
                   DescribeDialect(other), ": ", Quote(line.text), "; say which, with ",
                   FlagOf(one), " or ", FlagOf(other)));
}

bool IsDocument(ImportFormat format) {
  return format == ImportFormat::kJsonEntries || format == ImportFormat::kJsonObject ||
         format == ImportFormat::kConsul || format == ImportFormat::kEtcd;
}

std::optional<ImportFormat> FormatOfFlag(absl::string_view name) {
  for (const FormatNames& names : kFormatNames) {
    if (names.flag_value == name) return names.format;
  }
  return std::nullopt;
}

absl::string_view FlagValueOf(ImportFormat format) { return NamesOf(format).flag_value; }

std::string DescribeDialect(const Dialect& dialect) {
  const absl::string_view name = NamesOf(dialect.format).description;
  if (dialect.format != ImportFormat::kCsv) return std::string(name);
  if (dialect.separator == '\t') return absl::StrCat(name, " with TABs");
  return absl::StrCat(name, " with \"", std::string(1, dialect.separator), "\"");
}

std::string FlagOf(const Dialect& dialect) {
  if (dialect.format != ImportFormat::kCsv) {
    return absl::StrCat("--format=", FlagValueOf(dialect.format));
  }
  if (dialect.separator == '\t') return "--separator=tab";
  return absl::StrCat("--separator='", std::string(1, dialect.separator), "'");
}

}  // namespace slipstream::cli
