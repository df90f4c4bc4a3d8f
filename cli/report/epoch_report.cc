#include "cli/report/epoch_report.h"

#include <cstdint>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/time/time.h"
#include "cli/terminal/duration.h"
#include "cli/terminal/text.h"

namespace slipstream::cli {

std::string RoleName(v1::MemberRole role) {
  switch (role) {
    case v1::MEMBER_ROLE_VOTER:
      return "voter";
    case v1::MEMBER_ROLE_NON_VOTER:
      return "non-voter";
    case v1::MEMBER_ROLE_JOINING:
      return "joining";
    case v1::MEMBER_ROLE_OUTSIDE:
      return "outside";
    default:
      return "";
  }
}

std::string PhaseName(v1::MemberPhase phase) {
  switch (phase) {
    case v1::MEMBER_PHASE_READY:
      return "ready";
    case v1::MEMBER_PHASE_TRANSFERRING:
      return "transferring";
    case v1::MEMBER_PHASE_RECOVERING:
      return "recovering";
    case v1::MEMBER_PHASE_STALE:
      return "stale";
    default:
      return "";
  }
}

std::string NameOf(const v1::Member& member) {
  if (!member.member_name().empty()) return Escape(member.member_name());
  return Escape(member.name().empty() ? member.endpoint() : member.name());
}

absl::string_view DescribePhase(v1::MemberPhase phase) {
  switch (phase) {
    case v1::MEMBER_PHASE_TRANSFERRING:
      return "is copying what it lacks from the others";
    case v1::MEMBER_PHASE_RECOVERING:
      return "is recovering: its directory is new or may have lost writes, and it waits for an "
             "epoch that admits it";
    case v1::MEMBER_PHASE_STALE:
      return "is stale: it may hold keys whose deletes the others have forgotten, and makes a full "
             "repair";
    default:
      return "";
  }
}

std::string DescribeVoters(const v1::EpochStatus& epoch) {
  const std::string voters = FormatCount(epoch.voter_count(), "voter", "voters");
  if (epoch.ready_voter_count() == epoch.voter_count()) return voters;
  return absl::StrCat(voters, ", ", epoch.ready_voter_count(), " of them ready");
}

std::string DescribeEpoch(const v1::EpochStatus& epoch) {
  if (epoch.number() == 0) return "none yet";
  if (epoch.role() == v1::MEMBER_ROLE_OUTSIDE) {
    return absl::StrCat(epoch.number(), "; this node is no member");
  }
  const std::string phase = PhaseName(epoch.phase());
  return absl::StrCat(epoch.number(), ", with ", DescribeVoters(epoch),
                      "; this node: ", RoleName(epoch.role()), phase.empty() ? "" : ", ", phase);
}

std::string DescribeHolders(const v1::CollectionStatus& collection) {
  std::vector<std::string> holders;
  for (const v1::CollectionStatus::Holder& holder : collection.holders()) {
    const std::string state =
        holder.has_away_ms()
            ? absl::StrCat("last seen ", DescribeDuration(absl::Milliseconds(holder.away_ms())),
                           " ago")
            : "which is not ready";
    holders.push_back(absl::StrCat(Escape(holder.name()), ", ", state));
  }
  return absl::StrCat(
      FormatCount(collection.waiting_key_count(), "deleted key waits", "deleted keys wait"),
      " for ", absl::StrJoin(holders, ", and for "));
}

std::string DescribeFloor(const v1::CollectionStatus& collection) {
  const absl::Time floor = absl::FromUnixMillis(static_cast<int64_t>(collection.floor_ms()));
  std::string text =
      absl::StrCat(collection.floor_ms() == 0 ? "none yet" : DescribeTime(floor), "; ",
                   FormatCount(collection.waiting_key_count(), "key waits", "keys wait"), " (",
                   FormatBytes(collection.waiting_bytes()), ")");
  if (collection.discarded_key_count() > 0) {
    absl::StrAppend(&text, "; ", FormatCount(collection.discarded_key_count()),
                    " discarded as stale");
  }
  return text;
}

Json EpochJson(const v1::EpochStatus& epoch) {
  Json json;
  json["number"] = epoch.number();
  json["cluster_id"] = FormatId(epoch.cluster_id());
  json["voter_count"] = epoch.voter_count();
  json["ready_voter_count"] = epoch.ready_voter_count();
  json["role"] = RoleName(epoch.role());
  json["phase"] = PhaseName(epoch.phase());
  json["problems"] = std::vector<std::string>(epoch.problems().begin(), epoch.problems().end());
  json["remarks"] = std::vector<std::string>(epoch.remarks().begin(), epoch.remarks().end());
  if (!epoch.leader().empty()) json["leader"] = epoch.leader();
  return json;
}

Json ConditionsJson(const v1::Conditions& conditions) {
  Json json = Json::array();
  for (const v1::Condition& each : conditions.items()) {
    json.push_back({{"kind", each.kind()},
                    {"member", each.member()},
                    {"text", each.text()},
                    {"since_ms", each.since_ms()},
                    {"bars", std::vector<std::string>(each.bars().begin(), each.bars().end())}});
  }
  return json;
}

Json CollectionJson(const v1::CollectionStatus& collection) {
  Json json;
  json["floor_ms"] = collection.floor_ms();
  json["waiting_key_count"] = collection.waiting_key_count();
  json["waiting_bytes"] = collection.waiting_bytes();
  json["holders"] = Json::array();
  for (const v1::CollectionStatus::Holder& holder : collection.holders()) {
    Json one;
    one["name"] = holder.name();
    one["away_ms"] = holder.has_away_ms() ? Json(holder.away_ms()) : Json();
    json["holders"].push_back(one);
  }
  json["grace_ms"] = collection.grace_ms();
  json["discarded_key_count"] = collection.discarded_key_count();
  json["unconfirmed_file"] = collection.unconfirmed_file();
  return json;
}

}  // namespace slipstream::cli
