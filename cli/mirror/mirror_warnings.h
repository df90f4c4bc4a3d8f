// MirrorWarnings: what follows when a command writes many keys of a mirrored prefix.
#ifndef SLIPSTREAM_CLI_MIRROR_MIRROR_WARNINGS_H_
#define SLIPSTREAM_CLI_MIRROR_MIRROR_WARNINGS_H_

#include <cstddef>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "cli/terminal/session.h"
#include "slipstream/v1/kv.pb.h"

namespace slipstream::cli {

// Not thread-safe.
class MirrorWarnings {
 public:
  // Asks the node at `endpoint`, over a connection of its own. There are no warnings if that cannot
  // tell at little cost: the command itself meets the errors.
  static MirrorWarnings Read(const std::string& endpoint, const Session& session);

  // These two note what the command writes.
  void NoteKey(absl::string_view key);
  void NoteRange(const v1::KeyRange& range);
  // Returns the warnings that are new, as lines without their ends; a few in all.
  std::vector<std::string> Take();

 private:
  using Pending = std::multimap<std::string, std::string, std::less<>>;

  void Add(const std::string& prefix, absl::string_view consequence);
  Pending::iterator Raise(Pending::iterator warning);

  Pending pending_;                // By prefixes.
  std::set<size_t> prefix_sizes_;  // Of those.
  std::vector<std::string> raised_;
  size_t raised_count_ = 0;
};

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_MIRROR_MIRROR_WARNINGS_H_
