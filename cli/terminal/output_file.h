// OutputFile: a file that has its name only when it is whole and durable.
#ifndef SLIPSTREAM_CLI_TERMINAL_OUTPUT_FILE_H_
#define SLIPSTREAM_CLI_TERMINAL_OUTPUT_FILE_H_

#include <memory>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace slipstream::cli {

enum class OnExisting { kRefuse, kReplace };
// Who may read the file, as far as the process's umask lets them.
enum class Readers { kAll, kOwner };

// Errors name the path and the system's reason. Not thread-safe.
class OutputFile {
 public:
  // Creates a file beside `path`, as `path`.N.partial. ALREADY_EXISTS if `path` is there and must
  // not be replaced; FAILED_PRECONDITION if it is a device, a pipe or a directory; else UNKNOWN.
  static absl::StatusOr<std::unique_ptr<OutputFile>> Create(const std::string& path,
                                                            OnExisting on_existing,
                                                            Readers readers = Readers::kAll);
  // Removes the file, unless Commit has given it its name.
  ~OutputFile();
  OutputFile(const OutputFile&) = delete;
  OutputFile& operator=(const OutputFile&) = delete;

  absl::Status Append(absl::string_view bytes);

  // Makes the file durable, then gives it its name. Nothing may follow but the destructor.
  // ALREADY_EXISTS if somebody else has taken the name meanwhile.
  absl::Status Commit();

 private:
  OutputFile(std::string path, std::string partial_path, OnExisting on_existing, int descriptor)
      : path_(std::move(path)),
        partial_path_(std::move(partial_path)),
        on_existing_(on_existing),
        descriptor_(descriptor) {}

  std::string path_;
  std::string partial_path_;  // Empty once it has been renamed.
  OnExisting on_existing_;
  int descriptor_;
};

// Writes the whole of a file. Errors as of OutputFile.
absl::Status WriteFile(const std::string& path, absl::string_view bytes, OnExisting on_existing,
                       Readers readers = Readers::kAll);

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_TERMINAL_OUTPUT_FILE_H_
