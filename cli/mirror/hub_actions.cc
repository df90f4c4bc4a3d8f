#include "cli/mirror/hub_actions.h"

#include <cstdint>
#include <map>
#include <memory>
#include <utility>

#include "absl/random/random.h"
#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "absl/time/clock.h"
#include "absl/types/optional.h"
#include "base/status_macros.h"
#include "cli/client/client.h"
#include "cli/report/mirror_report.h"
#include "cli/terminal/table.h"
#include "cli/terminal/text.h"
#include "node/mirror/anchor.h"

namespace slipstream::cli {
namespace {

using Anchors = std::map<std::string, node::Anchor>;  // By their prefixes.

absl::StatusOr<std::unique_ptr<Client>> ConnectAt(v1::Level level, const Session& session) {
  SLIP_ASSIGN_OR_RETURN(Consistency consistency, Consistency::Open(level, /*token_path=*/""));
  return Client::Connect(session.nodes, session.timeout, std::move(consistency));
}

absl::StatusOr<Anchors> ReadAnchors(Client& client) {
  v1::ListRequest request;
  request.mutable_range()->set_prefix(std::string(node::kAnchorPrefix));
  Anchors anchors;
  const auto take = [&anchors](const Client::Items& items) {
    for (const auto& item : items) {
      const absl::optional<node::Anchor> anchor = node::ParseAnchor(item.value());
      if (anchor.has_value())
        anchors.emplace(absl::StripPrefix(item.key(), node::kAnchorPrefix), *anchor);
    }
    return absl::OkStatus();
  };
  SLIP_RETURN_IF_ERROR(client.List(request, take));
  return anchors;
}

// `client` is at QUORUM. Its node catches up for a digest, but not for a list.
absl::StatusOr<Anchors> ReadCurrentAnchors(Client& client) {
  SLIP_RETURN_IF_ERROR(client.RootOfPrefix(node::kAnchorPrefix, kCountTimeout).status());
  return ReadAnchors(client);
}

absl::Status CheckHasNoOtherOwner(const node::MirroredPrefix& wanted, const Anchors& anchors) {
  if (!wanted.uploads()) return absl::OkStatus();
  for (const auto& [prefix, anchor] : anchors) {
    const node::MirroredPrefix other{anchor.direction, prefix};
    const bool clashes = prefix == wanted.prefix
                             ? !other.uploads()
                             : other.uploads() && node::PrefixesOverlap(prefix, wanted.prefix);
    if (!clashes) continue;
    return absl::FailedPreconditionError(
        absl::StrCat(InWords(wanted), " overlaps ", InWords(other),
                     ", and a key has one owner; nothing was added"));
  }
  return absl::OkStatus();
}

absl::Status PutAnchor(const node::MirroredPrefix& mirrored, const node::Anchor& anchor,
                       Client& serial) {
  v1::TransactRequest request;
  v1::Operation& put = *request.add_operations();
  put.set_kind(v1::OPERATION_KIND_PUT);
  put.set_key(node::AnchorKeyOf(mirrored.prefix));
  put.set_value(ToString(anchor));
  v1::Precondition& absent = *request.add_preconditions();
  absent.set_key(put.key());
  absent.set_present(false);
  return serial.Transact(request).status();
}

Json PrefixJson(const node::MirroredPrefix& mirrored) {
  Json json;
  AddKey(mirrored.prefix, json, "prefix");
  json["uploads"] = mirrored.uploads();
  return json;
}

}  // namespace

absl::StatusOr<ExitCode> AddAnchors(const std::vector<node::MirroredPrefix>& prefixes,
                                    Session& session) {
  SLIP_ASSIGN_OR_RETURN(const std::unique_ptr<Client> client, ConnectAt(v1::LEVEL_QUORUM, session));
  SLIP_ASSIGN_OR_RETURN(const Anchors anchors, ReadCurrentAnchors(*client));
  for (const node::MirroredPrefix& each : prefixes)
    SLIP_RETURN_IF_ERROR(CheckHasNoOtherOwner(each, anchors));
  SLIP_ASSIGN_OR_RETURN(const std::unique_ptr<Client> serial, ConnectAt(v1::LEVEL_SERIAL, session));
  Json added = Json::array();
  for (const node::MirroredPrefix& each : prefixes) {
    const bool is_new = !anchors.contains(each.prefix);
    node::Anchor anchor{.direction = each.direction, .id = absl::Uniform<uint64_t>(absl::BitGen())};
    if (is_new && each.uploads()) {
      SLIP_ASSIGN_OR_RETURN(const v1::RangeDigest held,
                            client->RootOfPrefix(each.prefix, kCountTimeout));
      if (held.count() > 0) {
        anchor.generation.count = 1;
        session.error << "slipctl: warning: the hub has "
                      << FormatCount(held.count(), "key", "keys") << " in " << Quote(each.prefix)
                      << ", so an edge that has others will wait for slipctl mirror resume\n";
      }
    }
    if (is_new) {
      SLIP_RETURN_IF_ERROR(PutAnchor(each, anchor, *serial));
      added.push_back(PrefixJson(each));
    }
    if (session.format == OutputFormat::kTable)
      session.out << (is_new ? "added " : "kept ") << InWords(each) << "\n";
  }
  if (session.format == OutputFormat::kJson) session.out << Line({{"added", added}});
  return ExitCode::kOk;
}

absl::StatusOr<ExitCode> RemoveAnchors(const std::vector<node::MirroredPrefix>& prefixes,
                                       const std::string& edge_name, Session& session) {
  SLIP_ASSIGN_OR_RETURN(const std::unique_ptr<Client> client, ConnectAt(v1::LEVEL_QUORUM, session));
  SLIP_ASSIGN_OR_RETURN(const Anchors anchors, ReadCurrentAnchors(*client));
  for (const node::MirroredPrefix& each : prefixes) {
    const auto anchor = anchors.find(each.prefix);
    if (anchor == anchors.end() || anchor->second.direction != each.direction) {
      return absl::NotFoundError(absl::StrCat("the hub has no anchor for ", InWords(each)));
    }
  }
  if (!edge_name.empty()) {
    const std::string key = absl::StrCat(node::kEdgeRecordPrefix, edge_name);
    const absl::Status known = client->Get(key).status();
    if (absl::IsNotFound(known))
      return absl::NotFoundError(absl::StrCat("the hub knows no edge ", Quote(edge_name)));
    SLIP_RETURN_IF_ERROR(known);
    SLIP_RETURN_IF_ERROR(client->Delete(key).status());
    if (session.format == OutputFormat::kTable)
      session.out << "forgot the edge " << Quote(edge_name) << "\n";
  }
  SLIP_ASSIGN_OR_RETURN(const std::unique_ptr<Client> serial, ConnectAt(v1::LEVEL_SERIAL, session));
  Json removed = Json::array();
  for (const node::MirroredPrefix& each : prefixes) {
    SLIP_RETURN_IF_ERROR(serial->Delete(node::AnchorKeyOf(each.prefix)).status());
    removed.push_back(PrefixJson(each));
    if (session.format == OutputFormat::kTable)
      session.out << "removed " << InWords(each) << "; its keys stay on both sides\n";
  }
  if (session.format == OutputFormat::kJson) session.out << Line({{"removed", removed}});
  return ExitCode::kOk;
}

absl::StatusOr<ExitCode> ListMirrors(Session& session) {
  SLIP_ASSIGN_OR_RETURN(const std::unique_ptr<Client> client,
                        Client::Connect(session.nodes, session.timeout));
  SLIP_ASSIGN_OR_RETURN(const v1::ListEdgesResponse fleet, client->ListEdges());
  SLIP_ASSIGN_OR_RETURN(const Anchors anchors, ReadAnchors(*client));
  Json prefixes = Json::array();
  Table table({{"PREFIX"}, {"DIRECTION"}});
  for (const auto& [prefix, anchor] : anchors) {
    prefixes.push_back(PrefixJson({anchor.direction, prefix}));
    table.AddRow({Escape(prefix), std::string(DirectionName(anchor.direction))});
  }
  if (session.format == OutputFormat::kJson) {
    session.out << Line({{"prefixes", prefixes}, {"edges", EdgesJson(fleet)}});
  } else {
    session.out << (anchors.empty() ? "This cluster offers no prefix to edges. At an edge, slipctl "
                                      "status shows its mirrors.\n"
                                    : table.Render())
                << "\n"
                << EdgesText(fleet, absl::Now());
  }
  return ExitCode::kOk;
}

}  // namespace slipstream::cli
