#include "cli/report/member_list.h"

#include <cstdint>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "cli/report/connection_error.h"
#include "cli/report/epoch_report.h"
#include "cli/report/health.h"
#include "cli/report/verdict.h"
#include "cli/terminal/duration.h"
#include "cli/terminal/table.h"
#include "cli/terminal/text.h"

namespace slipstream::cli {
namespace {

using Align = Table::Align;

std::string DescribeState(const v1::Member& member) {
  return absl::StrCat(member.reachable() ? "U" : "D", member.self() ? "*" : "");
}

std::string DescribeSeen(const v1::Member& member) {
  if (member.self()) return "now";
  std::string text = "never";
  if (member.has_last_seen_ms_ago()) {
    const absl::Duration ago = absl::Milliseconds(static_cast<int64_t>(member.last_seen_ms_ago()));
    text = absl::StrCat(DescribeDuration(ago), " ago");
  }
  if (!member.error().empty()) {
    absl::StrAppend(&text, ": ", ExplainConnectionFailure(member.error()));
  }
  return text;
}

std::string DescribeNewcomers(const v1::MembersResponse& members) {
  std::string text;
  for (const v1::Newcomer& newcomer : members.newcomers()) {
    absl::StrAppend(&text, "\n", Wrap(DescribeNewcomer(newcomer, members.epoch())));
  }
  return text;
}

std::string EpochLine(const v1::MembersResponse& members) {
  const v1::EpochStatus& epoch = members.epoch();
  if (epoch.number() == 0) return "no epoch yet: the members are those of --peers";
  if (epoch.role() == v1::MEMBER_ROLE_OUTSIDE) {
    return absl::StrCat("the node that answers is no member of epoch ", epoch.number(),
                        "; ask one that is");
  }
  return absl::StrCat("epoch ", epoch.number(), " has ", DescribeVoters(epoch),
                      epoch.leader().empty() ? "" : "; the leader is ", Escape(epoch.leader()));
}

}  // namespace

std::string MembersTable(const v1::MembersResponse& members) {
  Table table({{""}, {"NODE"}, {"ENDPOINT"}, {"KEYS", Align::kRight}, {"ROOT"}, {"SEEN"}});
  uint64_t up_count = 0;
  for (const v1::Member& member : members.members()) {
    up_count += member.reachable() ? 1 : 0;
    const bool heard = !member.root().empty();
    const absl::string_view no_root = member.reachable() ? "settling" : kEmptyCell;
    table.AddRow({DescribeState(member), TextCell(member.name()), Escape(member.endpoint()),
                  heard || member.key_count() > 0 ? FormatCount(member.key_count())
                                                  : std::string(kEmptyCell),
                  heard ? ShortRoot(member.root()) : std::string(no_root), DescribeSeen(member)});
  }
  return absl::StrCat(
      table.Render(), "\n", FormatCount(up_count), " of ",
      FormatCount(static_cast<uint64_t>(members.members_size()), "member", "members"),
      " up\nU up, D down, * the node that answers; keys and root as last heard\n",
      DescribeNewcomers(members));
}

std::string RolesTable(const v1::MembersResponse& members) {
  Table table({{"NAME"}, {"ENDPOINT"}, {"ROLE"}, {"PHASE"}, {"KEYS", Align::kRight}, {"SEEN"}});
  for (const v1::Member& member : members.members()) {
    const bool heard = member.self() || member.has_last_seen_ms_ago();
    table.AddRow({TextCell(member.member_name().empty() ? member.name() : member.member_name()),
                  Escape(member.endpoint()), TextCell(RoleName(member.role())),
                  member.reachable() ? TextCell(PhaseName(member.phase())) : "down",
                  heard ? FormatCount(member.key_count()) : std::string(kEmptyCell),
                  DescribeSeen(member)});
  }
  return absl::StrCat(table.Render(), "\n", EpochLine(members), "\n", DescribeNewcomers(members));
}

Json MembersJson(const v1::MembersResponse& members) {
  Json json;
  json["members"] = Json::array();
  for (const v1::Member& member : members.members()) {
    Json one;
    one["name"] = member.name();
    one["endpoint"] = member.endpoint();
    one["node_id"] = FormatId(member.node_id());
    one["self"] = member.self();
    one["reachable"] = member.reachable();
    one["last_seen_ms_ago"] =
        member.has_last_seen_ms_ago() ? Json(member.last_seen_ms_ago()) : Json();
    one["root"] = absl::BytesToHexString(member.root());
    one["keys"] = member.key_count();
    one["error"] = member.error();
    one["member_name"] = member.member_name();
    one["role"] = RoleName(member.role());
    one["phase"] = PhaseName(member.phase());
    json["members"].push_back(one);
  }
  for (const v1::Newcomer& newcomer : members.newcomers()) {
    Json one;
    one["name"] = newcomer.name();
    one["endpoint"] = newcomer.endpoint();
    one["node_id"] = FormatId(newcomer.node_id());
    json["newcomers"].push_back(one);
  }
  json["epoch"] = members.has_epoch() ? EpochJson(members.epoch()) : Json();
  return json;
}

}  // namespace slipstream::cli
