#include "cli/mirror/orders.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/random/random.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "base/check.h"
#include "base/status_macros.h"
#include "cli/mirror/offers.h"
#include "cli/report/fleet_report.h"
#include "cli/report/mirror_report.h"
#include "cli/terminal/duration.h"
#include "cli/terminal/question.h"
#include "cli/terminal/text.h"
#include "google/protobuf/util/json_util.h"
#include "node/threads/real_clock.h"

namespace slipstream::cli {
namespace {

constexpr absl::Duration kOrderLife = absl::Hours(30 * 24);
constexpr absl::Duration kNoticeableWait = absl::Seconds(10);
constexpr absl::string_view kOfHistory =
    "The edge fetches nothing of a history. If it uses a key again, the hub sets the earlier value "
    "aside, and slipctl status tells.";

// One stopped mirror of one machine.
struct Stop {
  bool needs_side() const { return mirror.conflict_count() > 0 && !has_side; }
  bool needs_consent() const { return mirror.doomed_key_count() > 0 && !has_consent; }
  bool has_question() const { return needs_side() || needs_consent(); }
  bool IsAnsweredBy(const ResumeWish& wish) const {
    return (!needs_side() || wish.side != v1::MIRROR_SIDE_UNSPECIFIED) &&
           (!needs_consent() || wish.consent == Consent::kGiven ||
            wish.side == v1::MIRROR_SIDE_EDGE_ONLY);
  }
  std::string InWords() const { return absl::StrCat(NameMirror(mirror), " at ", Escape(label)); }

  std::string name;
  std::string label;
  v1::EdgeReport machine;
  v1::MirrorStatus mirror;  // As it was last seen.
  bool is_away = false;
  bool has_side = false;          // Its order names one.
  bool has_consent = false;       // Its order lets it delete keys.
  std::string last_problem = {};  // From before that order.
  bool is_over = false;
  bool has_failed = false;
};

absl::StatusOr<std::vector<Stop>> FindStops(const ResumeWish& wish,
                                            const v1::ListEdgesResponse& fleet) {
  std::vector<Stop> stops;
  std::map<std::string, std::string> uploaders;  // Their labels, by prefixes.
  bool is_known = wish.edge.empty();
  for (int index = 0; index < fleet.edges_size(); ++index) {
    const v1::EdgeStatus& edge = fleet.edges(index);
    const std::string label = LabelOfEdge(fleet, index);
    if (!wish.edge.empty() && wish.edge != edge.name() && wish.edge != label) continue;
    is_known = true;
    for (const v1::MirrorStatus& mirror : edge.report().mirrors()) {
      const bool is_meant = wish.prefix.empty() || wish.prefix == mirror.prefix();
      if (!is_meant || mirror.phase() != v1::MIRROR_PHASE_STOPPED) continue;
      if (mirror.uploads() && !uploaders.emplace(mirror.prefix(), label).second) {
        return UsageError(absl::StrCat(Escape(uploaders[mirror.prefix()]), " and ", Escape(label),
                                       " both want ", NameMirror(mirror),
                                       "; name one with --edge"));
      }
      stops.push_back({edge.name(), label, edge.report(), mirror, !edge.connected()});
    }
  }
  if (!is_known) return absl::NotFoundError("the hub knows no edge " + Quote(wish.edge));
  if (stops.empty()) return absl::FailedPreconditionError("no edge has reported such a stop yet");
  return stops;
}

// Returns the machine that runs the upload which `stop` is to take over; empty if none does.
std::string RivalOf(const Stop& stop, const v1::ListEdgesResponse& fleet) {
  for (int index = 0; index < fleet.edges_size(); ++index) {
    const v1::EdgeStatus& edge = fleet.edges(index);
    for (const v1::MirrorStatus& mirror : edge.report().mirrors()) {
      if (edge.connected() && mirror.uploads() && mirror.prefix() == stop.mirror.prefix() &&
          mirror.phase() != v1::MIRROR_PHASE_STOPPED) {
        return LabelOfEdge(fleet, index);
      }
    }
  }
  return "";
}

// Returns what needs consent; empty if nothing does.
std::string DescribeConsequences(const std::vector<Stop>& stops, v1::MirrorSide side,
                                 const v1::ListEdgesResponse& fleet) {
  std::vector<std::string> downloads, pruning, rivals;
  for (const Stop& stop : stops) {
    if (!stop.mirror.uploads()) {
      downloads.push_back(stop.label);
      continue;
    }
    if (side == v1::MIRROR_SIDE_EDGE_ONLY && !stop.mirror.keeps()) pruning.push_back(stop.label);
    if (std::string rival = RivalOf(stop, fleet); !rival.empty()) rivals.push_back(rival);
  }
  std::string text;
  const auto add = [&text](const std::vector<std::string>& labels, absl::string_view sentence) {
    if (!labels.empty())
      absl::StrAppend(&text, text.empty() ? "" : " ", sentence, ListEdgeLabels(labels), ".");
  };
  add(downloads, "A download loses each key and value that the hub lacks, at ");
  add(pruning,
      "The hub loses each key and value that an upload lacks, or has fetched beside keys of its "
      "own, at ");
  add(rivals, "Another machine runs such an upload now, and will be stopped: ");
  return text;
}

// An order for an upload counts only once the anchor has its generation, so the anchor comes last.
absl::Status Order(const ResumeWish& wish, uint64_t now_ms, Stop& stop, Client& client,
                   Client& serial) {
  stop.has_side = wish.side != v1::MIRROR_SIDE_UNSPECIFIED;
  stop.has_consent = wish.consent == Consent::kGiven || wish.side == v1::MIRROR_SIDE_EDGE_ONLY;
  stop.last_problem = stop.mirror.problem();
  v1::MirrorOrder order;
  order.set_prefix(stop.mirror.prefix());
  order.set_stop_id(stop.mirror.stop_id());
  const auto store = [&] {
    std::string value;
    SLIP_CHECK(google::protobuf::util::MessageToJsonString(order, &value).ok());
    return PutKey(node::OrderKeyOf(stop.name, order.stop_id()), value,
                  now_ms + absl::ToInt64Milliseconds(kOrderLife), client);
  };
  if (!stop.mirror.uploads()) return store();
  order.set_side(wish.side);
  order.set_asks_first(!stop.has_consent);
  return ChangeAnchor(order.prefix(), serial, [&](const node::Anchor& anchor) {
    node::Anchor next = anchor;
    next.generation = {anchor.generation.count + 1, absl::Uniform<uint64_t>(absl::BitGen()) | 1};
    order.set_generation_count(next.generation.count);
    order.set_generation_tag(next.generation.tag);
    SLIP_RETURN_IF_ERROR(store());
    return SwapAnchor(order.prefix(), anchor, next, serial);
  });
}

// A clone has the same node id, and a machine that has restarted has another actor.
const v1::EdgeStatus* FindMachine(const Stop& stop, const v1::ListEdgesResponse& fleet) {
  const v1::EdgeStatus* found = nullptr;
  for (const v1::EdgeStatus& edge : fleet.edges()) {
    if (edge.name() != stop.name || edge.report().node_id() != stop.machine.node_id()) continue;
    if (edge.report().actor() == stop.machine.actor()) return &edge;
    if (stop.label == stop.name) found = &edge;
  }
  return found;
}

// UNAVAILABLE while a connected edge has yet to answer its order.
absl::Status LookAtStops(std::vector<Stop>& stops, Client& client) {
  SLIP_ASSIGN_OR_RETURN(const v1::ListEdgesResponse fleet, client.ListEdges());
  absl::Status status;
  for (Stop& stop : stops) {
    if (stop.is_over) continue;
    if (const v1::EdgeStatus* const edge = FindMachine(stop, fleet)) {
      stop.is_away = !edge->connected();
      for (const v1::MirrorStatus& mirror : edge->report().mirrors()) {
        if (mirror.prefix() == stop.mirror.prefix()) stop.mirror = mirror;
      }
    }
    const v1::MirrorStatus& mirror = stop.mirror;
    stop.has_failed = mirror.phase() == v1::MIRROR_PHASE_STOPPED && mirror.conflict_count() == 0 &&
                      mirror.doomed_key_count() == 0 && mirror.problem() != stop.last_problem &&
                      absl::StartsWith(mirror.problem(), "the resume has failed");
    stop.is_over = stop.has_failed || mirror.phase() == v1::MIRROR_PHASE_FOLLOWING;
    if (stop.is_over || stop.is_away || stop.has_question()) continue;
    status = absl::UnavailableError(
        absl::StrCat(stop.InWords(), " has not caught up; if it stays stopped, run this again",
                     mirror.problem().empty() ? "" : ". It says: ", Escape(mirror.problem())));
  }
  return status;
}

// A stopped edge asks for its orders six times in a heartbeat.
void TellOfSlowEdges(const std::vector<Stop>& stops, Session& session) {
  std::vector<std::string> labels;
  absl::Duration longest;
  for (const Stop& stop : stops) {
    const absl::Duration wait = absl::Seconds(stop.machine.interval_ms() / 6000);
    if (stop.is_away || wait < kNoticeableWait) continue;
    labels.push_back(stop.label);
    longest = std::max(longest, wait);
  }
  if (labels.empty()) return;
  session.error << "slipctl: with a long --hub-heartbeat, the order takes up to "
                << DescribeDuration(longest) << " to reach " << ListEdgeLabels(labels) << "\n";
}

std::string NameConflicts(const v1::MirrorStatus& mirror) {
  std::string text;
  for (const std::string& key : mirror.conflicts())
    absl::StrAppend(&text, text.empty() ? ": " : ", ", Quote(key));
  const bool has_more = mirror.conflict_count() > static_cast<uint64_t>(mirror.conflicts_size());
  return absl::StrCat(text, has_more && !text.empty() ? ", ..." : "");
}

absl::StatusOr<v1::MirrorSide> AskForSide(const std::vector<Stop>& stops, Session& session) {
  for (const Stop& stop : stops) {
    if (!stop.needs_side()) continue;
    session.error << "slipctl: " << stop.InWords() << " has other values than the hub for "
                  << FormatCount(stop.mirror.conflict_count(), "key", "keys")
                  << NameConflicts(stop.mirror) << "\n";
  }
  if (!CanAsk())
    return UsageError(
        "the other keys are fetched; say whose values stay: --prefer hub or --prefer edge");
  session.error << "Whose values stay, hub or edge? " << std::flush;
  std::string line;
  std::getline(session.in, line);
  const std::string answer = absl::AsciiStrToLower(absl::StripAsciiWhitespace(line));
  if (answer == "hub") return v1::MIRROR_SIDE_HUB;
  if (answer == "edge") return v1::MIRROR_SIDE_EDGE;
  return absl::CancelledError("no side was named, so such an upload stays stopped");
}

// Adds the answers to `wish`.
absl::Status AskQuestions(const std::vector<Stop>& stops, ResumeWish& wish, Session& session) {
  std::vector<std::string> deletions;
  for (const Stop& stop : stops) {
    if (stop.needs_consent()) deletions.push_back(DescribeDoomed(stop.mirror, Escape(stop.label)));
  }
  const bool needs_side =
      std::any_of(stops.begin(), stops.end(), [](const Stop& each) { return each.needs_side(); });
  if (needs_side && wish.side == v1::MIRROR_SIDE_UNSPECIFIED) {
    SLIP_ASSIGN_OR_RETURN(wish.side, AskForSide(stops, session));
  }
  if (deletions.empty()) return absl::OkStatus();
  SLIP_RETURN_IF_ERROR(Confirm(Wrap(absl::StrJoin(deletions, " ")), wish.consent, session));
  wish.consent = Consent::kGiven;
  return absl::OkStatus();
}

absl::StatusOr<ExitCode> ReportStops(const std::vector<Stop>& stops, Client& client,
                                     Session& session) {
  SLIP_ASSIGN_OR_RETURN(const Offers offers, ReadCurrentOffers(client));
  Json all = Json::array();
  absl::Status status;
  for (const Stop& stop : stops) {
    const std::string problem = Escape(stop.mirror.problem());
    const bool has_caught_up = stop.is_over && problem.empty();
    Json& json = all.emplace_back(Json{{"edge", stop.label}, {"has_caught_up", has_caught_up}});
    AddKey(stop.mirror.prefix(), json, "prefix");
    const std::string said =
        stop.InWords() + (stop.has_failed ? " is still stopped: " + problem
                          : has_caught_up ? " has caught up"
                          : stop.is_over  ? " goes on, but " + problem
                                          : " gets its order if the edge is back within 30 days");
    if (stop.has_failed) status.Update(absl::FailedPreconditionError(said));
    if (session.format == OutputFormat::kTable) session.out << said << "\n";
    if (stop.mirror.keeps() && session.format == OutputFormat::kTable)
      session.out << Wrap(kOfHistory);
    const auto replaced = offers.replaced_counts.find(stop.mirror.prefix());
    if (replaced == offers.replaced_counts.end()) continue;
    json["replaced_key_count"] = replaced->second;
    if (session.format == OutputFormat::kTable)
      session.out << Wrap(DescribeReplaced(replaced->first, replaced->second));
  }
  if (session.format == OutputFormat::kJson) session.out << Line({{"orders", all}});
  SLIP_RETURN_IF_ERROR(status);
  return ExitCode::kOk;
}

}  // namespace

absl::StatusOr<ExitCode> ResumeEdges(const ResumeWish& wish, Session& session) {
  const absl::Duration deadline = node::SteadyNow() + session.timeout;
  Session brief = session;
  brief.timeout = std::min(session.timeout, 2 * kSerialTimeout);
  SLIP_ASSIGN_OR_RETURN(const std::unique_ptr<Client> client, ConnectAt(v1::LEVEL_QUORUM, brief));
  SLIP_ASSIGN_OR_RETURN(const std::unique_ptr<Client> serial, ConnectAt(v1::LEVEL_SERIAL, brief));
  SLIP_ASSIGN_OR_RETURN(const v1::ListEdgesResponse fleet, client->ListEdges());
  SLIP_ASSIGN_OR_RETURN(std::vector<Stop> stops, FindStops(wish, fleet));
  if (const std::string said = DescribeConsequences(stops, wish.side, fleet); !said.empty())
    SLIP_RETURN_IF_ERROR(Confirm(Wrap(said), wish.consent, session));
  TellOfSlowEdges(stops, session);
  for (ResumeWish answered = wish;;) {
    for (Stop& stop : stops) {
      // An earlier command may have left a question, which comes after the other orders.
      if (!stop.is_over && stop.IsAnsweredBy(answered))
        SLIP_RETURN_IF_ERROR(Order(answered, fleet.clock_ms(), stop, *client, *serial));
    }
    SLIP_RETURN_IF_ERROR(
        client->Retry({deadline, session.timeout}, [&] { return LookAtStops(stops, *client); }));
    if (std::none_of(stops.begin(), stops.end(), [](const Stop& s) { return s.has_question(); }))
      return ReportStops(stops, *client, session);
    SLIP_RETURN_IF_ERROR(AskQuestions(stops, answered, session));
  }
}

}  // namespace slipstream::cli
