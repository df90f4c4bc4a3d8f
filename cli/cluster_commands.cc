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
#include "base/arguments.h"
#include "base/error_reason.h"
#include "base/status_macros.h"
#include "cli/client/classify.h"
#include "cli/client/client.h"
#include "cli/convergence.h"
#include "cli/mirror/edge_actions.h"
#include "cli/mirror/offers.h"
#include "cli/mirror/rollout.h"
#include "cli/report/cluster_report.h"
#include "cli/report/explanation.h"
#include "cli/report/health.h"
#include "cli/report/level_name.h"
#include "cli/report/member_list.h"
#include "cli/report/short_status.h"
#include "cli/report/verdict.h"
#include "cli/terminal/command_line.h"
#include "cli/terminal/error_message.h"
#include "cli/terminal/exit_code.h"
#include "cli/terminal/json.h"
#include "cli/terminal/session.h"
#include "gossip/marks/level.h"
#include "node/threads/real_clock.h"
#include "slipstream/v1/admin.pb.h"

namespace slipstream::cli {
namespace {

constexpr absl::Duration kWaitTimeout = absl::Seconds(30);
// Longer than a hub takes to find that an edge is away.
constexpr absl::Duration kRolloutTimeout = absl::Minutes(2);
// Wait bears with silence for half of its time, within these bounds. Then it asks another node.
constexpr absl::Duration kWaitCallTimeoutMin = absl::Seconds(2);
constexpr absl::Duration kWaitCallTimeoutMax = absl::Seconds(15);
constexpr absl::Duration kWaitPollPeriod = absl::Milliseconds(100);
// How long it waits for a node that does not listen yet. A wrong address is told after that.
constexpr absl::Duration kStartPatience = absl::Seconds(5);

// How often members that differ are asked again, and for how long: writes that are under way have
// arrived by then, and a slow writer pauses now and then.
constexpr absl::Duration kLookPeriod = absl::Milliseconds(50);
constexpr absl::Duration kLookPatience = absl::Milliseconds(500);
// How long writes that are under way may take to arrive everywhere.
constexpr absl::Duration kMarksPatience = absl::Seconds(5);

// How long status asks again for the roots: it has more to tell.
constexpr absl::Duration kStatusPatience = absl::Seconds(1);

// The last answer to the question for the roots, and the one before it, if there was one.
struct Looks {
  v1::RootResponse roots;
  v1::RootResponse before;
};

// Asks for the roots. Under a full load the writes that they differ by may take longer to arrive
// than the node waits, so this waits on for them until `deadline`.
absl::StatusOr<v1::RootResponse> AskForRoots(Client& client, absl::Duration timeout,
                                             absl::Duration deadline) {
  const absl::Duration asked_at = node::SteadyNow();
  SLIP_ASSIGN_OR_RETURN(v1::RootResponse roots, client.Root(timeout));
  const absl::Duration left = deadline - node::SteadyNow();
  if (roots.token().empty() || roots.has_agreed_ms_ago() || left <= kLookPeriod) return roots;
  v1::WaitRequest request;
  request.set_token(roots.token());
  request.set_level(v1::LEVEL_ALL);
  // If that fails, the verdict says that the writes have yet to arrive.
  if (client.Wait(request, left).ok())
    roots.set_agreed_ms_ago(absl::ToInt64Milliseconds(node::SteadyNow() - asked_at));
  return roots;
}

// Asks for the roots, and again for up to `patience_max` while that may show that the members
// agree. People are content with an agreement of a moment ago; the other formats speak of equal
// roots. Who is excused by `members` is not waited for.
absl::StatusOr<Looks> LookAtRoots(Client& client, OutputFormat format, absl::Duration timeout,
                                  absl::Duration patience_max,
                                  const v1::MembersResponse& members = {}) {
  const absl::Duration begin = node::SteadyNow();
  Looks looks;
  const absl::Duration marks_deadline = begin + std::min(patience_max, kMarksPatience);
  SLIP_ASSIGN_OR_RETURN(looks.roots, AskForRoots(client, timeout, marks_deadline));
  while (true) {
    const Agreement agreement =
        Judge(WithoutExcused(looks.roots, members), WithoutExcused(looks.before, members))
            .agreement;
    if (agreement == Agreement::kConverged || agreement == Agreement::kSilence) return looks;
    if (agreement == Agreement::kRecent && format == OutputFormat::kTable) return looks;
    const absl::Duration patience =
        agreement == Agreement::kSettling ? patience_max : std::min(patience_max, kLookPatience);
    if (node::SteadyNow() + kLookPeriod >= begin + patience) return looks;
    absl::SleepFor(kLookPeriod);
    absl::StatusOr<v1::RootResponse> roots = AskForRoots(client, timeout, marks_deadline);
    if (!roots.ok()) return looks;
    looks = {.roots = *std::move(roots), .before = std::move(looks.roots)};
  }
}

absl::StatusOr<ExitCode> Members(Session& session) {
  SLIP_ASSIGN_OR_RETURN(const auto client, Client::Connect(session));
  SLIP_ASSIGN_OR_RETURN(const v1::MembersResponse members, client->Members());
  session.out << (session.format == OutputFormat::kJson ? Line(MembersJson(members))
                                                        : MembersTable(members));
  return ExitCode::kOk;
}

absl::Duration WaitCallTimeout(const Session& session) {
  return std::min(session.timeout,
                  std::clamp(session.timeout / 2, kWaitCallTimeoutMin, kWaitCallTimeoutMax));
}

// Connects as Client::Connect, also to a node that has only just been started.
absl::StatusOr<std::unique_ptr<Client>> ConnectPatiently(const Session& session) {
  const absl::Duration deadline =
      node::SteadyNow() + std::min(session.timeout, kStartPatience) - kWaitPollPeriod;
  while (true) {
    auto client = Client::Connect(session.nodes, WaitCallTimeout(session));
    if (client.ok() || node::SteadyNow() >= deadline) return client;
    absl::SleepFor(kWaitPollPeriod);
  }
}

// Asks until the writes of `request` are there, or `deadline` has come.
absl::StatusOr<v1::WaitResponse> AwaitWrites(const v1::WaitRequest& request,
                                             absl::Duration deadline, Client& client,
                                             const Session& session) {
  return client.Await({deadline, session.timeout}, [&]() -> absl::StatusOr<v1::WaitResponse> {
    auto response =
        client.Wait(request, std::min(deadline - node::SteadyNow(), WaitCallTimeout(session)));
    // At level one the question is about this node, so that is no reason to ask another.
    if (base::ReasonOf(response.status()) != gossip::kReasonTokenAhead) return response;
    return absl::UnavailableError(response.status().message());
  });
}

}  // namespace

void ClusterCommands::PrintRoots(const v1::RootResponse& roots, const Verdict& verdict,
                                 Session& session) const {
  session.out << (session.format == OutputFormat::kJson
                      ? Line(RootJson(roots, verdict))
                      : RootText(roots, verdict, detail(), session.colors));
}

absl::StatusOr<ExitCode> ClusterCommands::Root(Session& session) const {
  if (!prefix_.empty()) return ShowRootOfPrefix(prefix_, session);
  SLIP_ASSIGN_OR_RETURN(const auto client, Client::Connect(session));
  SLIP_ASSIGN_OR_RETURN(const Looks looks,
                        LookAtRoots(*client, session.format, session.timeout, session.timeout));
  const Verdict verdict = Judge(looks.roots, looks.before);
  if (session.format != OutputFormat::kRaw) {
    PrintRoots(looks.roots, verdict, session);
  } else if (verdict.converged()) {
    session.out << absl::BytesToHexString(looks.roots.nodes(0).root()) << "\n";
  } else {
    session.error << "slipctl: " << verdict.text << "\n";
  }
  const bool is_good =
      session.format == OutputFormat::kTable ? verdict.agrees() : verdict.converged();
  return is_good ? ExitCode::kOk : ExitCode::kNotConverged;
}

absl::StatusOr<ExitCode> ClusterCommands::Status(Session& session) const {
  SLIP_ASSIGN_OR_RETURN(const auto client, Client::Connect(session));
  const absl::Duration deadline = node::SteadyNow() + session.timeout;
  NodeAnswers answers;
  SLIP_ASSIGN_OR_RETURN(answers.status, client->Status());
  if (client->is_limited()) {
    session.out << (session.format == OutputFormat::kJson ? Line(ShortStatusJson(answers.status))
                                                          : ShortStatusTable(answers.status));
    return ExitCode::kOk;
  }
  if (session.format == OutputFormat::kJson) {
    session.out << Line(StatusJson(answers.status));
    return ExitCode::kOk;
  }
  // A node that is too busy for these still has a status.
  absl::StatusOr<v1::MembersResponse> members = client->Members(deadline - node::SteadyNow());
  if (members.ok()) answers.members = *std::move(members);
  const absl::Duration left = deadline - node::SteadyNow();
  absl::StatusOr<Looks> looks =
      LookAtRoots(*client, session.format, left, std::min(left, kStatusPatience), answers.members);
  if (looks.ok()) {
    answers.roots = std::move(looks->roots);
    answers.roots_before = std::move(looks->before);
  }
  // Last, as the client leaves a node that cannot list them.
  if (answers.status.key_index_share() == 1 && node::SteadyNow() < deadline)
    answers.fleet = client->ListEdges();
  if (answers.fleet.ok() && !answers.fleet->edges().empty()) {
    const absl::StatusOr<Offers> offers = ReadOffers(*client);
    if (offers.ok()) answers.replaced_counts = offers->replaced_counts;
    if (!offers.ok()) answers.fleet = offers.status();
  }
  if (answers.fleet.ok() && answers.status.key_index_share() == 1 && node::SteadyNow() < deadline)
    answers.rollouts = client->ListRollouts("");
  session.out << HealthText(Examine(answers), session.colors) << "\n"
              << StatusTable(answers.status, detail());
  return ExitCode::kOk;
}

absl::StatusOr<ExitCode> ClusterCommands::Wait(Session& session) const {
  const bool names_writes = !version_text_.empty() || consistency_.has_token_file();
  if (mirrored_) {
    if (converged_ || voters_ || names_writes || consistency_.has_level())
      return UsageError("--mirrored goes alone");
    if (!prefix_.empty() && !session.is_timeout_given) session.timeout = kRolloutTimeout;
    const absl::Duration deadline = node::SteadyNow() + session.timeout;
    SLIP_ASSIGN_OR_RETURN(const std::unique_ptr<Client> client, ConnectPatiently(session));
    return prefix_.empty() ? AwaitMirrors(prefix_, deadline, *client, session)
                           : AwaitRollout(prefix_, deadline, *client, session);
  }
  if (!prefix_.empty()) return UsageError("--prefix goes with --mirrored");
  if (converged_ && (names_writes || consistency_.has_level())) {
    return UsageError("--converged goes without --version, --level and --token-file");
  }
  if (converged_) return WaitForRoots(session);
  if (voters_) return UsageError("--voters goes with --converged");
  if (names_writes) return WaitForWrites(session);
  return UsageError("say what to wait for: --converged, --mirrored, --version or --token-file");
}

absl::StatusOr<ExitCode> ClusterCommands::WaitForWrites(Session& session) const {
  const absl::Duration deadline = node::SteadyNow() + session.timeout;
  SLIP_ASSIGN_OR_RETURN(Consistency consistency, consistency_.Open());
  v1::WaitRequest request = consistency.Attach(v1::WaitRequest());
  Json json;
  std::string what = "all that the token names";
  if (!version_text_.empty()) {
    SLIP_ASSIGN_OR_RETURN(*request.mutable_version(), ParseVersionFlag("--version", version_text_));
    json["version"] = version_text_;
    what = absl::StrCat("version ", version_text_);
  } else if (request.token().empty()) {
    return absl::FailedPreconditionError(
        "--token-file: it is missing or empty, and so names nothing to wait for");
  }
  SLIP_ASSIGN_OR_RETURN(const std::unique_ptr<Client> client, ConnectPatiently(session));
  SLIP_ASSIGN_OR_RETURN(const v1::WaitResponse response,
                        AwaitWrites(request, deadline, *client, session));
  SLIP_RETURN_IF_ERROR(consistency.Note(response.token()));
  SLIP_RETURN_IF_ERROR(consistency.Save());
  json["level"] = LevelName(response.level());
  if (session.format == OutputFormat::kJson) {
    session.out << Line(json);
  } else if (response.level() > v1::LEVEL_ONE) {
    session.out << what << " has reached level " << LevelName(response.level()) << "\n";
  } else {
    session.out << what << " has reached " << client->endpoint() << "\n";
  }
  return ExitCode::kOk;
}

absl::StatusOr<ExitCode> ClusterCommands::WaitForRoots(Session& session) const {
  const absl::Duration deadline = node::SteadyNow() + session.timeout;
  SLIP_ASSIGN_OR_RETURN(std::unique_ptr<Client> client, ConnectPatiently(session));
  v1::RootRequest request;
  request.set_voters_only(voters_);
  Convergence convergence(request, deadline);
  SLIP_RETURN_IF_ERROR(client->Retry({deadline, session.timeout}, [&]() -> absl::Status {
    const absl::StatusOr<bool> has_converged = convergence.Look(*client);
    const absl::Status status =
        has_converged.value_or(true) ? has_converged.status() : absl::UnavailableError("");
    return IsTransient(status) ? WithMessage(status, convergence.obstacle()) : status;
  }));
  PrintRoots(convergence.roots(), Judge(convergence.roots()), session);
  return ExitCode::kOk;
}

absl::StatusOr<ExitCode> ClusterCommands::Explain(Session& session) const {
  SLIP_ASSIGN_OR_RETURN(const auto client, Client::Connect(session));
  SLIP_ASSIGN_OR_RETURN(const v1::ExplainResponse copies, client->Explain(key_));
  session.out << (session.format == OutputFormat::kJson
                      ? Line(ExplanationJson(key_, copies, absl::Now()))
                      : ExplanationText(key_, copies, absl::Now()));
  return ExitCode::kOk;
}

void ClusterCommands::Register(CommandLine& line) {
  RegisterRoot(line);
  CLI::App& status = line.Add(
      {.name = "status",
       .aliases = {"info"},
       .help = {.group = "Cluster",
                .summary = "Show cluster health, with advice",
                .details =
                    "Shows whether the members are up and agree, as seen by the node that\n"
                    "answers, and what to do about any problem. The rest of the output describes\n"
                    "that node only.",
                .examples = {"slipctl status", "slipctl status --verbose",
                             "slipctl status -o json --endpoint 127.0.0.1:7401"}}},
      [this](Session& session) { return Status(session); });
  status.add_flag("-v,--verbose", verbose_, "Show all details of the node");
  line.Add({.name = "members",
            .help = {.group = "Cluster",
                     .summary = "List the members that a node knows",
                     .examples = {"slipctl members", "slipctl members -o json"}}},
           Members);
  RegisterWait(line);
  RegisterExplain(line);
}

void ClusterCommands::RegisterRoot(CommandLine& line) {
  CLI::App& root = line.Add(
      {.name = "root",
       .help = {.group = "Cluster",
                .summary = "Check whether all replicas agree (Merkle roots)",
                .details =
                    "Compares the Merkle roots of all members: equal roots mean equal data.\n"
                    "During writes it shows as of when they agree. Exits with 5 if they differ or\n"
                    "cannot be compared. -o raw prints only the common root.\n"
                    "With --prefix it shows this node's root of those keys. An edge compares that\n"
                    "with its hub's.",
                .examples = {"slipctl root", "slipctl root --verbose", "slipctl root -o raw",
                             "slipctl root --prefix config/"}},
       .has_raw_output = true},
      [this](Session& session) { return Root(session); });
  root.add_option("--prefix", prefix_, "Hash only keys with this prefix, ignoring versions")
      ->type_name("PREFIX")
      ->check(base::WhyNoValue);
  root.add_flag("-v,--verbose", verbose_, "Show full root hashes");
}

void ClusterCommands::RegisterExplain(CommandLine& line) {
  CLI::App& explain = line.Add(
      {.name = "explain",
       .help = {.group = "Cluster",
                .summary = "Show each member's version of a key",
                .details = "Asks all members for their version of KEY. Shows which node wrote the\n"
                           "newest, when, and whether a majority has it. Read-only.",
                .examples = {"slipctl explain greeting", "slipctl explain greeting -o json"}}},
      [this](Session& session) { return Explain(session); });
  explain.add_option("KEY", key_, "The key, present or not")->required();
}

void ClusterCommands::RegisterWait(CommandLine& line) {
  CLI::App& wait = line.Add(
      {.name = "wait",
       .help =
           {.group = "Cluster",
            .summary = "Wait until all members agree, or have a write",
            .details =
                "--converged exits with 0 once every member has all earlier writes and counts\n"
                "for quorums. It is then safe to stop one of three or more members. Clients\n"
                "may keep writing. After the timeout (default 30s) it exits with 124, and\n"
                "says what is missing.\n"
                "--version waits until a write has reached --level, which resolves an unknown\n"
                "outcome.\n"
                "--token-file does the same for all writes that the token covers.\n"
                "--mirrored with --prefix has a default timeout of 2m.",
            .examples = {"slipctl wait --converged",
                         "slipctl wait --version 01a2b3c4d5e60000-9f3c5a7e1b2d4c68 --level quorum",
                         "slipctl wait --converged --timeout 5m --endpoint 127.0.0.1:7401"}},
       .timeout = kWaitTimeout},
      [this](Session& session) { return Wait(session); });
  wait.add_flag("--converged", converged_, "Wait until every member has caught up, and votes");
  wait.add_flag("--mirrored", mirrored_, "At an edge: wait until each prefix matches the hub");
  wait.add_option("--prefix", prefix_,
                  "With --mirrored, at a hub: wait until the edges have these keys")
      ->type_name("PREFIX")
      ->check(base::WhyNoValue);
  wait.add_flag("--voters", voters_, "With --converged: ignore non-voters");
  wait.add_option("--version", version_text_, "Wait for the write with this version")
      ->type_name("VERSION")
      ->check(base::WhyNoValue);
  consistency_.AddToRead(wait, ConsistencyFlags::Keys::kMany);
  wait.add_flag("-v,--verbose", verbose_, "Show full root hashes");
}

}  // namespace slipstream::cli
