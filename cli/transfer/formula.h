// Cells that a spreadsheet would run, and how CSV carries them as text (docs/import.md).
#ifndef SLIPSTREAM_CLI_TRANSFER_FORMULA_H_
#define SLIPSTREAM_CLI_TRANSFER_FORMULA_H_

#include "absl/strings/string_view.h"

namespace slipstream::cli {

// Before a cell, it makes a spreadsheet take the cell for text.
inline constexpr absl::string_view kApostrophe = "'";

// In the column "encoding" of a row: an apostrophe that begins its key or its value is no part of
// them. Versions that do not know this refuse the column, and so store no apostrophe by mistake.
inline constexpr absl::string_view kApostropheEncoding = "apostrophe";

// Returns whether a spreadsheet may take `cell` for a formula. A number with a sign is none.
bool IsFormula(absl::string_view cell);

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_TRANSFER_FORMULA_H_
