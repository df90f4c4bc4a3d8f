// slipstreamd: one node of a Slipstream cluster. Reads its flags, starts the server, waits for a
// signal. Exit codes: 0 left on request, 1 error, 2 usage.

#include <unistd.h>

#include <csignal>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <functional>
#include <memory>
#include <string>
#include <system_error>
#include <thread>
#include <utility>
#include <vector>

#include "absl/random/random.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "base/arguments.h"
#include "base/digest.h"
#include "base/error_reason.h"
#include "base/status_macros.h"
#include "node/admin/admin_port.h"
#include "node/daemon/call_log.h"
#include "node/daemon/certificate_watch.h"
#include "node/daemon/config_command.h"
#include "node/daemon/daemon_events.h"
#include "node/daemon/daemon_flags.h"
#include "node/daemon/daemon_options.h"
#include "node/daemon/hub_healing.h"
#include "node/daemon/log.h"
#include "node/daemon/mirror_log.h"
#include "node/daemon/queued_stream.h"
#include "node/daemon/redis_watch.h"
#include "node/daemon/reload.h"
#include "node/daemon/service_manager.h"
#include "node/daemon/state_report.h"
#include "node/demo/demo.h"
#include "node/edge/edge.h"
#include "node/edge/hub_certificate.h"
#include "node/files/members_file.h"
#include "node/redis/port/port.h"
#include "node/replica/cluster_view.h"
#include "node/replica/replica_types.h"
#include "node/report/condition_board.h"
#include "node/report/node_report.h"
#include "node/server.h"
#include "node/sockets/connection_acceptor.h"
#include "node/sockets/endpoint.h"
#include "node/threads/real_clock.h"
#include "node/threads/scrub_report.h"
#include "node/tls/openssl_exit.h"
#include "node/tls/transport_security.h"
#include "storage/engine.h"
#include "storage/io/file_system.h"
#include "storage/io/posix_file_system.h"
#include "storage/io/shared_thread.h"

namespace slipstream::node {
namespace {

constexpr int kExitOk = 0;
constexpr int kExitError = 1;
constexpr int kExitUsage = 2;

// How often to look for what the operator should hear of.
constexpr absl::Duration kLookPeriod = absl::Milliseconds(500);

// What the operator can do about an error of the start.
absl::string_view HintFor(const absl::Status& status) {
  const std::string reason = base::ReasonOf(status);
  if (reason == base::kReasonDirectoryInUse) {
    return "; stop the other process, or give this one its own --data-dir";
  }
  if (reason == base::kReasonDirectoryForeign) return "; use another --data-dir";
  if (reason == base::kReasonLogDamaged) {
    return "; name --peers that have the data, or accept the loss with --accept-data-loss";
  }
  return "";
}

// Says why the daemon does not start: in one line, or one for each fault of its configuration.
void Refuse(const absl::Status& status) {
  for (const absl::string_view line : absl::StrSplit(status.message(), '\n')) {
    std::fputs(absl::StrCat("slipstreamd: ", line, HintFor(status), "\n").c_str(), stderr);
  }
}

std::string DirectoryOf(const DaemonOptions& options) {
  std::error_code ignored;
  return std::filesystem::absolute(options.server.data_directory, ignored)
      .lexically_normal()
      .string();
}

// The line that tells people and scripts that the node serves, and where.
void PrintReady(Server& server, const DaemonOptions& options) {
  storage::Lsn lsn = 0;
  const NodeSummary summary = server.replica().Summary(&lsn);
  const storage::SyncPolicy policy = options.server.replica.storage.sync;
  std::string sync(SyncPolicyName(policy));
  if (policy == storage::SyncPolicy::kInterval) {
    absl::StrAppend(&sync, ":", absl::ToInt64Milliseconds(options.server.sync_interval));
  }
  const std::string line =
      absl::StrCat("slipstreamd listening on ", server.address(), " node=", summary.name,
                   " actor=", IdToHex(static_cast<uint64_t>(summary.actor)),
                   " data=", DirectoryOf(options), " sync=", sync,
                   " io=", server.replica().engine().stats().io_path.direct ? "direct" : "buffered",
                   " keys=", summary.key_count,
                   " root=", summary.settling ? "settling" : base::ToHex(summary.root), "\n");
  std::fputs(line.c_str(), stdout);
  std::fflush(stdout);
}

// Reads flags, environment and file, at the start and when told to again.
using ReadFlags = std::function<absl::StatusOr<ParsedFlags>()>;

void LogOtherSignal(Log& log) {
  log.Write(LogLevel::kInfo, "signal_ignored",
            "SIGUSR1 and SIGUSR2 do nothing: the log goes to standard error");
}

void LogEvents(const std::vector<StateEvent>& events, Log& log) {
  for (const StateEvent& event : events) {
    if (event.member.empty()) {
      log.Write(event.level, event.name, event.message);
    } else {
      log.Write(event.level, event.name, event.message, {{"member", event.member}});
    }
  }
}

// Logs what is new since the last look.
void LogNews(Server& server, StateReport& report, Log& log) {
  const ClusterView cluster = server.replica().cluster();
  const NodeState state{.members = cluster.members,
                        .newcomers = cluster.newcomers,
                        .epoch = cluster.epoch,
                        .failed_repair_count = server.replica().repair_stats().failed_repair_count,
                        .doubt = server.replica().store().ledger().doubt(),
                        .vote_problem = server.replica().VoteProblem(),
                        .was_rolled_back = cluster.heartbeat.was_rolled_back,
                        .discarded_count = server.replica().store().discarder().discarded_count(),
                        .faults = server.replica().store().faults().report(),
                        .restored = server.replica().store().restore_watch().report(),
                        .conditions = server.serving().conditions->Look().own.conditions,
                        .given_up_count = server.replica().store().clock_trust().given_up_count()};
  LogEvents(report.Look(state, SteadyNow()), log);
  LogCalls(*server.serving().records, log);
}

// Drains the server, and hears meanwhile what the operator wants.
absl::Status Drain(Server& server, DaemonEvents& events, Log& log) {
  absl::Status closed;
  bool was_told = false;
  std::thread drainer([&] {
    closed = server.Drain();
    events.Notify(DaemonEvent::kDrained);
  });
  for (auto event = events.Await(); event != DaemonEvent::kDrained; event = events.Await()) {
    if (event == DaemonEvent::kOtherSignal) LogOtherSignal(log);
    if (event != DaemonEvent::kLeave) continue;
    log.Write(LogLevel::kInfo, "draining", "told to leave again: cancels the calls under way");
    server.HurryDrain();
    was_told = true;
  }
  drainer.join();
  LogCalls(*server.serving().records, log);
  // A server that is opened again must hear of it too.
  if (was_told) events.Notify(DaemonEvent::kLeave);
  return closed;
}

// What is there before the server and after it. Each is null unless the options ask for it.
struct Front {
  std::unique_ptr<TransportSecurity> security;
  std::unique_ptr<HubCertificate> hub_certificate;
  std::unique_ptr<AdminPort> admin;
};

// With such a certificate, whoever has the edge's machine could read and change all of the hub.
absl::Status CheckIsNoHubNode(const Front& front) {
  // What is wrong with the hub's certificate holds up the mirrors alone, and they tell of it.
  const absl::StatusOr<TransportSecurity*> hub = front.hub_certificate->Open(WallNow());
  if (front.security == nullptr || !hub.ok()) return absl::OkStatus();
  const std::string pem = front.security->credentials()->files().certificate_pem;
  if (!(*hub)->credentials()->CheckClient(pem, pem, WallNow()).ok()) return absl::OkStatus();
  return absl::FailedPreconditionError(
      "--tls-dir holds the certificate of a node of the hub, which reaches all of its keys; give "
      "the edge an authority of its own");
}

absl::StatusOr<Front> OpenFront(const DaemonOptions& options, storage::FileSystem* fs,
                                const std::function<void(const absl::Status&)>& on_client_refused) {
  Front front;
  if (!options.tls_directory.empty()) {
    SLIP_ASSIGN_OR_RETURN(front.security,
                          TransportSecurity::OpenForNode(options.tls_directory, WallNow()));
  }
  if (!options.hub_tls_directory.empty()) {
    front.hub_certificate = std::make_unique<HubCertificate>(options.hub_tls_directory, fs,
                                                             options.server.data_directory);
    SLIP_RETURN_IF_ERROR(CheckIsNoHubNode(front));
  }
  if (options.admin_listen.has_value()) {
    SLIP_ASSIGN_OR_RETURN(front.admin, AdminPort::Open(*options.admin_listen,
                                                       {.security = front.security.get(),
                                                        .on_client_refused = on_client_refused}));
  }
  return front;
}

// Lets the admin port, if there is one, tell of `server`.
void Attach(AdminPort* admin, const Server& server, Log& log) {
  if (admin == nullptr) return;
  admin->Attach({.serving = &server.serving(),
                 .peer_serving = &server.peer_serving(),
                 .security = server.security()},
                server.OpenLocalChannel());
  log.Write(LogLevel::kInfo, "admin_listening",
            absl::StrCat("answers at ", server.security() == nullptr ? "http://" : "https://",
                         ToString(admin->endpoint()), "/"),
            {{"endpoint", ToString(admin->endpoint())}});
}

void LogRedisPort(const Server& server, Log& log) {
  if (server.serving().redis == nullptr) return;
  const redis::PortOptions& options = server.serving().redis->options();
  if (options.plain_listen.has_value()) {
    const std::string plain = ToString(*options.plain_listen);
    log.Write(LogLevel::kInfo, "redis_plain_listening", "answers at redis://" + plain,
              {{"endpoint", plain}});
  }
  const std::string endpoint = ToString(options.listen);
  log.Write(LogLevel::kInfo, "redis_listening",
            absl::StrCat("answers at ", server.security() == nullptr ? "redis://" : "rediss://",
                         endpoint),
            {{"endpoint", endpoint}});
}

// Serves until the operator or a failure ends it; returns which.
DaemonEvent ServeUntilTold(Server& server, ParsedFlags flags, const ReadFlags& read,
                           DaemonEvents& events, CertificateWatch& certificates, Log& log) {
  Reload reload(LivePartsOf(server, log), flags.settings);
  StateReport report;
  MirrorLog mirrors;
  RedisWatch redis;
  absl::optional<DaemonEvent> event;
  for (; event != DaemonEvent::kLeave && event != DaemonEvent::kEngineFailed;
       event = events.Await(kLookPeriod)) {
    if (event == DaemonEvent::kOtherSignal) LogOtherSignal(log);
    if (event == DaemonEvent::kReload) {
      absl::StatusOr<ParsedFlags> wanted = read();
      if (wanted.ok()) {
        LogEvents(KeepPeersIfEmptied(flags, server.replica().cluster(), *wanted), log);
        flags = *wanted;
      }
      LogEvents(reload.TakeUp(wanted), log);
    }
    LogNews(server, report, log);
    LogEvents(redis.Look(server.serving(), SteadyNow()), log);
    if (const Edge* const edge = server.serving().edge) {
      const std::vector<MirrorReport> reports = edge->Reports();
      if (const absl::Status ended = EndLossByHub(server.replica(), reports, WallNow());
          !ended.ok())
        log.Write(LogLevel::kWarning, "damage", "the loss stays open",
                  {{"error", ended.ToString()}});
      LogEvents(mirrors.Look(reports, SteadyNow()), log);
      LogEvents(mirrors.LookAtCertificate(*edge, WallNow()), log);
    }
    if (server.replica().store().must_reopen()) return DaemonEvent::kReopen;
    if (server.security() != nullptr) {
      LogEvents(certificates.Look(*server.security(), WallNow()), log);
      server.serving().streams->CheckCallers();
    }
  }
  return *event;
}

// Ends the server, told so by `why`; returns the exit code.
int Leave(DaemonEvent why, Server& server, DaemonEvents& events, Log& log) {
  if (why == DaemonEvent::kLeave) {
    log.Write(LogLevel::kInfo, "draining",
              "told to leave: takes no new calls, and waits for those under way");
  }
  const absl::Status closed = Drain(server, events, log);
  if (why == DaemonEvent::kEngineFailed) return kExitError;
  if (!closed.ok()) {
    log.Write(LogLevel::kError, "close_failed", "what was written last may not be on disk",
              {{"error", closed.ToString()}});
    return kExitError;
  }
  if (server.serving().redis != nullptr && server.serving().redis->keeps_last_writes()) {
    log.Write(LogLevel::kWarning, "redis_writes_kept",
              "other members may lack the last writes of its Redis clients until it runs again");
  }
  log.Write(LogLevel::kInfo, "stopped", "all that was written is on disk");
  return kExitOk;
}

// Ends the server, so that the next one can make the change that its store asks for.
absl::Status CloseForReopening(Server& server, DaemonEvents& events, Log& log) {
  if (server.replica().store().members().saved()->reopening == Reopening::kStartOver) {
    log.Write(LogLevel::kWarning, "starting_over",
              "sets its data aside, and goes on as a new node that the members fill",
              {{"data", server.replica().store().discarder().folder()}});
  } else if (server.replica().store().loss().has_returned()) {
    log.Write(LogLevel::kInfo, "reopening",
              "opens its data again, as its disk reads more of it now");
  } else {
    log.Write(LogLevel::kInfo, "reopening",
              "opens its data again, to merge it into that of the cluster");
  }
  return Drain(server, events, log);
}

// Tells what the start has found that the operator may not expect.
void LogStart(const DaemonOptions& options, Replica& replica, const storage::PosixFileSystem& fs,
              Log& log) {
  for (const std::string& sentence : RecoveryInWords(replica.engine().recovery_report())) {
    log.Write(LogLevel::kWarning, "recovery", sentence);
  }
  if (replica.engine().recovery_report().created) {
    log.Write(LogLevel::kInfo, "created",
              "made a new, empty store; if you expected data here, check that its disk is mounted "
              "and that --data-dir is right",
              {{"data", DirectoryOf(options)}});
  }
  if (const storage::IoPath io_path = replica.engine().stats().io_path; !io_path.direct) {
    log.Write(LogLevel::kInfo, "buffered_io", "the log goes through the page cache",
              {{"why", io_path.why_buffered}});
  }
  if (!fs.io_uring().ok()) {
    log.Write(LogLevel::kInfo, "no_io_uring", "a thread's reads go to the disk one after the other",
              {{"why", std::string(fs.io_uring().message())}});
  }
  if (options.server.replica.storage.limits.value_bytes_max >= kClientReceiveBytesDefault) {
    log.Write(LogLevel::kInfo, "large_values",
              "clients can read values of 4 MiB or more only if they raise their own limit on "
              "messages (docs/limits.md)");
  }
  if (!options.data_directory_was_named) {
    log.Write(LogLevel::kWarning, "default_data_dir",
              "no --data-dir was given: the data is where the daemon was started",
              {{"data", DirectoryOf(options)}});
  }
}

ServiceManager FindServiceManager(Log& log) {
  return {absl::NullSafeStringView(std::getenv("NOTIFY_SOCKET")),
          [&log](const absl::Status& status) {
            log.Write(LogLevel::kWarning, "notify_failed", "systemd was not told how the node is",
                      {{"error", status.ToString()}});
          }};
}

// Reads the log, on this thread, and begins to serve.
absl::StatusOr<std::unique_ptr<Server>> StartServer(storage::FileSystem* fs,
                                                    const ServerOptions& options,
                                                    DaemonEvents& events, Log& log) {
  const auto on_failure = [&log, &events](const absl::Status& status) {
    log.Write(LogLevel::kError, "engine_failed",
              "nothing can be stored any more: the process leaves, to be started again",
              {{"error", status.ToString()}});
    events.Notify(DaemonEvent::kEngineFailed);
  };
  // Members heal what cannot be read, also those that --peers does not name.
  ServerOptions told = options;
  // A file that cannot be read names none, so the start refuses damage.
  const MembersFile file = ReadMembersFile(fs, options.data_directory).value_or(MembersFile());
  storage::OnDamage& on_damage = told.replica.storage.on_damage;
  if (file.epoch.seats.size() > 1 && on_damage == storage::OnDamage::kRefuse)
    on_damage = storage::OnDamage::kKeepRest;
  return Server::Start(fs, told, absl::Uniform<uint64_t>(absl::BitGen()), on_failure);
}

// Has the next server listen where this one does, also if the system has chosen that.
void KeepPorts(const Server& server, ServerOptions& options) {
  options.listen.port = server.endpoint().port;
  if (options.redis.has_value()) options.redis = server.serving().redis->options();
}

int Serve(const ParsedFlags& flags, const ReadFlags& read, DaemonEvents& events) {
  const DaemonOptions& options = flags.options;
  const QueuedStream output(&stdout);
  const QueuedStream errors(
      &stderr, std::bind_front(RenderLogLoss, options.log_format, options.server.replica.name));
  Log log(options.log_format, options.server.replica.name);
  log.SetLevel(options.log_level);
  for (const std::string& warning : flags.warnings) {
    log.Write(LogLevel::kWarning, "unknown_variable", warning);
  }
  storage::PosixFileSystem fs(options.direct_io, options.io_uring);
  ServerOptions server_options = options.server;
  server_options.maintenance.on_damage =
      [&log, is_edge = !options.server.edge.hub.empty()](const ScrubStep& step) {
        const Healers healers = step.has_peers ? Healers::kPeers
                                : is_edge      ? Healers::kHub
                                               : Healers::kNone;
        for (const std::string& sentence : ScrubInWords(step, healers)) {
          log.Write(LogLevel::kWarning, "damage", sentence);
        }
      };
  server_options.connections.on_event = [&log](const ConnectionEvent& event) {
    const bool refusing = event.kind == ConnectionEvent::Kind::kRefusing;
    log.Write(refusing ? LogLevel::kWarning : LogLevel::kInfo,
              refusing ? "connections_refused" : "connections_taken", event.message);
  };
  CertificateWatch certificates;
  server_options.on_client_refused = [&certificates](const absl::Status& why) {
    certificates.NoteRefused(why);
  };
  const absl::StatusOr<Front> front = OpenFront(options, &fs, server_options.on_client_refused);
  if (!front.ok()) {
    Refuse(front.status());
    return kExitError;
  }
  server_options.security = front->security.get();
  server_options.edge.certificate = front->hub_certificate.get();
  if (front->security != nullptr)
    server_options.replica.machine.certificate = front->security->credentials()->identity().name;
  const ServiceManager manager = FindServiceManager(log);
  while (true) {
    absl::StatusOr<std::unique_ptr<Server>> server;
    manager.ExtendTimeoutDuring([&] { server = StartServer(&fs, server_options, events, log); },
                                WorkClockOfThisThread());
    if (!server.ok()) {
      Refuse(server.status());
      return kExitError;
    }
    LogStart(options, (*server)->replica(), fs, log);
    Attach(front->admin.get(), **server, log);
    LogRedisPort(**server, log);
    PrintReady(**server, options);
    manager.TellReady(ToString((*server)->endpoint()));

    const DaemonEvent why = ServeUntilTold(**server, flags, read, events, certificates, log);
    if (why != DaemonEvent::kReopen) manager.TellStopping();
    if (front->admin != nullptr) front->admin->Detach();
    if (why != DaemonEvent::kReopen) return Leave(why, **server, events, log);
    KeepPorts(**server, server_options);
    if (const absl::Status closed = CloseForReopening(**server, events, log); !closed.ok()) {
      Refuse(closed);
      return kExitError;
    }
    // The next server begins with the first options, and takes up what has changed since.
    events.Notify(DaemonEvent::kReload);
  }
}

int Run(const std::vector<std::string>& arguments, const std::vector<std::string>& environment) {
  const std::string command = arguments.empty() ? "" : arguments.front();
  if (command == "demo") return RunDemo({arguments.begin() + 1, arguments.end()});
  if (command == "config") {
    const absl::StatusOr<std::string> text =
        RunConfigCommand({arguments.begin() + 1, arguments.end()}, environment);
    if (text.ok()) {
      std::fputs(text->c_str(), stdout);
      return kExitOk;
    }
    Refuse(text.status());
    return kExitUsage;
  }
  DaemonEvents events;
  std::signal(SIGPIPE, SIG_IGN);
  RaiseDescriptorLimit();
  SetUpGrpc();
  const ReadFlags read = [&] { return ParseDaemonFlags(arguments, environment); };
  const absl::StatusOr<ParsedFlags> flags = read();
  if (!flags.ok()) {
    const QueuedStream errors(&stderr);
    Refuse(flags.status());
    return kExitUsage;
  }
  if (flags->text.has_value()) {
    std::fputs(flags->text->c_str(), stdout);
    return kExitOk;
  }
  return Serve(*flags, read, events);
}

}  // namespace
}  // namespace slipstream::node

int main(int argc, char** argv) {
  slipstream::node::KeepOpenSslAtExit();
  // Debian builds Abseil with its search for lock cycles on, a graph under one lock for the whole
  // process that each nested Lock updates. Tests keep it; what serves does without.
  absl::SetMutexDeadlockDetectionMode(absl::OnDeadlockCycle::kIgnore);
  if (std::getenv("SLIP_ENFORCE_SHARED_THREADS") != nullptr)
    slipstream::storage::EnforceSharedThreads();
  std::vector<std::string> environment;
  for (char** variable = environ; *variable != nullptr; ++variable) {
    environment.emplace_back(*variable);
  }
  return slipstream::node::Run(std::vector<std::string>(argv + 1, argv + argc), environment);
}
