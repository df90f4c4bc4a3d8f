#include "node/mirror/lost_records.h"

#include <map>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/string_view.h"
#include "base/status_macros.h"
#include "node/mirror/anchor.h"
#include "node/store/ledger_keeper.h"

namespace slipstream::node {
namespace {

// Returns a word for each stretch of the log that has cost records, and one for a restore.
std::vector<std::string> LossesOf(Replica& replica) {
  std::vector<std::string> losses;
  if (const absl::optional<RestoredFile> restored = replica.store().restore_watch().report())
    losses.push_back(absl::StrCat("[restored ", restored->restored_at_ms, "]"));
  for (const storage::DamagedRange& range : replica.engine().recovery_report().damaged) {
    if (range.lost_count() > 0 || range.is_open_ended)
      losses.push_back(absl::StrCat("[", range.first_lsn, "]"));
  }
  return losses;
}

// A damaged value counts as none.
absl::StatusOr<std::string> ValueOrNothing(Replica& replica, absl::string_view key,
                                           absl::Time now) {
  const absl::StatusOr<storage::ReadResult> read = replica.Get(key, now);
  if (absl::IsDataLoss(read.status())) return "";
  SLIP_RETURN_IF_ERROR(read.status());
  return read->value;
}

// Returns the pairings of the uploads without their generations, by their keys.
absl::StatusOr<std::map<std::string, std::string>> Unpaired(Replica& replica, absl::Time now) {
  std::map<std::string, std::string> pairings;
  ReplicaList list =
      replica.List({.range = storage::RangeOfPrefix(kPairingPrefix), .detail = ListDetail::kKeys});
  for (ListPage page; !page.is_last;) {
    SLIP_ASSIGN_OR_RETURN(page, list.Next({}, now));
    for (const ListItem& item : page.items) {
      SLIP_ASSIGN_OR_RETURN(const std::string value, ValueOrNothing(replica, item.key, now));
      Pairing pairing = ParsePairing(value).value_or(Pairing());
      if (pairing.anchor.direction != MirrorDirection::kUpload) continue;
      pairing.anchor.generation = {};
      pairings[item.key] = ToString(pairing);
    }
  }
  return pairings;
}

}  // namespace

absl::Status UnpairUploadsAfterLoss(Replica& replica, absl::Time now) {
  if (!replica.options().peers.empty() || replica.store().members().saved()->epoch.seats.size() > 1)
    return absl::OkStatus();
  // The engine calls a loss new only once, and that start may have crashed before it came here. So
  // the key that is only the prefix of pairings names the losses that were dealt with.
  const std::vector<std::string> losses = LossesOf(replica);
  bool is_new = HasLostDurable(replica.engine().recovery_report());
  for (const std::string& loss : losses) {
    SLIP_ASSIGN_OR_RETURN(const std::string known, ValueOrNothing(replica, kPairingPrefix, now));
    if (!absl::StrContains(known, loss)) is_new = true;
  }
  if (!is_new) return absl::OkStatus();
  SLIP_ASSIGN_OR_RETURN(const auto pairings, Unpaired(replica, now));
  if (pairings.empty()) return absl::OkStatus();
  const std::string named = absl::StrJoin(losses, "");
  std::vector<storage::Mutation> writes = {
      {.key = kPairingPrefix, .value = named, .is_urgent = true}};
  for (const auto& [key, value] : pairings)
    writes.push_back({.key = key, .value = value, .is_urgent = true});
  SLIP_RETURN_IF_ERROR(replica.Write(writes, storage::Atomicity::kAll, now).status());
  return replica.engine().Flush(storage::Engine::FlushMode::kSync).status();
}

}  // namespace slipstream::node
