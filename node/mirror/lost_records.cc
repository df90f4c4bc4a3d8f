#include "node/mirror/lost_records.h"

#include <algorithm>
#include <map>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/string_view.h"
#include "base/status_macros.h"
#include "node/mirror/state/anchor.h"
#include "node/store/ledger_keeper.h"

namespace slipstream::node {
namespace {

// Each loss has a word. The key that is only the prefix of pairings names those that were dealt
// with.
struct Losses {
  std::vector<std::string> of_log;  // One for each stretch that has cost records.
  std::string of_restore;           // Empty if there was none.
};

bool HasOtherMembers(Replica& replica) {
  return !replica.options().peers.empty() ||
         replica.store().members().saved()->epoch.seats.size() > 1;
}

Losses LossesOf(Replica& replica) {
  Losses losses;
  if (const absl::optional<RestoredFile> restored = replica.store().restore_watch().report())
    losses.of_restore = absl::StrCat("[restored ", restored->restored_at_ms, "]");
  for (const storage::DamagedRange& range : replica.engine().recovery_report().damaged) {
    if (range.lost_count() > 0 || range.is_open_ended)
      losses.of_log.push_back(absl::StrCat("[", range.first_lsn, "]"));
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

enum class Uploads { kLeft, kMarked };

// Returns the pairings that a loss changes, by their keys. A restore leaves the downloads alone:
// they are old, as after any time without the hub.
absl::StatusOr<std::map<std::string, std::string>> MarkedPairings(Replica& replica, bool is_of_log,
                                                                  Uploads uploads, absl::Time now) {
  std::map<std::string, std::string> pairings;
  ReplicaList list =
      replica.List({.range = storage::RangeOfPrefix(kPairingPrefix), .detail = ListDetail::kKeys});
  for (ListPage page; !page.is_last;) {
    SLIP_ASSIGN_OR_RETURN(page, list.Next({}, now));
    for (const ListItem& item : page.items) {
      if (absl::StrContains(item.key, ',')) continue;  // A note.
      SLIP_ASSIGN_OR_RETURN(const std::string value, ValueOrNothing(replica, item.key, now));
      absl::optional<Pairing> pairing = ParsePairing(value);
      if (!pairing.has_value()) continue;
      if (pairing->anchor.direction == MirrorDirection::kUpload) {
        if (uploads == Uploads::kLeft) continue;
        pairing->is_suspect = true;
        // What it has lost may be among the keys that it had fetched. A history fetches none.
        if (pairing->stage != MirrorStage::kFilling)
          pairing->stage = pairing->anchor.keeps ? MirrorStage::kCopying : MirrorStage::kFetching;
      } else if (is_of_log) {
        pairing->stage = MirrorStage::kFilling;
      } else {
        continue;
      }
      pairings[item.key] = ToString(*pairing);
    }
  }
  return pairings;
}

absl::Status MarkPairings(Replica& replica, Uploads uploads, absl::Time now) {
  if (HasOtherMembers(replica)) return absl::OkStatus();
  const Losses losses = LossesOf(replica);
  std::string known;
  if (!losses.of_log.empty() || !losses.of_restore.empty()) {
    SLIP_ASSIGN_OR_RETURN(known, ValueOrNothing(replica, kPairingPrefix, now));
  }
  const auto is_new = [&known](const std::string& loss) { return !absl::StrContains(known, loss); };
  // The engine calls a loss new only once, and that start may have crashed before it came here.
  const bool is_of_log = HasLostDurable(replica.engine().recovery_report()) ||
                         std::ranges::any_of(losses.of_log, is_new);
  if (!is_of_log && !is_new(losses.of_restore)) return absl::OkStatus();
  SLIP_ASSIGN_OR_RETURN(const auto pairings, MarkedPairings(replica, is_of_log, uploads, now));
  if (pairings.empty()) return absl::OkStatus();
  const std::string named = losses.of_restore + absl::StrJoin(losses.of_log, "");
  std::vector<storage::Mutation> writes;
  if (uploads == Uploads::kMarked)
    writes.push_back({.key = kPairingPrefix, .value = named, .is_urgent = true});
  for (const auto& [key, value] : pairings)
    writes.push_back({.key = key, .value = value, .is_urgent = true});
  SLIP_RETURN_IF_ERROR(replica.Write(writes, storage::Atomicity::kAll, now).status());
  return replica.engine().Flush(storage::Engine::FlushMode::kSync).status();
}

}  // namespace

absl::Status MarkPairingsAfterLoss(Replica& replica, absl::Time now) {
  const bool may_return = replica.store().loss().unread_page_count() != 0;
  return MarkPairings(replica, may_return ? Uploads::kLeft : Uploads::kMarked, now);
}

absl::Status GiveUpLostRecords(Replica& replica, absl::string_view id, absl::Time now) {
  SLIP_RETURN_IF_ERROR(replica.store().loss().CheckAcceptable(id));
  SLIP_RETURN_IF_ERROR(MarkPairings(replica, Uploads::kMarked, now));
  return replica.store().loss().End();
}

void LeaveLossToDownloads(Replica& replica, absl::Span<const MirroredPrefix> prefixes, Gaps& gaps) {
  if (HasOtherMembers(replica)) return;
  for (const MirroredPrefix& each : prefixes) {
    if (!each.uploads()) gaps.AnswerForLoss(each.range());
  }
}

}  // namespace slipstream::node
