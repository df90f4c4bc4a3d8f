#include "cli/export_command.h"

#include <cstddef>
#include <memory>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "base/arguments.h"
#include "base/status_macros.h"
#include "cli/client/backup_node.h"
#include "cli/client/client.h"
#include "cli/client/key_listing.h"
#include "cli/offline/snapshot_keys.h"
#include "cli/sessions/session_records.h"
#include "cli/terminal/command_line.h"
#include "cli/terminal/duration.h"
#include "cli/terminal/exit_code.h"
#include "cli/terminal/interrupt.h"
#include "cli/terminal/json.h"
#include "cli/terminal/output_file.h"
#include "cli/terminal/progress.h"
#include "cli/terminal/session.h"
#include "cli/terminal/text.h"
#include "cli/transfer/pair.h"
#include "cli/transfer/pair_writer.h"
#include "node/backup/if_behind.h"
#include "node/mirror/state/anchor.h"
#include "slipstream/v1/admin.pb.h"
#include "slipstream/v1/kv.pb.h"

namespace slipstream::cli {
namespace {

constexpr size_t kPieceBytes = 256 << 10;
constexpr absl::string_view kLossOfExport = "an import of this export can revive ended sessions";

absl::StatusOr<PairFormat> ParseExportFormat(absl::string_view text) {
  if (text.empty() || text == "jsonl") return PairFormat::kJsonLines;
  if (text == "tsv") return PairFormat::kTsv;
  if (text == "csv") return PairFormat::kCsv;
  return UsageError(
      absl::StrCat("--format: ", Quote(text), " is not a format; write jsonl, tsv or csv"));
}

// A listing goes on at another node when its own leaves. That one may be unfit for a backup
// although it owes no writes, as a removed one is.
absl::Status CheckSuccessor(Client& client) {
  SLIP_ASSIGN_OR_RETURN(const v1::StatusResponse status, client.Status());
  if (status.backup().problem().empty()) return absl::OkStatus();
  return absl::UnavailableError(
      absl::StrCat("the export may lack keys, as it went on at ", client.endpoint(),
                   ", which says: ", Escape(status.backup().problem()), "; run it again"));
}

}  // namespace

absl::StatusOr<PairFormat> ExportCommand::ChooseFormat() const {
  SLIP_ASSIGN_OR_RETURN(const PairFormat format, ParseExportFormat(format_text_));
  if (!spreadsheet_) return format;
  if (format_text_.empty() || format == PairFormat::kCsv) return PairFormat::kSpreadsheet;
  return UsageError("--spreadsheet always writes CSV; leave out --format");
}

absl::StatusOr<ExitCode> ExportCommand::Export(Session& session) const {
  v1::ListRequest request;
  SLIP_ASSIGN_OR_RETURN(*request.mutable_range(), range_.Parse());
  SLIP_ASSIGN_OR_RETURN(
      const std::vector<v1::KeyRange> ranges,
      sessions_ ? SessionRangesOf(request.range()) : std::vector{request.range()});
  request.set_detail(v1::LIST_DETAIL_VALUES);
  SLIP_ASSIGN_OR_RETURN(const PairFormat format, ChooseFormat());
  const bool to_file = file_ != "-";
  if (!to_file && session.format == OutputFormat::kJson && format != PairFormat::kJsonLines) {
    return UsageError(absl::StrCat("standard output is either -o json or ",
                                   spreadsheet_ ? "--spreadsheet" : "--format " + format_text_,
                                   "; leave one out, or name a FILE"));
  }
  const absl::Time begin = absl::Now();
  SLIP_ASSIGN_OR_RETURN(const Source source, snapshot_.is_given()
                                                 ? OpenSnapshot(request, session)
                                                 : OpenNode(request, ranges, session));
  const Interrupt interrupt;
  const absl::StatusOr<Amount> written =
      to_file ? WriteFile(source, format, interrupt, session)
              : WritePairs(source, format, interrupt, session, [&](absl::string_view bytes) {
                  session.out << bytes;
                  return session.out ? absl::OkStatus()
                                     : absl::UnknownError("cannot write to standard output");
                });
  if (absl::IsCancelled(written.status()) && interrupt.is_noted()) {
    if (to_file) session.error << "slipctl: interrupted; " << file_ << " was not written\n";
    session.error.flush();
    interrupt.Obey();
  }
  SLIP_RETURN_IF_ERROR(written.status());
  if (source.client != nullptr) source.client->WarnOfLack(session.error);
  const absl::Duration elapsed = absl::Now() - begin;
  if (to_file && session.format == OutputFormat::kJson) {
    session.out << Line(Json{{"keys", written->key_count},
                             {"bytes", written->bytes},
                             {"elapsed_ms", absl::ToInt64Milliseconds(elapsed)}});
  } else if (to_file) {
    session.out << "wrote " << FormatCount(written->key_count, "key", "keys") << " ("
                << FormatBytes(written->bytes) << ") to " << file_ << " in "
                << DescribeDuration(elapsed) << "\n";
  }
  return ExitCode::kOk;
}

absl::StatusOr<ExportCommand::Source> ExportCommand::OpenNode(
    const v1::ListRequest& request, const std::vector<v1::KeyRange>& ranges,
    Session& session) const {
  SLIP_ASSIGN_OR_RETURN(const Consistency consistency, consistency_.Open());
  // Shared, as a std::function must be copyable.
  SLIP_ASSIGN_OR_RETURN(const std::shared_ptr<Client> client,
                        Client::Connect(session.nodes, session.timeout, consistency));
  SLIP_RETURN_IF_ERROR(PreferCurrentNode(*client, session.nodes));
  const node::IfBehind if_behind =
      consistency_.allows_behind() ? node::IfBehind::kAllow : node::IfBehind::kRefuse;
  SLIP_ASSIGN_OR_RETURN(const v1::StatusResponse node_status,
                        MoveToNodeForBackup(*client, session, if_behind));
  // Without a whole index, each part of a list in byte order is a search through all keys.
  const bool by_hash = !client->is_limited() && node_status.key_index_share() < 1 &&
                       request.range().from().empty() && request.range().to().empty();
  Source source{.client = client};
  if (!range_.is_given()) source.key_count = node_status.key_count();
  if (!sessions_ && !IsAllKeys(request.range()) &&
      HasFurtherRecords(request.range(), client->endpoint(), session))
    session.error << SessionsWarning(kLossOfExport) << "\n";
  source.list = [this, client, request, ranges, by_hash,
                 &session](Client::TakeItems take) -> absl::Status {
    const std::string first_endpoint = client->endpoint();
    if (by_hash) {
      session.error << "slipctl: " << client->endpoint()
                    << " has no whole index of keys: it reads through all keys, and lists them in "
                       "the order of SHA-256(key)\n";
    }
    for (const v1::KeyRange& range : ranges) {
      v1::ListRequest part = request;
      *part.mutable_range() = range;
      SLIP_RETURN_IF_ERROR(by_hash ? ScanKeys(part, *client, take) : client->List(part, take));
    }
    const bool is_trusted = client->endpoint() == first_endpoint || consistency_.allows_behind();
    return is_trusted ? absl::OkStatus() : CheckSuccessor(*client);
  };
  return source;
}

absl::StatusOr<ExportCommand::Source> ExportCommand::OpenSnapshot(const v1::ListRequest& request,
                                                                  Session& session) const {
  if (file_ != "-") SLIP_RETURN_IF_ERROR(CheckOutsideSnapshot(file_, snapshot_.path()));
  bool has_sessions = false;
  const auto also = [&](absl::string_view key) {
    if (!IsFurtherRecordOf(request.range(), key)) return false;
    has_sessions = true;
    return sessions_;
  };
  // Shared, as a std::function must be copyable.
  SLIP_ASSIGN_OR_RETURN(
      const std::shared_ptr<SnapshotKeys> keys,
      snapshot_.Open(request, consistency_, session.error, KeyOrder::kBytes, also));
  if (has_sessions && !sessions_) session.error << SessionsWarning(kLossOfExport) << "\n";
  return Source{.list = [keys](Client::TakeItems take) { return keys->List(take); },
                .key_count = keys->key_count()};
}

absl::StatusOr<Amount> ExportCommand::WriteFile(const Source& source, PairFormat format,
                                                const Interrupt& interrupt,
                                                Session& session) const {
  const absl::StatusOr<std::unique_ptr<OutputFile>> file =
      OutputFile::Create(file_, force_ ? OnExisting::kReplace : OnExisting::kRefuse);
  if (absl::IsAlreadyExists(file.status())) {
    return absl::AlreadyExistsError(absl::StrCat(file.status().message(), "; --force replaces it"));
  }
  SLIP_RETURN_IF_ERROR(file.status());
  SLIP_ASSIGN_OR_RETURN(const Amount written, WritePairs(source, format, interrupt, session,
                                                         [&](absl::string_view bytes) {
                                                           return (*file)->Append(bytes);
                                                         }));
  SLIP_RETURN_IF_ERROR((*file)->Commit());
  return written;
}

absl::StatusOr<Amount> ExportCommand::WritePairs(const Source& source, PairFormat format,
                                                 const Interrupt& interrupt, Session& session,
                                                 const Write& write) const {
  Progress progress(session.error, "exported");
  Amount amount{.key_count_total = source.key_count};
  std::string text;
  AppendHeading(format, text);
  const auto flush = [&] {
    amount.bytes += text.size();
    progress.Show(amount);
    const absl::Status status = write(text);
    text.clear();
    return status;
  };
  FormulaWarning formulas(format);
  const auto append = [&](const Client::Items& items) -> absl::Status {
    if (interrupt.is_noted()) return absl::CancelledError("interrupted");
    for (const v1::ScanResponse::Item& item : items) {
      // With it, a disk that has only a part of the import would pass for the edge's own.
      if (node::IsPairing(item.key(), item.value())) continue;
      SLIP_RETURN_IF_ERROR(AppendPair(item, format, text));
      formulas.Add(item);
      ++amount.key_count;
      if (text.size() >= kPieceBytes) SLIP_RETURN_IF_ERROR(flush());
    }
    return absl::OkStatus();
  };
  SLIP_RETURN_IF_ERROR(source.list(append));
  SLIP_RETURN_IF_ERROR(flush());
  if (const std::string warning = formulas.Text(); !warning.empty()) {
    progress.Say(absl::StripSuffix(warning, "\n"));
  }
  return amount;
}

void ExportCommand::Register(CommandLine& line) {
  CLI::App& command = line.Add(
      {.name = "export",
       .help = {.group = "Keys",
                .summary = "Write keys and values to a file",
                .details =
                    "Writes JSON Lines in byte order of the keys. Import reads them back exactly,\n"
                    "including binary data and expiry times. CSV and TSV fail at the first key\n"
                    "that they cannot represent. FILE appears only once it is complete. --timeout\n"
                    "is an idle timeout, not a total.",
                .examples = {"slipctl export backup.jsonl",
                             "slipctl export --prefix user/ --format=csv users.csv",
                             "slipctl export --snapshot /backup/latest --prefix user/"}}},
      [this](Session& session) { return Export(session); });
  command.add_option("FILE", file_, "Output file (default -, standard output)");
  command.add_option("--format", format_text_, "jsonl, tsv or csv (default jsonl)")
      ->type_name("FORMAT")
      ->check(base::WhyNoValue);
  command.add_flag("--spreadsheet", spreadsheet_, "Write CSV with spreadsheet formulas escaped");
  range_.AddTo(command);
  command.add_flag("--sessions", sessions_, kSessionsHelp);
  command.add_flag("--force", force_, "Overwrite FILE if it exists");
  consistency_.AddTokenFileTo(command);
  consistency_.AddAllowBehindTo(command);
  snapshot_.AddTo(command);
}

}  // namespace slipstream::cli
