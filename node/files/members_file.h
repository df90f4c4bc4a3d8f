// MembersFile: the file `members`, in which a node keeps its epoch and what it has promised in it.
// Layout: docs/internals/epochs.md.

#ifndef SLIPSTREAM_NODE_FILES_MEMBERS_FILE_H_
#define SLIPSTREAM_NODE_FILES_MEMBERS_FILE_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "base/lsn.h"
#include "base/version.h"
#include "gossip/marks/token.h"
#include "gossip/members/address_book.h"
#include "gossip/members/epoch.h"
#include "gossip/members/paxos.h"
#include "storage/io/file_system.h"

namespace slipstream::node {

inline constexpr absl::string_view kMembersFileName = "members";

// What is done to a data directory before it is next opened: reopening.h.
enum class Reopening { kNone, kStartOver, kDropFloor };

struct MembersFile {
  base::ActorId actor = base::ActorId{0};  // Of the life that wrote it.
  base::Lsn lsn = 0;                       // `stable` is true of a log that goes so far.
  // The directory has never had a seat beside others, nor taken records from them. So it is no old
  // disk of any cluster.
  bool is_pristine = false;
  // The directory is pristine, and has taken all its writes while its flags named other nodes.
  bool expects_cluster = false;
  bool is_merging = false;  // It has come from elsewhere, and has yet to write its old keys anew.
  // The node has outlived its voters. The cluster may have deleted the keys of the others since, so
  // it merges only its own writes.
  bool is_adopted = false;
  bool is_removed = false;
  // The node had other members when an earlier file was found damaged, or when it started over.
  bool has_lost_epoch = false;
  bool is_pooled = false;  // As in EpochProgress.
  bool is_blank = false;   // The directory is new to its cluster, and has made no state transfer.
  Reopening reopening = Reopening::kNone;
  uint64_t ready_in = 0;     // The last epoch whose state transfer it has made.
  base::Hlc stable = 0;      // Its stable mark.
  base::Hlc confirmed = 0;   // Some voter has had its own writes up to here.
  base::Hlc window_end = 0;  // The greatest that it has granted to a leader, or has taken over.
  gossip::Leader sure = {};  // The leader of the last term that it knows to be sure.
  gossip::Token deletes;     // As in Floor.
  gossip::Epoch epoch;
  gossip::Promise promise;
  std::vector<gossip::Alias> aliases;

  friend bool operator==(const MembersFile&, const MembersFile&) = default;
};

std::string EncodeMembersFile(const MembersFile& file);
// DATA_LOSS if `bytes` fail their checks, or are of another format.
absl::StatusOr<MembersFile> DecodeMembersFile(absl::string_view bytes);

// NOT_FOUND if `directory` has none; others as DecodeMembersFile and the file system.
absl::StatusOr<MembersFile> ReadMembersFile(storage::FileSystem* fs, absl::string_view directory);

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_FILES_MEMBERS_FILE_H_
