#include "cli/watch_command.h"

#include <memory>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "base/arguments.h"
#include "base/status_macros.h"
#include "cli/client/behind.h"
#include "cli/client/client.h"
#include "cli/client/token_file.h"
#include "cli/terminal/error_message.h"
#include "cli/terminal/json.h"
#include "cli/terminal/shell.h"
#include "cli/terminal/text.h"
#include "cli/transfer/item_json.h"
#include "cli/watch/watch_run.h"

namespace slipstream::cli {
namespace {

using Event = v1::WatchResponse::Event;

const char* KindOf(const Event& event) {
  if (event.expired()) return "expire";
  return event.deleted() ? "delete" : "put";
}

std::string EventLine(const Event& event, OutputFormat format) {
  if (format != OutputFormat::kJson) {
    return absl::StrCat(KindOf(event), "\t", Escape(event.key()), event.deleted() ? "" : "\t",
                        Escape(event.value()), "\n");
  }
  Json json{{"event", KindOf(event)}};
  AddKey(event.key(), json);
  if (!event.deleted()) AddValue(event.value(), json);
  json["version"] = VersionText(event.version());
  AddExpiry(event.expires_at_ms(), json);
  return Line(json);
}

absl::Status Execute(const std::string& command, const Event& event, Shell& shell) {
  // A variable ends at a byte 0, and what stands before that is another key.
  const bool fits = !absl::StrContains(event.key(), '\0');
  const absl::Status status =
      shell.Run(command,
                {{"SLIPCTL_EVENT", KindOf(event)},
                 {"SLIPCTL_KEY", fits ? event.key() : absl::Base64Escape(event.key())},
                 {"SLIPCTL_KEY_ENCODING", fits ? "bytes" : "base64"},
                 {"SLIPCTL_VERSION", VersionText(event.version())},
                 {"SLIPCTL_EXPIRES_AT_MS", absl::StrCat(event.expires_at_ms())}},
                event.value());
  if (status.ok()) return status;
  return WithMessage(status, absl::StrCat("--exec, at the ", KindOf(event), " of ",
                                          Quote(event.key()), ": ", status.message()));
}

// `shell` runs `command` for each event; it is null if they are printed.
absl::Status Handle(const v1::WatchResponse& response, const std::string& command, Shell* shell,
                    Session& session) {
  for (const Event& event : response.events()) {
    if (shell == nullptr) {
      session.out << EventLine(event, session.format);
    } else {
      SLIP_RETURN_IF_ERROR(Execute(command, event, *shell));
    }
  }
  if (!session.out.flush()) return absl::UnknownError("cannot write to standard output");
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<v1::WatchRequest> WatchCommand::ParseRequest() const {
  v1::WatchRequest request;
  if (key_.empty()) {
    SLIP_ASSIGN_OR_RETURN(*request.mutable_range(), range_.Parse());
  } else if (range_.is_given()) {
    return UsageError("give either KEY, or --prefix, --from and --to for many keys");
  } else {
    request.set_key(key_);
  }
  if (!token_path_.empty()) {
    SLIP_ASSIGN_OR_RETURN(*request.mutable_token(), OpenTokenFile(token_path_));
  }
  // The present state would leave out what was deleted since the token.
  request.set_present(present_ && request.token().empty());
  request.set_expiry(expiry_);
  request.set_allow_behind(allows_behind_);
  return request;
}

absl::StatusOr<ExitCode> WatchCommand::Watch(Session& session) const {
  if (!command_.empty() && session.format == OutputFormat::kJson) {
    return UsageError("with --exec no events are printed; give either that or -o json");
  }
  SLIP_ASSIGN_OR_RETURN(v1::WatchRequest request, ParseRequest());
  std::unique_ptr<Shell> shell;
  if (!command_.empty()) {
    SLIP_ASSIGN_OR_RETURN(shell, Shell::Open(session.environment));
  }
  SLIP_ASSIGN_OR_RETURN(std::unique_ptr<Client> client,
                        Client::Connect(session.nodes, session.timeout));
  const auto handle = [&](const v1::WatchResponse& response) {
    return Handle(response, command_, shell.get(), session);
  };
  const auto say = [&session](absl::string_view message) {
    session.error << absl::StrCat("slipctl: ", message, "\n");
  };
  WatchRun run(std::move(request),
               {.token_path = token_path_,
                .wants_present = present_,
                .may_start_over = !no_start_over_,
                .handle = handle,
                .say = say},
               std::move(client), &session);
  return run.Run();
}

void WatchCommand::Register(CommandLine& line) {
  CLI::App& watch = line.Add(
      {.name = "watch",
       .help = {.group = "Keys",
                .summary = "Stream changes to keys",
                .details =
                    "Prints put<TAB>KEY<TAB>VALUE and delete<TAB>KEY lines until interrupted. The\n"
                    "latest state of each key is delivered at least once. If the node stops or\n"
                    "loses its peers, the watch fails over to another endpoint. If writes it has\n"
                    "passed are lost, or deletes it has not seen are garbage collected, it starts\n"
                    "over and says so.\n"
                    "With --expiry it also prints expire<TAB>KEY when a key expires.\n"
                    "--exec instead runs COMMAND with /bin/sh for each change, with the value on\n"
                    "stdin, the key in $SLIPCTL_KEY, and put, delete or expire in $SLIPCTL_EVENT.\n"
                    "If COMMAND fails, the watch exits with 1.",
                .examples = {"slipctl watch --prefix config/ --present",
                             "slipctl watch --prefix service/ --present --expiry",
                             "slipctl watch --prefix order/ --token-file orders.token -o json",
                             "slipctl watch config/motd --exec 'cat > motd.txt'"}}},
      [this](Session& session) { return Watch(session); });
  watch.add_option("KEY", key_, "Key to watch (default: the range, or all keys)")->check(WhyEmpty);
  range_.AddTo(watch);
  watch.add_flag("--present", present_,
                 "Print the existing keys first, unless\nresuming from --token-file");
  watch.add_flag("--expiry", expiry_, "Also report when keys expire");
  watch
      .add_option("--token-file", token_path_, "Resume from the token in this file, and update it")
      ->type_name("FILE")
      ->check(base::WhyNoValue);
  watch.add_flag("--no-start-over", no_start_over_, "Exit with 4 instead of starting over");
  watch.add_flag("--allow-behind", allows_behind_, kAllowBehindHelp);
  watch.add_option("--exec", command_, "Run this for each change")
      ->type_name("COMMAND")
      ->check(base::WhyNoValue);
}

}  // namespace slipstream::cli
