#include "cli/consistency_flags.h"

#include <cstdint>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "base/arguments.h"
#include "base/version.h"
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

absl::StatusOr<Consistency> ConsistencyFlags::Open(Keys keys) const {
  if (!has_level()) return Consistency::Open(v1::LEVEL_UNSPECIFIED, token_path_);
  for (const v1::Level level : {v1::LEVEL_ONE, v1::LEVEL_QUORUM, v1::LEVEL_ALL}) {
    if (absl::EqualsIgnoreCase(level_text_, LevelName(level)))
      return Consistency::Open(level, token_path_);
  }
  if (!absl::EqualsIgnoreCase(level_text_, LevelName(v1::LEVEL_SERIAL))) {
    return UsageError(
        absl::StrCat("--level: ", Quote(level_text_), " is not a level; write ", LevelsFor(keys)));
  }
  if (keys == Keys::kOne) return Consistency::Open(v1::LEVEL_SERIAL, token_path_);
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
