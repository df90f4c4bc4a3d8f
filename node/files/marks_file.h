// MarksFile: the file `marks`, in which a node keeps its version vector over a restart. Layout:
// docs/internals/replication.md.
#ifndef SLIPSTREAM_NODE_FILES_MARKS_FILE_H_
#define SLIPSTREAM_NODE_FILES_MARKS_FILE_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "base/version.h"
#include "gossip/marks/heartbeat.h"
#include "gossip/marks/marks.h"
#include "gossip/marks/token.h"
#include "storage/entry.h"
#include "storage/io/file_system.h"

namespace slipstream::node {

inline constexpr absl::string_view kMarksFileName = "marks";

struct MarksFile {
  base::ActorId actor = base::ActorId{0};  // Of the life that wrote it.
  storage::Lsn lsn = 0;                    // It is true of a log that goes so far.
  bool votes = false;
  bool is_exact = false;  // `marks` and `ahead` name all that the log has up to `lsn`.
  gossip::Token base;     // Of `actor`.
  gossip::Token line;     // The earlier actors of this directory that wrote.
  gossip::Token ahead;
  std::vector<gossip::Sighting> others;
  gossip::Marks marks;
};

std::string EncodeMarksFile(const MarksFile& file);
// DATA_LOSS if `bytes` fail their checks, or are of another format.
absl::StatusOr<MarksFile> DecodeMarksFile(absl::string_view bytes);
// NOT_FOUND if `directory` has none; others as DecodeMarksFile and the file system.
absl::StatusOr<MarksFile> ReadMarksFile(storage::FileSystem* fs, absl::string_view directory);

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_FILES_MARKS_FILE_H_
