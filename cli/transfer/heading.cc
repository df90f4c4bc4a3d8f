#include "cli/transfer/heading.h"

#include <algorithm>
#include <cstddef>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/string_view.h"

namespace slipstream::cli {
namespace {

using Row = std::pair<std::string, std::string>;

constexpr size_t kWordsBytesMax = 40;

// Words with which the names of columns end, and keys and values hardly both do.
constexpr absl::string_view kColumnNouns[] = {
    "address",    "amount",     "capital",  "category", "city",        "code",      "comment",
    "content",    "count",      "country",  "date",     "description", "email",     "id",
    "identifier", "key",        "label",    "name",     "number",      "parameter", "password",
    "phone",      "population", "price",    "property", "quantity",    "setting",   "sku",
    "title",      "url",        "username", "value",    "variable"};

// Returns whether `cell` is a few words, as "Name" and "unit_price" are.
bool IsWords(absl::string_view cell) {
  cell = absl::StripAsciiWhitespace(cell);
  return cell.size() > 1 && cell.size() <= kWordsBytesMax && absl::c_all_of(cell, [](char c) {
           return absl::ascii_isalpha(c) || !absl::ascii_isascii(c) ||
                  absl::StrContains(" _-()", c);
         });
}

bool IsColumnName(absl::string_view cell) {
  const std::string name = absl::AsciiStrToLower(absl::StripAsciiWhitespace(cell));
  return IsWords(name) &&
         absl::c_linear_search(kColumnNouns, name.substr(name.find_last_of(" _-") + 1));
}

bool HasColumnNames(const Row& row) { return IsColumnName(row.first) && IsColumnName(row.second); }

bool IsCapitalized(absl::string_view cell) {
  return absl::ascii_isupper(absl::StripLeadingAsciiWhitespace(cell).front());
}

}  // namespace

HeadingGuess GuessHeading(const std::vector<Row>& rows) {
  if (rows.empty() || !IsWords(rows[0].first) || !IsWords(rows[0].second)) {
    return HeadingGuess::kNone;
  }
  const auto none_below = [&rows](auto predicate) {
    return std::none_of(rows.begin() + 1, rows.end(), predicate);
  };
  if (HasColumnNames(rows[0])) {
    // Where such words are the data, they stand below too.
    const bool stands_out = rows.size() > 1 && none_below([](const Row& row) {
                              return IsColumnName(row.first) || IsColumnName(row.second);
                            });
    return stands_out ? HeadingGuess::kSure : HeadingGuess::kPossible;
  }
  if (rows.size() == 1) return HeadingGuess::kNone;
  const bool is_possible =
      (IsCapitalized(rows[0].first) && IsCapitalized(rows[0].second)) ||
      (rows.size() > 2 && (none_below([](const Row& row) { return IsWords(row.first); }) ||
                           none_below([](const Row& row) { return IsWords(row.second); })));
  return is_possible ? HeadingGuess::kPossible : HeadingGuess::kNone;
}

}  // namespace slipstream::cli
