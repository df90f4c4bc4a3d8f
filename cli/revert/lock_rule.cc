#include "cli/revert/lock_rule.h"

#include <optional>
#include <string>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "cli/lock/holder_name.h"
#include "cli/redis/port_rules.h"

namespace slipstream::cli {
namespace {

// It goes by whole words, so that "block" and "clock" do not count, but "jobLock" does.
bool IsNameOfLock(absl::string_view name) {
  constexpr absl::string_view kWords[] = {"lock", "locks", "redlock", "mutex", "semaphore"};
  std::string words;
  char before = ' ';
  for (const char letter : name) {
    if (absl::ascii_islower(before) && absl::ascii_isupper(letter)) words += ' ';
    words += absl::ascii_isalpha(letter) ? absl::ascii_tolower(letter) : ' ';
    before = letter;
  }
  for (const absl::string_view word : absl::StrSplit(words, ' ')) {
    if (absl::c_linear_search(kWords, word)) return true;
  }
  return false;
}

}  // namespace

LockRule::LockRule(const v1::StatusResponse& status) : rules_(PortRulesOf(status).rules) {}

bool LockRule::IsLock(const v1::ScanResponse::Item& item) const {
  const bool expires = item.expires_at_ms() != 0;
  if (expires && IsHolderName(item.value())) return true;
  const std::optional<absl::string_view> name = RedisNameOf(item.key(), rules_);
  if (!name.has_value()) return false;
  // The locks of Redis clients have no common form, and each of these signs alone fits other keys.
  const bool is_serial = rules_.ModeOf(item.key()) == node::redis::Mode::kSerial;
  return (expires && is_serial) || ((expires || is_serial) && IsNameOfLock(*name));
}

}  // namespace slipstream::cli
