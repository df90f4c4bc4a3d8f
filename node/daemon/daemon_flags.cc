#include "node/daemon/daemon_flags.h"

#include <CLI/CLI.hpp>
#include <algorithm>
#include <array>
#include <functional>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "base/arguments.h"
#include "base/program_version.h"
#include "base/status_macros.h"
#include "base/suggest.h"
#include "node/daemon/given_settings.h"

namespace slipstream::node {
namespace {

constexpr absl::string_view kFooter = R"(
SIZE is 64MiB, 1GB or a number of bytes; DURATION is 500ms, 10s, 5m, 24h or 1d.

Each flag can be set in the environment (SLIPSTREAM_DATA_DIR=DIR) and, except --config, in a file
(data-dir = "DIR"). Flags override environment variables, which override the file.
  slipstreamd config print-default
      Prints a file with all options.
  slipstreamd config check --config=FILE
      Validates the configuration, and prints each effective setting with its source.

Examples:
  slipstreamd
      A single node on 127.0.0.1:7400 with its data in ./slipstream-data.
  slipstreamd demo
      A local three-node cluster to try out.
  slipstreamd --listen=127.0.0.1:7401 --data-dir=a \
              --peers=127.0.0.1:7401,127.0.0.1:7402,127.0.0.1:7403
      One of three nodes. --peers is the same on all of them.

It prints one line when it is ready. On SIGTERM or SIGINT it drains requests, flushes all writes to
disk and exits; a second signal cancels the remaining requests.)";

// What other programs call a flag of this one, too far from its name to be a slip.
struct OtherName {
  absl::string_view name;
  absl::string_view flag;
};
constexpr std::array kOtherNames = {
    OtherName{"--port", "--listen"},        OtherName{"-p", "--listen"},
    OtherName{"--bind", "--listen"},        OtherName{"--host", "--listen"},
    OtherName{"--address", "--listen"},     OtherName{"--addr", "--listen"},
    OtherName{"--data", "--data-dir"},      OtherName{"--dir", "--data-dir"},
    OtherName{"--directory", "--data-dir"}, OtherName{"-d", "--data-dir"},
    OtherName{"--seed", "--join"},          OtherName{"--seeds", "--peers"},
    OtherName{"--tls", "--tls-dir"},        OtherName{"--cert", "--tls-dir"},
    OtherName{"--name", "--node-name"},     OtherName{"--memory", "--memory-limit"},
};

bool TakesValue(const CLI::Option* option) { return option->get_items_expected_max() > 0; }

// Who the other members are, and what this node is to them.
void AddMemberFlags(CLI::App& app, FlagTexts& texts) {
  app.add_option("--peers", texts.peers,
                 "All cluster members; may include this node. Membership changes once a majority\n"
                 "of the voters has the new list. SIGHUP reloads it.\nDefault: none")
      ->type_name("HOST:PORT,...");
  app.add_option("--join", texts.join,
                 "Seed nodes. A new node joins through them, and a member uses them to find peers\n"
                 "whose addresses changed. All nodes may share one list.\nDefault: none")
      ->type_name("HOST:PORT,...");
  app.add_flag("--non-voter", texts.non_voter,
               "Join as a non-voter: it holds all keys and accepts writes, but counts for no\n"
               "quorum. For machines that are often offline.");
  app.add_option(
         "--non-voter-absence-max", texts.non_voter_absence_max,
         "Remove a non-voter that is unreachable for this long: 1s to 365d. Must be set on\n"
         "a majority of the voters.\nDefault: off")
      ->type_name("DURATION");
}

// What the node mirrors, and with whom.
void AddEdgeFlags(CLI::App& app, FlagTexts& texts) {
  app.add_option("--hub", texts.hub,
                 "Run as an edge: mirror prefixes with these nodes of another cluster, the hub.\n"
                 "Default: none")
      ->type_name("HOST:PORT,...");
  app.add_option("--hub-tls-dir", texts.hub_tls_directory,
                 "Directory with this edge's client certificate, from slipctl cert client.\n"
                 "Default: none; nothing is encrypted")
      ->type_name("DIR");
  app.add_option("--hub-heartbeat", texts.hub_heartbeat,
                 "Heartbeat interval between an idle edge and its hub: 1s to 1h, or auto (a few\n"
                 "seconds). A long interval saves metered traffic.\nDefault: auto")
      ->type_name("DURATION");
  app.add_option("--hub-proxy", texts.hub_proxy,
                 "HTTP proxy for connections to the hub: http://[USER:PASSWORD@]HOST:PORT.\n"
                 "Default: none")
      ->type_name("URL");
  app.add_option("--download", texts.download,
                 "Prefixes to replicate from the hub. They are read-only here.\nDefault: none")
      ->type_name("PREFIX,...")
      ->join(',');
  app.add_option("--upload", texts.upload,
                 "Prefixes to replicate to the hub. They stay writable here while the hub is\n"
                 "unreachable.\nDefault: none")
      ->type_name("PREFIX,...")
      ->join(',');
}

void AddRedisFlags(CLI::App& app, FlagTexts& texts) {
  app.add_option(
         "--redis-listen", texts.redis_listen,
         "Address for Redis clients; uses TLS if --tls-dir is set. Port 0 picks and logs a\n"
         "free port.\nDefault: disabled")
      ->type_name("HOST:PORT");
  app.add_option("--redis-plain-listen", texts.redis_plain_listen,
                 "Loopback address for Redis clients without TLS. They need a password from\n"
                 "--redis-users.\nDefault: disabled")
      ->type_name("HOST:PORT");
  app.add_option(
         "--redis-keys", texts.redis_keys,
         "Consistency mode by key pattern: local, session or serial. The first match wins,\n"
         "and the last pattern must be *.\nDefault: none; --redis-listen needs it")
      ->type_name("PATTERN=MODE,...");
  app.add_option("--redis-databases", texts.redis_databases,
                 "Key prefix under which each Redis database is stored.\n"
                 "Default: redis/0/ to redis/15/")
      ->type_name("NUMBER=PREFIX,...");
  app.add_option("--redis-users", texts.redis_users,
                 "File of Redis users, passwords and ACLs, from slipctl user add.\nDefault: none")
      ->type_name("FILE");
  app.add_option("--redis-group", texts.redis_group,
                 "Failover group. Nodes with the same name elect one active node for Redis\n"
                 "clients, and report it as this name's master, like Redis Sentinel.\n"
                 "Default: none")
      ->type_name("NAME");
  app.add_option("--redis-announce", texts.redis_announce,
                 "Address that the group advertises to Redis clients for this node.\n"
                 "Default: its host in --peers, and the port of --redis-listen")
      ->type_name("HOST[:PORT]");
  app.add_option("--redis-down-after", texts.redis_down_after,
                 "Failover timeout: a standby takes over if the active node is silent this long.\n"
                 "Default: 3s")
      ->type_name("DURATION");
  app.add_option("--redis-threads", texts.redis_threads,
                 "Number of threads that serve Redis connections.\n"
                 "Default: half of the available cores, from 1 to 8")
      ->type_name("COUNT");
  app.add_flag("--redis-scripts", texts.redis_scripts,
               "Allow Lua scripts (EVAL) from Redis clients.");
}

// How the disk is written and read.
void AddDiskFlags(CLI::App& app, FlagTexts& texts) {
  app.add_option("--sync", texts.sync,
                 "When to fsync writes: always (before acknowledging), interval:DURATION (at most\n"
                 "that much later), none (left to the operating system).\nDefault: always")
      ->type_name("POLICY");
  app.add_option("--write-level", texts.write_level,
                 "Default consistency level: how many members must have a write before it is\n"
                 "acknowledged. one, quorum (a majority) or all.\nDefault: one")
      ->type_name("LEVEL");
  app.add_option("--direct-io", texts.direct_io,
                 "Bypass the page cache (O_DIRECT) for the log: auto (if the file system supports\n"
                 "it) or off.\nDefault: auto")
      ->type_name("MODE");
  app.add_option("--io-uring", texts.io_uring,
                 "Use io_uring for concurrent disk reads: auto (if the kernel allows it) or off.\n"
                 "Default: auto")
      ->type_name("MODE");
}

// How the data is kept.
void AddStorageFlags(CLI::App& app, FlagTexts& texts) {
  app.add_option("--segment-bytes", texts.segment_bytes,
                 "Size of a log segment, a multiple of 4096.\nDefault: 64MiB")
      ->type_name("SIZE");
  app.add_option(
         "--memory-limit", texts.memory_limit,
         "Memory for keys and cached values: at least 64MiB, or 0 for no limit. Beyond it,\n"
         "keys not used recently are looked up on disk.\n"
         "Default: a quarter of the machine's memory, or of the cgroup's limit")
      ->type_name("SIZE");
  app.add_option("--value-cache", texts.value_cache,
                 "Part of --memory-limit that caches values; 0 disables the cache.\n"
                 "Default: a quarter of the limit; without one, 64MiB")
      ->type_name("SIZE");
  app.add_option("--compression", texts.compression,
                 "Compression of new values: auto (LZ4 or zstd, chosen per value), lz4, zstd or\n"
                 "none. Used only where it saves at least an eighth.\nDefault: auto")
      ->type_name("POLICY");
  app.add_option("--key-index", texts.key_index,
                 "Ordered key index for lists, counts and range deletes: on or off. Without it,\n"
                 "puts of new keys are faster, but those requests scan all keys.\nDefault: on")
      ->type_name("MODE");
  app.add_option("--scrub-rate", texts.scrub_rate,
                 "Bytes per second that the scrubber reads to detect corruption, while no other\n"
                 "background work runs; 0 disables it. SIGHUP reloads it.\nDefault: 8MiB")
      ->type_name("SIZE");
  app.add_option("--scrub-interval", texts.scrub_interval,
                 "Time between full scrubs: 1s to 365d. A scrub also runs an hour after startup,\n"
                 "and at once after a crash or a corrupt read. SIGHUP reloads it.\nDefault: 1d")
      ->type_name("DURATION");
  app.add_option(
         "--expired-grace", texts.expired_grace,
         "Minimum retention of tombstones and expired keys: 1s to 365d. Watches can resume\n"
         "within this time, and a clock that runs ahead for less time loses no values.\n"
         "Default: 1h")
      ->type_name("DURATION");
}

// How much the node takes on at once.
void AddLimitFlags(CLI::App& app, FlagTexts& texts) {
  app.add_option("--connections-max", texts.connections_max,
                 "Maximum open connections plus open files, capped by the file descriptor limit.\n"
                 "SIGHUP reloads it.\nDefault: 10000")
      ->type_name("COUNT");
  app.add_option("--handshake-time-max", texts.handshake_time_max,
                 "Timeout for the TLS and HTTP/2 handshakes of a new connection: 1s to 10m.\n"
                 "Default: 20s")
      ->type_name("DURATION");
  app.add_option(
         "--connection-age-max", texts.connection_age_max,
         "Maximum connection age: 1s to 20d. Older connections accept no new requests, and\n"
         "clients reconnect automatically.\nDefault: 1h")
      ->type_name("DURATION");
  app.add_option("--calls-per-connection-max", texts.calls_per_connection_max,
                 "Maximum concurrent requests per connection; more queue in the client.\n"
                 "Default: 1024")
      ->type_name("COUNT");
  app.add_option("--metadata-bytes-max", texts.metadata_bytes_max,
                 "Maximum size of a request's gRPC metadata: 8KiB to 1MiB.\nDefault: 16KiB")
      ->type_name("SIZE");
  app.add_option("--message-bytes-max", texts.message_bytes_max,
                 "Maximum size of an incoming gRPC message: 9MiB (fits any value) to 16MiB.\n"
                 "Default: 9MiB")
      ->type_name("SIZE");
  app.add_option("--calls-max", texts.calls_max,
                 "Maximum concurrent client requests; peers have the same limit.\n"
                 "SIGHUP reloads it.\nDefault: 4096")
      ->type_name("COUNT");
  app.add_option("--call-bytes-max", texts.call_bytes_max,
                 "Memory for in-flight requests and responses: at least 16MiB. SIGHUP reloads it.\n"
                 "Default: 512MiB, or an eighth of the machine's or container's memory if less")
      ->type_name("SIZE");
  app.add_option("--transactions-max", texts.transactions_max,
                 "Maximum open transactions. SIGHUP reloads it.\nDefault: 1024")
      ->type_name("COUNT");
  app.add_option("--transaction-silence-max", texts.transaction_silence_max,
                 "Idle timeout of a transaction: 1s to 1d. SIGHUP reloads it.\nDefault: 30s")
      ->type_name("DURATION");
  app.add_option("--reader-silence-max", texts.reader_silence_max,
                 "Timeout for a client that stalls during a list, scan, range delete or snapshot\n"
                 "fetch: 1s to 1d. SIGHUP reloads it.\nDefault: 1h")
      ->type_name("DURATION");
}

void AddLogFlags(CLI::App& app, FlagTexts& texts) {
  app.add_option("--log-format", texts.log_format,
                 "Format of the log on stderr: text or json.\nDefault: text")
      ->type_name("FORMAT");
  app.add_option("--log-level", texts.log_level,
                 "Minimum log level: info, warning or error. SIGHUP reloads it.\nDefault: info")
      ->type_name("LEVEL");
}

void AddFlags(CLI::App& app, FlagTexts& texts) {
  app.set_help_flag("-h,--help", "Show this help.");
  app.set_version_flag("--version", absl::StrCat("slipstreamd ", base::kProgramVersion),
                       "Show the version.");
  app.add_option("--listen", texts.listen,
                 "gRPC address, on all IPs of HOST. 0.0.0.0: all IPv4; [::]: IPv6 too. Port 0\n"
                 "picks a free port. none: use only --listen-unix.\nDefault: 127.0.0.1:7400")
      ->type_name("HOST:PORT");
  app.add_option("--listen-unix", texts.listen_unix,
                 "Also listen on this Unix socket. The node's user and group have full access\n"
                 "there, without a certificate.\nDefault: none")
      ->type_name("PATH");
  app.add_option("--config", texts.config, "Configuration file, in TOML.\nDefault: none")
      ->type_name("FILE")
      ->configurable(false);
  app.add_option("--admin-listen", texts.admin_listen,
                 "HTTP address (HTTPS with --tls-dir) for health checks, metrics, keys and the\n"
                 "status page. Port 0 picks and logs a free port.\nDefault: disabled")
      ->type_name("HOST:PORT");
  app.add_option("--data-dir", texts.data_directory,
                 "Data directory; created if missing.\nDefault: ./slipstream-data")
      ->type_name("DIR");
  AddMemberFlags(app, texts);
  AddEdgeFlags(app, texts);
  AddRedisFlags(app, texts);
  app.add_option("--tls-dir", texts.tls_directory,
                 "Directory with the node's certificate, from slipctl cert node. Enables mutual\n"
                 "TLS (mTLS) with the cluster's CA, and allows non-loopback addresses.\n"
                 "Default: none; nothing is encrypted")
      ->type_name("DIR");
  app.add_option("--node-name", texts.node_name,
                 "Display name of this node.\nDefault: the hostname and the port")
      ->type_name("NAME");
  app.add_option("--cluster-name", texts.cluster_name,
                 "Cluster name, stored in the data directory. Peers with another name, or with\n"
                 "none, are refused.\nDefault: the stored name, or none")
      ->type_name("NAME");
  app.add_option(
         "--gossip-interval", texts.gossip_interval,
         "Anti-entropy interval: how often to compare Merkle roots with peers, 10ms to 1h.\n"
         "SIGHUP reloads it.\nDefault: 1s")
      ->type_name("DURATION");
  AddDiskFlags(app, texts);
  app.add_option("--value-bytes-max", texts.value_bytes_max,
                 "Maximum value size, up to 8MiB. To read values of 4MiB or more, clients must\n"
                 "raise their gRPC message size limit.\nDefault: 1MiB")
      ->type_name("SIZE");
  AddStorageFlags(app, texts);
  AddLimitFlags(app, texts);
  AddLogFlags(app, texts);
  for (CLI::Option* option : app.get_options()) {
    if (TakesValue(option)) option->check(base::WhyNoValue);
  }
  app.add_flag("--insecure-allow-remote", texts.insecure_allow_remote,
               "Allow non-loopback addresses without --tls-dir: no encryption or authentication.");
  app.add_flag("--accept-data-loss", texts.accept_data_loss,
               "Give up what is unreadable of the log, without waiting for a copy. Set it for\n"
               "one start only, or it also accepts the next loss.");
}

// The flags, with texts of their own that they write to.
struct BoundFlags {
  BoundFlags() {
    app.allow_extras();
    app.footer(std::string(kFooter));
    AddFlags(app, texts);
  }

  FlagTexts texts;
  CLI::App app{"slipstreamd is one node of a Slipstream cluster.", "slipstreamd"};
};

// Returns the flag that `name` was probably meant to be; empty if none was.
std::string FlagMeant(const CLI::App& app, const std::string& name) {
  for (const OtherName& other : kOtherNames) {
    if (other.name == name) return std::string(other.flag);
  }
  std::vector<std::string> flags;
  for (const CLI::Option* option : app.get_options()) {
    flags.push_back(absl::StrCat("--", option->get_lnames().front()));
  }
  return base::Suggest(name, flags);
}

absl::Status UnknownArgument(const CLI::App& app, const std::string& argument) {
  if (argument.empty()) {
    return absl::InvalidArgumentError("an argument is empty; is a variable unset?");
  }
  if (!absl::StartsWith(argument, "-")) {
    return absl::InvalidArgumentError(
        absl::StrCat("\"", argument, "\": there are only flags; --help lists them"));
  }
  const std::string name = argument.substr(0, argument.find('='));
  const std::string meant = FlagMeant(app, name);
  if (meant.empty()) {
    return absl::InvalidArgumentError(
        absl::StrCat(name, ": there is no such flag; --help lists them"));
  }
  const CLI::Option* const option = app.get_option(meant);
  return absl::InvalidArgumentError(
      absl::StrCat(name, ": there is no such flag; did you mean ", meant,
                   TakesValue(option) ? absl::StrCat("=", option->get_type_name()) : "", "?"));
}

// Says what CLI11 means by a number of values that it did not expect.
std::string ExplainMismatch(const CLI::ArgumentMismatch& error) {
  const absl::string_view text = error.what();
  const absl::string_view flag = text.substr(0, text.find(':'));
  return absl::StrCat(flag, absl::EndsWith(text, "missing") ? " needs a value" : " is given twice");
}

// Reads the command line into `app`. Returns the text that it asks for, if it does.
absl::StatusOr<absl::optional<std::string>> ParseWords(const std::vector<std::string>& arguments,
                                                       CLI::App& app) {
  // CLI11 takes the words from the back, and speaks by exceptions.
  const std::vector<std::string> words = base::SplitEmptyValues(arguments);
  std::vector<std::string> reversed(words.rbegin(), words.rend());
  try {
    app.parse(std::move(reversed));
  } catch (const CLI::CallForHelp&) {
    return absl::make_optional(app.help());
  } catch (const CLI::CallForVersion& version) {
    return absl::make_optional(absl::StrCat(version.what(), "\n"));
  } catch (const CLI::ArgumentMismatch& error) {
    return absl::InvalidArgumentError(ExplainMismatch(error));
  } catch (const CLI::ParseError& error) {
    return absl::InvalidArgumentError(error.what());
  }
  if (const std::vector<std::string> unknown = app.remaining(); !unknown.empty()) {
    return UnknownArgument(app, unknown.front());
  }
  // CLI11 refuses a second value by itself, but of a switch it takes the last.
  for (const CLI::Option* option : app.get_options()) {
    if (option->get_multi_option_policy() == CLI::MultiOptionPolicy::Join) continue;
    const std::vector<std::string>& values = option->results();
    if (std::adjacent_find(values.begin(), values.end(), std::not_equal_to()) != values.end()) {
      return absl::InvalidArgumentError(absl::StrCat(option->get_name(), " is given twice"));
    }
  }
  return absl::nullopt;
}

// Lets `flags` hold what is given, and returns what that means.
absl::StatusOr<DaemonOptions> Interpret(const GivenSettings& given, BoundFlags& flags) {
  SLIP_RETURN_IF_ERROR(given.ApplyTo(flags.app));
  SLIP_ASSIGN_OR_RETURN(DaemonOptions options, InterpretFlags(flags.texts));
  SLIP_RETURN_IF_ERROR(CheckListenReach(options));
  options.data_directory_was_named = given.Find("data-dir") != nullptr;
  return options;
}

}  // namespace

absl::StatusOr<ParsedFlags> ParseDaemonFlags(const std::vector<std::string>& arguments,
                                             const std::vector<std::string>& environment) {
  ParsedFlags parsed;
  BoundFlags words;
  SLIP_ASSIGN_OR_RETURN(parsed.text, ParseWords(arguments, words.app));
  if (parsed.text.has_value()) return parsed;
  GivenSettings given(&words.app,
                      [&words](const std::string& word) { return FlagMeant(words.app, word); });
  given.AddVariables(environment);
  SLIP_RETURN_IF_ERROR(given.AddFile());
  while (true) {
    BoundFlags flags;
    absl::StatusOr<DaemonOptions> options = Interpret(given, flags);
    if (!options.ok() && given.Blame(options.status())) continue;
    // These come first, as the last error may only say that a blamed setting is missing now.
    SLIP_RETURN_IF_ERROR(given.fault());
    SLIP_RETURN_IF_ERROR(options.status());
    parsed.options = *std::move(options);
    parsed.settings = given.Describe(flags.app);
    parsed.warnings = given.warnings();
    return parsed;
  }
}

std::vector<DescribedSetting> DefaultSettings() {
  BoundFlags flags;
  return GivenSettings(&flags.app, nullptr).Describe(flags.app);
}

}  // namespace slipstream::node
