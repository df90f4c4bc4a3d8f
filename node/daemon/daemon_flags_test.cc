#include "node/daemon/daemon_flags.h"

#include <fstream>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/types/optional.h"
#include "base/testing/status_matchers.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "node/daemon/daemon_options.h"
#include "node/sockets/endpoint.h"
#include "storage/io/posix_file_system.h"
#include "storage/options.h"

namespace slipstream::node {
namespace {

using base::testing::StatusIs;
using ::testing::AllOf;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Not;
using ::testing::StartsWith;
using ::testing::UnorderedElementsAre;

absl::StatusOr<DaemonOptions> Parse(const std::vector<std::string>& arguments,
                                    const std::vector<std::string>& environment = {}) {
  absl::StatusOr<ParsedFlags> flags = ParseDaemonFlags(arguments, environment);
  if (!flags.ok()) return flags.status();
  EXPECT_FALSE(flags->text.has_value());
  return flags->options;
}

// Writes a configuration file and returns the flag that names it.
std::string Config(const std::string& text) {
  const std::string path = absl::StrCat(::testing::TempDir(), "slipstreamd.toml");
  std::ofstream(path) << text;
  return absl::StrCat("--config=", path);
}

void ExpectRefused(const std::string& argument, const std::string& what) {
  const absl::Status status = Parse({argument}).status();
  EXPECT_THAT(status, StatusIs(absl::StatusCode::kInvalidArgument, HasSubstr(what)));
  EXPECT_THAT(std::string(status.message()), Not(HasSubstr("\n"))) << "one line";
}

TEST(DaemonFlagsTest, DefaultsAreASingleLocalNode) {
  ASSERT_OK_AND_ASSIGN(const DaemonOptions options, Parse({}));
  EXPECT_EQ(ToString(options.server.listen), "127.0.0.1:7400");
  EXPECT_EQ(options.server.data_directory, "./slipstream-data");
  EXPECT_FALSE(options.data_directory_was_named);
  EXPECT_EQ(options.admin_listen, absl::nullopt);
  EXPECT_THAT(options.server.replica.peers, IsEmpty());
  EXPECT_THAT(options.server.replica.name, HasSubstr("-7400"));
  EXPECT_EQ(options.server.replica.gossip_interval, absl::Seconds(1));
  EXPECT_EQ(options.server.replica.storage.sync, storage::SyncPolicy::kAlways);
  EXPECT_EQ(options.server.replica.storage.on_damage, storage::OnDamage::kRefuse);
  EXPECT_EQ(options.direct_io, storage::DirectIo::kWherePossible);
  EXPECT_EQ(options.io_uring, storage::UseIoUring::kWherePossible);
  EXPECT_EQ(options.server.replica.storage.compression, storage::Compression::kAuto);
  EXPECT_TRUE(options.server.replica.storage.key_index);
  EXPECT_EQ(options.log_format, LogFormat::kText);
  EXPECT_EQ(options.server.maintenance.scrub.bytes_per_second, 8u << 20);
  EXPECT_EQ(options.server.maintenance.scrub.interval, absl::Hours(24));
  EXPECT_EQ(options.server.replica.expired_grace, absl::Hours(1));
}

TEST(DaemonFlagsTest, TakesOnlyALevelForWrites) {
  ASSERT_OK_AND_ASSIGN(const DaemonOptions options, Parse({"--write-level=Quorum"}));
  EXPECT_EQ(options.server.write_level, gossip::Level::kQuorum);
  ExpectRefused("--write-level=most", "none of one, quorum, all");
}

TEST(DaemonFlagsTest, ReadsEveryFlag) {
  ASSERT_OK_AND_ASSIGN(const DaemonOptions options,
                       Parse({"--listen=127.0.0.1:7401",
                              "--data-dir=/d",
                              "--peers=127.0.0.1:7401, b:7402,[::1]:7403",
                              "--node-name=n1",
                              "--cluster-name=orders",
                              "--gossip-interval=200ms",
                              "--sync=interval:100",
                              "--log-format=json",
                              "--direct-io=off",
                              "--io-uring=off",
                              "--compression=zstd",
                              "--value-bytes-max=8388608",
                              "--segment-bytes",
                              "16777216",
                              "--memory-limit=256MiB",
                              "--value-cache=0",
                              "--key-index=off",
                              "--scrub-rate=1MiB",
                              "--scrub-interval=7d",
                              "--expired-grace=10m",
                              "--admin-listen=127.0.0.1:9100"}));
  EXPECT_EQ(options.server.listen.port, 7401);
  EXPECT_EQ(options.server.data_directory, "/d");
  EXPECT_EQ(options.admin_listen, (Endpoint{.host = "127.0.0.1", .port = 9100}));
  EXPECT_TRUE(options.data_directory_was_named);
  EXPECT_THAT(options.server.replica.peers, ElementsAre("b:7402", "[::1]:7403"));
  EXPECT_EQ(options.server.replica.name, "n1");
  EXPECT_EQ(options.server.replica.storage.cluster_name, "orders");
  EXPECT_EQ(options.server.replica.gossip_interval, absl::Milliseconds(200));
  EXPECT_EQ(options.server.replica.storage.sync, storage::SyncPolicy::kInterval);
  EXPECT_EQ(options.server.sync_interval, absl::Milliseconds(100));
  EXPECT_EQ(options.direct_io, storage::DirectIo::kNever);
  EXPECT_EQ(options.io_uring, storage::UseIoUring::kNever);
  EXPECT_EQ(options.server.replica.storage.compression, storage::Compression::kZstd);
  EXPECT_FALSE(options.server.replica.storage.key_index);
  EXPECT_EQ(options.log_format, LogFormat::kJson);
  EXPECT_EQ(options.server.replica.storage.limits.value_bytes_max, 8u << 20);
  EXPECT_EQ(options.server.replica.storage.segment_bytes, 16u << 20);
  EXPECT_EQ(options.server.replica.storage.memory_limit_bytes, 256u << 20);
  EXPECT_EQ(options.server.replica.storage.value_cache_bytes, 0u);
  EXPECT_EQ(options.server.maintenance.scrub.bytes_per_second, 1u << 20);
  EXPECT_EQ(options.server.maintenance.scrub.interval, absl::Hours(7 * 24));
  EXPECT_EQ(options.server.replica.expired_grace, absl::Minutes(10));
  EXPECT_OK(storage::ValidateOptions(options.server.replica.storage));
}

TEST(DaemonFlagsTest, AllSizesAndDurationsHaveOneSyntax) {
  ASSERT_OK_AND_ASSIGN(
      DaemonOptions options,
      Parse({"--segment-bytes=16MiB", "--value-bytes-max=2mb", "--memory-limit=1GB",
             "--value-cache=128M", "--scrub-rate=65536", "--gossip-interval=1m30s",
             "--expired-grace=1d", "--sync=interval:2s"}));
  const storage::Options& storage = options.server.replica.storage;
  EXPECT_EQ(storage.segment_bytes, 16u << 20);
  EXPECT_EQ(storage.limits.value_bytes_max, 2u << 20);
  EXPECT_EQ(storage.memory_limit_bytes, 1u << 30);
  EXPECT_EQ(storage.value_cache_bytes, 128u << 20);
  EXPECT_EQ(options.server.maintenance.scrub.bytes_per_second, 65536u);
  EXPECT_EQ(options.server.replica.gossip_interval, absl::Seconds(90));
  EXPECT_EQ(options.server.replica.expired_grace, absl::Hours(24));
  EXPECT_EQ(options.server.sync_interval, absl::Seconds(2));
}

TEST(DaemonFlagsTest, LimitsAreOptions) {
  ASSERT_OK_AND_ASSIGN(
      const DaemonOptions options,
      Parse({"--connections-max=100", "--connection-age-max=10m", "--calls-per-connection-max=16",
             "--metadata-bytes-max=32KiB", "--calls-max=64", "--call-bytes-max=64MiB",
             "--transactions-max=8", "--transaction-silence-max=5s", "--reader-silence-max=1m"}));
  const ServerOptions& server = options.server;
  EXPECT_EQ(server.connections.descriptor_count_max, 100);
  EXPECT_EQ(server.connection_age_max, absl::Minutes(10));
  EXPECT_EQ(server.calls_per_connection_max, 16);
  EXPECT_EQ(server.metadata_bytes_max, 32 << 10);
  EXPECT_EQ(server.calls.calls_max, 64u);
  EXPECT_EQ(server.calls.bytes_max, 64u << 20);
  EXPECT_EQ(server.transactions.open_max, 8u);
  EXPECT_EQ(server.transactions.idle_timeout, absl::Seconds(5));
  EXPECT_EQ(server.listings.idle_timeout, absl::Minutes(1));

  ExpectRefused("--calls-max=0", "--calls-max: \"0\" must be a positive integer");
  ExpectRefused("--connections-max=many", "--connections-max: \"many\"");
  ExpectRefused("--connection-age-max=100ms", "1s to 20d");
  ExpectRefused("--metadata-bytes-max=1", "8KiB to 1MiB");
  ExpectRefused("--call-bytes-max=1MiB", "\"1MiB\" must be 16MiB to ");
}

TEST(DaemonFlagsTest, MessagesAndHandshakesHaveBoundsThatPeersCanMeet) {
  ASSERT_OK_AND_ASSIGN(const DaemonOptions options,
                       Parse({"--message-bytes-max=12MiB", "--handshake-time-max=3s"}));
  EXPECT_EQ(options.server.message_bytes_max, 12 << 20);
  EXPECT_EQ(options.server.handshake_time_max, absl::Seconds(3));
  ExpectRefused("--message-bytes-max=8MiB", "9MiB to 16MiB");
  ExpectRefused("--handshake-time-max=10ms", "1s to 10m");
}

TEST(DaemonFlagsTest, DefaultsAreThoseOfTheServer) {
  ASSERT_OK_AND_ASSIGN(const DaemonOptions options, Parse({}));
  const ServerOptions server;
  EXPECT_EQ(options.server.connections.descriptor_count_max,
            server.connections.descriptor_count_max);
  EXPECT_EQ(options.server.connection_age_max, server.connection_age_max);
  EXPECT_EQ(options.server.calls_per_connection_max, server.calls_per_connection_max);
  EXPECT_EQ(options.server.metadata_bytes_max, server.metadata_bytes_max);
  EXPECT_EQ(options.server.message_bytes_max, server.message_bytes_max);
  EXPECT_EQ(options.server.handshake_time_max, server.handshake_time_max);
  EXPECT_EQ(options.server.calls.calls_max, server.calls.calls_max);
  EXPECT_EQ(options.server.calls.bytes_max, server.calls.bytes_max);
  EXPECT_EQ(options.server.transactions.open_max, server.transactions.open_max);
  EXPECT_EQ(options.server.transactions.idle_timeout, server.transactions.idle_timeout);
  EXPECT_EQ(options.server.listings.idle_timeout, server.listings.idle_timeout);
}

TEST(DaemonFlagsTest, AnEmptyValueIsNotTheNextFlag) {
  for (const char* flag :
       {"--listen", "--admin-listen", "--data-dir", "--peers", "--node-name", "--gossip-interval",
        "--sync", "--direct-io", "--io-uring", "--value-bytes-max", "--segment-bytes",
        "--memory-limit", "--value-cache", "--compression", "--key-index", "--scrub-rate",
        "--expired-grace", "--log-format"}) {
    for (const std::vector<std::string>& arguments :
         {std::vector<std::string>{absl::StrCat(flag, "="), "--data-dir=/d"},
          std::vector<std::string>{flag, "", "--data-dir=/d"},
          std::vector<std::string>{flag, "--data-dir=/d"}}) {
      EXPECT_THAT(Parse(arguments).status(), StatusIs(absl::StatusCode::kInvalidArgument,
                                                      AllOf(StartsWith(absl::StrCat(flag, ": ")),
                                                            HasSubstr("is a variable unset?"))))
          << absl::StrJoin(arguments, " ");
    }
  }
  ExpectRefused("--accept-data-loss=", "an argument is empty");
  ExpectRefused("--data-dir", "--data-dir needs a value");
  EXPECT_THAT(Parse({"--peers=a:1", "--peers=b:1"}).status(),
              StatusIs(absl::StatusCode::kInvalidArgument, "--peers is given twice"));
}

TEST(DaemonFlagsTest, KnowsEveryCompression) {
  ASSERT_OK_AND_ASSIGN(DaemonOptions options, Parse({"--compression=auto"}));
  EXPECT_EQ(options.server.replica.storage.compression, storage::Compression::kAuto);
  ASSERT_OK_AND_ASSIGN(options, Parse({"--compression=none"}));
  EXPECT_EQ(options.server.replica.storage.compression, storage::Compression::kNone);
  ASSERT_OK_AND_ASSIGN(options, Parse({"--compression=lz4"}));
  EXPECT_EQ(options.server.replica.storage.compression, storage::Compression::kLz4);
}

TEST(DaemonFlagsTest, ValuesGetAQuarterOfTheMemory) {
  ASSERT_OK_AND_ASSIGN(DaemonOptions options, Parse({"--memory-limit=1gib"}));
  EXPECT_EQ(options.server.replica.storage.memory_limit_bytes, 1u << 30);
  EXPECT_EQ(options.server.replica.storage.value_cache_bytes, 256u << 20);
  ASSERT_OK_AND_ASSIGN(options, Parse({"--memory-limit=0"}));
  EXPECT_EQ(options.server.replica.storage.memory_limit_bytes, 0u);
  EXPECT_EQ(options.server.replica.storage.value_cache_bytes, storage::Options{}.value_cache_bytes);
  ASSERT_OK_AND_ASSIGN(options, Parse({}));
  EXPECT_GE(options.server.replica.storage.memory_limit_bytes, 64u << 20);
}

TEST(DaemonFlagsTest, PeersOrTheOperatorDecideAboutDamage) {
  ASSERT_OK_AND_ASSIGN(DaemonOptions options, Parse({"--peers=127.0.0.1:1"}));
  EXPECT_EQ(options.server.replica.storage.on_damage, storage::OnDamage::kKeepRest);
  ASSERT_OK_AND_ASSIGN(options, Parse({"--accept-data-loss"}));
  EXPECT_EQ(options.server.replica.storage.on_damage, storage::OnDamage::kServeRest);
  // A list of itself alone is no help.
  ASSERT_OK_AND_ASSIGN(options, Parse({"--peers=127.0.0.1:7400"}));
  EXPECT_EQ(options.server.replica.storage.on_damage, storage::OnDamage::kRefuse);
}

TEST(DaemonFlagsTest, SaysWhatIsWrongInOneLine) {
  ExpectRefused("--listen=nowhere", "--listen: \"nowhere\": has no port");
  ExpectRefused("--admin-listen=9100", "--admin-listen: \"9100\": is a port without a host");
  ExpectRefused("--admin-listen=127.0.0.1:7400",
                "is the same address as --listen; use another port");
  ExpectRefused("--data-dir=", "--data-dir");
  ExpectRefused("--peers=a:1,b", "--peers: peer 2, \"b\": has no port");
  ExpectRefused("--peers=a:1,,b:2", "--peers: peer 2, \"\"");
  ExpectRefused("--peers=a:0", "port 0");
  ExpectRefused("--peers=a:1,a:1", "\"a:1\" is listed twice");
  ExpectRefused("--node-name=two words", "--node-name");
  ExpectRefused("--cluster-name=two words", "--cluster-name");
  ExpectRefused(absl::StrCat("--node-name=", std::string(256, 'n')), "--node-name");
  ExpectRefused("--peers=a:1 b:1", "members are separated by commas");
  ExpectRefused("--peers=a:1;b:1", "members are separated by commas");
  ExpectRefused("--peers=http://a:1", "peer 1, \"http://a:1\": is a URL; must be HOST:PORT");
  ExpectRefused("--gossip-interval=1", "--gossip-interval: \"1\" is no duration; write");
  ExpectRefused("--gossip-interval=9ms", "10ms to 1h");
  ExpectRefused("--gossip-interval=61m", "10ms to 1h");
  ExpectRefused("--sync=sometimes", "--sync: \"sometimes\" must be always");
  ExpectRefused("--sync=interval", "interval:DURATION");
  ExpectRefused("--sync=interval:", "interval:DURATION");
  ExpectRefused("--sync=interval:0", "--sync=interval: \"0ms\" must be 1ms to 1m");
  ExpectRefused("--sync=interval:60001", "1ms to 1m");
  ExpectRefused("--direct-io=on", "--direct-io: \"on\" must be auto or off");
  ExpectRefused("--io-uring=1", "--io-uring: \"1\" must be auto or off");
  ExpectRefused("--compression=gzip", "\"gzip\" must be auto, none, lz4 or zstd");
  ExpectRefused("--compression=", "--compression");
  ExpectRefused("--key-index=auto", "--key-index: \"auto\" must be on or off");
  ExpectRefused("--log-format=xml", "--log-format");
  ExpectRefused("--value-bytes-max=0", "--value-bytes-max");
  ExpectRefused("--value-bytes-max=8388609", "\"8388609\" must be 1 to 8MiB");
  ExpectRefused("--value-bytes-max=much", "--value-bytes-max");
  ExpectRefused("--memory-limit=63MiB", "\"63MiB\" must be 0, for none, or at least 64MiB");
  ExpectRefused("--memory-limit=much", "--memory-limit");
  ExpectRefused("--memory-limit=-1", "--memory-limit");
  ExpectRefused("--scrub-rate=-1", "--scrub-rate");
  ExpectRefused("--expired-grace=0s", "--expired-grace: \"0s\" must be 1s to 365d");
  ExpectRefused("--expired-grace=8761h", "1s to 365d");
  ExpectRefused("--expired-grace=soon", "--expired-grace");
  ExpectRefused("--value-cache=1099511627777", "--value-cache");
  EXPECT_THAT(Parse({"--memory-limit=1GB", "--value-cache=600MB"}).status(),
              StatusIs(absl::StatusCode::kInvalidArgument, HasSubstr("at most half of the 1GiB")));
  ExpectRefused("--segment-bytes=4096", "--segment-bytes");
  ExpectRefused("--segment-bytes=8388609", "--segment-bytes");
}

TEST(DaemonFlagsTest, BoundsTheMembers) {
  std::vector<std::string> peers = {"127.0.0.1:7400"};
  while (peers.size() < kPeersMax + 1) peers.push_back(absl::StrCat("host:", peers.size()));
  EXPECT_OK(Parse({absl::StrCat("--peers=", absl::StrJoin(peers, ","))}));
  peers.push_back("host:9999");
  ExpectRefused(absl::StrCat("--peers=", absl::StrJoin(peers, ",")), "65 members, of at most 64");
}

TEST(DaemonFlagsTest, ReadsHowANodeJoins) {
  ASSERT_OK_AND_ASSIGN(const DaemonOptions options,
                       Parse({"--join=a:1,b:2", "--non-voter", "--non-voter-absence-max=2d"}));
  EXPECT_THAT(options.server.replica.join, testing::ElementsAre("a:1", "b:2"));
  EXPECT_TRUE(options.server.replica.is_non_voter);
  EXPECT_EQ(options.server.replica.non_voter_absence_max, absl::Hours(48));
  EXPECT_EQ(options.server.replica.storage.on_damage, storage::OnDamage::kKeepRest);
  EXPECT_EQ(Parse({})->server.replica.non_voter_absence_max, absl::InfiniteDuration());
  ExpectRefused("--join=a:0", "port 0");
  ExpectRefused("--non-voter-absence-max=999ms", "--non-voter-absence-max");
  EXPECT_THAT(Parse({"--join=a:1", "--peers=b:1"}),
              StatusIs(absl::StatusCode::kInvalidArgument, HasSubstr("with --peers")));
}

TEST(DaemonFlagsTest, SuggestsTheFlagThatWasMeant) {
  ExpectRefused("--lisen=a:1", "--lisen: there is no such flag; did you mean --listen=HOST:PORT?");
  ExpectRefused("--datadir=d", "did you mean --data-dir=DIR?");
  ExpectRefused("--acept-data-loss", "did you mean --accept-data-loss?");
  for (const char* name : {"--port", "--bind", "--host", "-p"}) {
    ExpectRefused(absl::StrCat(name, "=1"), "did you mean --listen=HOST:PORT?");
  }
  for (const char* name : {"--data", "--dir"}) {
    ExpectRefused(absl::StrCat(name, "=d"), "did you mean --data-dir=DIR?");
  }
  ExpectRefused("--seeds=a:1", "did you mean --peers=HOST:PORT,...?");
  ExpectRefused("--seed=a:1", "did you mean --join=HOST:PORT,...?");
  ExpectRefused("--name=n1", "did you mean --node-name=NAME?");
  ExpectRefused("--frobnicate", "--frobnicate: there is no such flag; --help lists them");
  ExpectRefused("word", "\"word\": there are only flags");
}

TEST(DaemonFlagsTest, RemoteAddressMustBeAskedFor) {
  ExpectRefused("--listen=0.0.0.0:7400", "--insecure-allow-remote");
  EXPECT_OK(Parse({"--listen=0.0.0.0:7400", "--insecure-allow-remote"}));
  ExpectRefused("--admin-listen=[::]:9100", "--insecure-allow-remote");
  EXPECT_OK(Parse({"--admin-listen=[::]:9100", "--insecure-allow-remote"}));
  EXPECT_OK(Parse({"--admin-listen=[::]:9100", "--tls-dir=/d"}));
}

TEST(DaemonFlagsTest, AFlagCountsBeforeAVariableAndThatBeforeTheFile) {
  const std::string config = Config("node-name = 'file'\ndata_dir = '/file'\nscrub-rate = 1\n");
  ASSERT_OK_AND_ASSIGN(
      const ParsedFlags parsed,
      ParseDaemonFlags({config, "--node-name=flag"},
                       {"SLIPSTREAM_NODE_NAME=variable", "SLIPSTREAM_DATA_DIR=/variable"}));
  EXPECT_EQ(parsed.options.server.replica.name, "flag");
  EXPECT_EQ(parsed.options.server.data_directory, "/variable");
  EXPECT_TRUE(parsed.options.data_directory_was_named);
  EXPECT_EQ(parsed.options.server.maintenance.scrub.bytes_per_second, 1u);
  EXPECT_EQ(parsed.options.server.replica.gossip_interval, absl::Seconds(1));
}

TEST(DaemonFlagsTest, AVariableMayNameTheFile) {
  const std::string path = Config("node-name = 'n1'").substr(std::string("--config=").size());
  ASSERT_OK_AND_ASSIGN(const DaemonOptions options, Parse({}, {"SLIPSTREAM_CONFIG=" + path}));
  EXPECT_EQ(options.server.replica.name, "n1");
  EXPECT_THAT(Parse({"--config=/nowhere/a.toml"}).status(),
              StatusIs(absl::StatusCode::kNotFound,
                       AllOf(HasSubstr("/nowhere/a.toml"), HasSubstr("No such file"))));
}

TEST(DaemonFlagsTest, TheFileHoldsValuesAsPeopleWriteThem) {
  const std::string config = Config(R"(
peers = ["a:1", "b:2"]
key-index = false
insecure-allow-remote = true
accept-data-loss = "no"
memory-limit = 0
value-bytes-max = "2MiB"
node-name = 7
cluster-name = ""
)");
  ASSERT_OK_AND_ASSIGN(const DaemonOptions options, Parse({config}));
  EXPECT_THAT(options.server.replica.peers, ElementsAre("a:1", "b:2"));
  EXPECT_FALSE(options.server.replica.storage.key_index);
  EXPECT_TRUE(options.insecure_allow_remote);
  EXPECT_EQ(options.server.replica.storage.memory_limit_bytes, 0u);
  EXPECT_EQ(options.server.replica.storage.limits.value_bytes_max, 2u << 20);
  EXPECT_EQ(options.server.replica.name, "7");
  ASSERT_OK_AND_ASSIGN(const DaemonOptions one_text, Parse({Config("peers = 'a:1, b:2'")}));
  EXPECT_THAT(one_text.server.replica.peers, ElementsAre("a:1", "b:2"));
}

TEST(DaemonFlagsTest, SaysWhereEachFaultIs) {
  const std::string config = Config(R"(gossip-interval = "1"
peer = ["a:1"]
data-dir = ""
config = "other.toml"
memory-limit = "2 gigs"
value-cache = "1TiB"
key-index = "on"
insecure-allow-remote = "perhaps"
)");
  const std::string path = config.substr(std::string("--config=").size());
  const absl::Status status =
      Parse({config, "--scrub-rate=fast"}, {"SLIPSTREAM_SYNC=interval:0"}).status();
  EXPECT_THAT(status, StatusIs(absl::StatusCode::kInvalidArgument));
  EXPECT_THAT(
      absl::StrSplit(status.message(), '\n'),
      UnorderedElementsAre(
          path + ":1: gossip-interval: \"1\" is no duration; write 500ms, 10s, 5m, 24h or 1d",
          path + ":2: peer: there is no such option; did you mean peers?",
          path + ":3: data-dir: the value is empty; is a variable unset?",
          path +
              ":4: config: there is no such option; `slipstreamd config print-default` lists them",
          path + ":5: memory-limit: \"2 gigs\" is no size; write 64MiB, 1GB or 65536",
          path + ":8: insecure-allow-remote: \"perhaps\" must be true or false",
          "--scrub-rate: \"fast\" is no size; write 64MiB, 1GB or 65536",
          "SLIPSTREAM_SYNC=interval: \"0ms\" must be 1ms to 1m"));
}

TEST(DaemonFlagsTest, AnErrorOfTheAddressNamesItsPlace) {
  EXPECT_THAT(Parse({}, {"SLIPSTREAM_LISTEN=0.0.0.0:7400"}).status(),
              StatusIs(absl::StatusCode::kInvalidArgument,
                       StartsWith("SLIPSTREAM_LISTEN: other machines can reach")));
}

TEST(DaemonFlagsTest, WarnsOfVariablesThatAreNoOption) {
  ASSERT_OK_AND_ASSIGN(
      const ParsedFlags parsed,
      ParseDaemonFlags({}, {"SLIPSTREAM_PEER=secret", "SLIPSTREAM_PORT=1", "SLIPSTREAM_VERSION=2",
                            "SLIPSTREAM_SYNC=", "PATH=/bin"}));
  EXPECT_THAT(
      parsed.warnings,
      ElementsAre("SLIPSTREAM_PEER: there is no such option; did you mean SLIPSTREAM_PEERS?",
                  "SLIPSTREAM_PORT: there is no such option; did you mean SLIPSTREAM_LISTEN?",
                  "SLIPSTREAM_VERSION: there is no such option; "
                  "`slipstreamd config print-default` lists them"));
  EXPECT_EQ(parsed.options.server.replica.storage.sync, storage::SyncPolicy::kAlways);
}

TEST(DaemonFlagsTest, EachHelpNamesTheDefault) {
  for (const DescribedSetting& described : DefaultSettings()) {
    if (described.form == ValueForm::kSwitch) continue;
    EXPECT_THAT(described.help, HasSubstr(absl::StrCat("\nDefault: ", described.setting.value)))
        << described.setting.name;
  }
}

TEST(DaemonFlagsTest, HelpShowsAllFlagsAndExamples) {
  ASSERT_OK_AND_ASSIGN(const ParsedFlags help, ParseDaemonFlags({"--help"}));
  ASSERT_TRUE(help.text.has_value());
  for (const char* word :
       {"--listen", "--admin-listen", "--data-dir", "--peers", "--node-name", "--cluster-name",
        "--gossip-interval", "--sync", "--compression", "--direct-io", "--memory-limit",
        "--value-cache", "--log-format", "--insecure-allow-remote", "Examples:"}) {
    EXPECT_THAT(*help.text, HasSubstr(word));
  }
  EXPECT_THAT(*help.text, Not(HasSubstr("kb(="))) << "in plain words";
  ASSERT_OK_AND_ASSIGN(const ParsedFlags short_help, ParseDaemonFlags({"-h"}));
  EXPECT_EQ(short_help.text, help.text);
  ASSERT_OK_AND_ASSIGN(const ParsedFlags version, ParseDaemonFlags({"--version"}));
  EXPECT_THAT(version.text.value_or(""), HasSubstr("slipstreamd "));
}

TEST(DaemonFlagsTest, TakesThePrefixesOfAnEdgeFromRepeatedFlagsAndFromLists) {
  ASSERT_OK_AND_ASSIGN(const DaemonOptions options,
                       Parse({"--hub=n1:7400", "--download=a/", "--download=b/,c/",
                              Config("upload = ['d/', 'e/']")}));
  std::vector<std::string> words;
  for (const MirroredPrefix& each : options.server.edge.prefixes)
    words.push_back(absl::StrCat(DirectionName(each.direction), " ", each.prefix));
  EXPECT_THAT(words,
              ElementsAre("download a/", "download b/", "download c/", "upload d/", "upload e/"));
}

TEST(DaemonFlagsTest, RefusesAnEdgeThatCannotWork) {
  ExpectRefused("--hub=n1:7400", "needs --download or --upload");
  ExpectRefused("--upload=a/", "needs --hub");
  for (const char* const flag : {"--hub-heartbeat=2h", "--hub-heartbeat=0s", "--hub-proxy=p:3128",
                                 "--hub-proxy=http://u:a@b"}) {
    EXPECT_THAT(Parse({"--hub=n1:7400", "--upload=a/", flag}),
                StatusIs(absl::StatusCode::kInvalidArgument, HasSubstr("--hub-")));
  }
  ExpectRefused("--download=a/,a/b/", R"("a/b/" overlaps the download of "a/")");
  ExpectRefused("--download=m", "where mirrors keep keys of their own");
  ExpectRefused("--download=a/*", "no pattern");
  ExpectRefused("--download=1,2,3,4,5,6,7,8,9", R"("9" is one too many)");
  ExpectRefused("--download=" + std::string(257, 'a'), "1 to 256 bytes");
  EXPECT_THAT(Parse({"--hub=n1:7400", "--join=n1:7400", "--download=a/"}),
              StatusIs(absl::StatusCode::kInvalidArgument, HasSubstr("own cluster")));
}

}  // namespace
}  // namespace slipstream::node
