#include "cli/delete_range.h"

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/time/time.h"
#include "base/error_reason.h"
#include "base/status_macros.h"
#include "cli/client/behind.h"
#include "cli/client/client.h"
#include "cli/client/key_listing.h"
#include "cli/client/outcome.h"
#include "cli/mirror/mirror_warnings.h"
#include "cli/range_flags.h"
#include "cli/sessions/session_records.h"
#include "cli/terminal/error_message.h"
#include "cli/terminal/interrupt.h"
#include "cli/terminal/json.h"
#include "cli/terminal/progress.h"
#include "cli/terminal/question.h"
#include "cli/terminal/text.h"
#include "gossip/marks/level.h"

namespace slipstream::cli {
namespace {

// A range may be empty by deletes whose outcome was unknown. A node that finds nothing to delete
// waits until they have reached the level. It is given a range that can hold no key, as nobody was
// asked about keys that are put meanwhile.
absl::Status AwaitEmpty(Client& client) {
  v1::KeyRange nothing;
  nothing.set_from("a");
  nothing.set_to("a");
  absl::Status status = client.DeleteRange(nothing, [](uint64_t) { return absl::OkStatus(); });
  if (status.ok()) return status;
  // A refusal would say that nothing is deleted.
  if (IsRefusalOfConsistency(status))
    status = base::WithReason(status, gossip::kReasonOutcomeUnknown);
  return WithMessage(status, absl::StrCat("the range is empty on ", client.endpoint(), ", but ",
                                          status.message(), "; the same command settles it"));
}

// The keys that a node has of some ranges.
struct Counted {
  uint64_t count = 0;
  std::vector<std::string> parts;  // In words, for each range that may have some.
  bool is_incomplete = false;
};

// Asks `request` of each of `ranges`.
absl::StatusOr<Counted> CountEach(v1::CountRequest request, const std::vector<v1::KeyRange>& ranges,
                                  Client& client, const Session& session) {
  const absl::Duration timeout = session.is_timeout_given ? session.timeout : kCountTimeout;
  Counted counted;
  for (const v1::KeyRange& range : ranges) {
    *request.mutable_range() = range;
    SLIP_ASSIGN_OR_RETURN(const v1::CountResponse response, client.Count(request, timeout));
    counted.count += response.count();
    counted.is_incomplete = counted.is_incomplete || response.has_incomplete();
    if (response.has_incomplete()) {
      counted.parts.push_back("at least " + DescribeKeys(response.count(), range));
    } else if (response.count() > 0) {
      counted.parts.push_back(DescribeKeys(response.count(), range));
    }
  }
  return counted;
}

// Counts at the first endpoint that lacks nothing. If there is none, it counts what the first one
// has, as the delete is the way out of damage and of a full disk.
absl::StatusOr<Counted> CountAll(const std::vector<v1::KeyRange>& ranges, Client& client,
                                 const Session& session) {
  v1::CountRequest request;
  absl::StatusOr<Counted> counted = CountEach(request, ranges, client, session);
  if (!IsRefusalOfLack(counted.status())) return counted;
  SLIP_RETURN_IF_ERROR(client.MoveOn());
  request.set_allow_behind(true);
  return CountEach(request, ranges, client, session);
}

// Deletes the keys of `ranges`, about as many as `counted`; returns how many they were.
absl::StatusOr<uint64_t> DeleteCounted(const std::vector<v1::KeyRange>& ranges,
                                       const Counted& counted, Client& client, Session& session) {
  const uint64_t count = counted.count;
  Progress progress(session.error, "deleted");
  const Interrupt interrupt;
  const std::string first = client.endpoint();  // Each node counts the deletes in its own copy.
  uint64_t deleted_count = 0;
  absl::Status status;
  for (const v1::KeyRange& range : ranges) {
    status = client.DeleteRange(range, [&, count_before = deleted_count](uint64_t so_far) {
      deleted_count = count_before + so_far;
      progress.Show({.key_count = deleted_count, .key_count_total = count});
      return interrupt.is_noted() ? absl::CancelledError("interrupted") : absl::OkStatus();
    });
    if (!status.ok()) break;
  }
  if (client.endpoint() != first)
    progress.Say("slipctl: the count is approximate, as another node took over from " + first);
  if (status.ok()) return deleted_count;
  status =
      WithMessage(status, absl::StrCat(status.message(), "; at least ", FormatCount(deleted_count),
                                       " of ", FormatCount(count, "key is", "keys are"),
                                       " deleted; the same command goes on from there"));
  if (absl::IsCancelled(status) && interrupt.is_noted()) {
    progress.Say(absl::StrCat("slipctl: ", status.message()));
    interrupt.Obey();
  }
  const bool is_of_lack =
      counted.is_incomplete && base::ReasonOf(status) == gossip::kReasonOutcomeUnknown;
  return is_of_lack && client.behind() == Behind::kFlagOffered ? WithAllowBehindHint(status)
                                                               : status;
}

void Report(uint64_t deleted_count, Session& session) {
  switch (session.format) {
    case OutputFormat::kTable:
      session.out << "deleted " << FormatCount(deleted_count, "key", "keys") << "\n";
      break;
    case OutputFormat::kJson:
      session.out << Line(Json{{"deleted", deleted_count}});
      break;
    case OutputFormat::kRaw:
      session.out << deleted_count << "\n";
      break;
  }
}

}  // namespace

absl::StatusOr<ExitCode> DeleteRange(const DeleteScope& scope, const Consistency& consistency,
                                     Consent consent, Session& session) {
  SLIP_ASSIGN_OR_RETURN(std::vector<v1::KeyRange> ranges, scope.covers_sessions
                                                              ? SessionRangesOf(scope.range)
                                                              : std::vector{scope.range});
  if (consent == Consent::kAsked && !CanAsk()) {
    return UsageError(
        "cannot confirm the range delete, as standard input or standard error is not a terminal; "
        "--yes skips the confirmation");
  }
  SLIP_ASSIGN_OR_RETURN(const auto client, Client::Connect(session, consistency));
  SLIP_RETURN_IF_ERROR(PreferCurrentNode(*client, session.nodes));
  SLIP_ASSIGN_OR_RETURN(Counted counted, CountAll(ranges, *client, session));
  // Without a level, the node's own holds. The wait also brings the keys that the node lacks.
  if (counted.parts.empty() && consistency.level() != v1::LEVEL_ONE) {
    SLIP_RETURN_IF_ERROR(AwaitEmpty(*client));
    SLIP_ASSIGN_OR_RETURN(counted, CountAll(ranges, *client, session));
  }
  if (scope.covers_sessions) {
    // A session that is saved meanwhile may lose its deadline, and must not outlast that.
    ranges.push_back(scope.range);
  } else if (HasFurtherRecords(scope.range, client->endpoint(), session)) {
    session.error << SessionsWarning("their users can stay logged in") << "\n";
  }
  uint64_t deleted_count = 0;
  if (!counted.parts.empty()) {
    client->WarnOfLack(session.error);
    MirrorWarnings warnings = MirrorWarnings::Read(client->endpoint(), session);
    for (const v1::KeyRange& range : ranges) warnings.NoteRange(range);
    for (const std::string& warning : warnings.Take()) session.error << warning << "\n";
    const std::string plan =
        absl::StrCat("slipctl: ", absl::StrJoin(counted.parts, " and "), " will be deleted on ",
                     client->endpoint(), " and its peers.");
    if (consent == Consent::kGiven) {
      session.error << plan << "\n";
    } else if (!IsAnsweredYes(absl::StrCat(plan, " Go on?"), session.in, session.error)) {
      return absl::CancelledError("nothing was deleted");
    }
    SLIP_ASSIGN_OR_RETURN(deleted_count, DeleteCounted(ranges, counted, *client, session));
  }
  if (!counted.is_incomplete) client->WarnOfLack(session.error);
  Report(deleted_count, session);
  return ExitCode::kOk;
}

}  // namespace slipstream::cli
