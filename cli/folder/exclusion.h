// Which paths the patterns of --exclude name. They are read as git reads those of .gitignore.
#ifndef SLIPSTREAM_CLI_FOLDER_EXCLUSION_H_
#define SLIPSTREAM_CLI_FOLDER_EXCLUSION_H_

#include <string>
#include <vector>

#include "absl/strings/string_view.h"

namespace slipstream::cli {

// One pattern. Thread-compatible.
class Exclusion {
 public:
  // A "/" at the end of `pattern` limits it to folders, and any other ties it to the top. "**"
  // stands for any number of folders. It may begin with "./". Spaces and a carriage return at its
  // end do not count.
  explicit Exclusion(absl::string_view pattern);

  // `path` begins below the top, and ends in "/" if it is that of a folder.
  bool Matches(absl::string_view path) const;

 private:
  bool needs_folder_;
  std::vector<std::string> parts_;
};

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_FOLDER_EXCLUSION_H_
