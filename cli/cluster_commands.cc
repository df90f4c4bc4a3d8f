#include "cli/cluster_commands.h"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "base/status_macros.h"
#include "cli/client.h"
#include "cli/report/cluster_report.h"
#include "cli/report/health.h"
#include "cli/report/verdict.h"
#include "cli/terminal/command_line.h"
#include "cli/terminal/duration.h"
#include "cli/terminal/exit_code.h"
#include "cli/terminal/json.h"
#include "cli/terminal/session.h"
#include "node/threads/real_clock.h"
#include "slipstream/v1/admin.pb.h"

namespace slipstream::cli {
namespace {

constexpr absl::Duration kWaitTimeout = absl::Seconds(30);
// How long wait bears with silence, of the whole time it has.
constexpr absl::Duration kWaitCallTimeout = absl::Seconds(2);
constexpr absl::Duration kWaitPollPeriod = absl::Milliseconds(100);
// How long it waits for a node that does not listen yet. A wrong address is told after that.
constexpr absl::Duration kStartPatience = absl::Seconds(5);

// How often members that differ are asked again, and for how long: writes that are under way have
// arrived by then, and a slow writer pauses now and then.
constexpr absl::Duration kLookPeriod = absl::Milliseconds(50);
constexpr absl::Duration kLookPatience = absl::Milliseconds(500);

// How long status waits for the roots: it has more to tell.
constexpr absl::Duration kStatusRootTimeout = absl::Seconds(1);

// The last answer to the question for the roots, and the one before it, if there was one.
struct Looks {
  v1::RootResponse roots;
  v1::RootResponse before;
};

// Asks for the roots, again while that may show that the members agree.
absl::StatusOr<Looks> LookAtRoots(Client& client, absl::Duration timeout) {
  const absl::Duration begin = node::SteadyNow();
  Looks looks;
  SLIP_ASSIGN_OR_RETURN(looks.roots, client.Root(timeout));
  while (true) {
    const Agreement agreement = Judge(looks.roots, looks.before).agreement;
    if (agreement == Agreement::kConverged || agreement == Agreement::kSilence) return looks;
    const absl::Duration patience =
        agreement == Agreement::kSettling ? timeout : std::min(timeout, kLookPatience);
    if (node::SteadyNow() + kLookPeriod >= begin + patience) return looks;
    absl::SleepFor(kLookPeriod);
    absl::StatusOr<v1::RootResponse> roots = client.Root(timeout);
    if (!roots.ok()) return looks;
    looks = {.roots = *std::move(roots), .before = std::move(looks.roots)};
  }
}

absl::StatusOr<ExitCode> Members(Session& session) {
  SLIP_ASSIGN_OR_RETURN(const std::unique_ptr<Client> client,
                        Client::Connect(session.nodes, session.timeout));
  SLIP_ASSIGN_OR_RETURN(const v1::MembersResponse members, client->Members());
  session.out << (session.format == OutputFormat::kJson ? Line(MembersJson(members))
                                                        : MembersTable(members));
  return ExitCode::kOk;
}

// What wait lives through: the nodes that it waits for come and go.
bool IsPassing(const absl::Status& status) {
  return absl::IsUnavailable(status) || absl::IsDeadlineExceeded(status);
}

// Connects as Client::Connect, also to a node that has only just been started.
absl::StatusOr<std::unique_ptr<Client>> ConnectPatiently(const Session& session,
                                                         absl::Duration call_timeout) {
  const absl::Duration deadline =
      node::SteadyNow() + std::min(session.timeout, kStartPatience) - kWaitPollPeriod;
  while (true) {
    auto client = Client::Connect(session.nodes, call_timeout);
    if (client.ok() || node::SteadyNow() >= deadline) return client;
    absl::SleepFor(kWaitPollPeriod);
  }
}

}  // namespace

void ClusterCommands::PrintRoots(const v1::RootResponse& roots, const Verdict& verdict,
                                 Session& session) const {
  session.out << (session.format == OutputFormat::kJson
                      ? Line(RootJson(roots, verdict))
                      : RootText(roots, verdict, detail(), session.colors));
}

absl::StatusOr<ExitCode> ClusterCommands::Root(Session& session) const {
  SLIP_ASSIGN_OR_RETURN(const std::unique_ptr<Client> client,
                        Client::Connect(session.nodes, session.timeout));
  SLIP_ASSIGN_OR_RETURN(const Looks looks, LookAtRoots(*client, session.timeout));
  const Verdict verdict = Judge(looks.roots, looks.before);
  if (session.format != OutputFormat::kRaw) {
    PrintRoots(looks.roots, verdict, session);
  } else if (verdict.converged()) {
    session.out << absl::BytesToHexString(looks.roots.nodes(0).root()) << "\n";
  } else {
    session.error << "slipctl: " << verdict.text << "\n";
  }
  return verdict.converged() ? ExitCode::kOk : ExitCode::kNotConverged;
}

absl::StatusOr<ExitCode> ClusterCommands::Status(Session& session) const {
  SLIP_ASSIGN_OR_RETURN(const std::unique_ptr<Client> client,
                        Client::Connect(session.nodes, session.timeout));
  const absl::Duration deadline = node::SteadyNow() + session.timeout;
  NodeAnswers answers;
  SLIP_ASSIGN_OR_RETURN(answers.status, client->Status());
  if (session.format == OutputFormat::kJson) {
    session.out << Line(StatusJson(answers.status));
    return ExitCode::kOk;
  }
  // A node that is too busy for these still has a status.
  absl::StatusOr<v1::MembersResponse> members = client->Members(deadline - node::SteadyNow());
  if (members.ok()) answers.members = *std::move(members);
  absl::StatusOr<Looks> looks =
      LookAtRoots(*client, std::min(deadline - node::SteadyNow(), kStatusRootTimeout));
  if (looks.ok()) {
    answers.roots = std::move(looks->roots);
    answers.roots_before = std::move(looks->before);
  }
  session.out << HealthText(Examine(answers), session.colors) << "\n"
              << StatusTable(answers.status, detail());
  return ExitCode::kOk;
}

absl::StatusOr<ExitCode> ClusterCommands::Wait(Session& session) const {
  if (!converged_) return UsageError("say what to wait for: --converged");
  const absl::Duration deadline = node::SteadyNow() + session.timeout;
  const absl::Duration call_timeout = std::min(session.timeout, kWaitCallTimeout);
  SLIP_ASSIGN_OR_RETURN(std::unique_ptr<Client> client, ConnectPatiently(session, call_timeout));
  std::string last = "no answer";
  v1::RootResponse before;
  while (true) {
    absl::StatusOr<v1::RootResponse> roots = client->Root(deadline - node::SteadyNow());
    if (roots.ok()) {
      const Verdict verdict = Judge(*roots, before);
      if (verdict.converged()) {
        PrintRoots(*roots, verdict, session);
        return ExitCode::kOk;
      }
      last = verdict.text;
      before = *std::move(roots);
    } else if (IsPassing(roots.status())) {
      auto reconnected = Client::Connect(session.nodes, call_timeout);
      if (reconnected.ok()) client = *std::move(reconnected);
    } else {
      return roots.status();
    }
    if (node::SteadyNow() + kWaitPollPeriod >= deadline) {
      return absl::DeadlineExceededError(
          absl::StrCat("timed out after ", DescribeDuration(session.timeout), ": ", last));
    }
    absl::SleepFor(kWaitPollPeriod);
  }
}

void ClusterCommands::Register(CommandLine& line) {
  const auto add_verbose = [this](CLI::App& command, const std::string& help) {
    command.add_flag("-v,--verbose", verbose_, help);
  };
  add_verbose(
      line.Add(
          {.name = "root",
           .help = {.group = "Cluster",
                    .summary = "Say whether all copies agree",
                    .details = "Compares the roots of all members: equal roots mean equal "
                               "data. Members that take writes\nare looked at again for half "
                               "a second. Exits with 5 if they do not agree. -o raw prints\n"
                               "the common root alone.",
                    .examples = {"slipctl root", "slipctl root --verbose", "slipctl root -o raw"}},
           .has_raw_output = true},
          [this](Session& session) { return Root(session); }),
      "Show whole roots");
  add_verbose(
      line.Add({.name = "status",
                .aliases = {"info"},
                .help = {.group = "Cluster",
                         .summary = "Say how the cluster is, and what to do",
                         .details = "Says first whether the members are up and agree, as the node "
                                    "that answers sees them, and\nwhat to do if anything is wrong. "
                                    "The rest is about that node alone.",
                         .examples = {"slipctl status", "slipctl status --verbose",
                                      "slipctl status -o json --endpoint 127.0.0.1:7401"}}},
               [this](Session& session) { return Status(session); }),
      "Show all that the node tells of itself");
  line.Add({.name = "members",
            .help = {.group = "Cluster",
                     .summary = "List the members that a node knows",
                     .examples = {"slipctl members", "slipctl members -o json"}}},
           Members);
  RegisterWait(line);
}

void ClusterCommands::RegisterWait(CommandLine& line) {
  CLI::App& wait = line.Add(
      {.name = "wait",
       .help = {.group = "Cluster",
                .summary = "Wait until all members agree",
                .details = "Exits with 0 as soon as all members have the same root, with 124 if "
                           "they do not within\nthe timeout (default 30s), saying who differs.",
                .examples = {"slipctl wait --converged",
                             "slipctl wait --converged --timeout 5m --endpoint 127.0.0.1:7401"}},
       .timeout = kWaitTimeout},
      [this](Session& session) { return Wait(session); });
  wait.add_flag("--converged", converged_, "Wait for equal roots on all members");
  wait.add_flag("-v,--verbose", verbose_, "Show whole roots");
}

}  // namespace slipstream::cli
