#include "cli/transfer/text/byte_input.h"

#include <algorithm>
#include <cstddef>
#include <istream>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "base/status_macros.h"

namespace slipstream::cli {
namespace {

constexpr size_t kPieceBytesMax = 256 << 10;

}  // namespace

ByteInput::ByteInput(std::istream& stream) : stream_(stream), begin_(stream.tellg()) {
  if (!is_file()) return;
  stream_.seekg(0, std::ios::end);
  total_bytes_ = static_cast<uint64_t>(stream_.tellg() - begin_);
  stream_.seekg(begin_);
}

absl::StatusOr<absl::string_view> ByteInput::ReadStream() {
  if (stream_.peek() == std::istream::traits_type::eof()) {
    if (stream_.bad()) return absl::UnknownError("cannot be read");
    return absl::string_view();
  }
  // A pipe is not waited for while it has something.
  const std::streamsize count =
      is_file() ? kPieceBytesMax
                : std::min<std::streamsize>(stream_.rdbuf()->in_avail(), kPieceBytesMax);
  piece_.resize(kPieceBytesMax);
  stream_.read(piece_.data(), count);
  if (stream_.bad()) return absl::UnknownError("cannot be read");
  return absl::string_view(piece_.data(), static_cast<size_t>(stream_.gcount()));
}

absl::StatusOr<absl::string_view> ByteInput::Read() {
  absl::string_view bytes = absl::string_view(kept_).substr(kept_offset_, kPieceBytesMax);
  kept_offset_ += bytes.size();
  if (bytes.empty()) {
    SLIP_ASSIGN_OR_RETURN(bytes, ReadStream());
  }
  read_bytes_ += bytes.size();
  return bytes;
}

absl::StatusOr<bool> ByteInput::ReadAhead(size_t bytes_max) {
  if (is_file()) return true;
  while (kept_.size() <= bytes_max) {
    SLIP_ASSIGN_OR_RETURN(const absl::string_view bytes, ReadStream());
    if (bytes.empty()) {
      total_bytes_ = kept_.size();
      return true;
    }
    absl::StrAppend(&kept_, bytes);
  }
  return false;
}

absl::Status ByteInput::Rewind() {
  read_bytes_ = 0;
  kept_offset_ = 0;
  if (!is_file()) return absl::OkStatus();
  stream_.clear();
  stream_.seekg(begin_);
  return stream_ ? absl::OkStatus() : absl::UnknownError("cannot be read from the start again");
}

}  // namespace slipstream::cli
