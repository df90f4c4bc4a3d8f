// PairReader: the pairs of a file in any form that `slipctl import` takes, checked one by one.
#ifndef SLIPSTREAM_CLI_TRANSFER_PAIR_READER_H_
#define SLIPSTREAM_CLI_TRANSFER_PAIR_READER_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "cli/transfer/dialect.h"
#include "cli/transfer/duplicate_keys.h"
#include "cli/transfer/pair.h"
#include "cli/transfer/pair_source.h"
#include "cli/transfer/text/byte_input.h"
#include "cli/transfer/text/text_decoder.h"

namespace slipstream::cli {

// What is not said is told by the file.
struct ReadOptions {
  DialectHints dialect;
  std::optional<TextEncoding> encoding;
  uint64_t from_line = 1;       // Leaves out what stands above it.
  uint64_t from_entry = 1;      // The same in a JSON document.
  std::string key_prefix = {};  // Is put before each key.
  bool finds_repeats = false;   // See PairReader::repeats.
};

// Not thread-safe.
class PairReader {
 public:
  // Looks at the first lines; errors are those of DetectEncoding, DetectDialect and TextLines.
  // `input` must outlive the reader.
  static absl::StatusOr<std::unique_ptr<PairReader>> Open(ByteInput& input,
                                                          const ReadOptions& options);

  // Reads the next pair, whose bytes stay until the next call. Returns false at the end.
  // INVALID_ARGUMENT, naming the place and what is wrong: the next call goes on behind it. Any
  // other error is the last: nothing more can be read.
  absl::StatusOr<bool> Next(Pair& pair);

  // Where the last pair, or what was wrong, began; and the place that comes next: pair_source.h.
  uint64_t place() const { return source_->place(); }
  uint64_t next_place() const { return source_->next_place(); }
  // What places are: "line" and "lines", or "entry" and "entries".
  absl::string_view place_word() const { return IsDocument(dialect_.format) ? "entry" : "line"; }
  absl::string_view places_word() const {
    return IsDocument(dialect_.format) ? "entries" : "lines";
  }

  // Returns what the user should know of all that was read, a sentence each.
  std::vector<std::string> Remarks() const;

  const Dialect& dialect() const { return dialect_; }

  // Keys that came again with another value, as far as DuplicateKeys can tell.
  struct Repeats {
    uint64_t count = 0;
    uint64_t place = 0;  // Of the first of them, and where its key stood before.
    uint64_t earlier_place = 0;
  };
  const Repeats& repeats() const { return repeats_; }

 private:
  PairReader(std::unique_ptr<PairSource> source, const Dialect& dialect,
             const ReadOptions& options);

  // Returns what is wrong with a pair that was read; a message that could follow "line 7 ".
  absl::Status Check(const Pair& pair) const;
  void NoteIfRepeated(const Pair& pair);
  // Names the place.
  absl::Status Fault(const absl::Status& status) const;

  std::unique_ptr<PairSource> source_;
  Dialect dialect_;
  bool checks_text_;
  std::string key_prefix_;
  std::string key_;  // With the prefix.
  std::optional<DuplicateKeys> duplicates_;
  Repeats repeats_;
};

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_TRANSFER_PAIR_READER_H_
