#include "cli/report/explanation.h"

#include <cstddef>
#include <cstdint>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/version.h"
#include "cli/report/connection_error.h"
#include "cli/terminal/duration.h"
#include "cli/terminal/table.h"
#include "cli/terminal/text.h"
#include "cli/transfer/item_json.h"
#include "gossip/marks/level.h"
#include "storage/entry.h"

namespace slipstream::cli {
namespace {

// Where the newest version stands.
struct Spread {
  v1::KeyCopy newest;  // Without a version if nobody has one.
  std::vector<std::string> holders;
  std::vector<std::string> uncounted;  // The holders that do not vote.
  std::vector<std::string> behind;
  std::vector<std::string> silent;
  bool is_on_quorum = false;
};

std::string NameOfCopy(const v1::KeyCopy& copy) {
  return Escape(copy.name().empty() ? copy.endpoint() : copy.name());
}

Spread SpreadOf(const v1::ExplainResponse& response) {
  Spread spread;
  for (const v1::KeyCopy& copy : response.copies()) {
    if (VersionOf(copy.version()) > VersionOf(spread.newest.version())) spread.newest = copy;
  }
  for (const v1::KeyCopy& copy : response.copies()) {
    if (!copy.error().empty()) {
      spread.silent.push_back(NameOfCopy(copy));
    } else if (VersionOf(copy.version()) < VersionOf(spread.newest.version())) {
      spread.behind.push_back(NameOfCopy(copy));
    } else if (copy.has_version()) {
      spread.holders.push_back(NameOfCopy(copy));
      if (!copy.votes()) spread.uncounted.push_back(NameOfCopy(copy));
    }
  }
  spread.is_on_quorum = spread.holders.size() - spread.uncounted.size() >=
                        gossip::MembersNeeded(gossip::Level::kQuorum, response.copies_size());
  return spread;
}

std::string StateOf(const v1::KeyCopy& copy, absl::Time now) {
  if (!copy.error().empty()) return "unknown";
  if (!copy.has_version()) return "absent";
  if (copy.deleted()) return "deleted";
  return storage::IsExpired(copy.expires_at_ms(), now) ? "expired" : "present";
}

absl::Time WrittenAt(const v1::KeyCopy& copy) { return base::TimeFromHlc(copy.version().hlc()); }

// "5 min ago", "5 min from now"
std::string DescribeMoment(absl::Time time, absl::Time now) {
  return absl::StrCat(DescribeDuration(absl::AbsDuration(now - time)),
                      time <= now ? " ago" : " from now");
}

std::string DescribeWrite(absl::string_view key, const v1::KeyCopy& copy, absl::Time now) {
  std::string text =
      absl::StrCat(Quote(key), copy.deleted() ? " was deleted" : " was put",
                   copy.writer().empty() ? "" : " by ", Escape(copy.writer()), " at ",
                   DescribeTime(WrittenAt(copy)), ", ", DescribeMoment(WrittenAt(copy), now), ".");
  if (copy.expires_at_ms() != 0) {
    const absl::Time end = absl::FromUnixMillis(static_cast<int64_t>(copy.expires_at_ms()));
    absl::StrAppend(&text, end <= now ? " It expired " : " It expires ", DescribeMoment(end, now),
                    ".");
  }
  return text;
}

std::string DescribeSpread(const Spread& spread, size_t member_count) {
  if (member_count == 1) return "The only member has that version.";
  if (spread.holders.size() == member_count) {
    return absl::StrCat("All ", member_count, " members have that version.");
  }
  return absl::StrCat("That version is on ", absl::StrJoin(spread.holders, ", "), ": ",
                      spread.holders.size(), " of ", member_count, " members, ",
                      spread.is_on_quorum     ? "a quorum."
                      : spread.silent.empty() ? "no quorum yet."
                                              : "no quorum as far as is known.");
}

// Returns the lines "n1, n2 do `what`"; none without names.
std::string SayOf(const std::vector<std::string>& names, absl::string_view what) {
  if (names.empty()) return "";
  return Wrap(
      absl::StrCat(absl::StrJoin(names, ", "), names.size() == 1 ? " does " : " do ", what));
}

std::string CopiesTable(const v1::ExplainResponse& response, absl::Time now) {
  Table table({{"NODE"}, {"STATE"}, {"VERSION"}, {"BY"}, {"WHEN"}});
  for (const v1::KeyCopy& copy : response.copies()) {
    table.AddRow({NameOfCopy(copy), StateOf(copy, now),
                  copy.has_version() ? VersionText(copy.version()) : "-",
                  copy.writer().empty() ? "-" : Escape(copy.writer()),
                  copy.has_version() ? DescribeMoment(WrittenAt(copy), now) : "-"});
  }
  return table.Render();
}

void AddState(const v1::KeyCopy& copy, absl::Time now, Json& json) {
  json["state"] = StateOf(copy, now);
  if (!copy.has_version()) return;
  json["version"] = VersionText(copy.version());
  json["writer"] = copy.writer();
  json["written_at_ms"] = absl::ToUnixMillis(WrittenAt(copy));
  AddExpiry(copy.expires_at_ms(), json);
}

}  // namespace

std::string ExplanationText(absl::string_view key, const v1::ExplainResponse& response,
                            absl::Time now) {
  const Spread spread = SpreadOf(response);
  std::string text;
  if (spread.newest.has_version()) {
    text = absl::StrCat(
        Wrap(DescribeWrite(key, spread.newest, now)),
        Wrap(DescribeSpread(spread, response.copies_size())),
        SayOf(spread.behind, "not have it yet."),
        SayOf(spread.uncounted, "not count for a quorum yet; slipctl status there says why."));
  } else {
    text = Wrap(absl::StrCat("No member ", spread.silent.empty() ? "" : "that answers ",
                             "knows of a put or a delete of ", Quote(key), "."));
  }
  for (const v1::KeyCopy& copy : response.copies()) {
    if (copy.error().empty()) continue;
    text +=
        SayOf({NameOfCopy(copy)},
              absl::StrCat("not say what it has: ", ExplainConnectionFailure(copy.error()), "."));
  }
  return absl::StrCat(text, "\n", CopiesTable(response, now));
}

Json ExplanationJson(absl::string_view key, const v1::ExplainResponse& response, absl::Time now) {
  const Spread spread = SpreadOf(response);
  Json json;
  AddKey(key, json);
  AddState(spread.newest, now, json);
  json["on_quorum"] = spread.is_on_quorum;
  json["agreed"] = spread.behind.empty() && spread.silent.empty();
  json["copies"] = Json::array();
  for (const v1::KeyCopy& copy : response.copies()) {
    Json one{{"name", copy.name()}, {"endpoint", copy.endpoint()}};
    AddState(copy, now, one);
    if (copy.error().empty()) {
      one["votes"] = copy.votes();
    } else {
      one["error"] = copy.error();
    }
    json["copies"].push_back(one);
  }
  return json;
}

}  // namespace slipstream::cli
