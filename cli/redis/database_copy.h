// DatabaseCopy: stores the keys of one database of a Redis, and sees to what the node had before.
#ifndef SLIPSTREAM_CLI_REDIS_DATABASE_COPY_H_
#define SLIPSTREAM_CLI_REDIS_DATABASE_COPY_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "cli/client/client.h"
#include "cli/redis/port_rules.h"
#include "cli/redis/redis_reader.h"
#include "cli/sessions/session_sorter.h"
#include "cli/sessions/session_writer.h"
#include "cli/terminal/progress.h"

namespace slipstream::cli {

struct NamedCount {
  void Add(absl::string_view name);

  uint64_t count = 0;
  std::string first;
};

// Of all databases of an import.
struct CopyOutcome {
  ImportCounts counts;
  uint64_t key_count_total = 0;
  std::map<std::string, NamedCount> left_out;  // By why.
  NamedCount left_out_sets;                    // Among those. Caches keep their tags in sets.
  NamedCount hyper_log_logs;  // They were stored, but the port has no commands for them.
};

// Its methods are called in their order. Not thread-safe.
class DatabaseCopy {
 public:
  // All pointers must outlive this object.
  DatabaseCopy(std::string prefix, const PortRules* port, Client* client, CopyOutcome* outcome)
      : prefix_(std::move(prefix)), port_(*port), client_(*client), outcome_(*outcome) {}

  // Notes what the node has. Returns false if the client's grants hide some of that.
  absl::StatusOr<bool> Survey();
  absl::Status Store(RedisReader& reader, Progress& progress);
  // Deletes what earlier sessions have left of the keys that were stored. Returns the keys that
  // only the node has, which stay.
  absl::StatusOr<NamedCount> Settle();

 private:
  struct Sent {
    explicit Sent(const RedisReader::Key& key);

    std::string name;
    size_t bytes;
    bool is_set;
    bool is_hyper_log_log;
  };

  // Returns the next key that the node may take, with its prefix.
  absl::StatusOr<std::optional<RedisReader::Key>> NextToStore(RedisReader& reader);
  // A node ends a call whose group is too large for it, so a large value has a call of its own.
  absl::Status StoreAlone(RedisReader::Key key);
  void AddPut(RedisReader::Key key, v1::PipelineRequest& group);
  absl::Status Send(absl::FunctionRef<bool(v1::PipelineRequest&)> fill);
  absl::Status Take(const v1::PipelineResponse& response);
  absl::Status LeaveOut(const Sent& key, const std::string& why);
  absl::Status Note(SessionSorter::Side side, const std::string& key);

  const std::string prefix_;
  const PortRules& port_;
  Client& client_;
  CopyOutcome& outcome_;
  SessionSorter keys_;  // Those that were stored are wanted, and those left out unwanted.
  bool was_empty_ = true;
  bool may_have_sessions_ = false;
  std::deque<Sent> sent_;  // Until they are answered.
};

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_REDIS_DATABASE_COPY_H_
