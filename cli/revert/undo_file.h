// UndoFile: what a revert replaces, as JSON Lines that `slipctl import` reads. Unlike an
// OutputFile, it has its name from the start: it must outlast a revert that is killed.
//
// Lines are durable before their keys are written. So after a crash the file has a line for each
// key that was written, and maybe for one batch more, the last line of which may be cut.
#ifndef SLIPSTREAM_CLI_REVERT_UNDO_FILE_H_
#define SLIPSTREAM_CLI_REVERT_UNDO_FILE_H_

#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "slipstream/v1/kv.pb.h"

namespace slipstream::cli {

// Appends the line that gives `key` the state `held` again: a put, or a delete if it was not found.
void AppendUndoLine(const std::string& key, const v1::MultiGetResponse::Item& held,
                    std::string& text);

// Errors name the path and the system's reason. Not thread-safe.
class UndoFile {
 public:
  // Returns a name that is free in the working directory: "undo-20260131-120000.jsonl", in UTC.
  // Later ones sort behind earlier ones.
  static std::string FreeName(absl::Time now);

  // Creates the file durably, for its owner alone. ALREADY_EXISTS if anything has that name.
  static absl::StatusOr<std::unique_ptr<UndoFile>> Create(const std::string& path);
  // Removes the file if it is empty.
  ~UndoFile();
  UndoFile(const UndoFile&) = delete;
  UndoFile& operator=(const UndoFile&) = delete;

  // Appends `lines` durably. After an error the file is as before, if the device allows it.
  absl::Status Save(absl::string_view lines);
  // Removes the lines of the last Save, none of whose keys were written.
  absl::Status TakeBack();

  const std::string& path() const { return path_; }
  bool is_empty() const { return bytes_ == 0; }

 private:
  UndoFile(std::string path, int descriptor) : path_(std::move(path)), descriptor_(descriptor) {}

  absl::Status Append(absl::string_view lines);

  const std::string path_;
  const int descriptor_;
  uint64_t bytes_ = 0;
  uint64_t bytes_before_ = 0;  // The last Save.
};

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_REVERT_UNDO_FILE_H_
