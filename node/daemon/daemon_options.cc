#include "node/daemon/daemon_options.h"

#include <unistd.h>

#include <algorithm>
#include <cstdint>
#include <limits>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "absl/types/optional.h"
#include "base/arguments.h"
#include "base/crc32c.h"
#include "base/status_macros.h"
#include "gossip/marks/level.h"
#include "node/daemon/machine_limits.h"
#include "node/daemon/memory_budget.h"
#include "node/peer/own_address.h"
#include "node/replica/replica_types.h"
#include "node/sockets/endpoint.h"
#include "node/threads/maintenance.h"
#include "node/wire/wire.h"
#include "storage/options.h"

namespace slipstream::node {
namespace {

constexpr uint64_t kMebibyte = 1 << 20;
constexpr uint64_t kScrubRateMax = uint64_t{1} << 40;  // More than any device reads.
constexpr absl::Duration kScrubIntervalMin = absl::Seconds(1);
constexpr absl::Duration kScrubIntervalMax = absl::Hours(24 * 365);
// With less there is no room for what does not grow with the keys.
constexpr uint64_t kMemoryLimitBytesMin = 64 << 20;
constexpr uint64_t kMemoryLimitBytesMax = uint64_t{1} << 44;  // More than any machine has.
// gRPC's own clients send a few hundred bytes of it, and tracing some more.
constexpr uint64_t kMetadataBytesMin = 8 << 10;
constexpr uint64_t kMetadataBytesMax = 1 << 20;
// Room for the greatest batch with the most conditions, each on the longest key.
constexpr uint64_t kMessageBytesMax = 16 << 20;
// Any single call fits in.
constexpr uint64_t kCallBytesMin = kMessageBytesMax;
constexpr absl::Duration kHandshakeTimeMin = absl::Seconds(1);
constexpr absl::Duration kHandshakeTimeMax = absl::Minutes(10);
constexpr absl::Duration kConnectionAgeMin = absl::Seconds(1);
constexpr absl::Duration kConnectionAgeMax = absl::Hours(480);  // gRPC counts it in 31 bits.
constexpr absl::Duration kClientSilenceMin = absl::Seconds(1);
constexpr absl::Duration kClientSilenceMax = absl::Hours(24);
constexpr size_t kDefaultRedisLoopsMax = 8;
constexpr size_t kRedisLoopsMax = 64;
constexpr size_t kRedisGroupBytesMax = 64;
constexpr absl::Duration kDownAfterMin = absl::Seconds(1);
constexpr absl::Duration kDownAfterMax = absl::Minutes(1);

// Returns the limit's share of the memory that there is, and the cache's of the limit: a quarter,
// in a number that people can read.
uint64_t MemoryShare(uint64_t bytes) { return bytes / 4 / kMebibyte * kMebibyte; }

absl::Status Invalid(absl::string_view flag, absl::string_view what) {
  return absl::InvalidArgumentError(absl::StrCat(flag, ": ", what));
}

template <typename T>
struct Range {
  T min;
  T max;
};
constexpr uint32_t kCompactionSlackSegments = 4;

// For what storage::ValidateOptions bounds.
constexpr Range<uint64_t> kAnySize = {0, std::numeric_limits<uint64_t>::max()};

absl::StatusOr<uint64_t> SizeOf(absl::string_view flag, absl::string_view text,
                                const Range<uint64_t>& range) {
  const absl::StatusOr<uint64_t> bytes = base::ParseSize(text);
  if (!bytes.ok()) return Invalid(flag, bytes.status().message());
  if (*bytes >= range.min && *bytes <= range.max) return *bytes;
  return Invalid(flag, absl::StrCat("\"", text, "\" must be ", base::FormatSize(range.min), " to ",
                                    base::FormatSize(range.max)));
}

absl::StatusOr<absl::Duration> DurationOf(absl::string_view flag, absl::string_view text,
                                          const Range<absl::Duration>& range) {
  const absl::StatusOr<absl::Duration> duration = base::ParseDuration(text);
  if (!duration.ok()) return Invalid(flag, duration.status().message());
  if (*duration >= range.min && *duration <= range.max) return *duration;
  return Invalid(flag, absl::StrCat("\"", text, "\" must be ", base::FormatDuration(range.min),
                                    " to ", base::FormatDuration(range.max)));
}

absl::StatusOr<int> CountOf(absl::string_view flag, absl::string_view text) {
  int count = 0;
  if (absl::SimpleAtoi(text, &count) && count >= 1) return count;
  return Invalid(flag, absl::StrCat("\"", text, "\" must be a positive integer"));
}

absl::StatusOr<std::vector<std::string>> ParseMembers(absl::string_view flag,
                                                      const std::string& text,
                                                      const Endpoint& self) {
  std::vector<std::string> peers;
  if (text.empty()) return peers;
  const std::vector<std::string> words = absl::StrSplit(text, ',');
  if (words.size() > kPeersMax + 1) {
    return Invalid(flag, absl::StrCat(words.size(), " members, of at most ", kPeersMax + 1));
  }
  for (size_t index = 0; index < words.size(); ++index) {
    const absl::string_view word = absl::StripAsciiWhitespace(words[index]);
    if (word.find_first_of(" \t\n;") != absl::string_view::npos) {
      return Invalid(flag, absl::StrCat("\"", word,
                                        "\": members are separated by commas, as in "
                                        "10.0.0.1:7400,10.0.0.2:7400"));
    }
    const absl::StatusOr<Endpoint> peer = ParseEndpoint(word);
    if (!peer.ok()) {
      return Invalid(flag, absl::StrCat("peer ", index + 1, ", ", peer.status().message()));
    }
    if (peer->port == 0) {
      return Invalid(flag, absl::StrCat("peer ", index + 1, ", \"", word,
                                        "\": port 0 is not a valid peer port"));
    }
    const std::string name = ToString(*peer);
    if (std::find(peers.begin(), peers.end(), name) != peers.end()) {
      if (*peer == self) continue;
      return Invalid(flag, absl::StrCat("\"", name, "\" is listed twice"));
    }
    peers.push_back(name);
  }
  return peers;
}

absl::Status SetSync(const std::string& text, ServerOptions& options) {
  if (text == "always") {
    options.replica.storage.sync = storage::SyncPolicy::kAlways;
    return absl::OkStatus();
  }
  if (text == "none") {
    options.replica.storage.sync = storage::SyncPolicy::kNone;
    return absl::OkStatus();
  }
  absl::string_view interval = text;
  if (!absl::ConsumePrefix(&interval, "interval:") || interval.empty()) {
    return Invalid("--sync", absl::StrCat("\"", text,
                                          "\" must be always, interval:DURATION like "
                                          "interval:100ms, or none"));
  }
  const bool is_number = std::all_of(interval.begin(), interval.end(), absl::ascii_isdigit);
  const std::string with_unit = absl::StrCat(interval, is_number ? "ms" : "");
  SLIP_ASSIGN_OR_RETURN(options.sync_interval, DurationOf("--sync=interval", with_unit,
                                                          {kSyncIntervalMin, kSyncIntervalMax}));
  options.replica.storage.sync = storage::SyncPolicy::kInterval;
  return absl::OkStatus();
}

absl::Status SetCompression(const std::string& text, storage::Options& options) {
  if (text == "auto") {
    options.compression = storage::Compression::kAuto;
  } else if (text == "none") {
    options.compression = storage::Compression::kNone;
  } else if (text == "lz4") {
    options.compression = storage::Compression::kLz4;
  } else if (text == "zstd") {
    options.compression = storage::Compression::kZstd;
  } else {
    return Invalid("--compression", absl::StrCat("\"", text, "\" must be auto, none, lz4 or zstd"));
  }
  return absl::OkStatus();
}

absl::StatusOr<std::string> NodeName(const std::string& text, const Endpoint& listen) {
  if (text.empty()) {
    const std::string host = HostName();
    // A port that is yet to be chosen makes no name.
    return listen.port == 0 ? absl::StrCat(host, "-pid", getpid())
                            : absl::StrCat(host, "-", listen.port);
  }
  const bool printable = std::all_of(text.begin(), text.end(), absl::ascii_isgraph);
  if (text.size() > kNodeNameBytesMax || !printable) {
    return Invalid("--node-name", absl::StrCat("\"", text, "\" must be 1 to ", kNodeNameBytesMax,
                                               " printable ASCII characters without spaces"));
  }
  return text;
}

absl::StatusOr<uint64_t> MemoryLimit(const std::string& text) {
  if (text.empty()) {
    const uint64_t bytes = ShareOutMemory(MemoryForThisProcess()).data_bytes;
    return bytes == 0 ? 0 : std::max(bytes, kMemoryLimitBytesMin);
  }
  SLIP_ASSIGN_OR_RETURN(const uint64_t bytes,
                        SizeOf("--memory-limit", text, {0, kMemoryLimitBytesMax}));
  if (bytes == 0 || bytes >= kMemoryLimitBytesMin) return bytes;
  return Invalid("--memory-limit", absl::StrCat("\"", text, "\" must be 0, for none, or at least ",
                                                base::FormatSize(kMemoryLimitBytesMin)));
}

absl::Status SetMemory(const FlagTexts& texts, storage::Options& options) {
  SLIP_ASSIGN_OR_RETURN(const uint64_t limit_bytes, MemoryLimit(texts.memory_limit));
  options.memory_limit_bytes = limit_bytes;
  if (texts.value_cache.empty()) {
    if (limit_bytes != 0) options.value_cache_bytes = MemoryShare(limit_bytes);
    return absl::OkStatus();
  }
  SLIP_ASSIGN_OR_RETURN(options.value_cache_bytes, SizeOf("--value-cache", texts.value_cache,
                                                          {0, storage::kValueCacheBytesCeiling}));
  if (limit_bytes != 0 && options.value_cache_bytes > limit_bytes / 2) {
    return Invalid("--value-cache",
                   absl::StrCat("\"", texts.value_cache, "\" must be at most half of the ",
                                base::FormatSize(limit_bytes), " of --memory-limit"));
  }
  return absl::OkStatus();
}

// Returns whether `text` is `on`, the word for that, and not "off", which are all that there is.
absl::StatusOr<bool> IsOn(absl::string_view flag, absl::string_view text, absl::string_view on) {
  if (text == on || text == "off") return text == on;
  return Invalid(flag, absl::StrCat("\"", text, "\" must be ", on, " or off"));
}

absl::Status SetStorage(const FlagTexts& texts, storage::Options& options) {
  SLIP_ASSIGN_OR_RETURN(
      const uint64_t value_bytes_max,
      SizeOf("--value-bytes-max", texts.value_bytes_max, {1, storage::kValueBytesCeiling}));
  storage::Limits& limits = options.limits;
  limits.value_bytes_max = static_cast<uint32_t>(value_bytes_max);
  // One put is a batch too.
  limits.batch_bytes_max =
      std::max(limits.batch_bytes_max, limits.value_bytes_max + limits.key_bytes_max);
  SLIP_RETURN_IF_ERROR(SetMemory(texts, options));
  options.compaction_slack_segments = kCompactionSlackSegments;
  SLIP_ASSIGN_OR_RETURN(options.segment_bytes,
                        SizeOf("--segment-bytes", texts.segment_bytes, kAnySize));
  if (const absl::Status status = storage::ValidateOptions(options); !status.ok()) {
    return Invalid("--segment-bytes", status.message());
  }
  SLIP_ASSIGN_OR_RETURN(options.key_index, IsOn("--key-index", texts.key_index, "on"));
  return SetCompression(texts.compression, options);
}

absl::Status SetLimits(const FlagTexts& texts, ServerOptions& server) {
  SLIP_ASSIGN_OR_RETURN(server.connections.descriptor_count_max,
                        CountOf("--connections-max", texts.connections_max));
  SLIP_ASSIGN_OR_RETURN(server.connection_age_max,
                        DurationOf("--connection-age-max", texts.connection_age_max,
                                   {kConnectionAgeMin, kConnectionAgeMax}));
  SLIP_ASSIGN_OR_RETURN(server.calls_per_connection_max,
                        CountOf("--calls-per-connection-max", texts.calls_per_connection_max));
  SLIP_ASSIGN_OR_RETURN(server.metadata_bytes_max,
                        SizeOf("--metadata-bytes-max", texts.metadata_bytes_max,
                               {kMetadataBytesMin, kMetadataBytesMax}));
  SLIP_ASSIGN_OR_RETURN(
      server.message_bytes_max,
      SizeOf("--message-bytes-max", texts.message_bytes_max, {kReceiveBytesMax, kMessageBytesMax}));
  SLIP_ASSIGN_OR_RETURN(server.handshake_time_max,
                        DurationOf("--handshake-time-max", texts.handshake_time_max,
                                   {kHandshakeTimeMin, kHandshakeTimeMax}));
  SLIP_ASSIGN_OR_RETURN(server.calls.calls_max, CountOf("--calls-max", texts.calls_max));
  const MemoryBudget budget = ShareOutMemory(MemoryForThisProcess());
  server.watch_bytes_max = budget.watch_bytes;
  server.grpc_bytes_max = budget.grpc_bytes;
  SLIP_ASSIGN_OR_RETURN(server.calls.bytes_max,
                        texts.call_bytes_max.empty()
                            ? budget.call_bytes
                            : SizeOf("--call-bytes-max", texts.call_bytes_max,
                                     {kCallBytesMin, kMemoryLimitBytesMax}));
  SLIP_ASSIGN_OR_RETURN(server.transactions.open_max,
                        CountOf("--transactions-max", texts.transactions_max));
  SLIP_ASSIGN_OR_RETURN(server.transactions.idle_timeout,
                        DurationOf("--transaction-silence-max", texts.transaction_silence_max,
                                   {kClientSilenceMin, kClientSilenceMax}));
  SLIP_ASSIGN_OR_RETURN(server.listings.idle_timeout,
                        DurationOf("--reader-silence-max", texts.reader_silence_max,
                                   {kClientSilenceMin, kClientSilenceMax}));
  return absl::OkStatus();
}

absl::Status SetMembers(const FlagTexts& texts, const Endpoint& listen, ReplicaOptions& replica) {
  SLIP_ASSIGN_OR_RETURN(replica.peers, ParseMembers("--peers", texts.peers, listen));
  replica.is_in_peers = std::erase(replica.peers, ToString(listen)) > 0;
  replica.is_non_voter = texts.non_voter;
  if (texts.non_voter_absence_max != "off") {
    SLIP_ASSIGN_OR_RETURN(replica.non_voter_absence_max,
                          DurationOf("--non-voter-absence-max", texts.non_voter_absence_max,
                                     {kExpiredGraceMin, kExpiredGraceMax}));
  }
  if (texts.join.empty()) return absl::OkStatus();
  if (!replica.peers.empty()) {
    return Invalid(
        "--join",
        "cannot be combined with --peers: a node that joins learns the members from the cluster");
  }
  SLIP_ASSIGN_OR_RETURN(replica.join, ParseMembers("--join", texts.join, listen));
  return absl::OkStatus();
}

absl::Status SetListen(const FlagTexts& texts, ServerOptions& server) {
  server.socket_path = texts.listen_unix;
  server.has_port = texts.listen != "none";
  if (server.has_port) {
    absl::StatusOr<Endpoint> listen = ParseEndpoint(texts.listen);
    if (!listen.ok()) return Invalid("--listen", listen.status().message());
    server.listen = *std::move(listen);
    return absl::OkStatus();
  }
  if (texts.listen_unix.empty()) return Invalid("--listen", "none needs --listen-unix");
  if (!texts.peers.empty() || !texts.join.empty())
    return Invalid("--listen", "a member of a cluster needs a port");
  // The default port stays in the node's name. With no host, it equals no other address.
  server.listen.host.clear();
  return absl::OkStatus();
}

absl::Status SetServer(const FlagTexts& texts, ServerOptions& server) {
  SLIP_RETURN_IF_ERROR(SetListen(texts, server));
  server.data_directory = texts.data_directory;
  SLIP_RETURN_IF_ERROR(SetMembers(texts, server.listen, server.replica));
  SLIP_ASSIGN_OR_RETURN(server.replica.name, NodeName(texts.node_name, server.listen));
  if (!texts.node_name.empty()) server.replica.machine.node = server.replica.name;
  if (!texts.cluster_name.empty() && !storage::IsClusterName(texts.cluster_name)) {
    return Invalid("--cluster-name", absl::StrCat("\"", texts.cluster_name, "\" must be 1 to ",
                                                  storage::kClusterNameBytesMax,
                                                  " printable ASCII characters without spaces"));
  }
  server.replica.storage.cluster_name = texts.cluster_name;
  SLIP_ASSIGN_OR_RETURN(server.replica.gossip_interval,
                        DurationOf("--gossip-interval", texts.gossip_interval,
                                   {kGossipIntervalMin, kGossipIntervalMax}));
  SLIP_RETURN_IF_ERROR(SetSync(texts.sync, server));
  const absl::optional<gossip::Level> level = gossip::LevelNamed(texts.write_level);
  if (!level.has_value() || level == gossip::Level::kSerial) {
    return Invalid("--write-level",
                   absl::StrCat("\"", texts.write_level, "\" is none of one, quorum, all"));
  }
  server.write_level = *level;
  SLIP_RETURN_IF_ERROR(SetStorage(texts, server.replica.storage));
  SLIP_RETURN_IF_ERROR(SetLimits(texts, server));
  SLIP_ASSIGN_OR_RETURN(server.maintenance.scrub.bytes_per_second,
                        SizeOf("--scrub-rate", texts.scrub_rate, {0, kScrubRateMax}));
  SLIP_ASSIGN_OR_RETURN(
      server.maintenance.scrub.interval,
      DurationOf("--scrub-interval", texts.scrub_interval, {kScrubIntervalMin, kScrubIntervalMax}));
  SLIP_ASSIGN_OR_RETURN(
      server.replica.expired_grace,
      DurationOf("--expired-grace", texts.expired_grace, {kExpiredGraceMin, kExpiredGraceMax}));
  // Peers may heal what cannot be read; a node alone must be told that losing it is accepted.
  if (!server.replica.peers.empty() || !server.replica.join.empty())
    server.replica.storage.on_damage = storage::OnDamage::kKeepRest;
  if (texts.accept_data_loss) server.replica.storage.on_damage = storage::OnDamage::kServeRest;
  return absl::OkStatus();
}

absl::Status SetHubLink(const FlagTexts& texts, EdgeOptions& edge) {
  if (texts.hub_heartbeat != "auto") {
    const absl::StatusOr<absl::Duration> heartbeat = base::ParseDuration(texts.hub_heartbeat);
    if (!heartbeat.ok()) return Invalid("--hub-heartbeat", heartbeat.status().message());
    if (*heartbeat < absl::Seconds(1) || *heartbeat > kHeartbeatMax)
      return Invalid("--hub-heartbeat", "must be auto, or from 1s to 1h");
    edge.heartbeat = *heartbeat;
  }
  if (texts.hub_proxy.empty()) return absl::OkStatus();
  edge.proxy = std::string(absl::StripSuffix(texts.hub_proxy, "/"));
  absl::string_view authority = edge.proxy;
  // gRPC would dial the hub itself. The message repeats nothing, as the URL may have a password.
  if (!absl::ConsumePrefix(&authority, "http://") ||
      !ParseEndpoint(authority.substr(authority.rfind('@') + 1)).ok()) {
    return Invalid("--hub-proxy", "must be http://HOST:PORT or http://USER:PASSWORD@HOST:PORT");
  }
  return absl::OkStatus();
}

absl::Status SetEdge(const FlagTexts& texts, ServerOptions& server) {
  EdgeOptions& edge = server.edge;
  SLIP_ASSIGN_OR_RETURN(edge.hub, ParseMembers("--hub", texts.hub, server.listen));
  SLIP_RETURN_IF_ERROR(
      AddMirroredPrefixes(MirrorDirection::kDownload, texts.download, edge.prefixes));
  SLIP_RETURN_IF_ERROR(AddMirroredPrefixes(MirrorDirection::kUpload, texts.upload, edge.prefixes));
  SLIP_RETURN_IF_ERROR(SetHubLink(texts, edge));
  const ReplicaOptions& replica = server.replica;
  if (edge.hub.empty()) {
    if (!texts.hub_tls_directory.empty()) return Invalid("--hub-tls-dir", "needs --hub");
    if (edge.prefixes.empty() || !replica.peers.empty() || !replica.join.empty())
      return absl::OkStatus();
    return Invalid(absl::StrCat("--", DirectionName(edge.prefixes[0].direction)),
                   "needs --hub, on this node or on one of its --peers");
  }
  if (edge.prefixes.empty()) return Invalid("--hub", "needs --download or --upload");
  if (!replica.storage.key_index) return Invalid("--key-index", "must be on for a node with --hub");
  // The hub heals what cannot be read, as peers do.
  if (!texts.accept_data_loss) server.replica.storage.on_damage = storage::OnDamage::kKeepRest;
  for (const std::string& node : edge.hub) {
    const auto has = [&node](const auto& list) {
      return std::count(list.begin(), list.end(), node) > 0;
    };
    if (node == ToString(server.listen) || has(replica.peers) || has(replica.join)) {
      return Invalid(
          "--hub",
          absl::StrCat("\"", node,
                       "\" is in this node's own cluster; an edge cannot be a member of its hub"));
    }
  }
  return absl::OkStatus();
}

absl::Status SetRedisPlainListen(const FlagTexts& texts, redis::PortOptions& options) {
  constexpr absl::string_view kFlag = "--redis-plain-listen";
  if (texts.redis_plain_listen.empty()) return absl::OkStatus();
  const absl::StatusOr<Endpoint> listen = ParseEndpoint(texts.redis_plain_listen);
  if (!listen.ok()) return Invalid(kFlag, listen.status().message());
  if (listen->port != 0 && *listen == options.listen)
    return Invalid(kFlag, "is the same address as --redis-listen; use another port");
  if (options.users_path.empty())
    return Invalid(kFlag, "needs --redis-users, as its clients present no certificate");
  options.plain_listen = *listen;
  return absl::OkStatus();
}

absl::Status SetRedisGroup(const FlagTexts& texts, redis::PortOptions& options) {
  const std::string& name = options.group = texts.redis_group;
  if (name.empty() && !(texts.redis_announce.empty() && texts.redis_down_after.empty()))
    return Invalid("--redis-group", "is needed by --redis-announce and --redis-down-after");
  // A Sentinel's messages have it between blanks.
  if (name.size() > kRedisGroupBytesMax || !std::ranges::all_of(name, absl::ascii_isgraph)) {
    return Invalid("--redis-group", absl::StrCat("must be up to ", kRedisGroupBytesMax,
                                                 " characters of ASCII, without blanks"));
  }
  if (!texts.redis_down_after.empty()) {
    SLIP_ASSIGN_OR_RETURN(
        options.down_after,
        DurationOf("--redis-down-after", texts.redis_down_after, {kDownAfterMin, kDownAfterMax}));
  }
  if (texts.redis_announce.empty()) return absl::OkStatus();
  absl::StatusOr<Endpoint> announce = ParseEndpoint(texts.redis_announce);
  if (const auto host = ParseEndpoint(texts.redis_announce + ":0"); host.ok()) announce = host;
  if (!announce.ok()) return Invalid("--redis-announce", announce.status().message());
  options.announce = *announce;
  return absl::OkStatus();
}

absl::StatusOr<size_t> RedisLoopCount(const std::string& text) {
  // The other half is for the log, the peers and the tree.
  if (text.empty()) return std::clamp<size_t>(CoresForThisProcess() / 2, 1, kDefaultRedisLoopsMax);
  size_t count = 0;
  if (absl::SimpleAtoi(text, &count) && count >= 1 && count <= kRedisLoopsMax) return count;
  return Invalid("--redis-threads", absl::StrCat("\"", text, "\" must be 1 to ", kRedisLoopsMax));
}

absl::Status SetRedis(const FlagTexts& texts, ServerOptions& server) {
  if (texts.redis_listen.empty()) {
    const bool has_other_flag = texts.redis_scripts || !texts.redis_keys.empty() ||
                                !texts.redis_databases.empty() || !texts.redis_users.empty() ||
                                !texts.redis_plain_listen.empty() || !texts.redis_threads.empty() ||
                                !texts.redis_group.empty() || !texts.redis_announce.empty() ||
                                !texts.redis_down_after.empty();
    return has_other_flag ? Invalid("--redis-listen", "is needed by the other settings for Redis")
                          : absl::OkStatus();
  }
  const absl::StatusOr<Endpoint> listen = ParseEndpoint(texts.redis_listen);
  if (!listen.ok()) return Invalid("--redis-listen", listen.status().message());
  if (listen->port != 0 && *listen == server.listen)
    return Invalid("--redis-listen", "is the same address as --listen; use another port");
  if (!server.replica.storage.key_index)
    return Invalid("--key-index", "must be on for a node with --redis-listen");
  SLIP_ASSIGN_OR_RETURN(
      const redis::KeyRules rules,
      redis::KeyRules::Parse({.keys = texts.redis_keys, .databases = texts.redis_databases}));
  server.redis = redis::PortOptions{*listen, rules, texts.redis_users, texts.redis_scripts};
  SLIP_ASSIGN_OR_RETURN(server.redis->loop_count, RedisLoopCount(texts.redis_threads));
  server.replica.redis_rules_crc = base::Crc32c(rules.text());
  SLIP_RETURN_IF_ERROR(SetRedisGroup(texts, *server.redis));
  return SetRedisPlainListen(texts, *server.redis);
}

absl::StatusOr<LogLevel> LevelOf(const std::string& text) {
  if (text == "info") return LogLevel::kInfo;
  if (text == "warning") return LogLevel::kWarning;
  if (text == "error") return LogLevel::kError;
  return Invalid("--log-level", absl::StrCat("\"", text, "\" must be info, warning or error"));
}

absl::Status SetAdminListen(const FlagTexts& texts, DaemonOptions& options) {
  if (texts.admin_listen.empty()) return absl::OkStatus();
  absl::StatusOr<Endpoint> listen = ParseEndpoint(texts.admin_listen);
  if (!listen.ok()) return Invalid("--admin-listen", listen.status().message());
  if (listen->port != 0 && *listen == options.server.listen) {
    return Invalid("--admin-listen",
                   absl::StrCat("\"", texts.admin_listen,
                                "\" is the same address as --listen; use another port"));
  }
  options.admin_listen = *std::move(listen);
  return absl::OkStatus();
}

// FAILED_PRECONDITION if other machines can reach `listen` and `is_allowed` does not say so.
absl::Status CheckReach(absl::string_view flag, const Endpoint& listen, bool is_allowed) {
  const absl::StatusOr<Reach> reach = ReachOf(listen.host);
  if (!reach.ok()) return absl::NotFoundError(absl::StrCat(flag, ": ", reach.status().message()));
  if (*reach == Reach::kLoopback || is_allowed) return absl::OkStatus();
  return absl::FailedPreconditionError(absl::StrCat(
      flag, ": other machines can reach ", ToString(listen),
      ", without encryption or authentication; give the node a certificate (--tls-dir, slipctl "
      "cert --help), listen on 127.0.0.1, or say --insecure-allow-remote"));
}

}  // namespace

absl::StatusOr<DaemonOptions> InterpretFlags(FlagTexts& texts) {
  DaemonOptions options;
  SLIP_RETURN_IF_ERROR(SetServer(texts, options.server));
  SLIP_RETURN_IF_ERROR(SetAdminListen(texts, options));
  SLIP_RETURN_IF_ERROR(SetEdge(texts, options.server));
  SLIP_RETURN_IF_ERROR(SetRedis(texts, options.server));
  options.tls_directory = texts.tls_directory;
  options.hub_tls_directory = texts.hub_tls_directory;
  SLIP_ASSIGN_OR_RETURN(const bool direct_io, IsOn("--direct-io", texts.direct_io, "auto"));
  options.direct_io = direct_io ? storage::DirectIo::kWherePossible : storage::DirectIo::kNever;
  SLIP_ASSIGN_OR_RETURN(const bool io_uring, IsOn("--io-uring", texts.io_uring, "auto"));
  options.io_uring = io_uring ? storage::UseIoUring::kWherePossible : storage::UseIoUring::kNever;
  if (texts.log_format != "text" && texts.log_format != "json") {
    return Invalid("--log-format", absl::StrCat("\"", texts.log_format, "\" must be text or json"));
  }
  options.log_format = texts.log_format == "json" ? LogFormat::kJson : LogFormat::kText;
  SLIP_ASSIGN_OR_RETURN(options.log_level, LevelOf(texts.log_level));
  options.insecure_allow_remote = texts.insecure_allow_remote;
  if (texts.insecure_allow_remote && !texts.tls_directory.empty()) {
    return Invalid("--insecure-allow-remote",
                   "is for a node without --tls-dir; with it, other machines can reach the node");
  }
  const ReplicaOptions& replica = options.server.replica;
  texts.node_name = replica.name;
  texts.memory_limit = base::FormatSize(replica.storage.memory_limit_bytes);
  texts.call_bytes_max = base::FormatSize(options.server.calls.bytes_max);
  texts.value_cache = base::FormatSize(replica.storage.value_cache_bytes);
  return options;
}

absl::Status CheckListenReach(const DaemonOptions& options) {
  const bool is_allowed = options.insecure_allow_remote || !options.tls_directory.empty();
  if (options.server.has_port)
    SLIP_RETURN_IF_ERROR(CheckReach("--listen", options.server.listen, is_allowed));
  if (const absl::optional<redis::PortOptions>& redis = options.server.redis) {
    const bool asks_who = !options.tls_directory.empty() || !redis->users_path.empty();
    const absl::Status reach = CheckReach("--redis-listen", redis->listen, is_allowed && asks_who);
    if (absl::IsFailedPrecondition(reach))
      return absl::FailedPreconditionError(absl::StrCat(reach.message(), " with --redis-users"));
    SLIP_RETURN_IF_ERROR(reach);
    const absl::Status plain_reach =
        redis->plain_listen.has_value()
            ? CheckReach("--redis-plain-listen", *redis->plain_listen, /*is_allowed=*/false)
            : absl::OkStatus();
    if (absl::IsFailedPrecondition(plain_reach))
      return absl::FailedPreconditionError(
          "--redis-plain-listen: must be on loopback, such as 127.0.0.1, as it encrypts nothing");
    SLIP_RETURN_IF_ERROR(plain_reach);
  }
  if (!options.admin_listen.has_value()) return absl::OkStatus();
  return CheckReach("--admin-listen", *options.admin_listen, is_allowed);
}

}  // namespace slipstream::node
