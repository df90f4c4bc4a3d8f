// FieldReader: reads a Protobuf message in place, where an object for each part would cost too
// much. It takes only the layout that Protobuf writes. Its callers leave any other to Protobuf.
#ifndef SLIPSTREAM_NODE_RECORD_FIELD_READER_H_
#define SLIPSTREAM_NODE_RECORD_FIELD_READER_H_

#include <cstddef>
#include <cstdint>

#include "absl/strings/string_view.h"
#include "base/coding.h"

namespace slipstream::node {

// A tag is the number of a field, times eight, and how its value is laid out.
constexpr char VarintTag(int field) { return static_cast<char>(field << 3); }
constexpr char Fixed64Tag(int field) { return static_cast<char>(field << 3 | 1); }
constexpr char SizedTag(int field) { return static_cast<char>(field << 3 | 2); }

// Reads the fields of a message in the order of their numbers. A field that is not next reads as
// zero or empty, and so does one that is malformed. Such bytes stay, so that is_done() is false.
// Thread-compatible.
class FieldReader {
 public:
  explicit FieldReader(absl::string_view bytes) : rest_(bytes) {}

  uint64_t Number(char tag) {
    if (rest_.empty() || rest_[0] != tag) return 0;
    uint64_t number = 0;
    for (size_t index = 1; index < rest_.size() && index <= kVarintBytesMax; ++index) {
      const auto byte = static_cast<uint8_t>(rest_[index]);
      number |= uint64_t{byte & 0x7fU} << 7 * (index - 1);
      if (byte >= 0x80) continue;
      // Only the shortest form of a number that is not zero, and that has 64 bits at most.
      if (byte == 0 || (index == kVarintBytesMax && byte > 1)) return 0;
      rest_.remove_prefix(index + 1);
      return number;
    }
    return 0;
  }

  uint64_t Fixed64(char tag) {
    if (rest_.size() <= sizeof(uint64_t) || rest_[0] != tag) return 0;
    const auto number = base::LoadLittle<uint64_t>(rest_.data() + 1);
    if (number != 0) rest_.remove_prefix(1 + sizeof(uint64_t));
    return number;
  }

  absl::string_view Bytes(char tag) {
    FieldReader ahead = *this;
    const uint64_t count = ahead.Number(tag);
    if (count > ahead.rest_.size()) return {};
    rest_ = ahead.rest_.substr(count);
    return ahead.rest_.substr(0, count);
  }

  bool is_done() const { return rest_.empty(); }
  absl::string_view rest() const { return rest_; }

 private:
  static constexpr size_t kVarintBytesMax = 10;

  absl::string_view rest_;
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_RECORD_FIELD_READER_H_
