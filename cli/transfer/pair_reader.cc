#include "cli/transfer/pair_reader.h"

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "base/error_reason.h"
#include "base/status_macros.h"
#include "cli/terminal/text.h"
#include "cli/transfer/csv_parser.h"
#include "cli/transfer/env_parser.h"
#include "cli/transfer/json_document.h"
#include "cli/transfer/json_lines_parser.h"
#include "cli/transfer/line_source.h"
#include "cli/transfer/pair_parser.h"
#include "cli/transfer/properties_parser.h"
#include "cli/transfer/text/text_lines.h"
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
      return std::make_unique<CsvParser>(dialect.separator, mode,
                                         CsvLayout{options.dialect.columns, dialect.first_row});
    case ImportFormat::kJsonLines:
      return std::make_unique<JsonLinesParser>(mode, options.dialect.columns);
    case ImportFormat::kEnv:
      return std::make_unique<EnvParser>();
    case ImportFormat::kProperties:
      return std::make_unique<PropertiesParser>(options.encoding.has_value()
                                                    ? PropertiesParser::Text::kDecoded
                                                    : PropertiesParser::Text::kUtf8OrLatin1);
    case ImportFormat::kJsonEntries:
    case ImportFormat::kJsonObject:
    case ImportFormat::kConsul:
    case ImportFormat::kEtcd:
      break;
  }
  return nullptr;
}

absl::StatusOr<std::unique_ptr<PairSource>> OpenDocument(std::unique_ptr<TextLines> lines,
                                                         ImportFormat format,
                                                         const ReadOptions& options) {
  auto document = std::make_unique<JsonDocument>(std::move(lines), format, options.dialect.mode,
                                                 options.dialect.columns);
  while (document->next_place() < options.from_entry) {
    Pair left_out;
    const absl::StatusOr<bool> more = document->Next(left_out);
    if (absl::IsInvalidArgument(more.status())) continue;
    SLIP_RETURN_IF_ERROR(more.status());
    if (*more) continue;
    return absl::InvalidArgumentError(absl::StrCat("there is no entry ", options.from_entry,
                                                   ", only ", FormatCount(document->place())));
  }
  return document;
}

// Returns the dialect of `line` if it is a heading below a title. An import of CSV that goes on is
// given its separator; in any other file such a line may be a pair.
std::optional<Dialect> DialectBelowTitle(const TextLine& line, const DialectHints& hints) {
  constexpr uint64_t kHeadingLineMax = 10;
  if (line.number > kHeadingLineMax || !hints.separator.has_value() ||
      hints.first_row != FirstRow::kUnknown) {
    return std::nullopt;
  }
  return NamedDialect({.text = line.text, .line_number = line.number, .is_all = true}, hints);
}

// The parsers of the other forms give UTF-8, or bytes that were meant to be none.
bool TakesAnyBytes(ImportFormat format) {
  return format == ImportFormat::kTsv || format == ImportFormat::kCsv ||
         format == ImportFormat::kEnv;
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
    if (!dialect.has_value()) {
      dialect = DialectBelowTitle(line, options.dialect);
      if (dialect.has_value()) parser = MakeParser(*dialect, options);
    }
    Pair left_out;
    if (parser != nullptr) parser->Take(line, left_out).IgnoreError();
  }
  if (!dialect.has_value()) {
    SLIP_ASSIGN_OR_RETURN(const TextHead head, lines->Peek());
    SLIP_ASSIGN_OR_RETURN(dialect, DetectDialect(head, options.dialect));
    parser = MakeParser(*dialect, options);
  }
  std::unique_ptr<PairSource> source;
  if (IsDocument(dialect->format)) {
    SLIP_ASSIGN_OR_RETURN(source, OpenDocument(std::move(lines), dialect->format, options));
  } else if (options.from_entry > 1) {
    return absl::InvalidArgumentError(absl::StrCat("is read by lines, as ",
                                                   DescribeDialect(*dialect),
                                                   "; write --from-line for --from-entry"));
  } else {
    source = std::make_unique<LineSource>(std::move(lines), std::move(parser));
  }
  return std::unique_ptr<PairReader>(new PairReader(std::move(source), *dialect, options));
}

PairReader::PairReader(std::unique_ptr<PairSource> source, const Dialect& dialect,
                       const ReadOptions& options)
    : source_(std::move(source)),
      dialect_(dialect),
      // A key to delete that is no text is not there.
      checks_text_(!options.encoding.has_value() && TakesAnyBytes(dialect.format) &&
                   options.dialect.mode == ImportMode::kPut),
      key_prefix_(options.key_prefix) {
  if (options.finds_repeats && options.dialect.mode == ImportMode::kPut) duplicates_.emplace();
}

absl::StatusOr<bool> PairReader::Next(Pair& pair) {
  const absl::StatusOr<bool> more = source_->Next(pair);
  if (absl::IsInvalidArgument(more.status())) return Fault(more.status());
  if (!more.ok() || !*more) return more;
  absl::Status status = Check(pair);
  if (status.ok() && !key_prefix_.empty()) {
    key_ = absl::StrCat(key_prefix_, pair.key);
    pair.key = key_;
    status = CheckSizes(pair);
  }
  if (!status.ok()) return Fault(status);
  NoteIfRepeated(pair);
  return true;
}

std::vector<std::string> PairReader::Remarks() const {
  std::vector<std::string> remarks;
  if (!dialect_.remark.empty()) remarks.push_back(dialect_.remark);
  source_->AddRemarks(remarks);
  return remarks;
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
  const uint64_t earlier_place = duplicates_->Add(pair, place());
  if (earlier_place == 0) return;
  if (repeats_.count == 0)
    repeats_ = {.count = 0, .place = place(), .earlier_place = earlier_place};
  ++repeats_.count;
}

absl::Status PairReader::Fault(const absl::Status& status) const {
  const absl::Status named =
      absl::InvalidArgumentError(absl::StrCat(source_->DescribePlace(), " ", status.message()));
  const std::string reason = base::ReasonOf(status);
  return reason.empty() ? named : base::WithReason(named, reason);
}

}  // namespace slipstream::cli
