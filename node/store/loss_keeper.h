// LossKeeper: the records that a start has missed, and whose keys it cannot name. The loss is open
// until their pages can be read again, a whole copy has replaced them, or an operator gives them
// up. The rules: docs/internals/accidents.md, "Lost records".
#ifndef SLIPSTREAM_NODE_STORE_LOSS_KEEPER_H_
#define SLIPSTREAM_NODE_STORE_LOSS_KEEPER_H_

#include <atomic>
#include <cstddef>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "gossip/marks/ledger.h"
#include "node/read/recheck_schedule.h"
#include "node/store/members_keeper.h"
#include "storage/engine.h"
#include "storage/io/file_system.h"

namespace slipstream::node {

// Thread-safe, but Step is for one thread at a time.
class LossKeeper {
 public:
  // All must outlive the keeper.
  struct Parts {
    storage::FileSystem* fs = nullptr;
    std::string directory;
    storage::Engine* engine = nullptr;
    MembersKeeper* members = nullptr;
    const gossip::Ledger* ledger = nullptr;
  };
  explicit LossKeeper(Parts parts);

  // One bounded step of reading the unread pages again, if that is due. `steady` never goes back.
  // Returns whether there is more to do now.
  bool Step(absl::Duration steady);

  // Ends the loss, if it is open: compaction may then remove what could not be read. Errors as
  // MembersKeeper::Change and Engine::AcceptLoss.
  absl::Status End();
  // FAILED_PRECONDITION unless an operator who names `id` may end the loss.
  absl::Status CheckAcceptable(absl::string_view id) const;

  bool is_open() const { return is_open_.load(); }
  // Whether a page was read that the start has missed, so that the store is to be opened again.
  bool has_returned() const { return has_returned_.load(); }
  // These two are 0 unless the loss is open. The start may have missed more records than it counts.
  size_t unread_page_count() const;
  size_t lost_record_count() const;
  // Names this loss of this node. A start that finds another loss has another id.
  std::string id() const;
  // Says what is lost, and how an operator gives it up.
  std::string InWords() const;

 private:
  const Parts parts_;
  const storage::RecoveryReport& report_;
  std::atomic<bool> is_open_;
  std::atomic<bool> has_returned_ = false;
  RecheckSchedule schedule_;
  size_t next_page_ = 0;  // Of the report's, in the pass that is under way.
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_STORE_LOSS_KEEPER_H_
