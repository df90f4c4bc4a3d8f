#include "cli/transfer/pair_writer.h"

#include <string>

#include "absl/status/status.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "cli/terminal/json.h"
#include "cli/terminal/text.h"
#include "cli/transfer/formula.h"
#include "cli/transfer/item_json.h"

namespace slipstream::cli {
namespace {

constexpr absl::string_view kByteOrderMark = "\xef\xbb\xbf";

// Returns why neither TSV nor CSV can carry `item`; empty if nothing speaks against it.
std::string ObstacleToText(const v1::ScanResponse::Item& item) {
  if (item.expires_at_ms() != 0) return "expires";
  for (const absl::string_view text :
       {absl::string_view(item.key()), absl::string_view(item.value())}) {
    if (!IsUtf8(text) || absl::StrContains(text, '\0'))
      return "is not text, or has a value that is not";
  }
  return absl::StartsWith(item.key(), kByteOrderMark) ? "begins with a byte order mark" : "";
}

std::string ObstacleToTsv(const v1::ScanResponse::Item& item) {
  for (const absl::string_view text :
       {absl::string_view(item.key()), absl::string_view(item.value())}) {
    if (text.find_first_of("\t\n\r") != absl::string_view::npos) {
      return "has a TAB or a line break, or its value has";
    }
  }
  return "";
}

std::string Quoted(absl::string_view text) {
  return absl::StrCat("\"", absl::StrReplaceAll(text, {{"\"", "\"\""}}), "\"");
}

std::string QuotedAsText(absl::string_view cell) {
  const bool is_marked = IsFormula(cell) || absl::StartsWith(cell, kApostrophe);
  return Quoted(absl::StrCat(is_marked ? kApostrophe : "", cell));
}

}  // namespace

void AppendHeading(PairFormat format, std::string& text) {
  if (format == PairFormat::kCsv) absl::StrAppend(&text, "key,value\n");
  // Without the mark, Excel takes the text for that of an old code page.
  if (format == PairFormat::kSpreadsheet) {
    absl::StrAppend(&text, kByteOrderMark, "key,value,encoding\n");
  }
}

absl::Status AppendPair(const v1::ScanResponse::Item& item, PairFormat format, std::string& text) {
  if (format == PairFormat::kJsonLines) {
    absl::StrAppend(&text, Line(ItemJson(item, ItemFields::kAll)));
    return absl::OkStatus();
  }
  std::string obstacle = ObstacleToText(item);
  if (obstacle.empty() && format == PairFormat::kTsv) obstacle = ObstacleToTsv(item);
  if (!obstacle.empty()) {
    return absl::FailedPreconditionError(
        absl::StrCat("key ", Quote(item.key()), " ", obstacle, ", which ",
                     format == PairFormat::kTsv ? "tab-separated lines" : "CSV",
                     " cannot carry; --format=jsonl can"));
  }
  if (format == PairFormat::kTsv) {
    absl::StrAppend(&text, item.key(), "\t", item.value(), "\n");
  } else if (format == PairFormat::kCsv) {
    absl::StrAppend(&text, Quoted(item.key()), ",", Quoted(item.value()), "\n");
  } else if (IsFormula(item.key()) || IsFormula(item.value())) {
    absl::StrAppend(&text, QuotedAsText(item.key()), ",", QuotedAsText(item.value()), ",",
                    kApostropheEncoding, "\n");
  } else {
    absl::StrAppend(&text, Quoted(item.key()), ",", Quoted(item.value()), ",\n");
  }
  return absl::OkStatus();
}

void AppendDelete(absl::string_view key, std::string& text) {
  Json json;
  AddKey(key, json);
  json["delete"] = true;
  absl::StrAppend(&text, Line(json));
}

void FormulaWarning::Add(const v1::ScanResponse::Item& item) {
  if (format_ != PairFormat::kCsv && format_ != PairFormat::kTsv) return;
  const auto is_run = [this](absl::string_view cell) {
    // Tab-separated lines have a cell's own quotes where a spreadsheet takes them away.
    return IsFormula(format_ == PairFormat::kTsv ? absl::StripPrefix(cell, "\"") : cell);
  };
  if (!is_run(item.key()) && !is_run(item.value())) return;
  if (count_++ == 0) first_key_ = item.key();
}

std::string FormulaWarning::Text() const {
  if (count_ == 0) return "";
  return absl::StrCat("slipctl: a spreadsheet would run a formula in ",
                      FormatCount(count_, "row", "rows"), ", first in that of the key ",
                      Quote(first_key_),
                      "; --format=csv --spreadsheet writes such cells as text\n");
}

}  // namespace slipstream::cli
