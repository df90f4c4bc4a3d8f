#include "node/redis/commands/rights.h"

#include <memory>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "node/redis/commands/errors.h"

namespace slipstream::node::redis {
namespace {

constexpr absl::string_view kNoLogin = "the client has not logged in";

absl::Status AsNoPerm(const absl::Status& granted, const User& user) {
  if (granted.ok()) return granted;
  return Refusal(
      absl::StrCat("NOPERM this user has no permissions to access one of the keys; it may ",
                   user.identity.grants.InWords()),
      "the user lacks a grant");
}

}  // namespace

absl::StatusOr<User> CurrentUser(const absl::optional<User>& before, const Identify& identify,
                                 const Shared& shared) {
  const std::shared_ptr<const Users> users = shared.users();
  if (before.has_value() && !before->password_digest.is_zero()) {
    if (const User* const user = FindUser(*users, before->password_digest)) return *user;
  }
  if (!identify) {
    if (users != nullptr) return Refusal("NOAUTH Authentication required.", kNoLogin);
    return User{.identity = {.role = Role::kWriter, .name = "default"}};
  }
  absl::StatusOr<Identity> identity = identify();
  if (identity.ok()) return User{*std::move(identity)};
  return Refusal(absl::StrCat("NOAUTH Authentication required: ",
                              users == nullptr ? "" : "the client gave no password, and ",
                              identity.status().message()),
                 kNoLogin);
}

absl::Status CheckMayRun(const User& user, const CommandSpec& spec) {
  const Identity& identity = user.identity;
  // Lua is no boundary, so who may run it might reach all that the node can.
  const bool may_script =
      user.may_script || (MayDo(identity.role, Access::kWrite) && !identity.grants.is_limited());
  const bool lacks_scripts = spec.route == Route::kScript && !may_script;
  if (MayDo(identity.role, spec.access) && !lacks_scripts) return absl::OkStatus();
  return Refusal(absl::StrCat("NOPERM this user has no permissions to run the '", spec.name,
                              "' command", lacks_scripts ? "; see slipctl user add --scripts" : ""),
                 "the user may not run it");
}

absl::Status CheckMayUseKey(const User& user, absl::string_view key, Access access,
                            const KeyRules& rules) {
  const Grants& grants = user.identity.grants;
  // Even a serial read may have to write its key again.
  const bool may_write = grants.is_limited() && rules.ModeOf(key) == Mode::kSerial;
  return AsNoPerm(grants.CheckKey(key, may_write ? Access::kWrite : access), user);
}

absl::Status CheckMayUsePrefix(const User& user, absl::string_view prefix, Access access) {
  return AsNoPerm(user.identity.grants.CheckRange(storage::RangeOfPrefix(prefix), access), user);
}

bool IsAccessDenied(const absl::Status& status) {
  return absl::StartsWith(status.message(), "NOPERM ") ||
         absl::StartsWith(status.message(), "WRONGPASS ");
}

}  // namespace slipstream::node::redis
