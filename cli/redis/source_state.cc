#include "cli/redis/source_state.h"

#include <cstddef>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "base/status_macros.h"

namespace slipstream::cli {
namespace {

// For the connection, the commands under way, and their replies.
constexpr int64_t kSourceRoomBytesMin = 1 << 20;
constexpr int64_t kProbedDatabasesMax = 1 << 16;

absl::StatusOr<std::map<int64_t, uint64_t>> ProbeDatabases(RedisLink& link) {
  std::map<int64_t, uint64_t> counts;
  for (int64_t number = 0; number < kProbedDatabasesMax; ++number) {
    const absl::Status selected = link.Select(number);
    if (absl::StrContains(selected.message(), "out of range")) return counts;
    if (absl::IsUnknown(selected)) return selected;
    if (!selected.ok()) break;
    SLIP_ASSIGN_OR_RETURN(const int64_t count, link.NumberOf(link.Ask({"DBSIZE"})));
    if (count > 0) counts[number] = count;
  }
  return link.Fault("it does not list its databases; name one, as in redis://HOST/0");
}

}  // namespace

absl::StatusOr<SourceState> SourceState::Read(RedisLink& link) {
  SourceState state;
  const RedisLink::Reply info = link.Ask({"INFO"});
  if (info.ok() && info->size() == 1) {
    for (const absl::string_view line : absl::StrSplit(info->front(), absl::ByAnyChar("\r\n"))) {
      const std::pair<std::string, std::string> field =
          absl::StrSplit(line, absl::MaxSplits(':', 1));
      state.fields_.insert(field);
    }
    return state;
  }
  if (absl::IsUnknown(info.status())) return info.status();
  // Every user may send this.
  const RedisLink::Texts hello = link.Ask({"HELLO", "2"}).value_or(RedisLink::Texts());
  for (size_t index = 0; index + 1 < hello.size(); index += 2)
    state.fields_.emplace(hello[index], hello[index + 1]);
  return state;
}

std::string SourceState::WhyBehind() const {
  if (!is_replica() || Field("master_link_status") == "up") return "";
  if (Field("master_link_status").empty())
    return "it is a replica, and only a user with the right to INFO can tell whether it is current";
  return Field("master_sync_in_progress") == "1"
             ? "it is a replica that is still syncing"
             : "it is a replica that is cut off from its primary";
}

std::string SourceState::WhyTooFull() const {
  const int64_t bytes_max = Number("maxmemory").value_or(0);
  if (bytes_max == 0 || is_replica() || Field("maxmemory_policy") == "noeviction") return "";
  const int64_t bytes =
      Number("used_memory").value_or(0) - Number("mem_not_counted_for_evict").value_or(0);
  if (bytes <= bytes_max - kSourceRoomBytesMin) return "";
  return "it is so full that replies would evict keys, unless you raise its maxmemory by some MiB";
}

absl::StatusOr<std::map<int64_t, uint64_t>> SourceState::CountKeys(std::optional<int64_t> only,
                                                                   RedisLink& link) const {
  std::map<int64_t, uint64_t> counts;
  if (!fields_.contains("# Keyspace")) {
    if (!only.has_value()) return ProbeDatabases(link);
    SLIP_RETURN_IF_ERROR(link.Select(*only));
    SLIP_ASSIGN_OR_RETURN(counts[*only], link.NumberOf(link.Ask({"DBSIZE"})));
    return counts;
  }
  counts[only.value_or(0)] = 0;
  for (const auto& field : fields_) {
    absl::string_view name = field.first;
    absl::string_view value = field.second;
    int64_t number = 0;
    uint64_t count = 0;
    if (absl::ConsumePrefix(&name, "db") && absl::SimpleAtoi(name, &number) &&
        absl::ConsumePrefix(&value, "keys=") &&
        absl::SimpleAtoi(value.substr(0, value.find(',')), &count) &&
        only.value_or(number) == number)
      counts[number] = count;
  }
  return counts;
}

absl::string_view SourceState::Field(const std::string& name) const {
  const auto field = fields_.find(name);
  return field == fields_.end() ? absl::string_view() : field->second;
}

std::optional<int64_t> SourceState::Number(const std::string& name) const {
  if (int64_t number = 0; absl::SimpleAtoi(Field(name), &number) && number >= 0) return number;
  return std::nullopt;
}

}  // namespace slipstream::cli
