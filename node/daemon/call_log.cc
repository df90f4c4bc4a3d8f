#include "node/daemon/call_log.h"

#include <cstdint>
#include <string>

#include "absl/strings/str_cat.h"

namespace slipstream::node {
namespace {

void LogTracedCall(const TracedCall& call, Log& log) {
  std::string message =
      absl::StrCat(TraitsOf(call.method).name, " ended with ", absl::StatusCodeToString(call.code));
  if (!call.reason.empty()) absl::StrAppend(&message, " (", call.reason, ")");
  if (call.duration != absl::ZeroDuration()) {
    absl::StrAppend(&message, " after ", absl::ToInt64Milliseconds(call.duration), " ms");
  }
  log.Write(LogLevel::kInfo, "traced_call", message, {{"trace_id", call.trace_id}});
}

std::string HowOften(uint64_t count) {
  return count == 1 ? "" : absl::StrCat(" ", count, " times");
}

}  // namespace

void LogCalls(CallRecords& records, Log& log) {
  for (const TracedCall& call : records.traces.Take()) LogTracedCall(call, log);
  const AccessLog::Entries entries = records.access_log.Take();
  for (const auto& [entry, count] : entries.actions) {
    log.Write(LogLevel::kInfo, "client_action",
              absl::StrCat(entry.client, " has called ", entry.call, HowOften(count)),
              {{"client", entry.client}, {"call", entry.call}});
  }
  for (const auto& [entry, count] : entries.refusals) {
    log.Write(LogLevel::kWarning, "access_denied",
              absl::StrCat(entry.client, " was refused ", entry.call, HowOften(count)),
              {{"client", entry.client}, {"call", entry.call}});
  }
  if (entries.other_refusal_count != 0) {
    log.Write(LogLevel::kWarning, "access_denied",
              absl::StrCat("another call was refused", HowOften(entries.other_refusal_count)));
  }
}

}  // namespace slipstream::node
