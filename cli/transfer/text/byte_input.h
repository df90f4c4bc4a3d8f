// ByteInput: the bytes of a file or a pipe in pieces, and from the start again where that can be.
#ifndef SLIPSTREAM_CLI_TRANSFER_TEXT_BYTE_INPUT_H_
#define SLIPSTREAM_CLI_TRANSFER_TEXT_BYTE_INPUT_H_

#include <cstddef>
#include <cstdint>
#include <istream>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace slipstream::cli {

// Errors are UNKNOWN: the stream cannot be read. Not thread-safe.
class ByteInput {
 public:
  // Begins where `stream` stands, which must outlive this object.
  explicit ByteInput(std::istream& stream);

  // Returns the next bytes, as soon as there are some; none at the end. They stay until the next
  // call.
  absl::StatusOr<absl::string_view> Read();

  // Returns whether Rewind can be called: for a file, and for a pipe that ends within `bytes_max`,
  // which is then read and kept. To be called first.
  absl::StatusOr<bool> ReadAhead(size_t bytes_max);
  absl::Status Rewind();

  // Bytes returned since the start, and how many there are in all, if that is known.
  uint64_t read_bytes() const { return read_bytes_; }
  std::optional<uint64_t> total_bytes() const { return total_bytes_; }

 private:
  bool is_file() const { return begin_ != std::streampos(-1); }
  absl::StatusOr<absl::string_view> ReadStream();

  std::istream& stream_;
  std::streampos begin_;
  std::string piece_;
  std::string kept_;  // What ReadAhead took from a pipe, and how much of it was returned.
  size_t kept_offset_ = 0;
  uint64_t read_bytes_ = 0;
  std::optional<uint64_t> total_bytes_;
};

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_TRANSFER_TEXT_BYTE_INPUT_H_
