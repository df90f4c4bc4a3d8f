// Tells .env and .properties files from tables, and from each other (docs/import.md).
#ifndef SLIPSTREAM_CLI_TRANSFER_SETTINGS_DIALECT_H_
#define SLIPSTREAM_CLI_TRANSFER_SETTINGS_DIALECT_H_

#include <cstddef>
#include <optional>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "cli/transfer/dialect.h"
#include "cli/transfer/pair.h"
#include "cli/transfer/text/text_lines.h"

namespace slipstream::cli {

// How well the same lines read as CSV or as tab-separated lines, whichever is better.
struct TableFit {
  size_t pair_count = 0;
  bool is_whole = false;  // No line is wrong.
  Dialect dialect = {};
};

// Returns kEnv or kProperties if the name of the file says so.
std::optional<ImportFormat> FormatOfName(absl::string_view path);

// Returns kEnv or kProperties; nothing if `lines` are rather a table. INVALID_ARGUMENT, naming the
// flags, if two forms fit them and give different pairs.
absl::StatusOr<std::optional<ImportFormat>> DetectSettings(const std::vector<TextLine>& lines,
                                                           const DialectHints& hints,
                                                           const TableFit& table);

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_TRANSFER_SETTINGS_DIALECT_H_
