// Which segments of a plan this machine has already, in earlier snapshots or in an unfinished one.
// The rules: docs/internals/storage_format.md, "A fetched snapshot".
#ifndef SLIPSTREAM_STORAGE_SNAPSHOT_EARLIER_SEGMENTS_H_
#define SLIPSTREAM_STORAGE_SNAPSHOT_EARLIER_SEGMENTS_H_

#include <cstdint>
#include <map>
#include <string>

#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "storage/format/identity.h"
#include "storage/io/file_system.h"
#include "storage/snapshot/snapshot_plan.h"

namespace slipstream::storage {

struct EarlierSegment {
  std::string path;
  bool is_whole = false;  // Else it has only a start of what the plan wants.
};

// By their numbers.
using EarlierSegments = std::map<uint64_t, EarlierSegment>;

// Returns the best copy in `directories` of each segment of `plan`, whose identity is `identity`: a
// whole one, else the first. It goes by header pages alone. What cannot be read is no copy.
EarlierSegments FindEarlierSegments(FileSystem* fs, const SnapshotPlan& plan,
                                    const Identity& identity,
                                    absl::Span<const std::string> directories);

// Returns the start of `segment` that consists of the header page and of whole, sound frames.
absl::string_view SoundStartOf(absl::string_view segment);

}  // namespace slipstream::storage

#endif  // SLIPSTREAM_STORAGE_SNAPSHOT_EARLIER_SEGMENTS_H_
