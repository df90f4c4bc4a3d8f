// Pair: a key of a file with its value, and the forms in which files hold them.
#ifndef SLIPSTREAM_CLI_TRANSFER_PAIR_H_
#define SLIPSTREAM_CLI_TRANSFER_PAIR_H_

#include <cstdint>
#include <string>

#include "absl/strings/string_view.h"

namespace slipstream::cli {

// The bytes belong to whoever made the pair.
struct Pair {
  absl::string_view key;
  absl::string_view value;
  uint64_t expires_at_ms = 0;  // Unix milliseconds; 0: never.
  bool is_delete = false;      // The key is to be deleted, and has no value.
};

// What export writes.
enum class PairFormat {
  kTsv,          // KEY<TAB>VALUE
  kCsv,          // As RFC 4180 and spreadsheets have it, also with other separators than commas.
  kJsonLines,    // An object a line, as `slipctl scan -o json` prints it.
  kSpreadsheet,  // CSV in which no cell is a formula: formula.h.
};

// What import reads: docs/import.md.
enum class ImportFormat {
  kTsv,
  kCsv,
  kJsonLines,
  kJsonEntries,  // Objects as in JSON Lines, in an array or over several lines.
  kJsonObject,   // One object, whose names are the keys.
  kConsul,
  kEtcd,
  kEnv,
  kProperties,
};

// The columns of CSV, or the members of JSON, that hold key and value: each a name, or for CSV a
// number from 1. Empty: not said.
struct ColumnChoice {
  std::string key = {};
  std::string value = {};

  bool is_given() const { return !key.empty() || !value.empty(); }
};

// What the first row of CSV is.
enum class FirstRow {
  kUnknown,  // A heading if it names the columns of key and value.
  kHeading,
  kPair,
};

enum class ImportMode {
  kPut,
  kDelete,  // Only keys matter.
};

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_TRANSFER_PAIR_H_
