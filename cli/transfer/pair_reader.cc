#include "cli/transfer/pair_reader.h"

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "base/error_reason.h"
#include "base/status_macros.h"
#include "cli/terminal/text.h"
#include "cli/transfer/csv_parser.h"
#include "cli/transfer/json_lines_parser.h"
#include "cli/transfer/tsv_parser.h"
#include "storage/ceilings.h"

namespace slipstream::cli {
namespace {

std::unique_ptr<PairParser> MakeParser(const Dialect& dialect, const ReadOptions& options) {
  const ImportMode mode = options.dialect.mode;
  switch (dialect.format) {
    case ImportFormat::kTsv:
      return std::make_unique<TsvParser>(
          TsvOptions{.mode = mode,
                     .refuses_doubt = !options.dialect.format.has_value(),
                     .keeps_cr = options.encoding == TextEncoding::kBytes});
    case ImportFormat::kCsv:
      return std::make_unique<CsvParser>(dialect.separator, mode);
    case ImportFormat::kJsonLines:
      return std::make_unique<JsonLinesParser>(mode);
  }
  return nullptr;
}

absl::Status CheckSizes(const Pair& pair) {
  const size_t key_bytes = pair.key.size();
  if (key_bytes == 0 || key_bytes > storage::kKeyBytesCeiling) {
    return base::WithReason(absl::InvalidArgumentError(absl::StrCat(
                                "has a key of ", FormatCount(key_bytes), " bytes, not 1 to ",
                                FormatCount(storage::kKeyBytesCeiling))),
                            base::kReasonKeySize);
  }
  if (pair.value.size() <= storage::kValueBytesCeiling) return absl::OkStatus();
  return base::WithReason(absl::InvalidArgumentError(absl::StrCat(
                              "has a value of ", FormatBytes(pair.value.size()), ", more than ",
                              FormatBytes(storage::kValueBytesCeiling))),
                          base::kReasonValueSize);
}

// Text in an old code page, or in UTF-16 that was not recognised, must not be stored as it is.
absl::Status CheckText(absl::string_view text) {
  if (absl::StrContains(text, '\0')) {
    return absl::InvalidArgumentError(
        absl::StrCat("has NUL bytes: ", Quote(text),
                     "; --encoding=utf-16le or utf-16be if it is such text, "
                     "--encoding=bytes stores it as it is"));
  }
  if (IsUtf8(text)) return absl::OkStatus();
  return absl::InvalidArgumentError(
      absl::StrCat("is not UTF-8: ", Quote(text),
                   "; --encoding=windows-1252 if an old program of western Europe saved it, "
                   "--encoding=bytes stores it as it is"));
}

}  // namespace

absl::StatusOr<std::unique_ptr<PairReader>> PairReader::Open(ByteInput& input,
                                                             const ReadOptions& options) {
  SLIP_ASSIGN_OR_RETURN(std::unique_ptr<TextLines> lines, TextLines::Open(input, options.encoding));
  // A heading at the top holds for all that is below it. Else the text begins at its first line.
  std::optional<Dialect> dialect;
  std::unique_ptr<PairParser> parser;
  if (options.from_line > 1) {
    SLIP_ASSIGN_OR_RETURN(const TextHead top, lines->Peek());
    dialect = NamedDialect(top, options.dialect);
    if (dialect.has_value()) parser = MakeParser(*dialect, options);
  }
  while (lines->line_count() + 1 < options.from_line) {
    TextLine line;
    SLIP_ASSIGN_OR_RETURN(const bool more, lines->Next(line));
    if (!more) {
      return absl::InvalidArgumentError(absl::StrCat("there is no line ", options.from_line,
                                                     ", only ", FormatCount(lines->line_count())));
    }
    Pair left_out;
    if (parser != nullptr) parser->Take(line, left_out).IgnoreError();
  }
  if (!dialect.has_value()) {
    SLIP_ASSIGN_OR_RETURN(const TextHead head, lines->Peek());
    SLIP_ASSIGN_OR_RETURN(dialect, DetectDialect(head, options.dialect));
    parser = MakeParser(*dialect, options);
  }
  return std::unique_ptr<PairReader>(
      new PairReader(std::move(lines), std::move(parser), *dialect, options));
}

PairReader::PairReader(std::unique_ptr<TextLines> lines, std::unique_ptr<PairParser> parser,
                       const Dialect& dialect, const ReadOptions& options)
    : lines_(std::move(lines)),
      parser_(std::move(parser)),
      dialect_(dialect),
      // JSON is UTF-8, or no JSON; and a key to delete that is none is not there.
      checks_text_(!options.encoding.has_value() && dialect.format != ImportFormat::kJsonLines &&
                   options.dialect.mode == ImportMode::kPut) {
  if (options.finds_repeats && options.dialect.mode == ImportMode::kPut) duplicates_.emplace();
}

absl::StatusOr<bool> PairReader::Next(Pair& pair) {
  TextLine line;
  while (true) {
    SLIP_ASSIGN_OR_RETURN(const bool more, lines_->Next(line));
    if (!more) {
      if (!std::exchange(is_unfinished_, false)) return false;
      return Fault(absl::InvalidArgumentError("opens a quote that is not closed"));
    }
    if (!is_unfinished_) line_ = line.number;
    const absl::StatusOr<PairParser::Outcome> outcome = parser_->Take(line, pair);
    is_unfinished_ = outcome.ok() && *outcome == PairParser::Outcome::kUnfinished;
    if (!outcome.ok()) return Fault(outcome.status());
    if (*outcome != PairParser::Outcome::kPair) continue;
    const absl::Status status = Check(pair);
    if (!status.ok()) return Fault(status);
    NoteIfRepeated(pair);
    return true;
  }
}

absl::Status PairReader::Check(const Pair& pair) const {
  SLIP_RETURN_IF_ERROR(CheckSizes(pair));
  if (checks_text_) {
    SLIP_RETURN_IF_ERROR(CheckText(pair.key));
    SLIP_RETURN_IF_ERROR(CheckText(pair.value));
  }
  return absl::OkStatus();
}

void PairReader::NoteIfRepeated(const Pair& pair) {
  if (!duplicates_.has_value()) return;
  const uint64_t earlier_line = duplicates_->Add(pair, line_);
  if (earlier_line == 0) return;
  if (repeats_.count == 0) repeats_ = {.count = 0, .line = line_, .earlier_line = earlier_line};
  ++repeats_.count;
}

absl::Status PairReader::Fault(const absl::Status& status) const {
  const absl::Status named =
      absl::InvalidArgumentError(absl::StrCat("line ", FormatCount(line_), " ", status.message()));
  const std::string reason = base::ReasonOf(status);
  return reason.empty() ? named : base::WithReason(named, reason);
}

}  // namespace slipstream::cli
