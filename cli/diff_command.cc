#include "cli/diff_command.h"

#include <cstdint>
#include <filesystem>
#include <memory>
#include <system_error>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "base/status_macros.h"
#include "cli/client/behind.h"
#include "cli/client/client.h"
#include "cli/diff/compare_copies.h"
#include "cli/diff/difference.h"
#include "cli/terminal/endpoint.h"
#include "cli/terminal/json.h"
#include "cli/terminal/text.h"

namespace slipstream::cli {
namespace {

// One of the two is empty.
struct Copy {
  std::string endpoint;
  std::string directory;
};

absl::StatusOr<Copy> ParseCopy(const std::string& word) {
  const bool is_path = absl::StrContains(word, '/') && !absl::StrContains(word, "://");
  const absl::StatusOr<std::vector<std::string>> endpoints = ParseEndpoints(word);
  if (!is_path && endpoints.ok() && endpoints->size() == 1)
    return Copy{.endpoint = endpoints->front()};
  std::error_code error;
  const std::filesystem::path directory = std::filesystem::canonical(word, error);
  if (!error) return Copy{.directory = directory.string()};
  if (is_path) return Copy{.directory = word};
  return UsageError(
      absl::StrCat(Quote(word), " is neither one HOST:PORT nor the directory of a snapshot"));
}

absl::StatusOr<std::unique_ptr<Client>> Connect(const Copy& node, Behind behind,
                                                const Session& session) {
  Consistency consistency;
  consistency.set_behind(behind);
  return Client::Connect(
      {.endpoints = {node.endpoint}, .tls_directory = session.nodes.tls_directory}, session.timeout,
      std::move(consistency));
}

absl::StatusOr<Compared> Compare(const Copy& a, const Copy& b, Behind behind,
                                 const Session& session, const TakeDifference& take) {
  if (b.endpoint.empty()) {
    if (a.endpoint.empty()) return UsageError("one of A and B must be a node, HOST:PORT");
    return Compare(b, a, behind, session, [&take](Difference difference) {
      std::swap(difference.a, difference.b);
      return take(std::move(difference));
    });
  }
  SLIP_ASSIGN_OR_RETURN(const std::unique_ptr<Client> of_b, Connect(b, behind, session));
  Compared compared;
  if (a.endpoint.empty()) {
    SLIP_ASSIGN_OR_RETURN(compared, CompareSnapshot(a.directory, *of_b, take));
  } else {
    SLIP_ASSIGN_OR_RETURN(const std::unique_ptr<Client> of_a, Connect(a, behind, session));
    SLIP_ASSIGN_OR_RETURN(compared, CompareNodes(*of_a, *of_b, session.timeout, take));
    of_a->WarnOfLack(session.error);
  }
  of_b->WarnOfLack(session.error);
  return compared;
}

std::string Summarize(uint64_t difference_count, const Compared& compared) {
  std::string text = absl::StrCat(difference_count == 0
                                      ? "no difference"
                                      : FormatCount(difference_count, "difference", "differences"),
                                  " among ", FormatCount(compared.key_count, "key", "keys"));
  if (compared.changing_count > 0) {
    absl::StrAppend(&text, "; left out ", FormatCount(compared.changing_count),
                    " that changed on both nodes meanwhile");
  }
  if (difference_count > 0 && !compared.is_caught_up) {
    absl::StrAppend(&text,
                    "\nhint: one node did not confirm that it has the other's writes; if it is "
                    "only behind, a longer --timeout waits for it");
  }
  return text;
}

}  // namespace

absl::StatusOr<ExitCode> DiffCommand::Diff(Session& session) const {
  SLIP_ASSIGN_OR_RETURN(const Copy a, ParseCopy(a_));
  SLIP_ASSIGN_OR_RETURN(const Copy b, ParseCopy(b_));
  uint64_t count = 0;
  const auto print = [&](Difference difference) {
    if (!DropExpired(absl::Now(), difference)) return absl::OkStatus();
    ++count;
    session.out << (session.format == OutputFormat::kJson ? Line(DifferenceJson(difference))
                                                          : DifferenceLine(difference));
    return session.out ? absl::OkStatus() : absl::UnknownError("cannot write to standard output");
  };
  SLIP_ASSIGN_OR_RETURN(const Compared compared,
                        Compare(a, b, BehindOfFlag(allows_behind_), session, print));
  session.out.flush();
  session.error << "slipctl: " << Summarize(count, compared) << "\n";
  return count == 0 ? ExitCode::kOk : ExitCode::kNotConverged;
}

void DiffCommand::Register(CommandLine& line) {
  CLI::App& diff = line.Add(
      {.name = "diff",
       .help = {.group = "Cluster",
                .summary = "List the keys that differ between nodes or snapshots",
                .details =
                    "Compares two nodes, or a node and a local snapshot. Writes may continue: a\n"
                    "difference between nodes is rechecked, and listed only if it persists. Exits\n"
                    "with 5 if a key differs. --timeout is an idle timeout, not a total.",
                .examples = {"slipctl diff 127.0.0.1:7401 127.0.0.1:7402",
                             "slipctl diff /backup/slip-4f2a9c01d3e5b786 127.0.0.1:7401 -o json"}}},
      [this](Session& session) { return Diff(session); });
  diff.add_option("A", a_, "A node as HOST:PORT, or the directory of a snapshot")->required();
  diff.add_option("B", b_, "The node or snapshot to compare with")->required();
  diff.add_flag("--allow-behind", allows_behind_, kAllowBehindHelp);
}

}  // namespace slipstream::cli
