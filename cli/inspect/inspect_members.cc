#include "cli/inspect/inspect_members.h"

#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "base/status_macros.h"
#include "cli/inspect/inspect_marks.h"
#include "cli/terminal/text.h"
#include "node/files/members_file.h"

namespace slipstream::cli {
namespace {

// A seat has none of the other roles.
std::string RoleText(gossip::MemberRole role) {
  if (role == gossip::MemberRole::kVoter) return "voter";
  return role == gossip::MemberRole::kNonVoter ? "non-voter" : "joining";
}

InspectTable SeatsTable(const std::string& name, const std::vector<gossip::Seat>& seats,
                        uint64_t limit) {
  InspectTable table{.name = name,
                     .columns = {"seat", "name", "endpoint", "role", "node_id", "actor"}};
  for (const gossip::Seat& seat : seats) {
    table.AddRow({seat.id, Escape(seat.name), Escape(seat.endpoint), RoleText(seat.role),
                  InspectId(seat.node_id), InspectId(seat.actor)},
                 limit);
  }
  return table;
}

InspectTable AliasesTable(const std::vector<gossip::Alias>& aliases, uint64_t limit) {
  InspectTable table{.name = "aliases", .columns = {"seat", "endpoint", "listed"}};
  for (const gossip::Alias& alias : aliases) {
    table.AddRow({alias.seat, Escape(alias.endpoint), alias.was_listed}, limit);
  }
  return table;
}

InspectValue BallotValue(const gossip::Ballot& ballot) {
  return ValueIf(ballot.round != 0, absl::StrCat(ballot.round, "-", InspectId(ballot.proposer)));
}

std::vector<InspectField> HeaderOf(const node::MembersFile& file) {
  const gossip::Epoch& epoch = file.epoch;
  return {{"actor", InspectId(file.actor)},
          {"lsn", file.lsn},
          {"epoch", epoch.number},
          {"cluster_id", ValueIf(epoch.number != 0, InspectId(epoch.cluster_id))},
          {"forced", epoch.is_forced},
          {"forced_from", ValueIf(epoch.forced_from != 0, InspectId(epoch.forced_from))},
          {"ready_in", file.ready_in},
          {"pristine", file.is_pristine},
          {"merging", file.is_merging},
          {"removed", file.is_removed},
          {"stable", InspectId(file.stable)},
          {"confirmed", InspectId(file.confirmed)},
          {"promised", BallotValue(file.promise.promised)},
          {"accepted_in", BallotValue(file.promise.accepted_in)},
          {"tag", ValueIf(epoch.has_lineage(), InspectId(epoch.tag))},
          {"pooled", file.is_pooled}};
}

}  // namespace

absl::StatusOr<InspectReport> InspectMembers(const InspectSource& source,
                                             const InspectOptions& options) {
  InspectReport report{.kind = "members", .file_bytes = source.size()};
  SLIP_ASSIGN_OR_RETURN(const auto file, DecodeSealed(source, node::DecodeMembersFile, report));
  if (!file.has_value()) return report;
  report.header = HeaderOf(*file);
  report.tables = {SeatsTable("members", file->epoch.seats, options.limit),
                   SeatsTable("earlier", file->epoch.earlier, options.limit),
                   SeatsTable("accepted", file->promise.accepted.seats, options.limit),
                   AliasesTable(file->aliases, options.limit),
                   VersionsTable("deletes", file->deletes, options.limit)};
  return report;
}

}  // namespace slipstream::cli
