#include "cli/key_commands.h"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "base/arguments.h"
#include "base/status_macros.h"
#include "base/ttl.h"
#include "cli/client/client.h"
#include "cli/client/outcome.h"
#include "cli/delete_range.h"
#include "cli/offline/snapshot_keys.h"
#include "cli/report/level_name.h"
#include "cli/sessions/session_records.h"
#include "cli/terminal/command_line.h"
#include "cli/terminal/duration.h"
#include "cli/terminal/exit_code.h"
#include "cli/terminal/input.h"
#include "cli/terminal/json.h"
#include "cli/terminal/session.h"
#include "cli/terminal/text.h"
#include "cli/transfer/item_json.h"
#include "google/protobuf/duration.pb.h"
#include "google/protobuf/util/time_util.h"
#include "slipstream/v1/kv.pb.h"

namespace slipstream::cli {
namespace {

using Keys = ConsistencyFlags::Keys;

// No node takes a longer value.
constexpr size_t kValueBytesMax = 8 << 20;
// What touch takes for no time to live.
constexpr absl::string_view kNever = "never";

absl::StatusOr<google::protobuf::Duration> ParseTtl(absl::string_view text) {
  const absl::StatusOr<absl::Duration> ttl = ParseDurationUpTo(base::kTtlMax, text);
  if (!ttl.ok()) return UsageError(absl::StrCat("--ttl: ", ttl.status().message()));
  return google::protobuf::util::TimeUtil::NanosecondsToDuration(absl::ToInt64Nanoseconds(*ttl));
}

// What the answers to all writes of one key have in common.
struct Written {
  std::string version;
  v1::Level level = v1::LEVEL_UNSPECIFIED;
  std::string superseded_by;   // Empty: by nothing that is known.
  uint64_t expires_at_ms = 0;  // Of an increment or a touch; 0: never.
  std::optional<int64_t> sum;  // Of an increment.
};

// A write of one key, for its report.
struct Write {
  absl::string_view verb;
  absl::string_view key;
  v1::Level level = v1::LEVEL_UNSPECIFIED;  // That was asked for.
};

template <typename Response>
Written WrittenOf(const v1::Version& version, const Response& response) {
  return {.version = VersionText(version),
          .level = response.level(),
          .superseded_by =
              response.superseded().empty() ? "" : VersionText(response.superseded(0).by())};
}

template <typename Response>
absl::StatusOr<Written> WrittenOf(const absl::StatusOr<Response>& response) {
  if (!response.ok()) return response.status();
  Written written = WrittenOf(response->version(), *response);
  if constexpr (requires { response->expires_at_ms(); }) {
    written.expires_at_ms = response->expires_at_ms();
  }
  if constexpr (requires { response->value(); }) written.sum = response->value();
  return written;
}

// Gives scripts the version of a write whose outcome is not known; people find it in the message.
void PrintUnsettled(const absl::Status& status, Session& session) {
  const std::string version = UnsettledVersionOf(status);
  if (version.empty()) return;
  if (session.format == OutputFormat::kJson) {
    session.out << Line(Json{{"version", version}, {"outcome", "unknown"}});
  } else if (session.format == OutputFormat::kRaw) {
    session.out << version << "\n";
  }
}

absl::StatusOr<ExitCode> ReportWrite(const Write& write, const absl::StatusOr<Written>& written,
                                     Session& session) {
  if (!written.ok()) {
    PrintUnsettled(written.status(), session);
    return WithHowToRead(written.status(), write.key, write.level, session.nodes);
  }
  const bool has_level = written->level > v1::LEVEL_ONE;
  if (session.format == OutputFormat::kJson) {
    Json json;
    if (written->sum.has_value()) json["value"] = *written->sum;
    json["version"] = written->version;
    if (has_level) json["level"] = LevelName(written->level);
    if (!written->superseded_by.empty()) json["superseded_by"] = written->superseded_by;
    AddExpiry(written->expires_at_ms, json);
    session.out << Line(json);
    return ExitCode::kOk;
  }
  if (written->sum.has_value()) {
    session.out << *written->sum << "\n";
  } else if (session.format == OutputFormat::kRaw) {
    session.out << written->version << "\n";
  } else {
    session.out << write.verb << (has_level ? " at level " + LevelName(written->level) : "")
                << ", version " << written->version << "\n";
  }
  if (!written->superseded_by.empty()) {
    session.error << "slipctl: superseded: a member had the greater version "
                  << written->superseded_by << " already, and that one wins\n";
  }
  return ExitCode::kOk;
}

// Sends `operation` with the preconditions that `request` holds.
absl::StatusOr<Written> TransactOne(v1::TransactRequest request, v1::Operation operation,
                                    Client& client) {
  *request.add_operations() = std::move(operation);
  SLIP_ASSIGN_OR_RETURN(const v1::TransactResponse response, client.Transact(request));
  if (response.versions_size() != 1) {
    return absl::InternalError(
        absl::StrCat(client.endpoint(), " answered one write with ", response.versions_size()));
  }
  return WrittenOf(response.versions(0), response);
}

absl::StatusOr<ExitCode> ReportMissing(absl::string_view key, Session& session) {
  if (session.format != OutputFormat::kJson) {
    return absl::NotFoundError(absl::StrCat("key ", Quote(key), " not found"));
  }
  Json json;
  json["found"] = false;
  AddKey(key, json);
  session.out << Line(json);
  return ExitCode::kNotFound;
}

absl::StatusOr<std::optional<v1::GetResponse>> ReadFromSnapshot(const std::string& key,
                                                                const SnapshotFlag& snapshot,
                                                                const ConsistencyFlags& consistency,
                                                                std::ostream& error) {
  v1::ListRequest request;
  request.mutable_range()->set_from(key);
  request.mutable_range()->set_to(key + '\0');
  const absl::StatusOr<std::unique_ptr<SnapshotKeys>> keys =
      snapshot.Open(request, consistency, error);
  // Exit code 3 would tell a script that the snapshot lacks the key.
  if (absl::IsNotFound(keys.status())) return absl::UnknownError(keys.status().message());
  SLIP_RETURN_IF_ERROR(keys.status());
  SLIP_ASSIGN_OR_RETURN(std::optional<SnapshotKeys::Item> item, (*keys)->Next());
  if (!item.has_value()) return std::nullopt;
  v1::GetResponse response;
  response.set_value(std::move(*item->mutable_value()));
  *response.mutable_version() = item->version();
  response.set_expires_at_ms(item->expires_at_ms());
  return response;
}

void AddIfVersion(CLI::App& command, std::string& if_version) {
  command
      .add_option("--if-version", if_version, "Only if the key has this version (compare-and-swap)")
      ->type_name("VERSION")
      ->check(base::WhyNoValue);
}

// A limited certificate may not ask.
bool MayHavePeers(Client& client) {
  const absl::StatusOr<v1::MembersResponse> response = client.Members();
  return !response.ok() || response->members_size() > 1;
}

}  // namespace

absl::StatusOr<std::unique_ptr<Client>> KeyCommands::Connect(const Session& session) const {
  SLIP_ASSIGN_OR_RETURN(const Consistency consistency, consistency_.Open(Keys::kOne));
  const bool waits_longer = consistency.level() == v1::LEVEL_SERIAL && !session.is_timeout_given;
  return Client::Connect(session.nodes, waits_longer ? kSerialTimeout : session.timeout,
                         consistency);
}

absl::StatusOr<std::string> KeyCommands::ReadValue(Session& session) const {
  if (value_file_option_->count() == 0) return value_;
  Input input(session.in);
  SLIP_RETURN_IF_ERROR(input.Open(value_file_));
  return input.ReadAll(value_file_, kValueBytesMax);
}

absl::StatusOr<ExitCode> KeyCommands::Put(Session& session) const {
  if ((value_option_->count() == 0) == (value_file_option_->count() == 0)) {
    return UsageError("give either VALUE or --value-file");
  }
  v1::PutRequest request;
  request.set_key(key_);
  if (!ttl_text_.empty()) {
    SLIP_ASSIGN_OR_RETURN(*request.mutable_ttl(), ParseTtl(ttl_text_));
  }
  v1::TransactRequest conditional;
  SLIP_ASSIGN_OR_RETURN(const bool is_conditional, AddPrecondition(conditional));
  SLIP_ASSIGN_OR_RETURN(*request.mutable_value(), ReadValue(session));
  SLIP_ASSIGN_OR_RETURN(const std::unique_ptr<Client> client, Connect(session));
  const Write write{.verb = "stored", .key = key_, .level = client->level()};
  if (is_conditional) {
    v1::Operation put;
    put.set_kind(v1::OPERATION_KIND_PUT);
    put.set_key(key_);
    put.set_value(std::move(*request.mutable_value()));
    if (request.has_ttl()) *put.mutable_ttl() = request.ttl();
    return ReportWrite(write, TransactOne(std::move(conditional), std::move(put), *client),
                       session);
  }
  return ReportWrite(write, WrittenOf(client->Put(request)), session);
}

absl::StatusOr<bool> KeyCommands::AddPrecondition(v1::TransactRequest& request) const {
  if (if_absent_ && !if_version_.empty()) {
    return UsageError("give either --if-absent or --if-version");
  }
  if (!if_absent_ && if_version_.empty()) return false;
  v1::Precondition& precondition = *request.add_preconditions();
  precondition.set_key(key_);
  if (if_absent_) {
    precondition.set_present(false);
    return true;
  }
  SLIP_ASSIGN_OR_RETURN(*precondition.mutable_version(),
                        ParseVersionFlag("--if-version", if_version_));
  return true;
}

absl::StatusOr<std::optional<v1::GetResponse>> KeyCommands::Read(const Session& session) const {
  if (snapshot_.is_given()) return ReadFromSnapshot(key_, snapshot_, consistency_, session.error);
  SLIP_ASSIGN_OR_RETURN(const std::unique_ptr<Client> client, Connect(session));
  absl::StatusOr<v1::GetResponse> response = client->Get(key_);
  if (absl::IsNotFound(response.status())) return std::nullopt;
  SLIP_RETURN_IF_ERROR(response.status());
  return *std::move(response);
}

absl::StatusOr<ExitCode> KeyCommands::Get(Session& session) const {
  SLIP_ASSIGN_OR_RETURN(const std::optional<v1::GetResponse> response, Read(session));
  if (!response.has_value()) return ReportMissing(key_, session);
  switch (session.format) {
    case OutputFormat::kTable:
      session.out << response->value() << "\n";
      break;
    case OutputFormat::kJson: {
      Json json;
      json["found"] = true;
      AddKey(key_, json);
      AddValue(response->value(), json);
      json["version"] = VersionText(response->version());
      AddExpiry(response->expires_at_ms(), json);
      session.out << Line(json);
      break;
    }
    case OutputFormat::kRaw:
      session.out << response->value();
      break;
  }
  return ExitCode::kOk;
}

absl::StatusOr<ExitCode> KeyCommands::Delete(Session& session) const {
  if (delete_range_.is_given()) return DeleteMany(session);
  if (sessions_) return UsageError("--sessions goes with --prefix");
  if (delete_key_option_->count() == 0) {
    return UsageError("KEY is required; for many keys: --prefix, --from, --to");
  }
  v1::TransactRequest conditional;
  SLIP_ASSIGN_OR_RETURN(const bool is_conditional, AddPrecondition(conditional));
  SLIP_ASSIGN_OR_RETURN(const std::unique_ptr<Client> client, Connect(session));
  const Write write{.verb = "deleted", .key = key_, .level = client->level()};
  if (is_conditional) {
    v1::Operation remove;
    remove.set_kind(v1::OPERATION_KIND_DELETE);
    remove.set_key(key_);
    return ReportWrite(write, TransactOne(std::move(conditional), std::move(remove), *client),
                       session);
  }
  return ReportWrite(write, WrittenOf(client->Delete(key_)), session);
}

absl::StatusOr<ExitCode> KeyCommands::DeleteMany(Session& session) const {
  if (delete_key_option_->count() > 0) {
    return UsageError("give either KEY, or --prefix, --from and --to for many keys");
  }
  if (!if_version_.empty()) return UsageError("--if-version goes with KEY alone");
  SLIP_ASSIGN_OR_RETURN(const v1::KeyRange range, delete_range_.Parse());
  SLIP_ASSIGN_OR_RETURN(const Consistency consistency, consistency_.Open(Keys::kMany));
  return DeleteRange({.range = range, .covers_sessions = sessions_}, consistency,
                     yes_ ? Consent::kGiven : Consent::kAsked, session);
}

absl::StatusOr<ExitCode> KeyCommands::Increment(Session& session) const {
  int64_t by = 0;
  if (!absl::SimpleAtoi(by_text_, &by)) {
    return UsageError(absl::StrCat("BY: ", Quote(by_text_), " is not a 64-bit integer"));
  }
  v1::IncrementRequest request;
  request.set_key(key_);
  request.set_by(by);
  if (!ttl_text_.empty()) {
    SLIP_ASSIGN_OR_RETURN(*request.mutable_ttl(), ParseTtl(ttl_text_));
  }
  SLIP_ASSIGN_OR_RETURN(const std::unique_ptr<Client> client, Connect(session));
  const absl::StatusOr<Written> written = WrittenOf(client->Increment(request));
  if (written.ok() && client->level() == v1::LEVEL_UNSPECIFIED && MayHavePeers(*client)) {
    session.error << "slipctl: warning: increments at different nodes can be lost; --level serial "
                     "counts exactly, and --level one turns this warning off\n";
  }
  // A script would take the version of an unknown outcome for the sum.
  if (!written.ok() && session.format == OutputFormat::kRaw) session.format = OutputFormat::kTable;
  return ReportWrite({.key = key_, .level = client->level()}, written, session);
}

absl::StatusOr<ExitCode> KeyCommands::Touch(Session& session) const {
  v1::TouchRequest request;
  request.set_key(key_);
  if (ttl_text_ != kNever) {
    SLIP_ASSIGN_OR_RETURN(*request.mutable_ttl(), ParseTtl(ttl_text_));
  }
  SLIP_ASSIGN_OR_RETURN(const std::unique_ptr<Client> client, Connect(session));
  const absl::StatusOr<Written> written = WrittenOf(client->Touch(request));
  if (absl::IsNotFound(written.status())) return ReportMissing(key_, session);
  return ReportWrite({.verb = "touched", .key = key_, .level = client->level()}, written, session);
}

void KeyCommands::RegisterPut(CommandLine& line) {
  CLI::App& put = line.Add(
      {.name = "put",
       .aliases = {"set"},
       .help = {.group = "Keys",
                .summary = "Store a value",
                .details =
                    "Prints the write's version. With --ttl (up to 3650d) the key expires by the\n"
                    "clock of the node that accepts the write.\n"
                    "--if-absent and --if-version are atomic across the cluster only with --level\n"
                    "serial. At other levels they are checked on one node, so two clients at\n"
                    "different nodes can both succeed. Exits with 6 if the condition fails.\n"
                    "--level quorum returns once a majority of the members has the write. Exits\n"
                    "with 8 if the outcome is unknown, and says how to resolve it.",
                .examples = {"slipctl put greeting hello",
                             "slipctl put order/17 paid --level quorum",
                             "slipctl put config/limit 100 --if-absent --level serial",
                             "slipctl put session/7 token --ttl 10m",
                             "gzip -c notes.txt | slipctl put notes --value-file -"}},
       .has_raw_output = true},
      [this](Session& session) { return Put(session); });
  put.add_option("KEY", key_, "The key, 1 to 4,096 bytes")->required();
  value_option_ = put.add_option("VALUE", value_, "The value; may be empty");
  value_file_option_ =
      put.add_option("--value-file", value_file_, "Read the value from a file, or - for stdin")
          ->type_name("FILE");
  put.add_flag("--if-absent", if_absent_, "Only if the key does not exist");
  AddIfVersion(put, if_version_);
  put.add_option("--ttl", ttl_text_, "Time to live, such as 500ms, 10m or 7d")
      ->type_name("DURATION")
      ->check(base::WhyNoValue);
  consistency_.AddToWrite(put, Keys::kOne);
  consistency_.AddAllowBehindTo(put);
}

void KeyCommands::RegisterDelete(CommandLine& line) {
  CLI::App& remove = line.Add(
      {.name = "delete",
       .aliases = {"del", "rm"},
       .help = {.group = "Keys",
                .summary = "Delete a key, or all keys of a range",
                .details =
                    "KEY need not exist. Prints the delete's version. --if-version is atomic\n"
                    "across the cluster only with --level serial, and exits with 6 if it fails.\n"
                    "With --prefix, --from or --to it counts the keys, asks for confirmation,\n"
                    "deletes them and prints the count. If interrupted, run it again. Range\n"
                    "deletes cannot be serial.",
                .examples = {"slipctl delete greeting", "slipctl delete -o json greeting",
                             "slipctl delete --prefix session/",
                             "slipctl delete --from 2025-01 --to 2026-01 --yes"}},
       .has_raw_output = true},
      [this](Session& session) { return Delete(session); });
  delete_key_option_ = remove.add_option("KEY", key_, "The key");
  AddIfVersion(remove, if_version_);
  delete_range_.AddTo(remove);
  // An unset variable deletes nothing: not all keys, and not those from the next flag's name on.
  remove.get_option("--prefix")->check(WhyEmpty);
  for (const char* bound : {"--from", "--to"}) remove.get_option(bound)->check(base::WhyNoValue);
  remove.add_flag("--sessions", sessions_, kSessionsHelp);
  remove.add_flag("--yes", yes_, "Skip the confirmation");
  consistency_.AddToWrite(remove, Keys::kOne);
  consistency_.AddAllowBehindTo(remove);
}

void KeyCommands::RegisterIncrement(CommandLine& line) {
  CLI::App& increment = line.Add(
      {.name = "incr",
       .aliases = {"increment"},
       .help = {.group = "Keys",
                .summary = "Increment a counter and print the new value",
                .details =
                    "The value is a 64-bit decimal integer; a missing key counts as 0. Any other\n"
                    "value, or an overflow, is an error.\n"
                    "Use --level serial if clients increment at several nodes: at other levels,\n"
                    "concurrent increments can be lost. Exits with 8 if the outcome is unknown; a\n"
                    "retry may then count twice.",
                .examples = {"slipctl incr visits --level serial",
                             "slipctl incr stock/42 -3 --level serial",
                             "slipctl incr requests/10.0.0.7 --ttl 1m"}},
       .has_raw_output = true},
      [this](Session& session) { return Increment(session); });
  increment.add_option("KEY", key_, "The key")->required();
  increment.add_option("BY", by_text_, "What to add; may be negative (default 1)");
  increment.add_option("--ttl", ttl_text_, "Time to live, if this creates the key")
      ->type_name("DURATION")
      ->check(base::WhyNoValue);
  consistency_.AddToWrite(increment, Keys::kOne);
  consistency_.AddAllowBehindTo(increment);
}

void KeyCommands::RegisterTouch(CommandLine& line) {
  CLI::App& touch = line.Add(
      {.name = "touch",
       .help = {.group = "Keys",
                .summary = "Set a key's time to live (TTL)",
                .details =
                    "Keeps the value, and prints the write's version. Exits with 3 if the key\n"
                    "does not exist. Without --level serial it can undo a concurrent put or\n"
                    "delete at another node.",
                .examples = {"slipctl touch session/7 --ttl 30m",
                             "slipctl touch session/7 --ttl never --level serial"}},
       .has_raw_output = true},
      [this](Session& session) { return Touch(session); });
  touch.add_option("KEY", key_, "The key")->required();
  touch.add_option("--ttl", ttl_text_, "New time to live, such as 10m;\nnever removes the expiry")
      ->type_name("DURATION")
      ->check(base::WhyNoValue)
      ->required();
  consistency_.AddToWrite(touch, Keys::kOne);
  consistency_.AddAllowBehindTo(touch);
}

void KeyCommands::Register(CommandLine& line) {
  RegisterPut(line);
  CLI::App& get = line.Add(
      {.name = "get",
       .help = {.group = "Keys",
                .summary = "Print the value of a key",
                .details =
                    "Prints the value and a newline; -o raw prints only the value's bytes. Exits\n"
                    "with 3 if the key does not exist. --level quorum reads the newest value\n"
                    "among a majority of the members. --level serial is linearizable with the\n"
                    "key's serial writes.",
                .examples = {"slipctl get greeting", "slipctl get notes -o raw | gunzip",
                             "slipctl get greeting --snapshot /backup/slip-0123456789abcdef"}},
       .has_raw_output = true},
      [this](Session& session) { return Get(session); });
  get.add_option("KEY", key_, "The key")->required();
  consistency_.AddToRead(get, Keys::kOne);
  consistency_.AddAllowBehindTo(get);
  snapshot_.AddTo(get);
  RegisterDelete(line);
  RegisterIncrement(line);
  RegisterTouch(line);
}

}  // namespace slipstream::cli
