// Dialect: the form in which a file holds its pairs, told by its first lines where nobody says it.
#ifndef SLIPSTREAM_CLI_TRANSFER_DIALECT_H_
#define SLIPSTREAM_CLI_TRANSFER_DIALECT_H_

#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "cli/transfer/pair.h"
#include "cli/transfer/text_lines.h"

namespace slipstream::cli {

struct Dialect {
  ImportFormat format = ImportFormat::kTsv;
  char separator = '\t';  // Between the columns of CSV: ',', ';' or a TAB.
};

// What the user says about a file.
struct DialectHints {
  ImportMode mode = ImportMode::kPut;
  std::optional<ImportFormat> format;
  std::optional<char> separator;  // Only CSV has one to choose.
};

// Finds the one form in which the first lines make sense. INVALID_ARGUMENT, naming the line, what
// was found and the flag that settles it, if there are several.
absl::StatusOr<Dialect> DetectDialect(const TextHead& head, const DialectHints& hints);

// Returns the dialect that the first line names, by a heading or as "sep=;", if it does.
std::optional<Dialect> NamedDialect(const TextHead& head, const DialectHints& hints);

// Returns "CSV with \";\"", "tab-separated lines".
std::string DescribeDialect(const Dialect& dialect);

// Returns the flag of import that makes it read `dialect` without looking: "--format=tsv".
std::string FlagOf(const Dialect& dialect);

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_TRANSFER_DIALECT_H_
