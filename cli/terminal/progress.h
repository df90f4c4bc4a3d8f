// Progress: how far a long command is, as a line that changes in place on a terminal.
#ifndef SLIPSTREAM_CLI_TERMINAL_PROGRESS_H_
#define SLIPSTREAM_CLI_TERMINAL_PROGRESS_H_

#include <cstdint>
#include <optional>
#include <ostream>
#include <string>

#include "absl/strings/string_view.h"
#include "absl/time/time.h"

namespace slipstream::cli {

// What was done so far, and how much there is in all, where that is known.
struct Amount {
  uint64_t key_count = 0;
  uint64_t bytes = 0;
  std::optional<uint64_t> key_count_total;
  std::optional<uint64_t> bytes_total;
  bool has_keys = true;  // Else the work is on bytes alone.
};

// Returns "1,234 keys, 12 MiB of 40 MiB, 4 MiB/s, 7 s left"; without bytes, "1,234 keys".
std::string DescribeAmount(const Amount& amount, absl::Duration elapsed);

// Silent if standard error is no terminal. Not thread-safe.
class Progress {
 public:
  // The line begins with `verb`. `error` must outlive this object.
  Progress(std::ostream& error, absl::string_view verb);
  // Removes the line.
  ~Progress();
  Progress(const Progress&) = delete;
  Progress& operator=(const Progress&) = delete;

  // Shows `amount`, if the last time was long enough ago.
  void Show(const Amount& amount);
  // Writes a line that stays.
  void Say(absl::string_view text);

 private:
  void Clear();

  std::ostream& error_;
  std::string verb_;
  bool is_terminal_;
  bool is_shown_ = false;
  absl::Time begin_;
  absl::Time next_;  // When to show the next amount.
};

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_TERMINAL_PROGRESS_H_
