// CsvParser: rows of two columns, key and value, as RFC 4180 has them and spreadsheets save them.
//
// A value in quotes may hold line breaks and separators; a quote within it is doubled. Spaces are
// data, unless the heading has them behind its separators.
#ifndef SLIPSTREAM_CLI_TRANSFER_CSV_PARSER_H_
#define SLIPSTREAM_CLI_TRANSFER_CSV_PARSER_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "cli/transfer/pair.h"
#include "cli/transfer/pair_parser.h"
#include "cli/transfer/text/text_lines.h"

namespace slipstream::cli {

// What the user says about the columns.
struct CsvLayout {
  ColumnChoice columns = {};
  FirstRow first_row = FirstRow::kUnknown;
};

// Unless `layout` says otherwise, a first row that has the names "key" and "value", in any case,
// says where these columns are; all others are left out then. So are empty rows, and a row "sep=;"
// at the top, by which spreadsheets name their separator. To delete, only the key matters. Not
// thread-safe.
class CsvParser : public PairParser {
 public:
  CsvParser(char separator, ImportMode mode, CsvLayout layout = {})
      : separator_(separator), mode_(mode), layout_(std::move(layout)) {}

  absl::StatusOr<Outcome> Take(const TextLine& line, Pair& pair) override;
  std::string Remark() const override { return remark_; }

  bool has_heading() const { return has_heading_; }

 private:
  // Keeps `row`, whose last line leaves a quote open, until the next line.
  absl::StatusOr<Outcome> KeepOpen(absl::string_view row, bool was_open);
  // Splits `row`, or as much of it as there is, into columns_.
  absl::Status Split(absl::string_view row);
  // Takes a column in quotes from the front of `row`.
  absl::StatusOr<absl::string_view> TakeQuoted(absl::string_view& row);
  // Takes the row for the heading, if it is one, and returns whether it is.
  bool TakeHeading();
  void NoteHeading();
  // Finds the columns of layout_ in the first row, which is a heading if it names one.
  absl::Status ChooseColumns();
  // Returns the column that `choice` means; if that is empty, the one called `name`, if any.
  absl::StatusOr<std::optional<size_t>> FindColumn(absl::string_view choice,
                                                   absl::string_view name);
  // Looks for other columns of the heading that would change what key and value mean.
  absl::StatusOr<Outcome> TakeOtherNames();
  // Undoes what the column "encoding" says was done to `pair`.
  absl::Status Decode(Pair& pair) const;
  absl::StatusOr<Outcome> TakeColumns(const TextLine& line, Pair& pair);
  absl::Status CheckColumnCount(const TextLine& line) const;

  char separator_;
  ImportMode mode_;
  CsvLayout layout_;
  bool is_open_ = false;
  std::string open_row_;  // The lines of a row that had an open quote.
  std::vector<absl::string_view> columns_;
  std::deque<std::string> unescaped_;  // Columns that held doubled quotes.
  uint64_t row_count_ = 0;             // Of those that are not empty.
  bool has_heading_ = false;
  bool skips_spaces_ = false;  // Before each column.
  size_t key_column_ = 0;
  size_t value_column_ = 1;
  std::optional<size_t> encoding_column_;
  size_t column_count_ = 2;  // Further ones must be empty.
  std::string remark_;
};

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_TRANSFER_CSV_PARSER_H_
