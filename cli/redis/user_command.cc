#include "cli/redis/user_command.h"

#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <functional>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "base/arguments.h"
#include "base/digest.h"
#include "base/status_macros.h"
#include "cli/terminal/exit_code.h"
#include "cli/terminal/json.h"
#include "cli/terminal/output_file.h"
#include "cli/terminal/text.h"

namespace slipstream::cli {
namespace {

using node::redis::ReadUsers;
using node::redis::User;
using node::redis::Users;

constexpr size_t kPasswordBytes = 32;

absl::Status NoSuchUser(absl::string_view name) {
  return absl::FailedPreconditionError(absl::StrCat("the file has no user ", Quote(name)));
}

}  // namespace

void UserCommand::Register(CommandLine& line) {
  CLI::App& user = line.AddWithActions(
      {.name = "user",
       .help = {.group = "Certificates",
                .summary = "Manage Redis users, passwords and ACLs",
                .details =
                    "Edits only the users file, which each node reads as --redis-users. Each\n"
                    "action has its own --help.",
                .examples = {"slipctl user add web --write redis/0/ --users-file users",
                             "slipctl user list --users-file users"}}});
  RegisterAdd(line, user);
  AddFileFlag(
      line.AddAction(user,
                     {.name = "list",
                      .help = {.summary = "List the users, one line per password",
                               .examples = {"slipctl user list --users-file users",
                                            "slipctl user list --users-file users -o json"}}},
                     std::bind_front(&UserCommand::List, this)));
  CLI::App& rotate = line.AddAction(
      user,
      {.name = "rotate",
       .help = {.summary = "Add a second password, for rotation",
                .details = "Once all clients use it, drop the first with remove --old-password.",
                .examples = {"slipctl user rotate web --users-file users",
                             "slipctl user rotate web --users-file users -o json"}}},
      std::bind_front(&UserCommand::Rotate, this));
  CLI::App& remove = line.AddAction(
      user,
      {.name = "remove",
       .help = {.summary = "Remove a user, or its older password",
                .examples = {"slipctl user remove web --users-file users",
                             "slipctl user remove web --old-password --users-file users"}}},
      std::bind_front(&UserCommand::Remove, this));
  remove.add_flag("--old-password", old_password_, "Remove only the older of two passwords");
  for (CLI::App* const action : {&rotate, &remove}) {
    action->add_option("NAME", name_, "The user")->required();
    AddFileFlag(*action);
  }
}

void UserCommand::RegisterAdd(CommandLine& line, CLI::App& user) {
  CLI::App& add = line.AddAction(
      user,
      {.name = "add",
       .help =
           {.summary = "Add a user, and print its password",
            .details = "The password is random, and is shown only this once.",
            .examples = {"slipctl user add web --role writer --users-file users",
                         "slipctl user add web --write redis/0/ --scripts --users-file users"}}},
      std::bind_front(&UserCommand::Add, this));
  add.add_option("NAME", name_, "The user")->required();
  AddFileFlag(add);
  add.add_option("--role", role_, "reader or writer (default: writer with --write)")
      ->type_name("ROLE");
  add.add_option("--read", read_prefixes_, "ACL: allow reads of this prefix; may be repeated")
      ->type_name("PREFIX")
      ->allow_extra_args(false);
  add.add_option("--write", write_prefixes_,
                 "ACL: allow reads and writes of this prefix; may be repeated")
      ->type_name("PREFIX")
      ->allow_extra_args(false);
  add.add_flag("--scripts", scripts_, "Allow Lua scripts despite an ACL");
}

void UserCommand::AddFileFlag(CLI::App& action) {
  action.add_option("--users-file", path_, "The users file, as given to --redis-users")
      ->type_name("FILE")
      ->required()
      ->check(base::WhyNoValue);
}

absl::StatusOr<ExitCode> UserCommand::Add(Session& session) const {
  SLIP_ASSIGN_OR_RETURN(const node::Identity identity, ParseIdentity());
  absl::StatusOr<Users> users = ReadUsers(path_);
  if (absl::IsNotFound(users.status())) users = Users();
  SLIP_RETURN_IF_ERROR(users.status());
  if (!Find(*users).empty())
    return absl::AlreadyExistsError(
        absl::StrCat("the file has the user ", name_, " already; see slipctl user rotate"));
  for (const node::Grant& grant : identity.grants.list()) {
    if (grant.prefix.ends_with('*'))
      return UsageError(
          absl::StrCat(Quote(grant.prefix),
                       " looks like a pattern; a grant is a plain prefix, such as redis/0/sess:"));
  }
  users->push_back({identity, scripts_});
  return GivePassword(*std::move(users), session);
}

absl::StatusOr<ExitCode> UserCommand::Rotate(Session& session) const {
  SLIP_ASSIGN_OR_RETURN(Users users, ReadUsers(path_));
  const std::vector<size_t> places = Find(users);
  if (places.empty()) return NoSuchUser(name_);
  if (places.size() > 1)
    return absl::FailedPreconditionError(
        absl::StrCat(name_, " has two passwords; first run slipctl user remove --old-password"));
  users.push_back(users[places[0]]);
  return GivePassword(std::move(users), session);
}

absl::StatusOr<ExitCode> UserCommand::Remove(Session& session) const {
  SLIP_ASSIGN_OR_RETURN(Users users, ReadUsers(path_));
  std::vector<size_t> places = Find(users);
  if (places.empty()) return NoSuchUser(name_);
  if (old_password_) places.pop_back();
  if (places.empty())
    return absl::FailedPreconditionError(absl::StrCat(name_, " has only one password"));
  for (auto place = places.rbegin(); place != places.rend(); ++place)
    users.erase(users.begin() + *place);
  SLIP_RETURN_IF_ERROR(Save(users, session));
  if (session.format == OutputFormat::kJson) session.out << Line({{"removed", places.size()}});
  return ExitCode::kOk;
}

absl::StatusOr<ExitCode> UserCommand::List(Session& session) const {
  SLIP_ASSIGN_OR_RETURN(const Users users, ReadUsers(path_));
  Json list = Json::array();
  std::string lines;
  for (const User& user : users) {
    const node::Identity& identity = user.identity;
    const std::string role(RoleName(identity.role));
    Json grants = Json::array();
    for (const node::Grant& grant : identity.grants.list())
      grants.push_back(
          {{"access", std::string(VerbOf(grant.access))}, {"prefix", Escape(grant.prefix)}});
    const bool is_old = std::any_of(&user + 1, users.data() + users.size(), [&](const User& later) {
      return later.identity.name == identity.name;
    });
    list.push_back({{"name", identity.name},
                    {"role", role},
                    {"grants", grants},
                    {"scripts", user.may_script}});
    absl::StrAppend(&lines, identity.name, ": ",
                    identity.grants.is_limited() ? identity.grants.InWords() : role,
                    user.may_script ? ", with scripts" : "", is_old ? " (old password)\n" : "\n");
  }
  session.out << (session.format == OutputFormat::kJson ? Line({{"users", list}}) : lines);
  return ExitCode::kOk;
}

absl::StatusOr<node::Identity> UserCommand::ParseIdentity() const {
  if (!node::IsIdentityPart(name_))
    return UsageError(absl::StrCat(
        Quote(name_), " is not a valid name; use letters and digits, and . _ - after the first"));
  if (!role_.empty() && role_ != "reader" && role_ != "writer")
    return UsageError(absl::StrCat("--role: ", Quote(role_), " is not reader or writer"));
  const bool writes = role_.empty() ? !write_prefixes_.empty() : role_ == "writer";
  node::Identity identity{
      .cluster = "", .role = writes ? node::Role::kWriter : node::Role::kReader, .name = name_};
  std::vector<node::Grant> grants;
  for (const std::string& prefix : read_prefixes_) grants.push_back({node::Access::kRead, prefix});
  for (const std::string& prefix : write_prefixes_)
    grants.push_back({node::Access::kWrite, prefix});
  if (grants.empty() && role_.empty()) return UsageError("add needs --role, --read or --write");
  if (grants.empty()) return identity;
  const absl::StatusOr<node::Grants> limited =
      node::Grants::Limit(identity.role, std::move(grants));
  if (!limited.ok()) return UsageError(limited.status().message());
  identity.grants = *limited;
  return identity;
}

std::vector<size_t> UserCommand::Find(const Users& users) const {
  std::vector<size_t> places;
  for (size_t place = 0; place < users.size(); ++place) {
    if (users[place].identity.name == name_) places.push_back(place);
  }
  return places;
}

absl::StatusOr<ExitCode> UserCommand::GivePassword(Users users, Session& session) const {
  std::string bytes(kPasswordBytes, '\0');
  if (getentropy(bytes.data(), bytes.size()) != 0)
    return absl::ErrnoToStatus(errno, "cannot draw a password");
  const std::string password = absl::BytesToHexString(bytes);
  users.back().password_digest = base::Sha256(password);
  SLIP_RETURN_IF_ERROR(Save(users, session));
  session.out << (session.format == OutputFormat::kJson
                      ? Line({{"name", name_}, {"password", password}})
                      : password + "\n");
  return ExitCode::kOk;
}

absl::Status UserCommand::Save(const Users& users, Session& session) const {
  const std::string text = FormatUsers(users);
  if (text.size() > node::redis::kUsersFileBytesMax)
    return absl::ResourceExhaustedError("the file is full");
  SLIP_RETURN_IF_ERROR(node::redis::ParseUsers(text).status());
  // It holds no secret: no password can be found from its digest.
  SLIP_RETURN_IF_ERROR(WriteFile(path_, text, OnExisting::kReplace));
  session.error << "slipctl: copy " << Escape(path_) << " to the --redis-users of each node\n";
  return absl::OkStatus();
}

}  // namespace slipstream::cli
