#include "cli/redis/redis_import.h"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "base/error_reason.h"
#include "base/status_macros.h"
#include "cli/redis/redis_reader.h"
#include "cli/terminal/duration.h"
#include "cli/terminal/error_message.h"
#include "cli/terminal/json.h"
#include "cli/terminal/progress.h"
#include "cli/terminal/text.h"
#include "node/redis/format/key_rules.h"

namespace slipstream::cli {
namespace {

constexpr int kRedisGroupKeysMax = 1000;
constexpr size_t kRedisGroupBytesMax = 128 << 10;

// Returns how many keys each database has that is to be copied.
absl::StatusOr<std::map<int64_t, uint64_t>> FindDatabases(const RedisUrl& url, RedisLink& link,
                                                          Progress& progress) {
  link.Send({"INFO"});
  SLIP_ASSIGN_OR_RETURN(const std::string info, link.ReceiveOne());
  if (!url.database.has_value() && !absl::StrContains(info, "# Keyspace"))
    return link.Fault("it does not list its databases; name one, as in redis://HOST/0");
  if (absl::StrContains(info, "cluster_enabled:1"))
    progress.Say("slipctl: this is one node of a Redis Cluster; import each of its primaries");
  std::map<int64_t, uint64_t> counts = {{url.database.value_or(0), 0}};
  for (absl::string_view line : absl::StrSplit(info, '\n')) {
    if (!absl::ConsumePrefix(&line, "db")) continue;
    const std::pair<absl::string_view, absl::string_view> words =
        absl::StrSplit(line.substr(0, line.find(',')), ":keys=");
    int64_t number = 0;
    uint64_t count = 0;
    if (absl::SimpleAtoi(words.first, &number) && absl::SimpleAtoi(words.second, &count) &&
        url.database.value_or(number) == number)
      counts[number] = count;
  }
  return counts;
}

// Not thread-safe.
class RedisImport {
 public:
  RedisImport(Client* client, Progress* progress, uint64_t key_count_total)
      : client_(*client), progress_(*progress) {
    amount_.key_count_total = key_count_total;
  }

  absl::Status CopyDatabase(RedisLink& link, const std::string& prefix) {
    RedisReader reader(&link, std::bind_front(&RedisImport::LeaveOut, this));
    absl::StatusOr<std::optional<RedisReader::Key>> next = reader.Next();
    const auto fill = [&](v1::PipelineRequest& group) {
      for (size_t bytes = 0; next.ok() && next->has_value(); next = reader.Next()) {
        RedisReader::Key& key = **next;
        const size_t key_bytes = prefix.size() + key.name.size() + key.value.size();
        if (bytes > 0 && (bytes + key_bytes > kRedisGroupBytesMax ||
                          group.operations_size() == kRedisGroupKeysMax))
          break;
        bytes += key_bytes;
        v1::Operation& put = *group.add_operations();
        put.set_kind(v1::OPERATION_KIND_PUT);
        put.set_key(prefix + key.name);
        put.set_value(std::move(key.value));
        put.set_expires_at_ms(key.expires_at_ms);
        sent_.emplace_back(std::move(key.name), key_bytes);
      }
      return group.operations_size() > 0;
    };
    SLIP_RETURN_IF_ERROR(
        client_.Pipeline(fill, [this](const auto& response) { return Take(response); }));
    return next.status();
  }

  ExitCode Report(absl::Duration elapsed, Session& session) const {
    uint64_t left_out_count = 0;
    for (const auto& [why, keys] : left_out_) {
      left_out_count += keys.count;
      progress_.Say(absl::StrCat("slipctl: left out ", FormatCount(keys.count, "key", "keys"), " ",
                                 Escape(why), ", such as ", Quote(keys.first)));
    }
    if (session.format == OutputFormat::kJson) {
      session.out << Line({{"put", amount_.key_count},
                           {"deleted", 0},
                           {"bytes", amount_.bytes},
                           {"elapsed_ms", absl::ToInt64Milliseconds(elapsed)},
                           {"left_out", left_out_count},
                           {"format", "redis"}});
    } else {
      session.out << "stored " << FormatCount(amount_.key_count, "key", "keys") << " ("
                  << FormatBytes(amount_.bytes) << ") in " << DescribeDuration(elapsed) << "\n";
    }
    return left_out_count > 0 ? ExitCode::kError : ExitCode::kOk;
  }

  uint64_t stored_count() const { return amount_.key_count; }

 private:
  struct LeftOut {
    uint64_t count = 0;
    std::string first;
  };

  void LeaveOut(absl::string_view name, absl::string_view why) {
    LeftOut& keys = left_out_[std::string(why)];
    if (keys.count++ == 0) keys.first = std::string(name.substr(0, 100));
  }

  absl::Status Take(const v1::PipelineResponse& response) {
    if (response.results_size() > std::ssize(sent_))
      return absl::InternalError("the node has sent too many results");
    for (const v1::PipelineResponse::Result& result : response.results()) {
      const auto& [name, bytes] = sent_.front();
      if (result.code() == 0) {
        ++amount_.key_count;
        amount_.bytes += bytes;
      } else if (result.reason() == base::kReasonValueSize ||
                 result.reason() == base::kReasonKeySize) {
        LeaveOut(name, "too large");
      } else {
        return base::WithReason(
            {static_cast<absl::StatusCode>(result.code()), Escape(result.message())},
            result.reason());
      }
      sent_.pop_front();
    }
    progress_.Show(amount_);
    return absl::OkStatus();
  }

  Client& client_;
  Progress& progress_;
  Amount amount_;
  std::deque<std::pair<std::string, size_t>> sent_;  // Names and bytes, until they are answered.
  std::map<std::string, LeftOut> left_out_;          // By why.
};

// A flush after a trial leaves them. A limited client cannot look, and gets no warning.
void WarnOfMarkers(absl::string_view prefix, Client& client, absl::Duration timeout,
                   Progress& progress) {
  v1::KeyRange markers;
  markers.set_prefix(absl::StrCat(node::redis::kMarkerPrefix, prefix));
  if (client.Count(markers, timeout).value_or(v1::CountResponse()).count() == 0) return;
  progress.Say(
      absl::StrCat("slipctl: sessions that were deleted or flushed here stay logged out; to undo "
                   "that, run slipctl delete --prefix ",
                   Quote(markers.prefix())));
}

}  // namespace

absl::StatusOr<ExitCode> ImportRedis(RedisUrl url, const std::string& key_prefix, Client& client,
                                     Session& session) {
  if (!key_prefix.empty() && !url.database.has_value())
    return UsageError("--key-prefix is for one database; name it, as in redis://HOST/0");
  for (absl::string_view variable : session.environment) {
    if (url.password.empty() && absl::ConsumePrefix(&variable, "REDISCLI_AUTH="))
      url.password = std::string(variable);
  }
  const absl::Time begin = absl::Now();
  Progress progress(session.error, "stored");
  SLIP_ASSIGN_OR_RETURN(RedisLink link, RedisLink::Open(url, session.timeout));
  SLIP_ASSIGN_OR_RETURN(const auto databases, FindDatabases(url, link, progress));
  uint64_t total = 0;
  for (const auto& [number, count] : databases) total += count;
  RedisImport run(&client, &progress, total);
  for (const auto& [number, count] : databases) {
    link.Send({"SELECT", absl::StrCat(number)});
    const std::string prefix =
        key_prefix.empty() ? node::redis::DefaultPrefixOf(number) : key_prefix;
    if (key_prefix.empty() && count > 0) {
      progress.Say(absl::StrCat("slipctl: database ", number, " goes to ", prefix,
                                "; nodes with --redis-databases need --key-prefix"));
    }
    WarnOfMarkers(prefix, client, session.timeout, progress);
    absl::Status status = link.Receive().status();
    if (status.ok()) status = run.CopyDatabase(link, prefix);
    if (status.ok()) continue;
    return WithMessage(
        status, absl::StrCat(status.message(), "; at least ", FormatCount(run.stored_count()),
                             " keys were stored, and the command can be run again"));
  }
  return run.Report(absl::Now() - begin, session);
}

}  // namespace slipstream::cli
