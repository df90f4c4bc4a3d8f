#include "cli/mirror/hub_actions.h"

#include <memory>

#include "absl/algorithm/container.h"
#include "absl/random/random.h"
#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "base/status_macros.h"
#include "cli/client/client.h"
#include "cli/mirror/offers.h"
#include "cli/report/fleet_report.h"
#include "cli/sessions/session_records.h"
#include "cli/terminal/table.h"
#include "cli/terminal/text.h"

namespace slipstream::cli {
namespace {

absl::Status CheckHasNoOtherOwner(const node::MirroredPrefix& wanted, const Offers& offers) {
  if (!wanted.uploads()) return absl::OkStatus();
  for (const auto& [prefix, anchor] : offers.anchors) {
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

void WarnOfSessions(const std::string& prefix, const Offers& offers, Client& client,
                    Session& session) {
  const auto is_offered = [&](SessionRecord record) {
    return offers.anchors.contains(RecordKeyOf(record, prefix));
  };
  v1::KeyRange range;
  range.set_prefix(prefix);
  if (absl::c_all_of(kSessionRecords, is_offered) ||
      !HasFurtherRecords(range, client.endpoint(), session))
    return;
  session.error << SessionsWarning(
                       absl::StrCat("ended sessions can live on in a copy of ", Quote(prefix)))
                << "\n";
}

absl::Status SwitchKeepOn(const std::string& prefix, Client& serial) {
  return ChangeAnchor(prefix, serial, [&](const node::Anchor& anchor) {
    node::Anchor keeping = anchor;
    keeping.keeps = true;
    return SwapAnchor(prefix, anchor, keeping, serial);
  });
}

// The copy comes first, so that a command that is broken off loses no anchor.
absl::Status SwitchOff(const std::string& prefix, Client& client, Client& serial) {
  return ChangeAnchor(prefix, serial, [&](const node::Anchor& anchor) {
    SLIP_RETURN_IF_ERROR(
        PutKey(node::RemovedAnchorKeyOf(prefix), node::RemovedToString(anchor), 0, client));
    return SwapAnchor(prefix, anchor, absl::nullopt, serial);
  });
}

absl::Status SetBytesMax(const std::string& prefix, uint64_t bytes, Offers& offers,
                         Client& client) {
  const std::string key = node::BytesMaxKeyOf(prefix);
  if (bytes == 0)
    return offers.bytes_max.erase(prefix) == 0 ? absl::OkStatus() : client.Delete(key).status();
  offers.bytes_max[prefix] = bytes;
  return PutKey(key, absl::StrCat(bytes), 0, client);
}

// An upload whose keys are gone gets a new anchor, which any disk may take.
absl::StatusOr<node::Anchor> ChooseAnchor(const node::MirroredPrefix& mirrored,
                                          const Offers& offers, Client& client, Session& session) {
  node::Anchor anchor{.direction = mirrored.direction,
                      .id = absl::Uniform<uint64_t>(absl::BitGen())};
  const auto removed = offers.removed.find(mirrored.prefix);
  const bool was_there =
      removed != offers.removed.end() && removed->second.direction == mirrored.direction;
  if (!mirrored.uploads()) return was_there ? removed->second : anchor;
  SLIP_ASSIGN_OR_RETURN(const Client::PrefixRoot held,
                        client.RootOfPrefix(mirrored.prefix, kCountTimeout));
  anchor.keeps = was_there && removed->second.keeps;
  if (held.digest.count() == 0) return anchor;
  if (was_there) return removed->second;
  anchor.generation.count = 1;
  session.error << "slipctl: warning: the hub has "
                << FormatCount(held.digest.count(), "key", "keys") << " in "
                << Quote(mirrored.prefix)
                << ", so an edge that has others will wait for slipctl mirror resume\n";
  return anchor;
}

std::string DescribeTerms(const std::string& prefix, const Offers& offers) {
  const node::Anchor& anchor = offers.anchors.at(prefix);
  std::string text = anchor.keeps ? "the hub keeps the history" : "";
  const auto limit = offers.bytes_max.find(prefix);
  if (limit != offers.bytes_max.end() && anchor.direction == node::MirrorDirection::kUpload)
    absl::StrAppend(&text, text.empty() ? "" : ", ", "at most ", FormatBytes(limit->second));
  return text;
}

Json PrefixJson(const node::MirroredPrefix& mirrored) {
  Json json;
  AddKey(mirrored.prefix, json, "prefix");
  json["uploads"] = mirrored.uploads();
  return json;
}

}  // namespace

absl::StatusOr<ExitCode> AddAnchors(const std::vector<node::MirroredPrefix>& prefixes,
                                    const UploadTerms& terms, Session& session) {
  SLIP_ASSIGN_OR_RETURN(const std::unique_ptr<Client> client, ConnectAt(v1::LEVEL_QUORUM, session));
  SLIP_ASSIGN_OR_RETURN(Offers offers, ReadCurrentOffers(*client));
  for (const node::MirroredPrefix& each : prefixes)
    SLIP_RETURN_IF_ERROR(CheckHasNoOtherOwner(each, offers));
  SLIP_ASSIGN_OR_RETURN(const std::unique_ptr<Client> serial, ConnectAt(v1::LEVEL_SERIAL, session));
  Json added = Json::array();
  for (const node::MirroredPrefix& each : prefixes) {
    if (each.uploads() && terms.bytes_max.has_value())
      SLIP_RETURN_IF_ERROR(SetBytesMax(each.prefix, *terms.bytes_max, offers, *client));
    const bool is_new = !offers.anchors.contains(each.prefix);
    node::Anchor& anchor = offers.anchors[each.prefix];
    if (is_new) {
      SLIP_ASSIGN_OR_RETURN(anchor, ChooseAnchor(each, offers, *client, session));
      anchor.keeps = anchor.keeps || (terms.keeps && each.uploads());
      SLIP_RETURN_IF_ERROR(SwapAnchor(each.prefix, absl::nullopt, anchor, *serial));
      if (offers.removed.contains(each.prefix))
        SLIP_RETURN_IF_ERROR(client->Delete(node::RemovedAnchorKeyOf(each.prefix)).status());
      added.push_back(PrefixJson(each));
    } else if (terms.keeps && each.uploads() && !anchor.keeps) {
      SLIP_RETURN_IF_ERROR(SwitchKeepOn(each.prefix, *serial));
      anchor.keeps = true;
    }
    if (session.format != OutputFormat::kTable) continue;
    const std::string said = DescribeTerms(each.prefix, offers);
    session.out << (is_new ? "added " : "kept ") << InWords(each)
                << (said.empty() ? "" : absl::StrCat(" (", said, ")")) << "\n";
  }
  for (const node::MirroredPrefix& each : prefixes)
    WarnOfSessions(each.prefix, offers, *client, session);
  if (session.format == OutputFormat::kJson) session.out << Line({{"added", added}});
  return ExitCode::kOk;
}

absl::StatusOr<ExitCode> RemoveAnchors(const std::vector<node::MirroredPrefix>& prefixes,
                                       const std::string& edge_name, Session& session) {
  SLIP_ASSIGN_OR_RETURN(const std::unique_ptr<Client> client, ConnectAt(v1::LEVEL_QUORUM, session));
  SLIP_ASSIGN_OR_RETURN(const Offers offers, ReadCurrentOffers(*client));
  for (const node::MirroredPrefix& each : prefixes) {
    const auto anchor = offers.anchors.find(each.prefix);
    if (anchor == offers.anchors.end() || anchor->second.direction != each.direction) {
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
    SLIP_RETURN_IF_ERROR(SwitchOff(each.prefix, *client, *serial));
    removed.push_back(PrefixJson(each));
    if (session.format == OutputFormat::kTable)
      session.out << "removed " << InWords(each) << "; its keys stay on both sides\n";
  }
  if (session.format == OutputFormat::kJson) session.out << Line({{"removed", removed}});
  return ExitCode::kOk;
}

absl::StatusOr<ExitCode> ListMirrors(Session& session) {
  SLIP_ASSIGN_OR_RETURN(const auto client, Client::Connect(session));
  SLIP_ASSIGN_OR_RETURN(const v1::ListEdgesResponse fleet, client->ListEdges());
  SLIP_ASSIGN_OR_RETURN(const Offers offers, ReadOffers(*client));
  Json prefixes = Json::array();
  Table table({{"PREFIX"}, {"DIRECTION"}});
  for (const auto& [prefix, anchor] : offers.anchors) {
    Json& json = prefixes.emplace_back(PrefixJson({anchor.direction, prefix}));
    if (anchor.keeps) json["keeps"] = true;
    if (offers.bytes_max.contains(prefix)) json["bytes_max"] = offers.bytes_max.at(prefix);
    const std::string said = DescribeTerms(prefix, offers);
    table.AddRow({Escape(prefix),
                  absl::StrCat(DirectionName(anchor.direction), said.empty() ? "" : "; ", said)});
  }
  if (session.format == OutputFormat::kJson) {
    session.out << Line({{"prefixes", prefixes}, {"edges", EdgesJson(fleet)}});
  } else {
    session.out << (offers.anchors.empty()
                        ? "This cluster offers no prefix to edges. At an edge, slipctl "
                          "status shows its mirrors.\n"
                        : table.Render())
                << "\n"
                << EdgesText(fleet, absl::Now());
  }
  return ExitCode::kOk;
}

}  // namespace slipstream::cli
