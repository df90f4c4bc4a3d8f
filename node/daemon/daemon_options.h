// What the flags of slipstreamd mean: from the text of each to the options of the server, with its
// bounds. Which flags there are, and their help: daemon_flags.h.
#ifndef SLIPSTREAM_NODE_DAEMON_DAEMON_OPTIONS_H_
#define SLIPSTREAM_NODE_DAEMON_DAEMON_OPTIONS_H_

#include <cstddef>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "node/daemon/log.h"
#include "node/server.h"
#include "node/sockets/endpoint.h"
#include "storage/io/posix_file_system.h"

namespace slipstream::node {

inline constexpr size_t kPeersMax = 63;
inline constexpr absl::Duration kGossipIntervalMin = absl::Milliseconds(10);
inline constexpr absl::Duration kGossipIntervalMax = absl::Hours(1);
inline constexpr absl::Duration kSyncIntervalMin = absl::Milliseconds(1);
inline constexpr absl::Duration kSyncIntervalMax = absl::Minutes(1);
inline constexpr absl::Duration kExpiredGraceMin = absl::Seconds(1);
inline constexpr absl::Duration kExpiredGraceMax = absl::Hours(8760);

struct DaemonOptions {
  ServerOptions server;
  // Otherwise it is the default, which depends on where the daemon was started: see daemon_flags.h.
  bool data_directory_was_named = false;
  LogFormat log_format = LogFormat::kText;
  LogLevel log_level = LogLevel::kInfo;
  absl::optional<Endpoint> admin_listen;  // Where to answer HTTP; none: nowhere.
  std::string tls_directory;              // Empty: nothing is encrypted.
  std::string hub_tls_directory;          // Likewise, on the way to the hub.
  bool insecure_allow_remote = false;
  storage::DirectIo direct_io = storage::DirectIo::kWherePossible;
  storage::UseIoUring io_uring = storage::UseIoUring::kWherePossible;
};

// What the options hold, as it was written; their defaults. Where the default depends on the
// machine it is empty here.
struct FlagTexts {
  std::string config;
  std::string listen = "127.0.0.1:7400";
  std::string listen_unix;
  std::string admin_listen;
  std::string data_directory = "./slipstream-data";
  std::string peers;
  std::string join;
  std::string hub;
  std::string hub_tls_directory;
  std::string hub_heartbeat = "auto";
  std::string hub_proxy;
  std::string download;
  std::string upload;
  std::string redis_listen;
  std::string redis_plain_listen;
  std::string redis_keys;
  std::string redis_databases;
  std::string redis_users;
  std::string redis_threads;
  std::string redis_group;
  std::string redis_announce;
  std::string redis_down_after;
  std::string non_voter_absence_max = "off";
  std::string node_name;
  std::string cluster_name;
  std::string gossip_interval = "1s";
  std::string sync = "always";
  std::string write_level = "one";
  std::string direct_io = "auto";
  std::string io_uring = "auto";
  std::string compression = "auto";
  std::string key_index = "on";
  std::string log_format = "text";
  std::string log_level = "info";
  std::string expired_grace = "1h";
  std::string value_bytes_max = "1MiB";
  std::string segment_bytes = "64MiB";
  std::string scrub_rate = "8MiB";
  std::string scrub_interval = "1d";
  std::string connections_max = "10000";
  std::string connection_age_max = "1h";
  std::string calls_per_connection_max = "1024";
  std::string metadata_bytes_max = "16KiB";
  std::string message_bytes_max = "9MiB";
  std::string handshake_time_max = "20s";
  std::string calls_max = "4096";
  std::string call_bytes_max;  // Empty: a share of what there is.
  std::string transactions_max = "1024";
  std::string transaction_silence_max = "30s";
  std::string reader_silence_max = "1h";
  std::string memory_limit;  // Empty: a share of what there is.
  std::string value_cache;   // Empty: a share of the limit.
  std::string tls_directory;
  bool non_voter = false;
  bool redis_scripts = false;
  bool insecure_allow_remote = false;
  bool accept_data_loss = false;
};

// Writes into `texts` what an empty one stands for on this machine, too. INVALID_ARGUMENT, in one
// line that begins with the flag, and says what it holds and what it may hold.
absl::StatusOr<DaemonOptions> InterpretFlags(FlagTexts& texts);

// FAILED_PRECONDITION if another machine could reach an address to listen on and that was not asked
// for; NOT_FOUND if its host has no address. May block on a look-up of the name.
absl::Status CheckListenReach(const DaemonOptions& options);

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_DAEMON_DAEMON_OPTIONS_H_
