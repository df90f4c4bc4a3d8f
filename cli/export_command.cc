#include "cli/export_command.h"

#include <cstddef>
#include <memory>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "base/status_macros.h"
#include "cli/client/client.h"
#include "cli/client/key_listing.h"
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
#include "slipstream/v1/admin.pb.h"
#include "slipstream/v1/kv.pb.h"

namespace slipstream::cli {
namespace {

constexpr size_t kPieceBytes = 256 << 10;

absl::StatusOr<PairFormat> ParseFormat(absl::string_view text) {
  if (text == "jsonl") return PairFormat::kJsonLines;
  if (text == "tsv") return PairFormat::kTsv;
  if (text == "csv") return PairFormat::kCsv;
  return UsageError(
      absl::StrCat("--format: ", Quote(text), " is not a form; write jsonl, tsv or csv"));
}

}  // namespace

absl::StatusOr<ExitCode> ExportCommand::Export(Session& session) const {
  Selection selection;
  SLIP_ASSIGN_OR_RETURN(selection.range, range_.Parse());
  SLIP_ASSIGN_OR_RETURN(selection.format, ParseFormat(format_text_));
  const bool to_file = file_ != "-";
  if (!to_file && session.format == OutputFormat::kJson &&
      selection.format != PairFormat::kJsonLines) {
    return UsageError(absl::StrCat("standard output is either -o json or --format ", format_text_,
                                   "; leave one out, or name a FILE"));
  }
  SLIP_ASSIGN_OR_RETURN(const Consistency consistency, consistency_.Open());
  SLIP_ASSIGN_OR_RETURN(const std::unique_ptr<Client> client,
                        Client::Connect(session.nodes, session.timeout, consistency));
  const absl::Time begin = absl::Now();
  const Interrupt interrupt;
  const absl::StatusOr<Amount> written =
      to_file ? WriteFile(*client, selection, interrupt, session)
              : WritePairs(*client, selection, interrupt, session, [&](absl::string_view bytes) {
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
  if (!to_file) return ExitCode::kOk;
  const absl::Duration elapsed = absl::Now() - begin;
  if (session.format == OutputFormat::kJson) {
    session.out << Line(Json{{"keys", written->key_count},
                             {"bytes", written->bytes},
                             {"elapsed_ms", absl::ToInt64Milliseconds(elapsed)}});
  } else {
    session.out << "wrote " << FormatCount(written->key_count, "key", "keys") << " ("
                << FormatBytes(written->bytes) << ") to " << file_ << " in "
                << DescribeDuration(elapsed) << "\n";
  }
  return ExitCode::kOk;
}

absl::StatusOr<Amount> ExportCommand::WriteFile(Client& client, const Selection& selection,
                                                const Interrupt& interrupt,
                                                Session& session) const {
  const absl::StatusOr<std::unique_ptr<OutputFile>> file =
      OutputFile::Create(file_, force_ ? OnExisting::kReplace : OnExisting::kRefuse);
  if (absl::IsAlreadyExists(file.status())) {
    return absl::AlreadyExistsError(absl::StrCat(file.status().message(), "; --force replaces it"));
  }
  SLIP_RETURN_IF_ERROR(file.status());
  SLIP_ASSIGN_OR_RETURN(const Amount written, WritePairs(client, selection, interrupt, session,
                                                         [&](absl::string_view bytes) {
                                                           return (*file)->Append(bytes);
                                                         }));
  SLIP_RETURN_IF_ERROR((*file)->Commit());
  return written;
}

absl::StatusOr<Amount> ExportCommand::WritePairs(Client& client, const Selection& selection,
                                                 const Interrupt& interrupt, Session& session,
                                                 const Write& write) const {
  SLIP_ASSIGN_OR_RETURN(const v1::StatusResponse node_status, client.Status());
  Progress progress(session.error, "exported");
  Amount amount;
  if (!range_.is_given()) amount.key_count_total = node_status.key_count();
  std::string text;
  AppendHeading(selection.format, text);
  const auto flush = [&] {
    amount.bytes += text.size();
    progress.Show(amount);
    const absl::Status status = write(text);
    text.clear();
    return status;
  };
  v1::ListRequest request;
  *request.mutable_range() = selection.range;
  request.set_detail(v1::LIST_DETAIL_VALUES);
  const auto append = [&](const Client::Items& items) -> absl::Status {
    if (interrupt.is_noted()) return absl::CancelledError("interrupted");
    for (const v1::ScanResponse::Item& item : items) {
      SLIP_RETURN_IF_ERROR(AppendPair(item, selection.format, text));
      ++amount.key_count;
      if (text.size() >= kPieceBytes) SLIP_RETURN_IF_ERROR(flush());
    }
    return absl::OkStatus();
  };
  // Without a whole index, each part of a list in byte order is a search through all keys.
  if (node_status.key_index_share() < 1 && selection.range.from().empty() &&
      selection.range.to().empty()) {
    session.error << "slipctl: " << client.endpoint()
                  << " has no whole index of keys: it reads through all keys, and lists them in "
                     "the order of SHA-256(key)\n";
    SLIP_RETURN_IF_ERROR(ScanKeys(request, client, append));
  } else {
    SLIP_RETURN_IF_ERROR(ListKeys(request, client, session.error, append));
  }
  SLIP_RETURN_IF_ERROR(flush());
  return amount;
}

void ExportCommand::Register(CommandLine& line) {
  CLI::App& command = line.Add(
      {.name = "export",
       .help = {.group = "Keys",
                .summary = "Write keys and values to a file",
                .details =
                    "Writes JSON Lines in the byte order of the keys. Import reads them back "
                    "exactly: any bytes, and\nwhen a key expires. CSV and tab-separated "
                    "lines are refused at the first key that they cannot\ncarry. FILE gets "
                    "its name only when it is whole. --timeout is the longest silence, not "
                    "the\nwhole time.",
                .examples = {"slipctl export backup.jsonl",
                             "slipctl export --prefix user/ --format=csv users.csv"}}},
      [this](Session& session) { return Export(session); });
  command.add_option("FILE", file_, "Where to write; -, as by default: standard output");
  command.add_option("--format", format_text_, "jsonl, tsv or csv (default jsonl)")
      ->type_name("FORMAT");
  range_.AddTo(command);
  command.add_flag("--force", force_, "Replace FILE if it is there");
  consistency_.AddTokenFileTo(command);
}

}  // namespace slipstream::cli
