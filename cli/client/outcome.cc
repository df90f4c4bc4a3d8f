#include "cli/client/outcome.h"

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/cord.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "base/error_reason.h"
#include "cli/report/level_name.h"
#include "cli/terminal/error_message.h"
#include "cli/terminal/text.h"
#include "gossip/marks/level.h"

namespace slipstream::cli {
namespace {

constexpr absl::string_view kVersionPayload = "slipstream.cli/version";

}  // namespace

std::string ShellWord(const std::string& text) {
  const auto is_plain = [](char c) {
    return absl::ascii_isalnum(c) || absl::StrContains("/.,:_-", c);
  };
  if (std::all_of(text.begin(), text.end(), is_plain)) return text;
  return absl::StrCat("'", absl::StrReplaceAll(text, {{"'", "'\\''"}}), "'");
}

std::string FlagsFor(v1::Level level, const Nodes& nodes) {
  // The server does not say which its own level is. What a majority has, lasts.
  if (level == v1::LEVEL_UNSPECIFIED) level = v1::LEVEL_QUORUM;
  std::string flags = absl::StrCat("--level ", LevelName(level), " --endpoint ",
                                   ShellWord(absl::StrJoin(nodes.endpoints, ",")));
  if (!nodes.tls_directory.empty()) {
    absl::StrAppend(&flags, " --tls-dir ", ShellWord(nodes.tls_directory));
  }
  return flags;
}

bool IsRefusalOfConsistency(const absl::Status& status) {
  const std::string reason = base::ReasonOf(status);
  return reason == gossip::kReasonLevelUnreachable || reason == gossip::kReasonTokenAhead ||
         reason == gossip::kReasonMembersDiffer || reason == gossip::kReasonMemberOld ||
         reason == gossip::kReasonNotAMember || reason == gossip::kReasonNodeStale;
}

std::string DescribeError(const absl::Status& status) {
  const std::string reason = base::ReasonOf(status);
  return absl::StrCat(status.message().substr(0, status.message().find('\n')),
                      reason.empty() ? "" : absl::StrCat(" (", reason, ")"));
}

absl::Status WithUnsettledVersion(absl::Status status, absl::string_view version) {
  status.SetPayload(kVersionPayload, absl::Cord(version));
  return status;
}

std::string UnsettledVersionOf(const absl::Status& status) {
  return std::string(status.GetPayload(kVersionPayload).value_or(absl::Cord()));
}

absl::Status WithHowToSettle(const absl::Status& status, v1::Level level, const Nodes& nodes) {
  const std::string version = UnsettledVersionOf(status);
  if (version.empty()) return status;
  const std::string command =
      absl::StrCat("slipctl wait --version ", ShellWord(version), " ", FlagsFor(level, nodes));
  return WithUnsettledVersion(
      WithMessage(status, absl::StrCat(status.message(), "; to settle it, run `", command, "`")),
      version);
}

absl::Status WithHowToRead(const absl::Status& status, absl::string_view key, v1::Level level,
                           const Nodes& nodes) {
  if (base::ReasonOf(status) != gossip::kReasonOutcomeUnknown ||
      !UnsettledVersionOf(status).empty()) {
    return status;
  }
  // A key that a terminal cannot show as it is has no word that could be copied from there.
  const std::string word = Escape(key) == key ? ShellWord(std::string(key)) : "KEY";
  return WithMessage(
      status, absl::StrCat(status.message(), "; to see what the key holds, run ", "`slipctl get ",
                           FlagsFor(level, nodes), " -- ", word, "`"));
}

}  // namespace slipstream::cli
