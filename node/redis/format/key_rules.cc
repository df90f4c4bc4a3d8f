#include "node/redis/format/key_rules.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <limits>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "base/status_macros.h"
#include "node/redis/format/resp.h"

namespace slipstream::node::redis {
namespace {

constexpr int kDefaultDatabaseCount = 16;
constexpr std::array<absl::string_view, 3> kModeNames = {"local", "session", "serial"};

constexpr absl::string_view kLastRuleAdvice =
    "--redis-keys: needs a last rule for *. Each mode loses something, so there is no default\n"
    "to begin with:             --redis-keys='*=local'\n"
    "for sessions at two sites: --redis-keys='*/sess:*=session,*=local'\n"
    "for locks across sites:    --redis-keys='*/lock:*=serial,*=local'";

bool Overlap(absl::string_view one, absl::string_view other) {
  return absl::StartsWith(one, other) || absl::StartsWith(other, one);
}

absl::Status WrongEntry(absl::string_view flag, absl::string_view entry, absl::string_view why) {
  return absl::InvalidArgumentError(
      absl::StrCat(flag, ": \"", absl::CHexEscape(entry), "\" ", why));
}

std::vector<absl::string_view> EntriesOf(absl::string_view list) {
  std::vector<absl::string_view> entries = absl::StrSplit(list, ',', absl::SkipWhitespace());
  for (absl::string_view& entry : entries) entry = absl::StripAsciiWhitespace(entry);
  return entries;
}

}  // namespace

std::string DefaultPrefixOf(int64_t database) { return absl::StrCat("redis/", database, "/"); }

absl::StatusOr<KeyRules> KeyRules::Parse(const Texts& texts) {
  KeyRules rules;
  for (const absl::string_view entry : EntriesOf(texts.databases))
    SLIP_RETURN_IF_ERROR(rules.AddDatabase(entry));
  const std::vector<absl::string_view> entries = EntriesOf(texts.keys);
  rules.keys_text_ = absl::StrJoin(entries, ",");
  if (rules.databases_.empty()) {
    for (int number = 0; number < kDefaultDatabaseCount; ++number)
      rules.databases_[number] = DefaultPrefixOf(number);
  } else {
    rules.databases_text_ = absl::StrJoin(rules.databases_, ",", absl::PairFormatter("="));
  }
  if (!rules.databases_.contains(0))
    return WrongEntry("--redis-databases", texts.databases,
                      "lacks database 0, in which clients begin");

  bool is_complete = false;
  for (const absl::string_view entry : entries) {
    if (is_complete)
      return WrongEntry("--redis-keys", entry, "comes after the rule for *, and would never apply");
    SLIP_RETURN_IF_ERROR(rules.AddRule(entry));
    is_complete = entry.substr(0, entry.rfind('=')) == "*";
  }
  if (!is_complete) return absl::InvalidArgumentError(kLastRuleAdvice);
  SLIP_RETURN_IF_ERROR(rules.CheckRoomForSessions());
  return rules;
}

Mode KeyRules::ModeOf(absl::string_view key) const {
  const auto matches = [key](const Rule& rule) { return rule.pattern.Matches(key); };
  return std::find_if(rules_.begin(), rules_.end() - 1, matches)->mode;
}

bool KeyRules::MayHaveSessions(absl::string_view prefix) const {
  return std::any_of(rules_.begin(), rules_.end(), [prefix](const Rule& rule) {
    return rule.mode == Mode::kSession && Overlap(rule.pattern.prefix(), prefix);
  });
}

std::string KeyRules::text() const {
  return absl::StrCat(keys_text_, databases_text_.empty() ? "" : " in ", databases_text_);
}

absl::Status KeyRules::AddDatabase(absl::string_view text) {
  const size_t sign = text.find('=');
  const int64_t number = ParseInteger(text.substr(0, sign)).value_or(-1);
  if (sign == text.npos || number < 0 || number > std::numeric_limits<int32_t>::max())
    return WrongEntry("--redis-databases", text, "must be NUMBER=PREFIX");
  const absl::string_view prefix = text.substr(sign + 1);
  for (const auto& [other_number, other_prefix] : databases_) {
    if (number == other_number || Overlap(prefix, other_prefix))
      return WrongEntry("--redis-databases", text,
                        absl::StrCat("overlaps database ", other_number));
  }
  databases_.emplace(number, prefix);
  return absl::OkStatus();
}

absl::Status KeyRules::AddRule(absl::string_view text) {
  const size_t sign = text.rfind('=');
  const auto* const name = std::find(kModeNames.begin(), kModeNames.end(), text.substr(sign + 1));
  if (sign == text.npos || sign == 0 || name == kModeNames.end())
    return WrongEntry("--redis-keys", text, "must be PATTERN=MODE, with local, session or serial");
  rules_.push_back({Glob(text.substr(0, sign)), static_cast<Mode>(name - kModeNames.begin())});
  for (const auto& [number, prefix] : databases_) {
    if (Overlap(prefix, rules_.back().pattern.prefix())) return absl::OkStatus();
  }
  return WrongEntry(
      "--redis-keys", text,
      absl::StrCat("matches no key, as each begins with the prefix of its database, such as ",
                   databases_.at(0)));
}

absl::Status KeyRules::CheckRoomForSessions() const {
  if (!MayHaveSessions("")) return absl::OkStatus();
  for (const auto& [number, prefix] : databases_) {
    for (const absl::string_view taken : {kDeadlinePrefix, kKeepAlivePrefix, kMarkerPrefix}) {
      if (Overlap(prefix, taken))
        return WrongEntry("--redis-databases", prefix,
                          absl::StrCat("overlaps ", taken, ", which the mode session needs"));
    }
  }
  return absl::OkStatus();
}

}  // namespace slipstream::node::redis
