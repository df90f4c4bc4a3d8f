#include "node/mirror/lost_records.h"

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

// Returns a word for each stretch of the log that has cost records.
std::vector<std::string> LossesOf(const storage::RecoveryReport& report) {
  std::vector<std::string> losses;
  for (const storage::DamagedRange& range : report.damaged) {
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

absl::StatusOr<std::vector<std::string>> PairingKeysOfUploads(Replica& replica, absl::Time now) {
  std::vector<std::string> keys;
  ReplicaList list =
      replica.List({.range = storage::RangeOfPrefix(kPairingPrefix), .detail = ListDetail::kKeys});
  for (ListPage page; !page.is_last;) {
    SLIP_ASSIGN_OR_RETURN(page, list.Next({}, now));
    for (const ListItem& item : page.items) {
      SLIP_ASSIGN_OR_RETURN(const std::string value, ValueOrNothing(replica, item.key, now));
      if (ParsePairing(value).value_or(Pairing()).anchor.direction == MirrorDirection::kUpload)
        keys.push_back(item.key);
    }
  }
  return keys;
}

}  // namespace

absl::Status UnpairUploadsAfterLoss(Replica& replica, absl::Time now) {
  if (!replica.options().peers.empty() || replica.store().members().saved()->epoch.seats.size() > 1)
    return absl::OkStatus();
  // The engine calls a loss new only once, and that start may have crashed before it came here. So
  // the key that is only the prefix of pairings names the losses that were dealt with.
  const storage::RecoveryReport& report = replica.engine().recovery_report();
  const std::vector<std::string> losses = LossesOf(report);
  bool is_new = HasLostDurable(report);
  for (const std::string& loss : losses) {
    SLIP_ASSIGN_OR_RETURN(const std::string known, ValueOrNothing(replica, kPairingPrefix, now));
    if (!absl::StrContains(known, loss)) is_new = true;
  }
  if (!is_new) return absl::OkStatus();
  SLIP_ASSIGN_OR_RETURN(const std::vector<std::string> keys, PairingKeysOfUploads(replica, now));
  if (keys.empty()) return absl::OkStatus();
  const std::string named = absl::StrJoin(losses, "");
  std::vector<storage::Mutation> writes = {{.key = kPairingPrefix, .value = named}};
  for (const std::string& key : keys)
    writes.push_back({.kind = storage::Mutation::Kind::kDelete, .key = key});
  SLIP_RETURN_IF_ERROR(replica.Write(writes, storage::Atomicity::kAll, now).status());
  return replica.engine().Flush(storage::Engine::FlushMode::kSync).status();
}

}  // namespace slipstream::node
