#include "cli/redis/redis_import.h"

#include <cstdint>
#include <map>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "base/status_macros.h"
#include "cli/client/outcome.h"
#include "cli/redis/database_copy.h"
#include "cli/redis/port_rules.h"
#include "cli/redis/redis_reader.h"
#include "cli/redis/source_state.h"
#include "cli/sessions/session_records.h"
#include "cli/terminal/duration.h"
#include "cli/terminal/error_message.h"
#include "cli/terminal/json.h"
#include "cli/terminal/progress.h"
#include "cli/terminal/text.h"

namespace slipstream::cli {
namespace {

// Not thread-safe.
class RedisImport {
 public:
  RedisImport(const RedisImportOptions* options, RedisLink link, PortRules port, Client* client,
              Session* session)
      : options_(*options),
        link_(std::move(link)),
        port_(std::move(port)),
        client_(*client),
        session_(*session),
        progress_(session->error, "stored") {}

  absl::StatusOr<ExitCode> Run() {
    const absl::Time begin = absl::Now();
    SLIP_ASSIGN_OR_RETURN(source_, SourceState::Read(link_));
    for (const std::string& why : {source_.WhyBehind(), source_.WhyTooFull()}) {
      if (why.empty() || options_.keeps_going) continue;
      return link_.Fault(
          absl::StrCat(why, "; nothing was done, and --keep-going reads it as it is"));
    }
    SLIP_ASSIGN_OR_RETURN(key_counts_, source_.CountKeys(options_.url.database, link_));
    if (source_.is_in_cluster())
      Say("this is one node of a Redis Cluster; import each of its primaries");
    if (const absl::Status status = CopyAll(); !status.ok()) {
      return WithMessage(
          status,
          absl::StrCat(status.message(), "; at least ", FormatCount(outcome_.counts.put_count),
                       " keys were stored, and the command can be run again"));
    }
    Report(absl::Now() - begin);
    return differs_ ? ExitCode::kError : ExitCode::kOk;
  }

 private:
  absl::Status CopyAll() {
    std::map<int64_t, std::string> prefixes = port_.rules.databases();
    if (!options_.key_prefix.empty()) prefixes[*options_.url.database] = options_.key_prefix;
    for (const auto& [number, count] : key_counts_) {
      if (prefixes.contains(number)) {
        outcome_.key_count_total += count;
      } else if (count > 0) {
        outcome_.counts.left_out_count += count;
        Differ(absl::StrCat("left out ", FormatCount(count, "key", "keys"), " of database ", number,
                            ", which the node does not serve; add it to --redis-databases, or "
                            "import it with --key-prefix"));
      }
    }
    // A database that is empty at the source may have had keys at an earlier import.
    for (const auto& [number, prefix] : prefixes) {
      if (options_.url.database.value_or(number) == number)
        SLIP_RETURN_IF_ERROR(Copy(number, prefix));
    }
    return CheckSource();
  }

  absl::Status Copy(int64_t number, const std::string& prefix) {
    DatabaseCopy copy(prefix, &port_, &client_, &outcome_);
    SLIP_ASSIGN_OR_RETURN(const bool sees_all, copy.Survey());
    if (key_counts_.contains(number)) {
      if (key_counts_[number] > 0) SayWhere(number, prefix);
      if (key_counts_[number] > 0 && !sees_all) {
        Say(absl::StrCat("warning: sessions that were logged out in ", Quote(prefix),
                         " stay so, as this certificate was made without --sessions"));
      }
      SLIP_RETURN_IF_ERROR(link_.Select(number));
      RedisReader reader(&link_);
      SLIP_RETURN_IF_ERROR(reader.ListNames());
      SLIP_RETURN_IF_ERROR(copy.Store(reader, progress_));
      vanished_count_ += reader.vanished_count();
    }
    SLIP_ASSIGN_OR_RETURN(const NamedCount surplus, copy.Settle());
    if (surplus.count > 0) TellOfSurplus(surplus, prefix);
    return absl::OkStatus();
  }

  void SayWhere(int64_t number, const std::string& prefix) {
    if (options_.key_prefix.empty()) {
      Say(absl::StrCat("database ", number, " goes to ", Quote(prefix),
                       port_.is_told ? ""
                                     : "; this node does not tell its databases, and nodes with "
                                       "--redis-databases need --key-prefix"));
    } else if (port_.is_told && !RedisNameOf(prefix, port_.rules).has_value()) {
      Say(absl::StrCat(
          "warning: ", Quote(prefix),
          " is in none of the node's databases, so Redis clients do not see these keys"));
    }
  }

  void TellOfSurplus(const NamedCount& surplus, const std::string& prefix) {
    std::string text = absl::StrCat("the node has ", FormatCount(surplus.count, "key", "keys"),
                                    " that the Redis lacks, such as ", Quote(surplus.first));
    if (options_.merges || source_.is_in_cluster()) return Say(text);
    absl::StrAppend(&text, "; --merge accepts that");
    if (CheckSessionPrefix(prefix).ok()) {
      absl::StrAppend(&text, ". To drop an earlier trial, run slipctl delete --sessions --prefix ",
                      ShellWord(prefix), " and import again");
    }
    Differ(text);
  }

  absl::Status CheckSource() {
    SLIP_ASSIGN_OR_RETURN(const SourceState after, SourceState::Read(link_));
    const std::string why = source_.WhyBehind().empty() ? after.WhyBehind() : source_.WhyBehind();
    if (!why.empty()) Differ(absl::StrCat("the keys of the Redis may be outdated: ", why));
    const int64_t evicted_count =
        after.evicted_count().value_or(0) - source_.evicted_count().value_or(0);
    if (evicted_count > 0) {
      Differ(absl::StrCat("the Redis has evicted ", FormatCount(evicted_count, "key", "keys"),
                          " meanwhile, which may be missing here"));
    } else if (vanished_count_ > 0) {
      Differ(absl::StrCat(
          FormatCount(vanished_count_, "key", "keys"),
          " vanished from the Redis meanwhile, by eviction or by a writer that still runs"));
    }
    return absl::OkStatus();
  }

  void Report(absl::Duration elapsed) {
    const ImportCounts& counts = outcome_.counts;
    for (const auto& [why, keys] : outcome_.left_out) {
      Differ(absl::StrCat("left out ", FormatCount(keys.count, "key", "keys"), " ", Escape(why),
                          ", such as ", Quote(keys.first)));
    }
    if (const NamedCount& sets = outcome_.left_out_sets; sets.count > 0) {
      Say(absl::StrCat("warning: ", FormatCount(sets.count, "set is", "sets are"),
                       " missing, such as ", Quote(sets.first),
                       "; if that is a tag of a cache, its entries outlive their invalidation, so "
                       "flush that cache"));
    }
    if (const NamedCount& logs = outcome_.hyper_log_logs; logs.count > 0) {
      Say(absl::StrCat("warning: stored ", FormatCount(logs.count, "HyperLogLog", "HyperLogLogs"),
                       ", such as ", Quote(logs.first),
                       ", but the node has neither PFADD nor PFCOUNT"));
    }
    if (counts.superseded_count > 0) {
      Differ(absl::StrCat(FormatCount(counts.superseded_count, "key was", "keys were"),
                          " superseded by a greater version"));
    }
    if (session_.format == OutputFormat::kJson) {
      session_.out << Line({{"put", counts.put_count},
                            {"deleted", counts.deleted_count},
                            {"bytes", counts.sent_bytes},
                            {"elapsed_ms", absl::ToInt64Milliseconds(elapsed)},
                            {"left_out", counts.left_out_count},
                            {"format", "redis"}});
    } else {
      session_.out << "stored " << FormatCount(counts.put_count, "key", "keys") << " ("
                   << FormatBytes(counts.sent_bytes) << ") in " << DescribeDuration(elapsed)
                   << "\n";
    }
  }

  void Say(absl::string_view text) { progress_.Say(absl::StrCat("slipctl: ", text)); }

  // Says why clients may read something else than the source had.
  void Differ(absl::string_view why) {
    differs_ = true;
    Say(why);
  }

  const RedisImportOptions& options_;
  RedisLink link_;
  const PortRules port_;
  Client& client_;
  Session& session_;
  Progress progress_;
  SourceState source_;                      // At the start.
  std::map<int64_t, uint64_t> key_counts_;  // By database.
  CopyOutcome outcome_;
  uint64_t vanished_count_ = 0;
  bool differs_ = false;
};

}  // namespace

absl::StatusOr<ExitCode> ImportRedis(RedisImportOptions options, Client& client, Session& session) {
  RedisUrl& url = options.url;
  if (!options.key_prefix.empty() && !url.database.has_value())
    return UsageError("--key-prefix is for one database; name it, as in redis://HOST/0");
  for (absl::string_view variable : session.environment) {
    if (url.password.empty() && absl::ConsumePrefix(&variable, "REDISCLI_AUTH="))
      url.password = std::string(variable);
  }
  SLIP_ASSIGN_OR_RETURN(const v1::StatusResponse status, client.Status());
  SLIP_ASSIGN_OR_RETURN(RedisLink link, RedisLink::Open(url, session.timeout));
  return RedisImport(&options, std::move(link), PortRulesOf(status), &client, &session).Run();
}

}  // namespace slipstream::cli
