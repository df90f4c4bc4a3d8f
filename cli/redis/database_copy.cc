#include "cli/redis/database_copy.h"

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "base/error_reason.h"
#include "base/status_macros.h"
#include "cli/sessions/batch_calls.h"
#include "cli/sessions/session_records.h"
#include "cli/terminal/text.h"

namespace slipstream::cli {
namespace {

using node::redis::Type;

constexpr int kRedisGroupKeysMax = 1000;
constexpr size_t kRedisGroupBytesMax = 128 << 10;

}  // namespace

void NamedCount::Add(absl::string_view name) {
  if (count++ == 0) first = std::string(name.substr(0, 100));
}

DatabaseCopy::Sent::Sent(const RedisReader::Key& key)
    : name(key.name),
      bytes(key.name.size() + key.value.size()),
      is_set(key.is_set),
      // Behind its magic come the encoding and three bytes that are 0.
      is_hyper_log_log(absl::StartsWith(key.value, "HYLL") && key.value.size() >= 16 &&
                       key.value.substr(5, 3) == std::string(3, '\0')) {}

absl::StatusOr<bool> DatabaseCopy::Survey() {
  const bool may_be_served = !port_.is_told || RedisNameOf(prefix_, port_.rules).has_value();
  may_have_sessions_ =
      may_be_served && port_.rules.MayHaveSessions(prefix_) && CheckSessionPrefix(prefix_).ok();
  bool is_whole = true;
  for (const SessionRecord record : kSessionRecords) {
    if (record != kSavedValue && !may_have_sessions_) break;
    v1::ListRequest request;
    request.mutable_range()->set_prefix(RecordKeyOf(record, prefix_));
    request.set_detail(record == kKeepAliveRecord ? v1::LIST_DETAIL_VALUES : v1::LIST_DETAIL_KEYS);
    const absl::Status listed = client_.List(request, [this](const Client::Items& items) {
      was_empty_ = was_empty_ && items.empty();
      return keys_.Add(SessionSorter::Side::kHeld, items);
    });
    if (!absl::IsPermissionDenied(listed)) SLIP_RETURN_IF_ERROR(listed);
    is_whole = is_whole && listed.ok();
  }
  return is_whole;
}

absl::Status DatabaseCopy::Store(RedisReader& reader, Progress& progress) {
  absl::StatusOr<std::optional<RedisReader::Key>> next = NextToStore(reader);
  const auto fill = [&](v1::PipelineRequest& group) {
    for (size_t bytes = 0; next.ok() && next->has_value(); next = NextToStore(reader)) {
      RedisReader::Key& key = **next;
      const size_t key_bytes = key.name.size() + key.value.size();
      if (key_bytes > kBatchBytesMax) break;
      if (bytes > 0 && (bytes + key_bytes > kRedisGroupBytesMax ||
                        group.operations_size() == kRedisGroupKeysMax))
        break;
      bytes += key_bytes;
      AddPut(std::move(key), group);
    }
    progress.Show({.key_count = outcome_.counts.put_count,
                   .bytes = outcome_.counts.sent_bytes,
                   .key_count_total = outcome_.key_count_total});
    return group.operations_size() > 0;
  };
  while (true) {
    SLIP_RETURN_IF_ERROR(Send(fill));
    if (!next.ok() || !next->has_value()) return next.status();
    SLIP_RETURN_IF_ERROR(StoreAlone(**std::move(next)));
    next = NextToStore(reader);
  }
}

absl::StatusOr<NamedCount> DatabaseCopy::Settle() {
  NamedCount surplus;
  SessionWriter writer(&client_, &outcome_.counts);
  while (true) {
    SLIP_ASSIGN_OR_RETURN(std::optional<SortedSession> sorted, keys_.Next());
    if (!sorted.has_value()) break;
    auto& [key, stored, left_out, held] = *sorted;
    if (!may_have_sessions_) {
      // Here a key that begins as a further record is one like any other.
      for (const SessionRecord record : kSessionRecords) {
        if (held[record].has_value() && !stored[record].has_value() &&
            !left_out[record].has_value())
          surplus.Add(held[record]->key());
      }
    } else if (stored[kSavedValue].has_value()) {
      held[kSavedValue].reset();
      SLIP_RETURN_IF_ERROR(writer.Add({.key = key, .unwanted = std::move(held)}));
    } else if (!left_out[kSavedValue].has_value() && SessionValueOf(held).has_value()) {
      surplus.Add(key);
    }
  }
  SLIP_RETURN_IF_ERROR(writer.Flush());
  return surplus;
}

absl::StatusOr<std::optional<RedisReader::Key>> DatabaseCopy::NextToStore(RedisReader& reader) {
  while (true) {
    SLIP_ASSIGN_OR_RETURN(std::optional<RedisReader::Key> key, reader.Next());
    if (!key.has_value()) return key;
    key->name.insert(0, prefix_);
    const Type type = node::redis::TypeOf(key->value);
    if (!port_.writes_lists && (type == Type::kList || type == Type::kSortedSet)) {
      key->why_left_out = absl::StrCat("of the type ", NameOf(type),
                                       ", which the node does not say that it serves");
    }
    if (key->why_left_out.empty()) return key;
    SLIP_RETURN_IF_ERROR(LeaveOut(Sent(*key), key->why_left_out));
  }
}

absl::Status DatabaseCopy::StoreAlone(RedisReader::Key key) {
  const Sent sent(key);
  bool is_sent = false;
  const absl::Status status = Send([&](v1::PipelineRequest& group) {
    if (!is_sent) AddPut(std::move(key), group);
    return !std::exchange(is_sent, true);
  });
  // The limit of gRPC itself comes without a reason.
  const std::string reason = base::ReasonOf(status);
  if (reason != base::kReasonBatchSize && !(absl::IsResourceExhausted(status) && reason.empty()))
    return status;
  sent_.clear();
  return LeaveOut(sent, "too large");
}

void DatabaseCopy::AddPut(RedisReader::Key key, v1::PipelineRequest& group) {
  sent_.emplace_back(key);
  v1::Operation& put = *group.add_operations();
  put.set_kind(v1::OPERATION_KIND_PUT);
  put.set_key(std::move(key.name));
  put.set_value(std::move(key.value));
  put.set_expires_at_ms(key.expires_at_ms);
}

absl::Status DatabaseCopy::Send(absl::FunctionRef<bool(v1::PipelineRequest&)> fill) {
  return client_.Pipeline(fill, [this](const auto& response) { return Take(response); });
}

absl::Status DatabaseCopy::Take(const v1::PipelineResponse& response) {
  if (response.results_size() > std::ssize(sent_))
    return absl::InternalError("the node has sent too many results");
  outcome_.counts.superseded_count += response.superseded_size();
  for (const v1::PipelineResponse::Result& result : response.results()) {
    const Sent& key = sent_.front();
    if (result.code() == 0) {
      ++outcome_.counts.put_count;
      outcome_.counts.sent_bytes += key.bytes;
      if (key.is_hyper_log_log) outcome_.hyper_log_logs.Add(key.name.substr(prefix_.size()));
      SLIP_RETURN_IF_ERROR(Note(SessionSorter::Side::kWanted, key.name));
    } else if (result.reason() == base::kReasonValueSize ||
               result.reason() == base::kReasonKeySize) {
      SLIP_RETURN_IF_ERROR(LeaveOut(key, "too large"));
    } else {
      return base::WithReason(
          {static_cast<absl::StatusCode>(result.code()), Escape(result.message())},
          result.reason());
    }
    sent_.pop_front();
  }
  return absl::OkStatus();
}

absl::Status DatabaseCopy::LeaveOut(const Sent& key, const std::string& why) {
  ++outcome_.counts.left_out_count;
  outcome_.left_out[why].Add(key.name.substr(prefix_.size()));
  if (key.is_set) outcome_.left_out_sets.Add(key.name.substr(prefix_.size()));
  return Note(SessionSorter::Side::kUnwanted, key.name);
}

absl::Status DatabaseCopy::Note(SessionSorter::Side side, const std::string& key) {
  if (was_empty_) return absl::OkStatus();
  v1::ScanResponse::Item item;
  item.set_key(key);
  return keys_.Add(side, item);
}

}  // namespace slipstream::cli
