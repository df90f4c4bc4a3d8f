#include "cli/transfer/formula.h"

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"

namespace slipstream::cli {
namespace {

bool IsUnsignedNumber(absl::string_view text) {
  // SimpleAtod would also take a further sign, and "inf", which is a name to a spreadsheet.
  if (!absl::ascii_isdigit(text.front()) && text.front() != '.') return false;
  double number = 0;
  return absl::SimpleAtod(text, &number);
}

}  // namespace

bool IsFormula(absl::string_view cell) {
  // Some spreadsheets trim a cell before they look at it.
  cell = absl::StripAsciiWhitespace(cell);
  // Those of East Asia also know the signs in full width.
  for (const absl::string_view sign : {"=", "@", "＝", "＠", "＋", "－"}) {
    if (absl::ConsumePrefix(&cell, sign)) return !cell.empty();
  }
  if (!absl::ConsumePrefix(&cell, "-") && !absl::ConsumePrefix(&cell, "+")) return false;
  return !cell.empty() && !IsUnsignedNumber(cell);
}

}  // namespace slipstream::cli
