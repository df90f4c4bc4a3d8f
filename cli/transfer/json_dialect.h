// Tells the forms that are JSON from others, and from each other (docs/import.md).
#ifndef SLIPSTREAM_CLI_TRANSFER_JSON_DIALECT_H_
#define SLIPSTREAM_CLI_TRANSFER_JSON_DIALECT_H_

#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "cli/transfer/dialect.h"
#include "cli/transfer/pair.h"
#include "cli/transfer/text/text_lines.h"

namespace slipstream::cli {

// Returns whether `line` is, or was meant to be, the first of a file of JSON.
bool BeginsJson(absl::string_view line, ImportMode mode);

// Returns the form of such a file. INVALID_ARGUMENT, naming the flags, if it could be meant in two
// ways. What is wrong with the JSON is left to its reader.
absl::StatusOr<ImportFormat> DetectJson(const TextHead& head, const DialectHints& hints);

// Says what else a file may be that is read as `format`; empty if nothing suggests itself.
std::string RemarkOnJson(const TextHead& head, const DialectHints& hints, ImportFormat format);

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_TRANSFER_JSON_DIALECT_H_
