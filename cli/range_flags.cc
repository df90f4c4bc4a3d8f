#include "cli/range_flags.h"

#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "base/arguments.h"
#include "cli/terminal/exit_code.h"
#include "cli/terminal/text.h"
#include "slipstream/v1/kv.pb.h"

namespace slipstream::cli {

void RangeFlags::AddTo(CLI::App& command) {
  prefix_option_ =
      command.add_option("--prefix", prefix_, "Only keys with this prefix")->type_name("PREFIX");
  // No bound at all is what an unset variable must not come to mean.
  command.add_option("--from", from_, "Start of the range (inclusive)")
      ->type_name("KEY")
      ->check(WhyEmpty);
  command.add_option("--to", to_, "End of the range (exclusive)")
      ->type_name("KEY")
      ->check(WhyEmpty);
}

void RangeFlags::AddArgumentTo(CLI::App& command) {
  argument_option_ = command.add_option("PREFIX", argument_, "The same as --prefix PREFIX");
}

bool RangeFlags::is_given() const {
  return prefix_option_->count() > 0 || !from_.empty() || !to_.empty() ||
         (argument_option_ != nullptr && argument_option_->count() > 0);
}

absl::StatusOr<v1::KeyRange> RangeFlags::Parse() const {
  const bool has_argument = argument_option_ != nullptr && argument_option_->count() > 0;
  if (has_argument && prefix_option_->count() > 0) {
    return UsageError("give either PREFIX or --prefix");
  }
  if (!to_.empty() && from_ > to_) {
    return UsageError(absl::StrCat("--from ", Quote(from_), " is greater than --to ", Quote(to_)));
  }
  v1::KeyRange range;
  range.set_prefix(has_argument ? argument_ : prefix_);
  range.set_from(from_);
  range.set_to(to_);
  return range;
}

std::string WhyEmpty(const std::string& value) {
  return value.empty() ? base::WhyNoValue(value) : "";
}

std::string DescribeKeys(uint64_t count, const v1::KeyRange& range) {
  std::string text = FormatCount(count, "key", "keys");
  if (!range.prefix().empty()) {
    absl::StrAppend(&text, count == 1 ? " that begins with " : " that begin with ",
                    Quote(range.prefix()));
  }
  absl::string_view separator = range.prefix().empty() ? " " : ", ";
  if (!range.from().empty()) {
    absl::StrAppend(&text, separator, "from ", Quote(range.from()), " on");
    separator = ", ";
  }
  if (!range.to().empty()) absl::StrAppend(&text, separator, "below ", Quote(range.to()));
  return text;
}

}  // namespace slipstream::cli
