// RequestReader: finds the requests in the bytes of a connection, however those are cut.
//
// It takes arrays of bulk strings, and inline commands. Its memory follows the bytes that have
// arrived, never a length that they name.
#ifndef SLIPSTREAM_NODE_REDIS_FORMAT_REQUEST_READER_H_
#define SLIPSTREAM_NODE_REDIS_FORMAT_REQUEST_READER_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/types/optional.h"
#include "node/redis/format/resp.h"

namespace slipstream::node::redis {

struct RequestLimits {
  size_t bytes_max = 16 << 20;
  // A request above `bytes_max` is skipped up to this size, so that its sender gets to read why.
  size_t skipped_bytes_max = 512 << 20;
  size_t words_max = 1 << 18;
  size_t line_bytes_max = 64 << 10;
};

// Thread-compatible.
class RequestReader {
 public:
  // Makes the words of earlier requests invalid.
  void Append(absl::string_view bytes);
  // Likewise. Gives back the memory of what was read.
  void Trim();

  // Appends the words of the next request to `words`, and returns whether a whole one was there.
  // One that was skipped has no words. After INVALID_ARGUMENT nothing more can be read.
  absl::StatusOr<bool> Next(const RequestLimits& limits, std::vector<absl::string_view>& words);

  size_t memory_bytes() const { return buffer_.capacity(); }

 private:
  absl::string_view unread() const { return absl::string_view(buffer_).substr(position_); }
  // Returns the number of the line that begins with `type`; nothing until that is whole.
  absl::StatusOr<absl::optional<int64_t>> ReadHead(char type, size_t number_max);
  absl::StatusOr<bool> PassWords(const RequestLimits& limits);
  absl::StatusOr<bool> ReadInline(const RequestLimits& limits,
                                  std::vector<absl::string_view>& words);

  std::string buffer_;
  size_t position_ = 0;
  // Of the array that has begun:
  size_t words_left_ = 0;
  size_t word_bytes_left_ = 0;  // With the line end.
  size_t passed_bytes_ = 0;     // They lie before `position_`, unless it is skipped.
  bool is_skipped_ = false;
};

}  // namespace slipstream::node::redis

#endif  // SLIPSTREAM_NODE_REDIS_FORMAT_REQUEST_READER_H_
