#include "cli/watch_command.h"

#include <algorithm>
#include <cstddef>
#include <memory>
#include <set>
#include <utility>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "base/arguments.h"
#include "base/status_macros.h"
#include "cli/client.h"
#include "cli/terminal/error_message.h"
#include "cli/terminal/interrupt.h"
#include "cli/terminal/json.h"
#include "cli/terminal/shell.h"
#include "cli/terminal/text.h"
#include "cli/terms/outcome.h"
#include "cli/terms/token_file.h"
#include "cli/transfer/item_json.h"

namespace slipstream::cli {
namespace {

using Event = v1::WatchResponse::Event;

// Before the next attempt; doubled after each that fails.
constexpr absl::Duration kPauseMin = absl::Milliseconds(50);
constexpr absl::Duration kPauseMax = absl::Seconds(2);

const char* KindOf(const Event& event) { return event.deleted() ? "delete" : "put"; }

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

absl::Status Execute(const std::string& command, const Event& event) {
  // A variable ends at a byte 0, and what stands before that is another key.
  const bool fits = !absl::StrContains(event.key(), '\0');
  const absl::Status status =
      RunInShell(command,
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

// Whether another node, or the same one later, may go on with a watch that ended so. A node cancels
// that of a client that has long taken nothing.
bool IsPassing(const absl::Status& status) {
  return absl::IsUnavailable(status) || absl::IsDeadlineExceeded(status) ||
         absl::IsCancelled(status) || absl::IsResourceExhausted(status) ||
         absl::IsUnimplemented(status) || IsRefusalOfTerms(status);
}

// One watch, over as many calls as it takes. Not thread-safe.
class WatchRun {
 public:
  struct Options {
    std::string token_path;  // Empty: the token is kept in memory alone.
    std::string command;     // Empty: events are printed.
  };

  // `client` and `session` must outlive this object.
  WatchRun(v1::WatchRequest request, Options options, Client* client, Session* session)
      : request_(std::move(request)),
        options_(std::move(options)),
        client_(*client),
        session_(*session) {}

  // Returns what has ended it. A watch that no endpoint begins is an error; one that has begun
  // waits for a node as long as it takes.
  absl::Status Run() {
    absl::Duration pause = kPauseMin;
    for (size_t call_count = 1;; ++call_count) {
      is_answered_ = false;
      const absl::Status status = Call();
      if (!IsPassing(status)) return status;
      if (!has_begun_ && call_count == session_.nodes.endpoints.size()) return status;
      if (is_answered_) {
        pause = kPauseMin;
        told_.clear();
      }
      if (has_begun_ && told_.insert({client_.endpoint(), status.code()}).second) {
        session_.error << "slipctl: " << status.message() << "; trying again\n";
      }
      absl::SleepFor(std::exchange(pause, std::min(2 * pause, kPauseMax)));
      // If no node can be reached, the next call says so.
      client_.MoveOn().IgnoreError();
    }
  }

 private:
  // Watches on one node.
  absl::Status Call() {
    if (request_.present() && !has_begun_) {
      v1::WatchRequest from_now = request_;
      from_now.set_present(false);
      SLIP_RETURN_IF_ERROR(WatchUntilToken(from_now, [this](const v1::WatchResponse& response) {
        origin_ = response.token();
        return absl::OkStatus();
      }));
    } else if (request_.present()) {
      // A key that was shown before may be deleted by now: that is among the changes since then.
      request_.set_token(origin_);
      SLIP_RETURN_IF_ERROR(WatchUntilToken(
          request_, [this](const v1::WatchResponse& response) { return Take(response); }));
      SLIP_RETURN_IF_ERROR(Advance(origin_));
    }
    return client_.Watch(request_, [this](const v1::WatchResponse& response) -> absl::Status {
      SLIP_RETURN_IF_ERROR(Take(response));
      return Advance(response.token());
    });
  }

  // Hands the responses to `take`, up to the first that has a token.
  absl::Status WatchUntilToken(const v1::WatchRequest& request,
                               absl::FunctionRef<absl::Status(const v1::WatchResponse&)> take) {
    bool has_token = false;
    const absl::Status status =
        client_.Watch(request, [&](const v1::WatchResponse& response) -> absl::Status {
          SLIP_RETURN_IF_ERROR(take(response));
          has_token = !response.token().empty();
          return has_token ? absl::CancelledError() : absl::OkStatus();
        });
    return has_token ? absl::OkStatus() : status;
  }

  // None of its errors is passing.
  absl::Status Take(const v1::WatchResponse& response) {
    if (!std::exchange(is_answered_, true)) {
      session_.error << absl::StrCat(
          "slipctl: watching on ", client_.endpoint(),
          has_begun_ && request_.present() ? "; the present state starts over\n" : "\n");
      has_begun_ = true;
    }
    if (response.fell_behind()) {
      session_.error << "slipctl: fell behind; the last state of each changed key follows\n";
    }
    for (const Event& event : response.events()) {
      if (options_.command.empty()) {
        session_.out << EventLine(event, session_.format);
      } else {
        SLIP_RETURN_IF_ERROR(Execute(options_.command, event));
      }
    }
    if (!session_.out.flush()) return absl::UnknownError("cannot write to standard output");
    return absl::OkStatus();
  }

  // Notes that all before `token` is handled.
  absl::Status Advance(const std::string& token) {
    if (token.empty() || (token == request_.token() && !request_.present()))
      return absl::OkStatus();
    request_.set_token(token);
    request_.set_present(false);
    if (options_.token_path.empty()) return absl::OkStatus();
    // A signal is how a watch ends, and is to leave no half of a file behind.
    const Interrupt interrupt;
    const absl::Status status = WriteTokenFile(options_.token_path, token);
    interrupt.End();
    return status;
  }

  v1::WatchRequest request_;  // Of the next call.
  std::string origin_;        // A token from before the present state was asked for.
  const Options options_;
  Client& client_;
  Session& session_;
  bool has_begun_ = false;                                   // Some call was answered.
  bool is_answered_ = false;                                 // The last one was.
  std::set<std::pair<std::string, absl::StatusCode>> told_;  // Failures since, by endpoint.
};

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
  return request;
}

absl::StatusOr<ExitCode> WatchCommand::Watch(Session& session) const {
  if (!command_.empty() && session.format == OutputFormat::kJson) {
    return UsageError("with --exec no events are printed; give either that or -o json");
  }
  SLIP_ASSIGN_OR_RETURN(v1::WatchRequest request, ParseRequest());
  SLIP_ASSIGN_OR_RETURN(const std::unique_ptr<Client> client,
                        Client::Connect(session.nodes, session.timeout));
  WatchRun run(std::move(request), {.token_path = token_path_, .command = command_}, client.get(),
               &session);
  return run.Run();
}

void WatchCommand::Register(CommandLine& line) {
  CLI::App& watch = line.Add(
      {.name = "watch",
       .help = {.group = "Keys",
                .summary = "Follow changes as they happen",
                .details = "Prints put<TAB>KEY<TAB>VALUE and delete<TAB>KEY lines until it is "
                           "ended. The last state of\neach key comes at least once. When the node "
                           "leaves, it goes on with the next endpoint.\n\n"
                           "--exec runs COMMAND with /bin/sh for each change instead. The value is "
                           "its standard input;\n$SLIPCTL_KEY is the key, $SLIPCTL_EVENT put or "
                           "delete. If it fails, the watch exits with 1.",
                .examples = {"slipctl watch --prefix config/ --present",
                             "slipctl watch --prefix order/ --token-file orders.token -o json",
                             "slipctl watch config/motd --exec 'cat > motd.txt'"}}},
      [this](Session& session) { return Watch(session); });
  watch.add_option("KEY", key_, "One key; without it and a range, all keys")->check(WhyEmpty);
  range_.AddTo(watch);
  watch.add_flag("--present", present_,
                 "Begin with the keys that are there, unless\nthere is a token to go on from");
  watch.add_option("--token-file", token_path_, "Go on from this file, and keep it current")
      ->type_name("FILE")
      ->check(base::WhyNoValue);
  watch.add_option("--exec", command_, "Run this for each change")
      ->type_name("COMMAND")
      ->check(base::WhyNoValue);
}

}  // namespace slipstream::cli
