#include "node/server.h"

#include <algorithm>
#include <cstdlib>
#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/synchronization/notification.h"
#include "absl/time/time.h"
#include "base/status_macros.h"
#include "google/protobuf/message.h"
#include "grpc/grpc.h"
#include "grpc/health/v1/health.pb.h"
#include "grpc/support/log.h"
#include "grpcpp/health_check_service_interface.h"
#include "grpcpp/impl/service_type.h"
#include "grpcpp/resource_quota.h"
#include "grpcpp/security/credentials.h"
#include "grpcpp/security/server_credentials.h"
#include "grpcpp/server.h"
#include "grpcpp/server_builder.h"
#include "grpcpp/support/channel_arguments.h"
#include "node/edge/fleet.h"
#include "node/edge/local_edge.h"
#include "node/mirror/lost_records.h"
#include "node/peer/peer_client.h"
#include "node/peer/peer_connection.h"
#include "node/peer/peer_service.h"
#include "node/peer/push_lanes.h"
#include "node/redis/port/port.h"
#include "node/report/admin_service.h"
#include "node/report/condition_board.h"
#include "node/report/node_report.h"
#include "node/rpc/kv_service.h"
#include "node/rpc/watch_stream.h"
#include "node/sockets/connection_acceptor.h"
#include "node/sockets/listen_sockets.h"
#include "node/threads/disk_monitor.h"
#include "node/threads/real_clock.h"
#include "storage/engine.h"

namespace slipstream::node {
namespace {

static_assert(kReceiveBytesMax >= kPeerReceiveBytesMax);

// How long a node that leaves waits for a token, a level, or a watcher that does not read.
constexpr absl::Duration kDrainingWaitMax = absl::Seconds(1);

// And for its last pushes, beside the round trips.
constexpr absl::Duration kLastPushesWaitMax = absl::Milliseconds(100);

// An edge with a new disk serves its uploads after so long, even if it has not reached its hub.
constexpr absl::Duration kFirstContactMax = absl::Seconds(2);

// Each mirror has a watch, and at most 16 lists and a few other calls beside it.
constexpr size_t kBackgroundCallsMax = 20 * kWatchersMax;
constexpr size_t kBackgroundKeysMax = 2048;

// More pings would be most of the traffic of an idle edge on a metered link.
constexpr int kKeepaliveTimeMs = 60'000;
constexpr int kKeepaliveTimeoutMs = 10'000;
// For a node that stops. Before that it would be too short: a proxy in front of a slow link takes a
// large value in bursts.
constexpr absl::Duration kLastStallMax = absl::Seconds(10);
// A client, also an idle one, may ask every two seconds whether the server is there. Since pings do
// not arrive as evenly as they are sent, only what comes twice as often is abuse.
constexpr int kClientPingIntervalMinMs = 1'000;

void Configure(const ServerOptions& options, grpc::ServerBuilder& builder) {
  builder.AddChannelArgument(GRPC_ARG_MAX_CONCURRENT_STREAMS, options.calls_per_connection_max);
  builder.AddChannelArgument(GRPC_ARG_MAX_METADATA_SIZE, options.metadata_bytes_max);
  builder.AddChannelArgument(
      GRPC_ARG_MAX_CONNECTION_AGE_MS,
      static_cast<int>(absl::ToInt64Milliseconds(options.connection_age_max)));
  builder.AddChannelArgument(GRPC_ARG_KEEPALIVE_TIME_MS, kKeepaliveTimeMs);
  builder.AddChannelArgument(GRPC_ARG_KEEPALIVE_TIMEOUT_MS, kKeepaliveTimeoutMs);
  builder.AddChannelArgument(
      GRPC_ARG_SERVER_HANDSHAKE_TIMEOUT_MS,
      static_cast<int>(absl::ToInt64Milliseconds(options.handshake_time_max)));
  // Pings go both ways without a call too: a client that vanished gives its descriptor back.
  builder.AddChannelArgument(GRPC_ARG_KEEPALIVE_PERMIT_WITHOUT_CALLS, 1);
  builder.AddChannelArgument(GRPC_ARG_HTTP2_MAX_PINGS_WITHOUT_DATA, 0);
  builder.AddChannelArgument(GRPC_ARG_HTTP2_MIN_RECV_PING_INTERVAL_WITHOUT_DATA_MS,
                             kClientPingIntervalMinMs);
  builder.SetMaxReceiveMessageSize(options.message_bytes_max);
  builder.SetMaxSendMessageSize(-1);  // Answers are bounded where they are made.
  builder.SetResourceQuota(grpc::ResourceQuota("slipstream").Resize(options.grpc_bytes_max));
  // Reflection is the one service with threads of its own; it needs no more than these.
  builder.SetSyncServerOption(grpc::ServerBuilder::SyncServerOption::NUM_CQS, 1);
  builder.SetSyncServerOption(grpc::ServerBuilder::SyncServerOption::MIN_POLLERS, 1);
  builder.SetSyncServerOption(grpc::ServerBuilder::SyncServerOption::MAX_POLLERS, 1);
}

// Makes `builder`'s server take connections that others have accepted; the result hands them over.
ConnectionAcceptor::Take AddHandOver(grpc::ServerBuilder& builder,
                                     std::shared_ptr<grpc::ServerCredentials> credentials) {
  using Builder = grpc::ServerBuilder::experimental_type;
  return
      [to_grpc = builder.experimental().AddExternalConnectionAcceptor(
           Builder::ExternalConnectionType::FROM_FD, std::move(credentials))](int connection_fd) {
        grpc::experimental::ExternalConnectionAcceptor::NewConnectionParameters connection;
        connection.fd = connection_fd;
        to_grpc->HandleNewConnection(&connection);
      };
}

FleetOptions FleetOptionsOf(const ServerOptions& options) {
  return {.hosts = {.is_of_one_machine = !options.edge.hub.empty()}};
}

absl::StatusOr<ListenSockets> OpenPort(const Endpoint& listen) {
  SLIP_ASSIGN_OR_RETURN(const std::vector<SocketAddress> addresses, Resolve(listen));
  return ListenSockets::Open(listen, addresses);
}

absl::StatusOr<ListenSockets> OpenSockets(const ServerOptions& options) {
  SLIP_ASSIGN_OR_RETURN(ListenSockets sockets,
                        options.has_port ? OpenPort(options.listen) : ListenSockets());
  if (!options.socket_path.empty()) SLIP_RETURN_IF_ERROR(sockets.AddUnix(options.socket_path));
  return sockets;
}

// Lets the health service answer for each service by its name, as it does for the whole server.
void AnnounceServices(grpc::Server& server) {
  // Reflection describes what is linked in, and nothing else refers to these messages.
  google::protobuf::LinkMessageReflection<grpc::health::v1::HealthCheckRequest>();
  for (const char* name : {"KvService", "AdminService", "PeerService"}) {
    server.GetHealthCheckService()->SetServingStatus(absl::StrCat("slipstream.v1.", name), true);
  }
}

// Waits until the peers have this node's writes. The last ones may have been gathering.
void AwaitLastPushes(Replica& replica, ProtocolLoop& protocol) {
  const base::ActorId actor = replica.engine().actor();
  const base::Version last{replica.store().ledger().Of(actor), actor};
  if (last.hlc == 0 || !replica.has_peers()) return;
  absl::Notification ended;
  replica.Await({.token = {last},
                 .timeout = kLastPushesWaitMax + 2 * replica.round_trip_max(),
                 .needs_all_present = true,
                 .done = [&ended](const absl::Status&, auto) { ended.Notify(); }});
  protocol.Wake();
  ended.WaitForNotification();
}

}  // namespace

absl::StatusOr<std::unique_ptr<Server>> Server::Start(storage::FileSystem* fs,
                                                      const ServerOptions& options, uint64_t seed,
                                                      FailureHandler on_failure) {
  std::unique_ptr<Server> server(new Server(options, seed, std::move(on_failure)));
  SLIP_RETURN_IF_ERROR(server->Open(fs));
  SLIP_RETURN_IF_ERROR(server->Listen());
  return server;
}

Server::Server(const ServerOptions& options, uint64_t seed, FailureHandler on_failure)
    : options_(options),
      rng_(seed),
      on_failure_(std::move(on_failure)),
      endpoint_(options.listen),
      callers_(options.security),
      gate_(options.calls),
      peer_gate_(options.calls),
      admin_gate_(options.admin_calls),
      watcher_gate_({.calls_max = kWatchersMax, .bytes_max = options.watch_bytes_max}),
      background_gate_({.calls_max = kBackgroundCallsMax, .bytes_max = options.calls.bytes_max}),
      background_reads_(kBackgroundKeysMax),
      transactions_("transactions", options.transactions),
      listings_("listings", options.listings),
      watchers_("watches",
                {.open_max = kWatchersMax, .idle_timeout = options.watch_progress_interval}) {}

Server::~Server() {
  // Whoever wants to know how closing went calls Drain.
  if (!drained_) Drain().IgnoreError();
}

absl::Status Server::Open(storage::FileSystem* fs) {
  SLIP_ASSIGN_OR_RETURN(replica_,
                        Replica::Open(fs, options_.data_directory, options_.replica, &rng_));
  // Before a checkpoint can hide the loss. Drain needs the parts below, even after an error.
  const absl::Status marked = MarkPairingsAfterLoss(*replica_, WallNow());
  snapshots_ = std::make_unique<SnapshotSaver>(fs, replica_.get(), options_.data_directory);
  const auto on_failure = [this](const absl::Status& status) { ReportFailure(status); };
  peers_ = std::make_unique<PeerClient>(replica_->caller(), security());
  commits_ = std::make_unique<CommitQueue>(&replica_->engine(),
                                           CommitOptions{.sync = options_.replica.storage.sync,
                                                         .interval = options_.sync_interval,
                                                         .disk = &replica_->store().disk()},
                                           on_failure);
  MaintenanceOptions maintenance = options_.maintenance;
  maintenance.find_troubles = [this] {
    return FindTroubles(*replica_, options_.data_directory, security());
  };
  maintenance_ = std::make_unique<Maintenance>(replica_.get(), maintenance, on_failure);
  trimmer_ = std::make_unique<HeapTrimmer>(options_.replica.storage.memory_limit_bytes);
  workers_ = std::make_unique<WorkerPool>(options_.workers);
  readers_ = std::make_unique<WorkerPool>(options_.readers);
  writers_ = std::make_unique<WorkerPool>(options_.writers);
  peer_workers_ = std::make_unique<WorkerPool>(options_.peer_workers);
  root_workers_ = std::make_unique<WorkerPool>(options_.workers);
  repair_workers_ = std::make_unique<WorkerPool>(options_.workers);
  admin_workers_ = std::make_unique<WorkerPool>(options_.admin_workers);
  watcher_workers_ =
      std::make_unique<WorkerPool>(WorkerPoolOptions{.queued_tasks_max = kWatchersMax});
  background_workers_ = std::make_unique<WorkerPool>(
      WorkerPoolOptions{.queued_tasks_max = kBackgroundCallsMax, .niceness = 10});
  service_ = {.replica = replica_.get(),
              .write_level = options_.write_level,
              .mirrored = mirrored_,
              .gaps = options_.edge.prefixes.empty() ? nullptr : &gaps_};
  fleet_ = std::make_unique<Fleet>(&service_, FleetOptionsOf(options_));
  serving_ = {.service = &service_,
              .replica = replica_.get(),
              .commits = commits_.get(),
              .callers = &callers_,
              .gate = &gate_,
              .workers = workers_.get(),
              .repair_workers = repair_workers_.get(),
              .root_workers = root_workers_.get(),
              .peers = peers_.get(),
              .streams = &streams_,
              .transactions = &transactions_,
              .listings = &listings_,
              .watcher_gate = &watcher_gate_,
              .watcher_workers = watcher_workers_.get(),
              .watchers = &watchers_,
              .watch_stall_max = options_.watch_stall_max,
              .background = &background_serving_,
              .background_reads = &background_reads_,
              .fleet = fleet_.get(),
              .group_news = &group_news_,
              .snapshots = snapshots_.get(),
              .records = &call_records_,
              .data_directory = options_.data_directory,
              .started_at = SteadyNow()};
  peer_serving_ = serving_;
  peer_serving_.gate = &peer_gate_;
  peer_serving_.workers = peer_workers_.get();
  admin_serving_ = serving_;
  admin_serving_.gate = &admin_gate_;
  admin_serving_.workers = admin_workers_.get();
  background_serving_ = serving_;
  background_serving_.gate = &background_gate_;
  background_serving_.workers = background_workers_.get();
  return marked;
}

std::string Server::address() const {
  return options_.has_port ? ToString(endpoint_) : "unix:" + options_.socket_path;
}

absl::Status Server::Listen() {
  if (!options_.has_port && replica_->has_peers())
    return absl::FailedPreconditionError("--listen: a member of a cluster needs a port");
  SLIP_ASSIGN_OR_RETURN(ListenSockets sockets, OpenSockets(options_));
  if (options_.has_port) endpoint_.port = sockets.port();
  replica_->NoteListening(address());
  acceptor_ = std::make_unique<ConnectionAcceptor>(std::move(sockets), options_.connections);
  conditions_ = std::make_unique<ConditionBoard>(&serving_, maintenance_.get());
  for (Serving* const serving : {&serving_, &peer_serving_, &admin_serving_}) {
    serving->conditions = conditions_.get();
    serving->listen_address = address();
    serving->connections = acceptor_.get();
  }
  grpc::EnableDefaultHealthCheckService(true);
  grpc::ServerBuilder builder;
  Configure(options_, builder);
  ConnectionAcceptor::Take hand_over = AddHandOver(
      builder, security() == nullptr ? grpc::InsecureServerCredentials()
                                     : security()->ForServer(options_.on_client_refused));
  if (security() != nullptr && !options_.socket_path.empty()) {
    hand_over = [by_port = std::move(hand_over),
                 by_socket = AddHandOver(builder, grpc::InsecureServerCredentials()),
                 path = options_.socket_path](int connection_fd) mutable {
      (SocketPathOf(connection_fd) == path ? by_socket : by_port)(connection_fd);
    };
  }
  services_.push_back(MakeKvService(&serving_));
  services_.push_back(MakeAdminService(&admin_serving_));
  push_lanes_ = std::make_unique<PushLanes>(&peer_serving_, builder);
  services_.push_back(MakePeerService(&peer_serving_, &peers_->back_channels(), push_lanes_.get(),
                                      options_.on_client_refused));
  for (const std::unique_ptr<grpc::Service>& service : services_) {
    builder.RegisterService(service.get());
  }
  grpc_server_ = builder.BuildAndStart();
  if (grpc_server_ == nullptr) return absl::InternalError("gRPC does not start");
  push_lanes_->Start();
  AnnounceServices(*grpc_server_);
  const uint64_t edge_seed = rng_.Next();
  protocol_ = std::make_unique<ProtocolLoop>(replica_.get(), commits_.get(), peers_.get());
  service_.host = &host_.emplace(ServerHost::Parts{.replica = replica_.get(),
                                                   .commits = commits_.get(),
                                                   .readers = readers_.get(),
                                                   .writers = writers_.get(),
                                                   .peers = peers_.get(),
                                                   .protocol = protocol_.get(),
                                                   .stalls = &stalls_});
  waker_.emplace();
  if (!options_.edge.prefixes.empty()) StartMirrors(edge_seed);
  if (options_.redis.has_value()) SLIP_RETURN_IF_ERROR(OpenRedisPort());
  FollowConditions();
  acceptor_->Start(std::move(hand_over));
  peers_->KeepBackChannels(&peer_serving_);
  disk_monitor_ = std::make_unique<DiskMonitor>(replica_.get(), maintenance_.get(), &stalls_,
                                                [this] { FollowConditions(); });
  return absl::OkStatus();
}

void Server::StartMirrors(uint64_t seed) {
  if (!options_.edge.hub.empty()) LeaveLossToDownloads(*replica_, options_.edge.prefixes, gaps_);
  // Without its key index, the edge tells of the hosts that report anew. Its status says why.
  fleet_->hosts().Recall().IgnoreError();
  edge_ = std::make_unique<LocalEdge>(options_.edge, service_, &gaps_, &fleet_->hosts(),
                                      options_.data_directory, seed, security());
  serving_.edge = admin_serving_.edge = &edge_->edge();
  // Clients wait meanwhile, as their connections are not accepted yet.
  edge_->edge().AwaitGaps(kFirstContactMax);
}

absl::Status Server::OpenRedisPort() {
  SLIP_ASSIGN_OR_RETURN(
      redis_,
      redis::Port::Open(*options_.redis, {.service = &service_,
                                          .gate = &gate_,
                                          .access_log = &call_records_.access_log,
                                          .security = security(),
                                          .group_news = &group_news_,
                                          .listen_host = endpoint_.host,
                                          .connections = options_.connections,
                                          .handshake_time_max = options_.handshake_time_max}));
  serving_.redis = admin_serving_.redis = redis_.get();
  return absl::OkStatus();
}

void Server::FollowConditions() {
  const bool is_ready = conditions_->Look().is_ready();
  if (std::exchange(is_ready_, is_ready) != is_ready)
    grpc_server_->GetHealthCheckService()->SetServingStatus(is_ready);
  // The replica sees no call that the gate refuses, be it direct or by a back channel.
  if (peer_gate_.TakeRefusal()) replica_->store().disk().NoteCall();
  const gossip::DiskState disk = replica_->store().disk().state();
  if (std::exchange(disk_, disk) == disk) return;
  const bool hangs = disk == gossip::DiskState::kHanging;
  // The gates refuse, as the workers behind them may all be waiting for the disk.
  for (CallGate* const gate : {&peer_gate_, &admin_gate_}) gate->set_disk_hangs(hangs);
  push_lanes_->set_disk_hangs(hangs);
  if (hangs) commits_->NoteHang();
  protocol_->Wake();
}

absl::Status Server::Drain() {
  drained_ = true;
  disk_monitor_.reset();  // It would announce the services again.
  // Unlike ours, Redis clients do not take a refused command to another node.
  if (redis_ != nullptr) redis_->Dismiss();
  gate_.StartDraining();
  peer_gate_.StartDraining();
  admin_gate_.StartDraining();
  watcher_gate_.StartDraining();
  background_gate_.StartDraining();
  if (protocol_ != nullptr) {
    replica_->LimitWaits(kDrainingWaitMax);
    protocol_->Wake();
  }
  if (replica_ != nullptr) {
    snapshots_->Stop();
    // Before anything that takes time: whoever waits for the process may lose patience and kill it.
    // If it fails, so does Close.
    replica_->engine().Flush(storage::Engine::FlushMode::kSync).status().IgnoreError();
  }
  streams_.DrainAll();
  if (edge_ != nullptr) edge_->Stop();
  if (grpc_server_ != nullptr) {
    if (auto* const health = grpc_server_->GetHealthCheckService(); health != nullptr) {
      health->SetServingStatus(false);
    }
    if (redis_ != nullptr) redis_->Stop();
    // Not gRPC's own deadline: it waits for connections too, which idle clients keep open.
    const absl::Duration deadline = SteadyNow() + options_.drain_timeout;
    gate_.AwaitIdle(options_.drain_timeout);
    if (protocol_ != nullptr) AwaitLastPushes(*replica_, *protocol_);
    peer_gate_.AwaitIdle(deadline - SteadyNow());
    admin_gate_.AwaitIdle(deadline - SteadyNow());
    background_gate_.AwaitIdle(deadline - SteadyNow());
    watcher_gate_.AwaitIdle(std::min(kDrainingWaitMax, deadline - SteadyNow()));
    acceptor_->Stop();  // What gRPC is handed later would never be closed.
    if (acceptor_->CountConnections().open_count > 0) gate_.Linger(options_.drain_linger);
    acceptor_->CutStalled(kLastStallMax);  // gRPC does not shut down while one of its writes waits.
    grpc_server_->Shutdown(absl::ToChronoTime(WallNow()));
    push_lanes_->Stop();
  }
  if (replica_ == nullptr) return absl::OkStatus();
  // No call is left but those of back channels, which may wait on the protocol path. What the node
  // asked of its peers is dropped.
  peers_->CloseBackChannels();
  fleet_->Stop();
  if (protocol_ != nullptr) protocol_->Stop();
  peers_->Stop();
  workers_->Stop();
  readers_->Stop();
  writers_->Stop();
  peer_workers_->Stop();
  repair_workers_->Stop();
  root_workers_->Stop();
  admin_workers_->Stop();
  watcher_workers_->Stop();
  background_workers_->Stop();
  commits_->Stop();
  maintenance_->Stop();
  return replica_->Close();
}

void Server::HurryDrain() {
  gate_.StopAwaiting();
  peer_gate_.StopAwaiting();
  admin_gate_.StopAwaiting();
  watcher_gate_.StopAwaiting();
  background_gate_.StopAwaiting();
}

void Server::TakeUp(const ServerOptions& options) {
  replica_->SetGossipInterval(options.replica.gossip_interval);
  protocol_->SetPeers(options.replica.peers);  // Wakes it, for the interval too.
  maintenance_->SetScrubOptions(options.maintenance.scrub);
  gate_.SetLimits(options.calls);
  peer_gate_.SetLimits(options.calls);
  transactions_.SetLimits(options.transactions);
  listings_.SetLimits(options.listings);
  acceptor_->SetDescriptorCountMax(options.connections.descriptor_count_max);
  if (redis_ != nullptr) redis_->SetDescriptorCountMax(options.connections.descriptor_count_max);
}

void Server::SetLink(absl::string_view endpoint, Link link) { peers_->SetLink(endpoint, link); }

std::shared_ptr<grpc::Channel> Server::OpenLocalChannel() const {
  grpc::ChannelArguments arguments;
  arguments.SetMaxReceiveMessageSize(-1);  // Answers are bounded where they are made.
  return grpc_server_->InProcessChannel(arguments);
}

void Server::ReportFailure(const absl::Status& status) {
  if (!failure_reported_.exchange(true)) on_failure_(status);
}

void SetUpGrpc() {
  AllowTls13Alone();
  // Only --hub-proxy makes a connection use a proxy, and no_proxy must not undo that flag.
  setenv("no_grpc_proxy", "none.invalid", /*replace=*/1);
  grpc_init();
  if (std::getenv("GRPC_VERBOSITY") == nullptr) {
    gpr_set_log_function([](gpr_log_func_args*) {});
  }
}

}  // namespace slipstream::node
