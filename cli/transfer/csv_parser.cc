#include "cli/transfer/csv_parser.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "base/status_macros.h"
#include "cli/terminal/text.h"
#include "cli/transfer/formula.h"

namespace slipstream::cli {
namespace {

// Further down, a row "key","value" is one like any other.
constexpr uint64_t kRowsAboveHeadingMax = 10;
// Each column takes memory, also an empty one. Spreadsheets have up to 16,384.
constexpr size_t kColumnsMax = 65'536;

std::string NameOf(char separator) {
  return separator == '\t' ? "TAB" : absl::StrCat("\"", absl::string_view(&separator, 1), "\"");
}

// Quotes come in pairs, as one within a value is doubled: an odd number leaves a value open.
bool HasOpenQuote(absl::string_view text) {
  return std::count(text.begin(), text.end(), '"') % 2 != 0;
}

bool IsBlank(absl::string_view column) { return absl::StripAsciiWhitespace(column).empty(); }

bool HasName(const std::vector<absl::string_view>& columns, absl::string_view name) {
  return std::any_of(columns.begin(), columns.end(), [name](absl::string_view column) {
    return absl::EqualsIgnoreCase(absl::StripAsciiWhitespace(column), name);
  });
}

}  // namespace

absl::StatusOr<PairParser::Outcome> CsvParser::Take(const TextLine& line, Pair& pair) {
  absl::string_view row = line.text;
  const bool was_open = is_open_;
  is_open_ = HasOpenQuote(line.text) != was_open;
  if (was_open) {
    absl::StrAppend(&open_row_, "\n", line.text);
    row = open_row_;
  }
  if (is_open_) return KeepOpen(row, was_open);
  absl::ConsumeSuffix(&row, "\r");
  SLIP_RETURN_IF_ERROR(Split(row));
  return TakeColumns(line, pair);
}

absl::StatusOr<PairParser::Outcome> CsvParser::KeepOpen(absl::string_view row, bool was_open) {
  absl::Status status;
  if (!was_open) {
    // A stray quote is found here; else it would swallow what follows.
    status = Split(row);
    open_row_ = std::string(row);
  } else if (row.size() > kLineBytesMax) {
    status = absl::InvalidArgumentError(
        absl::StrCat("opens a quote that is not closed within ", FormatBytes(kLineBytesMax)));
  }
  is_open_ = status.ok();
  if (!is_open_) return status;
  return Outcome::kUnfinished;
}

absl::Status CsvParser::Split(absl::string_view row) {
  columns_.clear();
  unescaped_.clear();
  while (true) {
    if (skips_spaces_) row.remove_prefix(std::min(row.size(), row.find_first_not_of(' ')));
    absl::string_view column = row.substr(0, row.find(separator_));
    if (absl::StartsWith(row, "\"")) {
      SLIP_ASSIGN_OR_RETURN(column, TakeQuoted(row));
    } else if (absl::StrContains(column, '"')) {
      return absl::InvalidArgumentError(
          absl::StrCat("has a quote within ", Quote(column),
                       "; quote the whole field, and double the quotes inside it"));
    } else {
      row.remove_prefix(column.size());
    }
    columns_.push_back(column);
    if (row.empty()) return absl::OkStatus();
    if (columns_.size() == kColumnsMax) {
      return absl::InvalidArgumentError(
          absl::StrCat("has more than ", FormatCount(kColumnsMax), " columns"));
    }
    row.remove_prefix(1);  // The separator.
  }
}

absl::StatusOr<absl::string_view> CsvParser::TakeQuoted(absl::string_view& row) {
  bool has_doubled = false;
  size_t end = row.find('"', 1);
  while (end != absl::string_view::npos && absl::StartsWith(row.substr(end + 1), "\"")) {
    has_doubled = true;
    end = row.find('"', end + 2);
  }
  // Only a row that is not whole lacks the closing quote.
  absl::string_view column = row.substr(1, end == absl::string_view::npos ? end : end - 1);
  row.remove_prefix(std::min(row.size(), column.size() + 2));
  if (!row.empty() && row.front() != separator_) {
    return absl::InvalidArgumentError(absl::StrCat("has text between a closing quote and the next ",
                                                   NameOf(separator_), ": ", Quote(row)));
  }
  if (!has_doubled) return column;
  unescaped_.push_back(absl::StrReplaceAll(column, {{"\"\"", "\""}}));
  return absl::string_view(unescaped_.back());
}

bool CsvParser::TakeHeading() {
  size_t key_column = columns_.size();
  size_t value_column = columns_.size();
  for (size_t i = 0; i < columns_.size(); ++i) {
    const absl::string_view name = absl::StripAsciiWhitespace(columns_[i]);
    if (absl::EqualsIgnoreCase(name, "key")) key_column = i;
    if (absl::EqualsIgnoreCase(name, "value")) value_column = i;
  }
  if (key_column == columns_.size()) return false;
  if (value_column == columns_.size() && mode_ == ImportMode::kPut) return false;
  NoteHeading();
  key_column_ = key_column;
  value_column_ = value_column;
  column_count_ = columns_.size();
  return true;
}

void CsvParser::NoteHeading() {
  has_heading_ = true;
  skips_spaces_ = std::any_of(columns_.begin() + 1, columns_.end(),
                              [](absl::string_view name) { return absl::StartsWith(name, " "); });
}

absl::StatusOr<std::optional<size_t>> CsvParser::FindColumn(absl::string_view choice,
                                                            absl::string_view name) {
  if (choice.empty() && layout_.first_row == FirstRow::kPair) return std::nullopt;
  size_t number = 0;
  const bool is_number = absl::SimpleAtoi(choice, &number);
  // Any other number may be a name, as that of a year is.
  if (is_number && number >= 1 && number <= columns_.size()) return number - 1;
  const auto is_it = [wanted = choice.empty() ? name : choice](absl::string_view column) {
    return absl::EqualsIgnoreCase(absl::StripAsciiWhitespace(column), wanted);
  };
  const auto count = std::count_if(columns_.begin(), columns_.end(), is_it);
  if (count == 1) {
    NoteHeading();
    return std::find_if(columns_.begin(), columns_.end(), is_it) - columns_.begin();
  }
  if (choice.empty()) return std::nullopt;
  if (is_number && count == 0) return absl::NotFoundError(absl::StrCat("has no column ", number));
  return absl::NotFoundError(
      absl::StrCat(count == 0 ? "has no column " : "has more than one column ", Quote(choice)));
}

absl::Status CsvParser::ChooseColumns() {
  SLIP_ASSIGN_OR_RETURN(std::optional<size_t> key, FindColumn(layout_.columns.key, "key"));
  SLIP_ASSIGN_OR_RETURN(std::optional<size_t> value, FindColumn(layout_.columns.value, "value"));
  if (columns_.size() == 2) {
    if (!key.has_value()) key = 1 - *value;
    if (!value.has_value()) value = 1 - *key;
  }
  if (!key.has_value() || (!value.has_value() && mode_ == ImportMode::kPut)) {
    return absl::NotFoundError(
        absl::StrCat("has ", FormatCount(columns_.size(), "column", "columns"), ", so that ",
                     key.has_value() ? "--value" : "--key", "-column is needed too"));
  }
  // The names "key" and "value" make a heading, whichever columns are chosen.
  if (layout_.first_row != FirstRow::kPair && HasName(columns_, "key") &&
      HasName(columns_, "value")) {
    NoteHeading();
  }
  key_column_ = *key;
  value_column_ = value.value_or(0);
  column_count_ = columns_.size();
  return absl::OkStatus();
}

absl::StatusOr<PairParser::Outcome> CsvParser::TakeColumns(const TextLine& line, Pair& pair) {
  // Blanks in quotes are a key, as export writes it.
  const bool has_quoted_key = row_count_ > 0 && key_column_ < columns_.size() &&
                              !columns_[key_column_].empty() && absl::StrContains(line.text, '"');
  if (!has_quoted_key && std::all_of(columns_.begin(), columns_.end(), IsBlank))
    return Outcome::kNothing;
  if (row_count_ == 0 && absl::EqualsIgnoreCase(absl::StripSuffix(line.text, "\r"),
                                                absl::StrCat("sep=", std::string(1, separator_)))) {
    return Outcome::kNothing;
  }
  const bool is_chosen = layout_.columns.is_given();
  if (row_count_ == 0 && is_chosen) {
    if (const absl::Status status = ChooseColumns(); !status.ok()) {
      return absl::FailedPreconditionError(absl::StrCat("line ", FormatCount(line.number), " ",
                                                        status.message(), ": ", Quote(line.text)));
    }
  }
  ++row_count_;
  if (!has_heading_ && !is_chosen && layout_.first_row != FirstRow::kPair &&
      row_count_ <= kRowsAboveHeadingMax && TakeHeading()) {
    if (row_count_ > 1) {
      return absl::InvalidArgumentError(
          absl::StrCat("is a heading, but not the first line; --from-line=", line.number,
                       " leaves out what is above it"));
    }
    return TakeOtherNames();
  }
  if (row_count_ == 1 && (has_heading_ || layout_.first_row == FirstRow::kHeading)) {
    NoteHeading();
    const bool is_ours = absl::EqualsIgnoreCase(columns_[key_column_], "key");
    return is_ours ? TakeOtherNames() : Outcome::kNothing;
  }
  SLIP_RETURN_IF_ERROR(CheckColumnCount(line));
  pair = {.key = columns_[key_column_]};
  if (mode_ == ImportMode::kPut) pair.value = columns_[value_column_];
  SLIP_RETURN_IF_ERROR(Decode(pair));
  return Outcome::kPair;
}

absl::StatusOr<PairParser::Outcome> CsvParser::TakeOtherNames() {
  for (size_t i = 0; i < columns_.size(); ++i) {
    const std::string name = absl::AsciiStrToLower(absl::StripAsciiWhitespace(columns_[i]));
    if (name == "encoding") encoding_column_ = i;
    const bool is_meant = name == "ttl" || name == "delete" || absl::StartsWith(name, "expir");
    if (is_meant && i != key_column_ && i != value_column_)
      remark_ = absl::StrCat("the column ", Quote(name), " is left out; JSON Lines can say that");
    if (name != "key_encoding" && name != "expires_at_ms") continue;
    return absl::InvalidArgumentError(
        absl::StrCat("names a column ", Quote(columns_[i]), ", which only JSON Lines can have"));
  }
  return Outcome::kNothing;
}

absl::Status CsvParser::Decode(Pair& pair) const {
  if (encoding_column_.value_or(columns_.size()) >= columns_.size()) return absl::OkStatus();
  const absl::string_view encoding = columns_[*encoding_column_];
  if (encoding.empty()) return absl::OkStatus();
  if (encoding != kApostropheEncoding) {
    return absl::InvalidArgumentError(
        absl::StrCat("has the encoding ", Quote(encoding), ", which only JSON Lines can have"));
  }
  absl::ConsumePrefix(&pair.key, kApostrophe);
  absl::ConsumePrefix(&pair.value, kApostrophe);
  return absl::OkStatus();
}

absl::Status CsvParser::CheckColumnCount(const TextLine& line) const {
  size_t count = columns_.size();
  // Spreadsheets save as many columns as the widest row has.
  while (count > column_count_ && columns_[count - 1].empty()) --count;
  if (count > column_count_) {
    const bool is_first = row_count_ == (has_heading_ ? 2 : 1) && !layout_.columns.is_given();
    return absl::InvalidArgumentError(
        absl::StrCat("has ", count, " columns, not ", column_count_,
                     is_first ? "; --key-column and --value-column choose two, and " : "; ",
                     "a field with a ", NameOf(separator_), " must be quoted: ", Quote(line.text)));
  }
  const size_t last =
      mode_ == ImportMode::kPut ? std::max(key_column_, value_column_) : key_column_;
  if (last < count) return absl::OkStatus();
  return absl::InvalidArgumentError(
      absl::StrCat("has no ", NameOf(separator_), " between key and value: ", Quote(line.text)));
}

}  // namespace slipstream::cli
