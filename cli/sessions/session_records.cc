#include "cli/sessions/session_records.h"

#include <memory>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "base/status_macros.h"
#include "cli/client/client.h"
#include "cli/offline/snapshot_keys.h"
#include "cli/terminal/exit_code.h"
#include "cli/terminal/text.h"
#include "node/mirror/state/prefixes.h"
#include "node/redis/format/key_rules.h"

namespace slipstream::cli {
namespace {

constexpr std::array kFurtherRecords = {kDeadlineRecord, kKeepAliveRecord, kMarkerRecord};
constexpr absl::string_view kRecordPrefixes[] = {
    "", node::redis::kDeadlinePrefix, node::redis::kKeepAlivePrefix, node::redis::kMarkerPrefix};

v1::KeyRange RecordRangeOf(SessionRecord record, v1::KeyRange range) {
  range.set_prefix(RecordKeyOf(record, range.prefix()));
  if (!range.from().empty()) range.set_from(RecordKeyOf(record, range.from()));
  if (!range.to().empty()) range.set_to(RecordKeyOf(record, range.to()));
  return range;
}

}  // namespace

std::string RecordKeyOf(SessionRecord record, absl::string_view key) {
  return absl::StrCat(kRecordPrefixes[record], key);
}

RecordOfSession SplitRecordKey(absl::string_view record_key) {
  for (const SessionRecord record : kFurtherRecords) {
    if (absl::ConsumePrefix(&record_key, kRecordPrefixes[record])) return {record, record_key};
  }
  return {kSavedValue, record_key};
}

absl::Status CheckSessionPrefix(absl::string_view prefix) {
  if (prefix.empty()) return UsageError("--sessions needs the --prefix of the sessions");
  for (const SessionRecord record : kFurtherRecords) {
    if (!node::PrefixesOverlap(prefix, kRecordPrefixes[record])) continue;
    return UsageError(absl::StrCat("--sessions: ", Quote(prefix), " overlaps ",
                                   Quote(kRecordPrefixes[record]),
                                   "; name only the prefix of the sessions themselves"));
  }
  return absl::OkStatus();
}

bool IsAllKeys(const v1::KeyRange& range) {
  return range.prefix().empty() && range.from().empty() && range.to().empty();
}

absl::StatusOr<std::vector<v1::KeyRange>> SessionRangesOf(const v1::KeyRange& range) {
  std::vector<v1::KeyRange> ranges = {range};
  if (IsAllKeys(range)) return ranges;
  SLIP_RETURN_IF_ERROR(CheckSessionPrefix(range.prefix()));
  for (const SessionRecord record : kFurtherRecords) ranges.push_back(RecordRangeOf(record, range));
  return ranges;
}

bool IsFurtherRecordOf(const v1::KeyRange& range, absl::string_view record_key) {
  const auto [record, key] = SplitRecordKey(record_key);
  return record != kSavedValue && IsInRange(range, key);
}

bool HasFurtherRecords(const v1::KeyRange& range, const std::string& endpoint,
                       const Session& session) {
  const absl::StatusOr<std::unique_ptr<Client>> connected =
      Client::Connect({{endpoint}, session.nodes.tls_directory}, ConnectTimeout(session));
  if (!connected.ok()) return false;
  Client& client = **connected;
  // The node would log the question of a limited client as a refused call.
  if (client.is_limited() || client.Status().value_or(v1::StatusResponse()).key_index_share() < 1)
    return false;
  return absl::c_any_of(kFurtherRecords, [&](SessionRecord record) {
    v1::ListRequest request;
    *request.mutable_range() = RecordRangeOf(record, range);
    request.set_detail(v1::LIST_DETAIL_KEYS);
    request.set_limit(1);
    request.set_allow_behind(true);  // Any such record is reason enough for a warning.
    bool is_found = false;
    const auto note = [&is_found](const Client::Items& items) {
      is_found = is_found || !items.empty();
      return absl::OkStatus();
    };
    return client.List(request, note).ok() && is_found;
  });
}

std::string SessionsWarning(absl::string_view consequence) {
  return absl::StrCat(
      "slipctl: warning: this range has login sessions, which have further records; without "
      "--sessions, ",
      consequence);
}

}  // namespace slipstream::cli
