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

Each flag but --config can stand in a file, --data-dir=DIR as data-dir = "DIR"; and each in the
environment, as SLIPSTREAM_DATA_DIR=DIR. A flag counts before a variable, and that before the file.
  slipstreamd config print-default
      Prints a file with all options.
  slipstreamd config check --config=FILE
      Says what is wrong, or what is in force and where it comes from.

Examples:
  slipstreamd
      A single node on 127.0.0.1:7400 with its data in ./slipstream-data.
  slipstreamd demo
      Three nodes at once, to play with.
  slipstreamd --listen=127.0.0.1:7401 --data-dir=a \
              --peers=127.0.0.1:7401,127.0.0.1:7402,127.0.0.1:7403
      One of three nodes. --peers is the same line on all of them.

It prints one line when it is ready, and leaves on SIGTERM or SIGINT when all that was written is on
disk; a second one cancels the calls that it waits for.)";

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
                 "All members; this node may be among them. SIGHUP reloads it. The members\n"
                 "change when a majority of the voters has the new list.\nDefault: none")
      ->type_name("HOST:PORT,...");
  app.add_option(
         "--join", texts.join,
         "Members of the cluster. A new node asks them to add it, and a member finds the\n"
         "others there when their addresses have changed. All nodes may have the same list.\n"
         "Default: none")
      ->type_name("HOST:PORT,...");
  app.add_flag("--non-voter", texts.non_voter,
               "Join as a non-voter: the node holds all keys and takes writes, but is in no\n"
               "majority. For machines that are often cut off.");
  app.add_option("--non-voter-absence-max", texts.non_voter_absence_max,
                 "Remove a non-voter that no member has reached for so long: 1s to 365d. It takes\n"
                 "a majority of the voters with this option.\nDefault: off")
      ->type_name("DURATION");
}

// What the node mirrors, and with whom.
void AddEdgeFlags(CLI::App& app, FlagTexts& texts) {
  app.add_option("--hub", texts.hub,
                 "Nodes of another cluster, with which this one mirrors some prefixes as an edge.\n"
                 "Default: none")
      ->type_name("HOST:PORT,...");
  app.add_option("--hub-tls-dir", texts.hub_tls_directory,
                 "Directory with this edge's certificate for the hub, from slipctl cert client.\n"
                 "Default: none; nothing is encrypted")
      ->type_name("DIR");
  app.add_option("--hub-heartbeat", texts.hub_heartbeat,
                 "How often an idle edge and its hub hear from each other, from 1s to 1h. A long\n"
                 "time spares a metered link. auto: every few seconds.\nDefault: auto")
      ->type_name("DURATION");
  app.add_option("--hub-proxy", texts.hub_proxy,
                 "The HTTP proxy through which the hub is reached: http://HOST:PORT, perhaps with\n"
                 "USER:PASSWORD@ before the host.\nDefault: none")
      ->type_name("URL");
  app.add_option(
         "--download", texts.download,
         "Prefixes that are copied from the hub. Clients cannot write them here.\nDefault: none")
      ->type_name("PREFIX,...")
      ->join(',');
  app.add_option(
         "--upload", texts.upload,
         "Prefixes that are copied to the hub. Clients write them here, even while the hub\n"
         "is out of reach.\nDefault: none")
      ->type_name("PREFIX,...")
      ->join(',');
}

void AddRedisFlags(CLI::App& app, FlagTexts& texts) {
  app.add_option("--redis-listen", texts.redis_listen,
                 "Where to answer Redis clients, with TLS if there is --tls-dir.\n"
                 "Port 0: a free one, which the log names.\nDefault: nowhere")
      ->type_name("HOST:PORT");
  app.add_option("--redis-plain-listen", texts.redis_plain_listen,
                 "Where on loopback to answer Redis clients that cannot speak TLS. They need a\n"
                 "password of --redis-users.\nDefault: nowhere")
      ->type_name("HOST:PORT");
  app.add_option("--redis-keys", texts.redis_keys,
                 "The mode of each Redis key: local, session or serial. The first pattern that\n"
                 "matches counts, and the last must be *.\nDefault: none; --redis-listen needs it")
      ->type_name("PATTERN=MODE,...");
  app.add_option("--redis-databases", texts.redis_databases,
                 "The prefix under which each Redis database is stored.\n"
                 "Default: redis/0/ to redis/15/")
      ->type_name("NUMBER=PREFIX,...");
  app.add_option("--redis-users", texts.redis_users,
                 "File with the passwords of Redis clients, from slipctl user add.\nDefault: none")
      ->type_name("FILE");
  app.add_option("--redis-group", texts.redis_group,
                 "The nodes with this name choose one of them to serve their Redis clients, and\n"
                 "give it as the master of that name, as a Sentinel does.\nDefault: none")
      ->type_name("NAME");
  app.add_option("--redis-announce", texts.redis_announce,
                 "Where the Redis clients of a group reach this node.\n"
                 "Default: its host in --peers, and the port of --redis-listen")
      ->type_name("HOST[:PORT]");
  app.add_option("--redis-down-after", texts.redis_down_after,
                 "After so long without news of the active node, a standby takes over.\n"
                 "Default: 3s")
      ->type_name("DURATION");
  app.add_option("--redis-threads", texts.redis_threads,
                 "How many threads serve the connections of Redis clients.\n"
                 "Default: half of the cores that the process may use, from 1 to 8")
      ->type_name("COUNT");
  app.add_flag("--redis-scripts", texts.redis_scripts, "Let Redis clients run Lua scripts.");
}

// How the disk is written and read.
void AddDiskFlags(CLI::App& app, FlagTexts& texts) {
  app.add_option("--sync", texts.sync,
                 "When an acknowledged write is on disk: always (before it is acknowledged),\n"
                 "interval:DURATION (at most so much later), none (when the system sees fit).\n"
                 "Default: always")
      ->type_name("POLICY");
  app.add_option("--write-level", texts.write_level,
                 "On how many members a write must be before it is acknowledged, unless its\n"
                 "client says otherwise: one, quorum (a majority), all.\nDefault: one")
      ->type_name("LEVEL");
  app.add_option("--direct-io", texts.direct_io,
                 "Whether the log passes the page cache by: auto (where the file system can),\n"
                 "off.\nDefault: auto")
      ->type_name("MODE");
  app.add_option(
         "--io-uring", texts.io_uring,
         "Whether a thread has several reads on their way to the disk at once: auto (where\n"
         "the kernel allows it), off.\nDefault: auto")
      ->type_name("MODE");
}

// How the data is kept.
void AddStorageFlags(CLI::App& app, FlagTexts& texts) {
  app.add_option("--segment-bytes", texts.segment_bytes,
                 "Length of a segment of the log, a multiple of 4096.\nDefault: 64MiB")
      ->type_name("SIZE");
  app.add_option("--memory-limit", texts.memory_limit,
                 "Memory for all that is kept of the data: from 64MiB on, or 0 for no limit.\n"
                 "Beyond it, keys that were not used lately are looked up on disk.\n"
                 "Default: a quarter of the machine's, or of what the container or service may use")
      ->type_name("SIZE");
  app.add_option("--value-cache", texts.value_cache,
                 "The part of it for values, so that reading them again needs no disk; 0: none.\n"
                 "Default: a quarter of the limit; without one, 64MiB")
      ->type_name("SIZE");
  app.add_option(
         "--compression", texts.compression,
         "How values are stored where that gains an eighth or more: auto (LZ4 or zstd, for\n"
         "each value by what it gains), lz4, zstd; or none. Of new values only.\n"
         "Default: auto")
      ->type_name("POLICY");
  app.add_option(
         "--key-index", texts.key_index,
         "Whether there is an index of keys in byte order, for lists, counts and deletes of\n"
         "ranges: on, off. Without it puts of new keys are faster, and such a call searches\n"
         "through all keys.\nDefault: on")
      ->type_name("MODE");
  app.add_option("--scrub-rate", texts.scrub_rate,
                 "What the search for damage reads in a second while there is no other background\n"
                 "work; 0: it is off. SIGHUP reloads it.\nDefault: 8MiB")
      ->type_name("SIZE");
  app.add_option(
         "--scrub-interval", texts.scrub_interval,
         "How often that search reads all data: 1s to 365d. It also does so an hour after a\n"
         "start, and at once after a crash or when a read finds damage. SIGHUP reloads "
         "it.\nDefault: 1d")
      ->type_name("DURATION");
  app.add_option("--expired-grace", texts.expired_grace,
                 "How long deleted and expired keys are remembered at least: 1s to 365d. A watch\n"
                 "can be resumed for so long, and a clock that is ahead by mistake for a shorter\n"
                 "time costs no value.\nDefault: 1h")
      ->type_name("DURATION");
}

// How much the node takes on at once.
void AddLimitFlags(CLI::App& app, FlagTexts& texts) {
  app.add_option("--connections-max", texts.connections_max,
                 "Open connections, with the files that are open; less where the process may open\n"
                 "fewer. SIGHUP reloads it.\nDefault: 10000")
      ->type_name("COUNT");
  app.add_option(
         "--handshake-time-max", texts.handshake_time_max,
         "How long a new connection may take to get through TLS and begin to speak HTTP/2:\n"
         "1s to 10m.\nDefault: 20s")
      ->type_name("DURATION");
  app.add_option("--connection-age-max", texts.connection_age_max,
                 "An older connection takes no new calls; clients make another one by themselves:\n"
                 "1s to 20d.\nDefault: 1h")
      ->type_name("DURATION");
  app.add_option("--calls-per-connection-max", texts.calls_per_connection_max,
                 "Calls at a time on one connection. More wait in the client.\nDefault: 1024")
      ->type_name("COUNT");
  app.add_option("--metadata-bytes-max", texts.metadata_bytes_max,
                 "The metadata of a call: 8KiB to 1MiB.\nDefault: 16KiB")
      ->type_name("SIZE");
  app.add_option(
         "--message-bytes-max", texts.message_bytes_max,
         "A message to the node: 9MiB, which holds any value that a peer may have, to 16MiB.\n"
         "Default: 9MiB")
      ->type_name("SIZE");
  app.add_option("--calls-max", texts.calls_max,
                 "Calls under way of all clients; as many of peers besides.\n"
                 "SIGHUP reloads it.\nDefault: 4096")
      ->type_name("COUNT");
  app.add_option("--call-bytes-max", texts.call_bytes_max,
                 "Their requests and answers, of at least 16MiB. SIGHUP reloads it.\n"
                 "Default: 512MiB, or an eighth of the machine's or container's memory if less")
      ->type_name("SIZE");
  app.add_option("--transactions-max", texts.transactions_max,
                 "Open transactions. SIGHUP reloads it.\nDefault: 1024")
      ->type_name("COUNT");
  app.add_option("--transaction-silence-max", texts.transaction_silence_max,
                 "How long the client of a transaction may say nothing: 1s to 1d.\n"
                 "SIGHUP reloads it.\nDefault: 30s")
      ->type_name("DURATION");
  app.add_option("--reader-silence-max", texts.reader_silence_max,
                 "How long the client of a list or a scan may leave an answer, and that of\n"
                 "a snapshot fetch may say nothing: 1s to 1d.\n"
                 "SIGHUP reloads it.\nDefault: 1h")
      ->type_name("DURATION");
}

void AddLogFlags(CLI::App& app, FlagTexts& texts) {
  app.add_option("--log-format", texts.log_format, "text or json, on stderr.\nDefault: text")
      ->type_name("FORMAT");
  app.add_option("--log-level", texts.log_level,
                 "The least that is logged: info, warning, error. SIGHUP reloads it.\n"
                 "Default: info")
      ->type_name("LEVEL");
}

void AddFlags(CLI::App& app, FlagTexts& texts) {
  app.set_help_flag("-h,--help", "Show this text.");
  app.set_version_flag("--version", absl::StrCat("slipstreamd ", base::kProgramVersion),
                       "Show the version.");
  app.add_option(
         "--listen", texts.listen,
         "Where to listen: at all addresses of HOST. 0.0.0.0: all of IPv4, [::]: of IPv6 too;\n"
         "port 0: a free one. none: only at --listen-unix.\nDefault: 127.0.0.1:7400")
      ->type_name("HOST:PORT");
  app.add_option("--listen-unix", texts.listen_unix,
                 "A Unix socket to listen at too. The node's user and group may do everything\n"
                 "there, without a certificate.\nDefault: none")
      ->type_name("PATH");
  app.add_option("--config", texts.config, "A file with options, in TOML.\nDefault: none")
      ->type_name("FILE")
      ->configurable(false);
  app.add_option(
         "--admin-listen", texts.admin_listen,
         "Where to answer HTTP (HTTPS with certificates): probes, metrics, keys, status page.\n"
         "Port 0: a free one, which the log names.\nDefault: nowhere")
      ->type_name("HOST:PORT");
  app.add_option("--data-dir", texts.data_directory,
                 "Where the data is; created if missing.\nDefault: ./slipstream-data")
      ->type_name("DIR");
  AddMemberFlags(app, texts);
  AddEdgeFlags(app, texts);
  AddRedisFlags(app, texts);
  app.add_option(
         "--tls-dir", texts.tls_directory,
         "Directory with the node's certificate, from slipctl cert node: it lets in only who\n"
         "has one of the same cluster, and may listen where other machines can reach it.\n"
         "Default: none; nothing is encrypted")
      ->type_name("DIR");
  app.add_option("--node-name", texts.node_name,
                 "Name of this node, for people.\nDefault: the host's name and the port")
      ->type_name("NAME");
  app.add_option(
         "--cluster-name", texts.cluster_name,
         "The cluster that the data belongs to from now on. Nodes of others, and of none, are\n"
         "refused.\nDefault: the one that the data directory has, or none")
      ->type_name("NAME");
  app.add_option("--gossip-interval", texts.gossip_interval,
                 "How often to compare roots with the peers: 10ms to 1h. SIGHUP reloads it.\n"
                 "Default: 1s")
      ->type_name("DURATION");
  AddDiskFlags(app, texts);
  app.add_option(
         "--value-bytes-max", texts.value_bytes_max,
         "Longest value that a client may put, up to 8MiB. Clients can read one of 4MiB or\n"
         "more only if they raise their own limit on messages.\nDefault: 1MiB")
      ->type_name("SIZE");
  AddStorageFlags(app, texts);
  AddLimitFlags(app, texts);
  AddLogFlags(app, texts);
  for (CLI::Option* option : app.get_options()) {
    if (TakesValue(option)) option->check(base::WhyNoValue);
  }
  app.add_flag("--insecure-allow-remote", texts.insecure_allow_remote,
               "Listen where other machines can reach it, without --tls-dir.");
  app.add_flag("--accept-data-loss", texts.accept_data_loss,
               "Start although the log is damaged, without what cannot be read. For one start:\n"
               "left in place, it accepts the next loss too.");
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
