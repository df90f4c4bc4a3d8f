#include "tests/sim/checkers/majority_checker.h"

#include <vector>

#include "absl/strings/str_cat.h"
#include "gossip/marks/level.h"

namespace slipstream::sim {

void MajorityChecker::OnLevelReached(const LevelCall& call, const base::Version& version) {
  const Copies::Key& key = copies_->Of(call.key);
  const std::vector<Copies::Copy>& copies = key.copies;
  const size_t needed = call.level == gossip::Level::kAll ? copies.size() : copies.size() / 2 + 1;
  size_t count = 0;
  std::vector<size_t> doubtful;
  for (size_t node = 0; node < copies.size(); ++node) {
    // Nobody can know that a disk was lost while its answer was on the way.
    // A leader knows from earlier answers who has what it reads.
    const bool was_told_earlier = call.level == gossip::Level::kSerial && call.is_read;
    const bool had_it =
        (was_told_earlier || started_after_[node] >= call.id) && copies[node].former >= version;
    if (copies[node].synced >= version || had_it) {
      ++count;
    } else if (copies[node].visible >= version) {
      doubtful.push_back(node);
    }
  }
  // For Copies a record is durable with the last of its message. The engine may sync in between.
  for (const size_t node : doubtful) {
    if (count < needed && read_disk_(node, key.id) >= version) ++count;
  }
  if (count >= needed) return;
  failures_->Report("majority",
                    absl::StrCat(call.key, "@", base::ToString(version),
                                 call.is_read ? " is read" : " is acknowledged", " at level ",
                                 gossip::LevelName(call.level), ", but is on ", count, " of ",
                                 copies.size(), " disks"));
}

}  // namespace slipstream::sim
