#include "cli/transfer/dialect.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "cli/terminal/json.h"
#include "cli/terminal/text.h"
#include "cli/transfer/csv_parser.h"
#include "cli/transfer/pair_parser.h"
#include "cli/transfer/tsv_parser.h"

namespace slipstream::cli {
namespace {

constexpr size_t kSampleLinesMax = 100;
// The rarer one is within text, the surer it parts columns.
constexpr absl::string_view kSeparators = "\t;,";

// Returns the lines of `head` that are not empty. One that is cut says little, unless it is all
// there is.
std::vector<TextLine> SampleOf(const TextHead& head) {
  std::vector<TextLine> lines;
  absl::string_view rest = head.text;
  for (uint64_t number = head.line_number; !rest.empty() && lines.size() < kSampleLinesMax;
       ++number) {
    const size_t end = rest.find('\n');
    const bool has_end = end != absl::string_view::npos;
    if (!has_end && !head.is_all && !lines.empty()) break;
    const absl::string_view text = rest.substr(0, end);
    if (!absl::StripAsciiWhitespace(text).empty()) lines.push_back({text, number, has_end});
    rest.remove_prefix(has_end ? end + 1 : rest.size());
  }
  return lines;
}

// How the sample reads in one dialect.
struct Reading {
  Dialect dialect;
  std::vector<TextLine> lines = {};  // Those that end a pair.
  uint64_t fault_count = 0;
  // Some key holds a separator that would part columns more surely.
  bool is_doubtful = false;
};

Reading Read(const std::vector<TextLine>& sample, const Dialect& dialect) {
  std::unique_ptr<PairParser> parser;
  if (dialect.format == ImportFormat::kTsv) {
    parser = std::make_unique<TsvParser>(TsvOptions{.refuses_doubt = false, .keeps_cr = true});
  } else {
    parser = std::make_unique<CsvParser>(dialect.separator, ImportMode::kPut);
  }
  const absl::string_view surer = kSeparators.substr(0, kSeparators.find(dialect.separator));
  Reading reading{.dialect = dialect};
  bool is_unfinished = false;
  for (const TextLine& line : sample) {
    Pair pair;
    const absl::StatusOr<PairParser::Outcome> outcome = parser->Take(line, pair);
    if (!outcome.ok()) ++reading.fault_count;
    is_unfinished = outcome.ok() && *outcome == PairParser::Outcome::kUnfinished;
    if (!outcome.ok() || *outcome != PairParser::Outcome::kPair) continue;
    reading.lines.push_back(line);
    // What stands in quotes was meant to be in the key.
    reading.is_doubtful =
        reading.is_doubtful || (!absl::StartsWith(line.text, "\"") &&
                                pair.key.find_first_of(surer) != absl::string_view::npos);
  }
  // The first value may be longer than the sample.
  if (is_unfinished && reading.lines.empty()) reading.lines.push_back(sample.front());
  return reading;
}

// Greater is better: a reading without faults, else the one that finds the most pairs.
std::tuple<bool, size_t, bool> Rank(const Reading& reading) {
  const bool is_whole = reading.fault_count == 0;
  return {is_whole, is_whole ? 0 : reading.lines.size(), !reading.is_doubtful};
}

absl::Status TwoReadings(const Reading& one, const Reading& other) {
  const TextLine& line = other.lines.front();
  return absl::InvalidArgumentError(
      absl::StrCat("line ", FormatCount(line.number), " could be ", DescribeDialect(one.dialect),
                   " or ", DescribeDialect(other.dialect), ": ", Quote(line.text),
                   "; say which, with ", FlagOf(one.dialect), " or ", FlagOf(other.dialect)));
}

absl::StatusOr<Dialect> ChooseSeparator(const std::vector<TextLine>& sample,
                                        ImportFormat with_tabs) {
  std::vector<Reading> readings;
  for (const char separator : kSeparators) {
    const ImportFormat format = separator == '\t' ? with_tabs : ImportFormat::kCsv;
    Reading reading = Read(sample, {.format = format, .separator = separator});
    if (!reading.lines.empty()) readings.push_back(std::move(reading));
  }
  // Its parser will say what is missing.
  if (readings.empty()) {
    return with_tabs == ImportFormat::kTsv ? Dialect() : Dialect{ImportFormat::kCsv, ','};
  }
  std::stable_sort(readings.begin(), readings.end(), [](const Reading& one, const Reading& other) {
    return Rank(one) > Rank(other);
  });
  if (readings.size() > 1) {
    const Reading& best = readings[0];
    const Reading& next = readings[1];
    const bool is_close = best.is_doubtful && 2 * next.lines.size() >= best.lines.size();
    if (is_close || Rank(best) == Rank(next)) return TwoReadings(best, next);
  }
  return readings[0].dialect;
}

// Returns the separator that the first line names, as "sep=;" or by a heading. Else '\0'.
char NamedSeparator(const TextLine& first) {
  const absl::string_view text = absl::StripSuffix(first.text, "\r");
  if (text.size() == 5 && absl::StartsWithIgnoreCase(text, "sep=") &&
      absl::StrContains(kSeparators, text[4])) {
    return text[4];
  }
  for (const char separator : kSeparators) {
    CsvParser parser(separator, ImportMode::kPut);
    Pair pair;
    // Whatever else may be wrong with the line.
    parser.Take(first, pair).IgnoreError();
    if (parser.has_heading()) return separator;
  }
  return '\0';
}

// Returns whether `line` is, or was meant to be, the first of a file of JSON.
bool IsJson(absl::string_view line) {
  // No TAB: it would be white space, but also the end of a key.
  while (absl::ConsumeSuffix(&line, "\r") || absl::ConsumeSuffix(&line, " ")) {
  }
  while (absl::ConsumePrefix(&line, " ")) {
  }
  if (absl::StartsWith(line, "{") && absl::EndsWith(line, "}") &&
      Json::accept(line.begin(), line.end())) {
    return true;
  }
  if (absl::StrContains(line, '\t')) return false;
  return line == "{" || line == "[" || absl::StartsWith(line, "{\"") ||
         absl::StartsWith(line, "[{");
}

}  // namespace

absl::StatusOr<Dialect> DetectDialect(const TextHead& head, const DialectHints& hints) {
  if (hints.separator.has_value()) return Dialect{ImportFormat::kCsv, *hints.separator};
  const bool is_csv = hints.format == ImportFormat::kCsv;
  if (hints.format.has_value() && !is_csv) return Dialect{.format = *hints.format};
  const std::vector<TextLine> sample = SampleOf(head);
  if (sample.empty()) return Dialect();
  const TextLine& first = sample.front();
  if (!is_csv && IsJson(first.text)) return Dialect{.format = ImportFormat::kJsonLines};
  // Any line is a key.
  if (!is_csv && hints.mode == ImportMode::kDelete) return Dialect();
  const char separator = NamedSeparator(first);
  if (separator == '\0') {
    return ChooseSeparator(sample, is_csv ? ImportFormat::kCsv : ImportFormat::kTsv);
  }
  if (separator != '\t' || is_csv) return Dialect{ImportFormat::kCsv, separator};
  // Alone it can be no heading.
  if (sample.size() == 1) return Dialect();
  return absl::InvalidArgumentError(absl::StrCat(
      "line ", FormatCount(first.number), " could be a heading or a pair: ", Quote(first.text),
      "; --format=csv leaves it out, --format=tsv stores it"));
}

std::optional<Dialect> NamedDialect(const TextHead& head, const DialectHints& hints) {
  const std::vector<TextLine> sample = SampleOf(head);
  if (sample.empty() || hints.format.value_or(ImportFormat::kCsv) != ImportFormat::kCsv) {
    return std::nullopt;
  }
  const char separator = NamedSeparator(sample.front());
  if (separator == '\0' || hints.separator.value_or(separator) != separator) return std::nullopt;
  return Dialect{ImportFormat::kCsv, separator};
}

std::string DescribeDialect(const Dialect& dialect) {
  switch (dialect.format) {
    case ImportFormat::kTsv:
      return "tab-separated lines";
    case ImportFormat::kCsv:
      return dialect.separator == '\t'
                 ? "CSV with TABs"
                 : absl::StrCat("CSV with \"", std::string(1, dialect.separator), "\"");
    case ImportFormat::kJsonLines:
      return "JSON Lines";
  }
  return "";
}

std::string FlagOf(const Dialect& dialect) {
  switch (dialect.format) {
    case ImportFormat::kTsv:
      return "--format=tsv";
    case ImportFormat::kCsv:
      return dialect.separator == '\t'
                 ? "--separator=tab"
                 : absl::StrCat("--separator='", std::string(1, dialect.separator), "'");
    case ImportFormat::kJsonLines:
      return "--format=jsonl";
  }
  return "";
}

}  // namespace slipstream::cli
