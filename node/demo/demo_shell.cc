#include "node/demo/demo_shell.h"

#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "absl/time/clock.h"
#include "base/digest.h"
#include "base/status_macros.h"
#include "grpcpp/client_context.h"
#include "node/mirror/state/anchor.h"
#include "node/rpc/grpc_deadline.h"
#include "node/rpc/grpc_status.h"
#include "node/threads/real_clock.h"

namespace slipstream::node {
namespace {

constexpr uint64_t kWriteCountMax = 1'000'000;
constexpr uint64_t kBatchCountMax = 1000;  // As a node takes it.
constexpr absl::Duration kCallTimeout = absl::Seconds(10);
constexpr absl::Duration kHealTimeout = absl::Seconds(20);
// New writes are with the others within milliseconds.
constexpr absl::Duration kCopyTimeout = absl::Seconds(2);
constexpr absl::Duration kPollPeriod = absl::Milliseconds(5);

constexpr absl::string_view kNoEdge = "there is no edge yet; type: add edge";

// Makes one unary call.
template <typename Request, typename Response>
absl::StatusOr<Response> Call(v1::KvService::Stub& stub,
                              grpc::Status (v1::KvService::Stub::*method)(grpc::ClientContext*,
                                                                          const Request&,
                                                                          Response*),
                              const Request& request) {
  grpc::ClientContext context;
  context.set_wait_for_ready(true);
  context.set_deadline(DeadlineAfter(kCallTimeout));
  Response response;
  const grpc::Status status = (stub.*method)(&context, request, &response);
  if (!status.ok()) return FromGrpcStatus(status, context);
  return response;
}

// Cuts the first word off `text`.
absl::string_view TakeWord(absl::string_view& text) {
  text = absl::StripAsciiWhitespace(text);
  const absl::string_view word = text.substr(0, text.find_first_of(" \t"));
  text = absl::StripLeadingAsciiWhitespace(text.substr(word.size()));
  return word;
}

// As TakeWord, but an argument in quotes may have blanks, and comes without the quotes.
absl::string_view TakeArgument(absl::string_view& text) {
  text = absl::StripAsciiWhitespace(text);
  const bool opens = absl::StartsWith(text, "\"") || absl::StartsWith(text, "'");
  const size_t close = opens ? text.find(text.front(), 1) : absl::string_view::npos;
  const bool is_quoted = close != absl::string_view::npos &&
                         (close + 1 == text.size() || absl::ascii_isblank(text[close + 1]));
  if (!is_quoted) return TakeWord(text);
  const absl::string_view argument = text.substr(1, close - 1);
  text = absl::StripLeadingAsciiWhitespace(text.substr(close + 1));
  return argument;
}

// Returns the key that `arguments` consist of.
absl::StatusOr<std::string> OnlyKey(absl::string_view arguments) {
  const absl::string_view key = TakeArgument(arguments);
  if (arguments.empty()) return std::string(key);
  return absl::InvalidArgumentError("give one key; a key with spaces needs quotes around it");
}

// Returns the first argument that looks like a flag of slipctl, as --ttl or -o; empty if none does.
absl::string_view FindFlag(absl::string_view arguments) {
  while (!arguments.empty()) {
    const bool has_dash = arguments.front() == '-';  // Not one within quotes.
    const absl::string_view argument = TakeArgument(arguments);
    const absl::string_view name = absl::StripPrefix(absl::StripPrefix(argument, "-"), "-");
    if (has_dash && !name.empty() && absl::ascii_isalpha(name.front())) return argument;
  }
  return "";
}

absl::optional<size_t> FindNode(absl::string_view name) {
  for (size_t node = 0; node < kDemoNodeCount; ++node) {
    if (name == DemoCluster::Name(node)) return node;
  }
  return absl::nullopt;
}

absl::StatusOr<size_t> ParseNode(absl::string_view name) {
  const absl::optional<size_t> node = FindNode(name);
  if (node.has_value()) return *node;
  return absl::InvalidArgumentError("name a node: n1, n2 or n3");
}

std::string Seconds(absl::Duration duration) {
  return absl::StrFormat("%.2f s", absl::ToDoubleSeconds(duration));
}

std::string Printable(absl::string_view bytes) { return absl::Utf8SafeCHexEscape(bytes); }

// Reads "n1 | n2,n3". Nodes that are not named are a part of their own.
absl::StatusOr<DemoCluster::Parts> ParseParts(absl::string_view text) {
  DemoCluster::Parts parts = {};
  size_t part = 0;
  for (const absl::string_view names : absl::StrSplit(text, '|')) {
    ++part;
    for (const absl::string_view name :
         absl::StrSplit(names, absl::ByAnyChar(", \t"), absl::SkipEmpty())) {
      const absl::optional<size_t> node = FindNode(name);
      if (!node.has_value() || parts[*node] != 0) {
        return absl::InvalidArgumentError(
            absl::StrCat("\"", Printable(name), "\" ",
                         node.has_value() ? "stands there twice" : "is none of n1, n2, n3"));
      }
      parts[*node] = part;
    }
  }
  if (std::all_of(parts.begin(), parts.end(), [&](size_t one) { return one == parts.front(); })) {
    return absl::InvalidArgumentError("say who is cut off from whom, like: partition n1 | n2,n3");
  }
  // Numbered from 0, as DemoCluster wants them.
  DemoCluster::Parts numbered = {};
  for (size_t node = 0; node < kDemoNodeCount; ++node) {
    numbered[node] =
        static_cast<size_t>(std::find(parts.begin(), parts.end(), parts[node]) - parts.begin());
  }
  return numbered;
}

}  // namespace

struct DemoShell::Command {
  absl::string_view name;
  absl::string_view arguments;
  absl::string_view help;
  absl::Status (DemoShell::*run)(absl::string_view arguments);
};

const std::vector<DemoShell::Command>& DemoShell::Commands() {
  static const auto* const kCommands = new std::vector<Command>{
      {"write", "COUNT", "store so many new keys, through all nodes in turn", &DemoShell::Write},
      {"put", "KEY VALUE", "store one; \"n2 put KEY VALUE\" does so through n2", &DemoShell::Put},
      {"get", "KEY", "show what each node has; \"n2 get KEY\": what n2 has", &DemoShell::Get},
      {"delete", "KEY", "delete a key, through n1 or as above", &DemoShell::Delete},
      {"root", "", "compare the copies by their hashes", &DemoShell::Root},
      {"partition", "n1 | n2,n3", "cut the links between these parts", &DemoShell::Partition},
      {"add", "edge", "start an edge: it downloads config/ and uploads shop/", &DemoShell::AddEdge},
      {"cut", "edge", "cut it off; \"edge put shop/1 tea\" still works", &DemoShell::CutEdge},
      {"heal", "", "mend all links, and wait until the copies agree", &DemoShell::Heal},
      {"stop", "n2", "stop a node", &DemoShell::StopNode},
      {"start", "n2", "start it again, with the data that it had", &DemoShell::StartNode},
      {"status", "", "show addresses, keys and links", &DemoShell::ShowStatus},
      {"help", "", "show this", &DemoShell::Help},
  };
  return *kCommands;
}

DemoShell::DemoShell(DemoCluster* cluster, std::ostream* out, std::function<bool()> is_interrupted)
    : cluster_(*cluster), out_(*out), is_interrupted_(std::move(is_interrupted)) {}

void DemoShell::Greet() {
  out_ << "Three nodes are running. Their data is gone when you leave.\n\n";
  for (size_t node = 0; node < kDemoNodeCount; ++node) {
    out_ << "  " << DemoCluster::Name(node) << "  " << cluster_.address(node) << "\n";
  }
  out_ << "\nType these, one after the other:\n\n"
          "  write 10000             store keys, through all three nodes\n"
          "  partition n1 | n2,n3    cut n1 off\n"
          "  write 1000              both sides go on taking writes\n"
          "  root                    now the copies differ\n"
          "  heal                    they find the difference, and agree again\n\n"
          "\"help\" lists all commands, \"quit\" ends. In another terminal:\n\n"
          "  slipctl status --endpoint "
       << cluster_.address(0) << "\n  redis-cli -u redis://" << cluster_.redis_address()
       << " set color blue\n\n"
       << std::flush;
}

absl::StatusOr<DemoShell::Next> DemoShell::Run(absl::string_view line) {
  absl::string_view name = TakeWord(line);
  if (name.empty() || name.front() == '#') return Next::kGoOn;
  if (name == "quit" || name == "exit") return Next::kLeave;
  asked_ = name == DemoCluster::Name(kDemoEdge) ? kDemoEdge : FindNode(name);
  if (asked_.has_value()) {
    name = TakeWord(line);
    if (name != "put" && name != "get" && name != "delete") {
      return absl::InvalidArgumentError("a node takes put, get and delete, like: n2 get color");
    }
  }
  if (name == "kill") name = "stop";
  for (const Command& command : Commands()) {
    if (command.name != name) continue;
    if (const absl::string_view flag = FindFlag(line); !flag.empty()) {
      return absl::InvalidArgumentError(absl::StrCat(
          "the demo takes no flags, such as ", Printable(flag),
          "; if it is text, put it in quotes.\nslipctl takes flags; in another terminal: slipctl "
          "--endpoint ",
          cluster_.address(0), " --help"));
    }
    if (command.arguments.empty() != line.empty()) {
      return absl::InvalidArgumentError(
          absl::StrCat("write it as: ", command.name, " ", command.arguments));
    }
    SLIP_RETURN_IF_ERROR((this->*command.run)(line));
    out_.flush();
    return Next::kGoOn;
  }
  return absl::InvalidArgumentError(
      absl::StrCat("there is no command \"", Printable(name), "\"; \"help\" lists them"));
}

absl::Status DemoShell::Write(absl::string_view arguments) {
  uint64_t count = 0;
  if (!absl::SimpleAtoi(arguments, &count) || count == 0 || count > kWriteCountMax) {
    return absl::InvalidArgumentError("give a count from 1 to 1000000, like: write 10000");
  }
  const std::vector<size_t> nodes = NodesUp();
  if (nodes.empty()) return absl::FailedPreconditionError("no node is up; start one");
  const uint64_t share = (count + nodes.size() - 1) / nodes.size();
  const absl::Duration begin = SteadyNow();
  uint64_t stored_count = 0;
  for (size_t turn = 0; stored_count < count && !is_interrupted_(); ++turn) {
    v1::BatchWriteRequest request;
    const uint64_t batch_count = std::min({share, kBatchCountMax, count - stored_count});
    for (uint64_t i = 0; i < batch_count; ++i) {
      v1::Operation& put = *request.add_operations();
      put.set_kind(v1::OPERATION_KIND_PUT);
      put.set_key(absl::StrCat("key", ++written_count_));
      put.set_value(absl::StrCat("value ", written_count_));
    }
    SLIP_RETURN_IF_ERROR(
        Call(cluster_.kv(nodes[turn % nodes.size()]), &v1::KvService::Stub::BatchWrite, request)
            .status());
    stored_count += batch_count;
  }
  out_ << "stored key" << written_count_ - stored_count + 1 << " to key" << written_count_ << " in "
       << Seconds(SteadyNow() - begin) << "\n";
  AwaitAgreement(kCopyTimeout);
  return absl::OkStatus();
}

absl::Status DemoShell::Put(absl::string_view arguments) {
  v1::PutRequest request;
  request.set_key(std::string(TakeArgument(arguments)));
  if (arguments.empty()) return absl::InvalidArgumentError("write it as: put KEY VALUE");
  // The value is the rest of the line; it loses only quotes that stand around all of it.
  absl::string_view rest = arguments;
  const absl::string_view first = TakeArgument(rest);
  request.set_value(std::string(rest.empty() ? first : arguments));
  SLIP_ASSIGN_OR_RETURN(const size_t node, Asked());
  SLIP_RETURN_IF_ERROR(Call(cluster_.kv(node), &v1::KvService::Stub::Put, request).status());
  out_ << "stored through " << DemoCluster::Name(node) << "\n";
  AwaitAgreement(kCopyTimeout);
  return absl::OkStatus();
}

absl::Status DemoShell::Get(absl::string_view arguments) {
  std::vector<size_t> nodes = NodesUp();
  if (cluster_.is_up(kDemoEdge)) nodes.push_back(kDemoEdge);
  if (asked_.has_value() || nodes.empty()) {
    SLIP_ASSIGN_OR_RETURN(const size_t node, Asked());
    nodes = {node};
  }
  v1::GetRequest request;
  SLIP_ASSIGN_OR_RETURN(*request.mutable_key(), OnlyKey(arguments));
  for (const size_t node : nodes) {
    const absl::StatusOr<v1::GetResponse> response =
        Call(cluster_.kv(node), &v1::KvService::Stub::Get, request);
    if (!response.ok() && !absl::IsNotFound(response.status())) return response.status();
    out_ << DemoCluster::Name(node) << "  "
         << (response.ok() ? Printable(response->value()) : "(not there)") << "\n";
  }
  return absl::OkStatus();
}

absl::Status DemoShell::Delete(absl::string_view arguments) {
  v1::DeleteRequest request;
  SLIP_ASSIGN_OR_RETURN(*request.mutable_key(), OnlyKey(arguments));
  SLIP_ASSIGN_OR_RETURN(const size_t node, Asked());
  SLIP_RETURN_IF_ERROR(Call(cluster_.kv(node), &v1::KvService::Stub::Delete, request).status());
  out_ << "deleted through " << DemoCluster::Name(node) << "\n";
  AwaitAgreement(kCopyTimeout);
  return absl::OkStatus();
}

absl::Status DemoShell::Root(absl::string_view) {
  AwaitAgreement(kCopyTimeout);
  std::vector<base::Digest> roots;
  bool settling = false;
  for (size_t node = 0; node < kDemoNodeCount; ++node) {
    out_ << DemoCluster::Name(node) << "  ";
    if (!cluster_.is_up(node)) {
      out_ << "stopped\n";
      continue;
    }
    const NodeSummary summary = cluster_.Summary(node);
    roots.push_back(summary.root);
    settling = settling || summary.settling;
    out_ << "root " << base::ToHex(summary.root).substr(0, 8) << "…  " << summary.found_count()
         << " keys\n";
  }
  const bool agree = std::all_of(roots.begin(), roots.end(),
                                 [&](const base::Digest& root) { return root == roots.front(); });
  if (settling) {
    out_ << "these roots are not of the last writes yet; ask again\n";
  } else if (!agree) {
    out_ << "the copies differ"
         << (cluster_.is_whole() ? "; repair is under way\n" : ": type heal\n");
  } else if (roots.size() == kDemoNodeCount) {
    out_ << "all 3 copies agree\n";
  } else if (roots.size() == 2) {
    out_ << "the 2 copies that are up agree\n";
  }
  if (cluster_.is_up(kDemoEdge)) ShowEdgeRoots();
  return absl::OkStatus();
}

void DemoShell::ShowEdgeRoots() {
  if (cluster_.edge_link() == Link::kCut) {
    out_ << "the edge is cut off; keys that wait there: " << cluster_.EdgeWaitingCount() << "\n";
    return;
  }
  for (const MirroredPrefix& each : DemoPrefixes()) {
    const absl::StatusOr<MirrorRoots> roots = cluster_.CompareEdge(each.prefix);
    if (roots.ok()) {
      out_ << "the edge " << (roots->edge == roots->hub ? "agrees" : "differs") << " on "
           << each.prefix << ", with root " << base::ToHex(roots->edge.digest).substr(0, 8)
           << "…\n";
    } else {
      out_ << "the edge cannot compare " << each.prefix << ": " << roots.status().message() << "\n";
    }
  }
}

absl::Status DemoShell::AddEdge(absl::string_view arguments) {
  if (arguments != "edge") return absl::InvalidArgumentError("write it as: add edge");
  if (cluster_.is_up(kDemoEdge)) return absl::FailedPreconditionError("the edge is up already");
  SLIP_ASSIGN_OR_RETURN(const size_t node, Asked());
  v1::CountRequest uploaded;
  uploaded.mutable_range()->set_prefix(DemoPrefixes().back().prefix);
  SLIP_ASSIGN_OR_RETURN(const v1::CountResponse held,
                        Call(cluster_.kv(node), &v1::KvService::Stub::Count, uploaded));
  if (held.count() > 0)
    return absl::FailedPreconditionError("the edge will own shop/; delete those keys first");
  for (const MirroredPrefix& each : DemoPrefixes()) {
    v1::PutRequest anchor;
    anchor.set_key(AnchorKeyOf(each.prefix));
    anchor.set_value(ToString(Anchor{.direction = each.direction}));
    anchor.set_level(v1::LEVEL_QUORUM);
    SLIP_RETURN_IF_ERROR(Call(cluster_.kv(node), &v1::KvService::Stub::Put, anchor).status());
  }
  SLIP_RETURN_IF_ERROR(cluster_.StartNode(kDemoEdge));
  AwaitAgreement(kHealTimeout);
  out_ << "the edge is up at " << cluster_.address(kDemoEdge)
       << ". Type these:\n\n"
          "  put config/color blue   the edge gets it\n"
          "  cut edge\n"
          "  edge get config/color   it still has it\n"
          "  edge put shop/1 tea     and takes writes\n"
          "  heal\n"
          "  get shop/1              now all have that\n\n";
  return absl::OkStatus();
}

absl::Status DemoShell::CutEdge(absl::string_view arguments) {
  if (arguments != "edge")
    return absl::InvalidArgumentError("write it as: cut edge; partition cuts off members");
  if (!cluster_.is_up(kDemoEdge)) return absl::FailedPreconditionError(kNoEdge);
  cluster_.SetEdgeLink(Link::kCut);
  out_ << "the edge does not reach the cluster any more\n";
  return absl::OkStatus();
}

absl::Status DemoShell::Partition(absl::string_view arguments) {
  SLIP_ASSIGN_OR_RETURN(const DemoCluster::Parts parts, ParseParts(arguments));
  cluster_.Partition(parts);
  out_ << DescribeParts() << " do not reach each other any more\n";
  return absl::OkStatus();
}

absl::Status DemoShell::Heal(absl::string_view) {
  const uint64_t moved_before = cluster_.RepairedRecordCount();
  const absl::Duration begin = SteadyNow();
  cluster_.Partition({});
  cluster_.SetEdgeLink(Link::kUp);
  if (!AwaitAgreement(kHealTimeout)) {
    return absl::DeadlineExceededError("the links are mended, but the copies do not agree yet");
  }
  const uint64_t moved_count = cluster_.RepairedRecordCount() - moved_before;
  out_ << "the copies agree after " << Seconds(SteadyNow() - begin) << "; repair moved "
       << moved_count << (moved_count == 1 ? " record\n" : " records\n");
  return absl::OkStatus();
}

absl::Status DemoShell::StopNode(absl::string_view arguments) {
  SLIP_ASSIGN_OR_RETURN(const size_t node, ParseNode(arguments));
  if (!cluster_.is_up(node)) return absl::FailedPreconditionError("it is stopped already");
  cluster_.StopNode(node);
  out_ << DemoCluster::Name(node) << " is stopped\n";
  return absl::OkStatus();
}

absl::Status DemoShell::StartNode(absl::string_view arguments) {
  SLIP_ASSIGN_OR_RETURN(const size_t node, ParseNode(arguments));
  if (cluster_.is_up(node)) return absl::FailedPreconditionError("it is up already");
  SLIP_RETURN_IF_ERROR(cluster_.StartNode(node));
  out_ << DemoCluster::Name(node) << " is up again\n";
  return absl::OkStatus();
}

absl::Status DemoShell::ShowStatus(absl::string_view) {
  for (size_t node = 0; node < kDemoNodeCount; ++node) {
    out_ << DemoCluster::Name(node) << "  " << cluster_.address(node) << "  ";
    if (cluster_.is_up(node)) {
      out_ << cluster_.Summary(node).found_count() << " keys\n";
    } else {
      out_ << "stopped\n";
    }
  }
  if (cluster_.is_up(kDemoEdge)) {
    out_ << "edge  " << cluster_.address(kDemoEdge)
         << (cluster_.edge_link() == Link::kCut ? "  cut off\n" : "\n");
  }
  if (!cluster_.is_whole()) out_ << "links are cut: " << DescribeParts() << "\n";
  return absl::OkStatus();
}

absl::Status DemoShell::Help(absl::string_view) {
  for (const Command& command : Commands()) {
    out_ << absl::StreamFormat("  %-22s  %s\n", absl::StrCat(command.name, " ", command.arguments),
                               command.help);
  }
  out_ << absl::StreamFormat("  %-22s  %s\n", "quit", "stop all nodes and remove their data");
  return absl::OkStatus();
}

std::vector<size_t> DemoShell::NodesUp() const {
  std::vector<size_t> nodes;
  for (size_t node = 0; node < kDemoNodeCount; ++node) {
    if (cluster_.is_up(node)) nodes.push_back(node);
  }
  return nodes;
}

absl::StatusOr<size_t> DemoShell::Asked() const {
  const std::vector<size_t> nodes = NodesUp();
  if (!asked_.has_value() && !nodes.empty()) return nodes.front();
  if (asked_.has_value() && cluster_.is_up(*asked_)) return *asked_;
  if (asked_ == kDemoEdge) return absl::FailedPreconditionError(kNoEdge);
  return absl::FailedPreconditionError("the node is stopped; start it again, like: start n1");
}

bool DemoShell::AwaitAgreement(absl::Duration timeout) {
  const absl::Duration deadline = SteadyNow() + timeout;
  while (!cluster_.Agrees()) {
    if (SteadyNow() >= deadline || is_interrupted_()) return false;
    absl::SleepFor(kPollPeriod);
  }
  return true;
}

std::string DemoShell::DescribeParts() const {
  std::vector<std::string> parts(kDemoNodeCount);
  for (size_t node = 0; node < kDemoNodeCount; ++node) {
    std::string& part = parts[cluster_.parts()[node]];
    absl::StrAppend(&part, part.empty() ? "" : ",", DemoCluster::Name(node));
  }
  parts.erase(std::remove(parts.begin(), parts.end(), ""), parts.end());
  return absl::StrJoin(parts, " | ");
}

}  // namespace slipstream::node
