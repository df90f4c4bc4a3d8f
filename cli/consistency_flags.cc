#include "cli/consistency_flags.h"

#include <cstdint>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "base/arguments.h"
#include "base/status_macros.h"
#include "base/version.h"
#include "cli/client/behind.h"
#include "cli/report/level_name.h"
#include "cli/terminal/exit_code.h"
#include "cli/terminal/text.h"

namespace slipstream::cli {
namespace {

absl::string_view LevelsFor(ConsistencyFlags::Keys keys) {
  return keys == ConsistencyFlags::Keys::kOne ? "one, quorum, all or serial" : "one, quorum or all";
}

}  // namespace

void ConsistencyFlags::AddBothTo(CLI::App& command, Keys keys, absl::string_view default_level) {
  command
      .add_option("--level", level_text_,
                  absl::StrCat(LevelsFor(keys), "\n(default ", default_level, ")"))
      ->type_name("LEVEL")
      ->check(base::WhyNoValue);
  AddTokenFileTo(command);
}

void ConsistencyFlags::AddTokenFileTo(CLI::App& command) {
  command
      .add_option(
          "--token-file", token_path_,
          "Read your writes on any node: keeps a consistency\ntoken in this file between commands")
      ->type_name("FILE")
      ->check(base::WhyNoValue);
}

void ConsistencyFlags::AddAllowBehindTo(CLI::App& command) {
  has_behind_flag_ = true;
  command.add_flag("--allow-behind", allows_behind_, kAllowBehindHelp);
}

absl::StatusOr<Consistency> ConsistencyFlags::Open(Keys keys) const {
  SLIP_ASSIGN_OR_RETURN(const v1::Level level, ParseLevel(keys));
  SLIP_ASSIGN_OR_RETURN(Consistency consistency, Consistency::Open(level, token_path_));
  if (has_behind_flag_) consistency.set_behind(BehindOfFlag(allows_behind_));
  return consistency;
}

absl::StatusOr<v1::Level> ConsistencyFlags::ParseLevel(Keys keys) const {
  if (!has_level()) return v1::LEVEL_UNSPECIFIED;
  for (const v1::Level level : {v1::LEVEL_ONE, v1::LEVEL_QUORUM, v1::LEVEL_ALL}) {
    if (absl::EqualsIgnoreCase(level_text_, LevelName(level))) return level;
  }
  if (!absl::EqualsIgnoreCase(level_text_, LevelName(v1::LEVEL_SERIAL))) {
    return UsageError(
        absl::StrCat("--level: ", Quote(level_text_), " is not a level; write ", LevelsFor(keys)));
  }
  if (keys == Keys::kOne) return v1::LEVEL_SERIAL;
  return UsageError(absl::StrCat(
      "--level: serial is only for get, put, delete, incr and touch of one key; write ",
      LevelsFor(keys)));
}

absl::StatusOr<v1::Version> ParseVersionFlag(const char* flag, absl::string_view text) {
  const absl::StatusOr<base::Version> parsed = base::ParseVersion(text);
  if (!parsed.ok()) {
    return UsageError(absl::StrCat(flag, ": ", Quote(text),
                                   " is not a version, <16 hex digits>-<16 hex digits>"));
  }
  v1::Version version;
  version.set_hlc(parsed->hlc);
  version.set_actor(static_cast<uint64_t>(parsed->actor));
  return version;
}

}  // namespace slipstream::cli
