#include "cli/scan_commands.h"

#include <cstdint>
#include <memory>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "base/arguments.h"
#include "base/status_macros.h"
#include "cli/client/client.h"
#include "cli/client/key_listing.h"
#include "cli/offline/snapshot_keys.h"
#include "cli/terminal/json.h"
#include "cli/terminal/text.h"
#include "cli/transfer/item_json.h"

namespace slipstream::cli {

void ScanCommands::Print(const v1::ScanResponse::Item& item, Session& session) const {
  switch (session.format) {
    case OutputFormat::kTable:
      session.out << Escape(item.key());
      if (!keys_only_) session.out << '\t' << Escape(item.value());
      session.out << '\n';
      break;
    case OutputFormat::kJson:
      session.out << Line(ItemJson(item, keys_only_ ? ItemFields::kNoValue : ItemFields::kAll));
      break;
    case OutputFormat::kRaw:
      session.out << item.key();
      if (!keys_only_) session.out << '\t' << item.value();
      session.out << '\n';
      break;
  }
}

absl::StatusOr<v1::ListRequest> ScanCommands::ParseRequest(OutputFormat format) const {
  v1::ListRequest request;
  SLIP_ASSIGN_OR_RETURN(*request.mutable_range(), scan_range_.Parse());
  uint32_t limit = 0;
  if (!limit_text_.empty() && (!absl::SimpleAtoi(limit_text_, &limit) || limit == 0)) {
    return UsageError(absl::StrCat("--limit: ", Quote(limit_text_), " is not a count from 1"));
  }
  request.set_limit(limit);
  request.set_reverse(reverse_);
  request.set_detail(v1::LIST_DETAIL_VALUES);
  // A key alone costs its node the least; in JSON its version stands beside it.
  if (keys_only_) {
    request.set_detail(format == OutputFormat::kJson ? v1::LIST_DETAIL_VERSIONS
                                                     : v1::LIST_DETAIL_KEYS);
  }
  return request;
}

absl::StatusOr<ExitCode> ScanCommands::Scan(Session& session) const {
  SLIP_ASSIGN_OR_RETURN(const v1::ListRequest request, ParseRequest(session.format));
  const bool by_hash = order_text_ == "hash";
  if (!by_hash && order_text_ != "key") {
    return UsageError(
        absl::StrCat("--order: ", Quote(order_text_), " is not an order; write key or hash"));
  }
  if (by_hash && (reverse_ || !request.range().from().empty() || !request.range().to().empty())) {
    return UsageError("--from, --to and --reverse go with the order of keys, not --order=hash");
  }
  const auto print = [&](const Client::Items& items) {
    for (const v1::ScanResponse::Item& item : items) Print(item, session);
    return session.out ? absl::OkStatus() : absl::UnknownError("cannot write to standard output");
  };
  if (snapshot_.is_given()) {
    SLIP_ASSIGN_OR_RETURN(const std::unique_ptr<SnapshotKeys> keys,
                          snapshot_.Open(request, consistency_, session.error,
                                         by_hash ? KeyOrder::kHash : KeyOrder::kBytes));
    SLIP_RETURN_IF_ERROR(keys->List(print));
    return ExitCode::kOk;
  }
  SLIP_ASSIGN_OR_RETURN(const Consistency consistency, consistency_.Open());
  SLIP_ASSIGN_OR_RETURN(const auto client, Client::Connect(session, consistency));
  SLIP_RETURN_IF_ERROR(PreferCurrentNode(*client, session.nodes));
  SLIP_RETURN_IF_ERROR(by_hash ? ScanKeys(request, *client, print) : client->List(request, print));
  client->WarnOfLack(session.error);
  return ExitCode::kOk;
}

absl::StatusOr<uint64_t> ScanCommands::CountOf(const v1::KeyRange& range,
                                               const Session& session) const {
  if (snapshot_.is_given()) {
    v1::ListRequest request;
    *request.mutable_range() = range;
    request.set_detail(v1::LIST_DETAIL_KEYS);
    SLIP_ASSIGN_OR_RETURN(const std::unique_ptr<SnapshotKeys> keys,
                          snapshot_.Open(request, consistency_, session.error));
    return keys->key_count();
  }
  SLIP_ASSIGN_OR_RETURN(const Consistency consistency, consistency_.Open());
  SLIP_ASSIGN_OR_RETURN(const std::unique_ptr<Client> client,
                        Client::Connect(session.nodes, ConnectTimeout(session), consistency));
  SLIP_RETURN_IF_ERROR(PreferCurrentNode(*client, session.nodes));
  v1::CountRequest request;
  *request.mutable_range() = range;
  SLIP_ASSIGN_OR_RETURN(const v1::CountResponse response, client->Count(request, session.timeout));
  client->WarnOfLack(session.error);
  return response.count();
}

absl::StatusOr<ExitCode> ScanCommands::Count(Session& session) const {
  SLIP_ASSIGN_OR_RETURN(const v1::KeyRange range, count_range_.Parse());
  SLIP_ASSIGN_OR_RETURN(const uint64_t count, CountOf(range, session));
  if (session.format == OutputFormat::kJson) {
    session.out << Line(Json{{"keys", count}});
  } else {
    session.out << count << "\n";
  }
  return ExitCode::kOk;
}

void ScanCommands::RegisterScan(CommandLine& line) {
  CLI::App& scan = line.Add(
      {.name = "scan",
       .aliases = {"ls", "list"},
       .help = {.group = "Keys",
                .summary = "List keys and values",
                .details =
                    "Prints KEY<TAB>VALUE lines in byte order, escaping unprintable characters.\n"
                    "-o json prints one object per line. -o raw escapes nothing, so TABs and\n"
                    "newlines are ambiguous. For a file that import can read back, use export.\n"
                    "--timeout is an idle timeout, not a total.\n"
                    "If the key index is off or still building (status --verbose), each page of\n"
                    "results costs a full scan. To list all keys there, use --order=hash.",
                .examples = {"slipctl scan user: --limit 10",
                             "slipctl scan --from 2026-01 --to 2026-02 --reverse",
                             "slipctl scan --keys-only > keys.txt",
                             "slipctl scan user: --snapshot /backup/slip-0123456789abcdef"}},
       .has_raw_output = true},
      [this](Session& session) { return Scan(session); });
  scan_range_.AddArgumentTo(scan);
  scan_range_.AddTo(scan);
  scan.add_flag("--reverse", reverse_, "List in descending order");
  scan.add_flag("--keys-only", keys_only_, "Omit the values");
  scan.add_option("--limit", limit_text_, "Maximum number of keys")
      ->type_name("COUNT")
      ->check(base::WhyNoValue);
  scan.add_option("--order", order_text_,
                  "key (default), or hash: by SHA-256(key),\nin one full scan")
      ->type_name("ORDER");
  consistency_.AddTokenFileTo(scan);
  consistency_.AddAllowBehindTo(scan);
  snapshot_.AddTo(scan);
}

void ScanCommands::RegisterCount(CommandLine& line) {
  CLI::App& count = line.Add(
      {.name = "count",
       .help = {.group = "Keys",
                .summary = "Count keys",
                .details =
                    "Prints the number of keys in the range (default: all keys) on the node that\n"
                    "answers.",
                .examples = {"slipctl count user:", "slipctl count --from 2026-01 --to 2026-02"}},
       .timeout = kCountTimeout,
       .has_raw_output = true},
      [this](Session& session) { return Count(session); });
  count_range_.AddArgumentTo(count);
  count_range_.AddTo(count);
  consistency_.AddTokenFileTo(count);
  consistency_.AddAllowBehindTo(count);
  snapshot_.AddTo(count);
}

void ScanCommands::Register(CommandLine& line) {
  RegisterScan(line);
  RegisterCount(line);
}

}  // namespace slipstream::cli
