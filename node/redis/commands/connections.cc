// The commands by which a client sets its connection up.

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "base/digest.h"
#include "base/status_macros.h"
#include "node/redis/commands/command.h"
#include "node/redis/commands/errors.h"
#include "node/redis/commands/subscriptions.h"

namespace slipstream::node::redis {
namespace {

constexpr size_t kClientNameBytesMax = 1024;

// A client that has only a password sends this name, or none.
constexpr absl::string_view kAnyUser = "default";

absl::Status LogIn(Words name_and_password, const Shared& shared, ClientState& client) {
  const std::shared_ptr<const Users> users = shared.users();
  if (users == nullptr)
    return Refusal(
        "ERR AUTH called without any password configured; this node has no --redis-users");
  const absl::string_view name = name_and_password.size() == 2 ? name_and_password[0] : kAnyUser;
  const User* const user = FindUser(*users, base::Sha256(name_and_password.back()));
  if (user == nullptr || (!name.empty() && name != kAnyUser && name != user->identity.name))
    return Refusal("WRONGPASS invalid username-password pair or user is disabled.",
                   "the name or the password is wrong");
  client.user = *user;
  return absl::OkStatus();
}

absl::Status AssignName(absl::string_view name, std::string& place) {
  if (name.size() > kClientNameBytesMax ||
      !std::all_of(name.begin(), name.end(), absl::ascii_isgraph))
    return Error("ERR Client names cannot contain spaces, newlines or special characters.");
  place = std::string(name);
  return absl::OkStatus();
}

absl::Status Auth(const Call& call) {
  if (call.words.size() > 3) return SyntaxError();
  call.reply.Ok();
  return LogIn(call.words.subspan(1), call.shared, call.client);
}

int NumberOf(Protocol protocol) { return protocol == Protocol::kResp3 ? 3 : 2; }

void Greet(const ClientState& client, const Shared& shared, Reply& reply) {
  reply.set_protocol(client.protocol);
  reply.Map(7);
  for (const absl::string_view word : {"server", "redis", "version"}) reply.Bulk(word);
  reply.Bulk(kRedisVersion);
  reply.Bulk("proto");
  reply.Integer(NumberOf(client.protocol));
  reply.Bulk("id");
  reply.Integer(client.id);
  for (const absl::string_view word : {"mode", "standalone", "role"}) reply.Bulk(word);
  reply.Bulk(shared.is_standby() ? "replica" : "master");
  reply.Bulk("modules");
  reply.Array(0);
}

absl::Status Hello(const Call& call) {
  ClientState client = call.client;
  if (call.words.size() > 1) {
    if (!call.Is(1, "2") && !call.Is(1, "3")) return Error("NOPROTO unsupported protocol version");
    client.protocol = call.Is(1, "3") ? Protocol::kResp3 : Protocol::kResp2;
  }
  for (size_t index = 2; index < call.words.size(); ++index) {
    const Words rest = call.words.subspan(index + 1);
    if (call.Is(index, "auth") && rest.size() >= 2) {
      SLIP_RETURN_IF_ERROR(LogIn(rest.first(2), call.shared, client));
      index += 2;
    } else if (call.Is(index, "setname") && !rest.empty()) {
      SLIP_RETURN_IF_ERROR(AssignName(call.words[++index], client.name));
    } else {
      return Error(
          absl::StrCat("ERR Syntax error in HELLO option '", Abridged(call.words[index]), "'"));
    }
  }
  if (!client.user.has_value())
    return Error("NOAUTH HELLO must be called with the client already authenticated, or with AUTH");
  call.client = std::move(client);
  Greet(call.client, call.shared, call.reply);
  return absl::OkStatus();
}

absl::Status Echo(const Call& call) {
  if (call.words.size() > 2) return ArityError(call.words[0]);
  if (call.Is(0, "ping") && HasSubscribed(call.client) && !call.reply.is_resp3()) {
    call.reply.Array(2);
    call.reply.Bulk("pong");
    call.reply.Bulk(call.words.size() == 2 ? call.words[1] : "");
    return absl::OkStatus();
  }
  call.words.size() == 2 ? call.reply.Bulk(call.words[1]) : call.reply.Simple("PONG");
  return absl::OkStatus();
}

absl::Status Quit(const Call& call) {
  call.client.has_quit = true;
  call.reply.Ok();
  return absl::OkStatus();
}

absl::Status Reset(const Call& call) {
  call.client = {.id = call.client.id, .host = call.client.host};
  call.reply.Simple("RESET");
  return absl::OkStatus();
}

absl::Status Select(const Call& call) {
  SLIP_ASSIGN_OR_RETURN(const int64_t database, IntegerOf(call.words[1]));
  if (!call.shared.rules->databases().contains(database))
    return Refusal("ERR DB index is out of range", "--redis-databases lacks that database");
  call.client.database = database;
  call.reply.Ok();
  return absl::OkStatus();
}

// Returns null unless `call` sets a name.
std::string* NameSetBy(const Call& call) {
  if (call.Is(1, "setname") && call.words.size() == 3) return &call.client.name;
  if (!call.Is(1, "setinfo") || call.words.size() != 4) return nullptr;
  if (call.Is(2, "lib-name")) return &call.client.library_name;
  return call.Is(2, "lib-ver") ? &call.client.library_version : nullptr;
}

absl::Status DescribeClient(const Call& call) {
  if (std::string* const name = NameSetBy(call)) {
    call.reply.Ok();
    return AssignName(call.words.back(), *name);
  }
  // A client counts on these, while it only tries the others.
  if (call.Is(1, "tracking") || call.Is(1, "reply"))
    return Refusal(UnknownSubcommandError(call).message(), "Slipstream lacks TRACKING and REPLY");
  if (call.words.size() != 2) return UnknownSubcommandError(call);
  const ClientState& client = call.client;
  if (call.Is(1, "id")) {
    call.reply.Integer(client.id);
  } else if (call.Is(1, "getname")) {
    client.name.empty() ? call.reply.Null() : call.reply.Bulk(client.name);
  } else if (call.Is(1, "info")) {
    call.reply.Verbatim(
        absl::StrCat("id=", client.id, " name=", client.name, " db=", client.database,
                     " user=", client.user->identity.name, " resp=", NumberOf(client.protocol),
                     " lib-name=", client.library_name, " lib-ver=", client.library_version, "\n"));
  } else {
    return UnknownSubcommandError(call);
  }
  return absl::OkStatus();
}

constexpr CommandSpec kConnectionCommands[] = {
    {"auth", -2, Auth, Access::kRead, KeyWords::kNone, Route::kLogin},
    {"client", -2, DescribeClient, Access::kRead, KeyWords::kNone, Route::kClient},
    {"echo", 2, Echo, Access::kRead, KeyWords::kNone},
    {"hello", -1, Hello, Access::kRead, KeyWords::kNone, Route::kLogin},
    {"ping", -1, Echo, Access::kRead, KeyWords::kNone},
    {"quit", -1, Quit, Access::kRead, KeyWords::kNone, Route::kLogin},
    {"reset", 1, Reset, Access::kRead, KeyWords::kNone, Route::kLogin},
    {"select", 2, Select, Access::kRead, KeyWords::kNone, Route::kClient},
};

}  // namespace

absl::Span<const CommandSpec> ConnectionCommands() { return kConnectionCommands; }

}  // namespace slipstream::node::redis
