// Dialect: the form in which a file holds its pairs, told by its first lines where nobody says it.
#ifndef SLIPSTREAM_CLI_TRANSFER_DIALECT_H_
#define SLIPSTREAM_CLI_TRANSFER_DIALECT_H_

#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "cli/transfer/pair.h"
#include "cli/transfer/text/text_lines.h"

namespace slipstream::cli {

struct Dialect {
  ImportFormat format = ImportFormat::kTsv;
  char separator = '\t';  // Between the columns of CSV: ',', ';' or a TAB.
  FirstRow first_row = FirstRow::kUnknown;
  std::string remark = {};  // Tells the user of a guess that may be wrong.
};

// What the user says about a file.
struct DialectHints {
  ImportMode mode = ImportMode::kPut;
  std::optional<ImportFormat> format;  // kJsonEntries stands for any JSON of no other store.
  std::optional<char> separator;       // Only CSV has one to choose.
  ColumnChoice columns = {};
  FirstRow first_row = FirstRow::kUnknown;
  std::string file_name = {};
};

// Finds the one form in which the first lines make sense. INVALID_ARGUMENT, naming the line, what
// was found and the flag that settles it, if there are several; or naming the other store's tool
// that has written the file.
absl::StatusOr<Dialect> DetectDialect(const TextHead& head, const DialectHints& hints);

// Returns the dialect that the first line names, by a heading or as "sep=;", if it does. A heading
// with the columns that the user has named may also stand below a title.
std::optional<Dialect> NamedDialect(const TextHead& head, const DialectHints& hints);

// Returns the error for a line that could be read in either dialect.
absl::Status TwoReadings(const TextLine& line, const Dialect& one, const Dialect& other);

// Returns whether files of `format` are read by entries, and not by lines.
bool IsDocument(ImportFormat format);

// Returns the form that --format=`name` means, if any.
std::optional<ImportFormat> FormatOfFlag(absl::string_view name);
absl::string_view FlagValueOf(ImportFormat format);

// Returns "CSV with \";\"", "tab-separated lines".
std::string DescribeDialect(const Dialect& dialect);

// Returns the flag of import that makes it read `dialect` without looking: "--format=tsv".
std::string FlagOf(const Dialect& dialect);

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_TRANSFER_DIALECT_H_
