// JsonCursor: a text of JSON of any length, taken one value at a time.
//
// The library's SAX parser reads each value. It cannot pause within one, so the brackets and commas
// around the values are left to the caller, who steps over them with Peek and Skip.
#ifndef SLIPSTREAM_CLI_TRANSFER_JSON_CURSOR_H_
#define SLIPSTREAM_CLI_TRANSFER_JSON_CURSOR_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace slipstream::cli {

// Arrays and objects within each other, in one value.
inline constexpr size_t kJsonDepthMax = 64;
// Of an object that is read member by member.
inline constexpr size_t kJsonMembersMax = 4096;

struct JsonValue {
  enum class Kind { kNull, kBoolean, kNumber, kString, kArray, kObject };

  Kind kind = Kind::kNull;
  // What a string says. Anything else as JSON without white space, with its numbers as written.
  std::string text = {};
};

struct JsonMember {
  std::string name;
  JsonValue value = {};
};
using JsonMembers = std::vector<JsonMember>;

// Returns the value of the last member called `name`; null if there is none.
const JsonValue* FindMember(const JsonMembers& members, absl::string_view name);

// Errors are the source's, or FAILED_PRECONDITION, naming the line, if the text is no JSON or a
// value is beyond the limits; nothing can be read after one. Not thread-safe.
class JsonCursor {
 public:
  // Returns the next bytes, which stay until the next call; none at the end.
  using Source = std::function<absl::StatusOr<absl::string_view>()>;
  static constexpr int kEnd = -1;

  // Reads `text`, which must outlive this object and begins on `line`, and then `source`.
  explicit JsonCursor(absl::string_view text, uint64_t line = 1, Source source = nullptr)
      : source_(std::move(source)), piece_(text), line_(line) {}

  // Passes white space, and returns the byte behind it, or kEnd. Skip passes that byte.
  absl::StatusOr<int> Peek();
  void Skip();

  // Reads a value of up to kLineBytesMax.
  absl::Status ReadValue(JsonValue& value);
  // The same for an object, whose "{" Peek has returned. After an error, `members` has what stood
  // before it.
  absl::Status ReadMembers(JsonMembers& members);

  uint64_t line() const { return line_; }
  // Returns the error that says `what` of the present line.
  absl::Status Broken(absl::string_view what) const;

 private:
  class Builder;
  class Iterator;

  bool HasByte();
  absl::Status Parse(Builder& builder);

  Source source_;
  absl::Status source_status_;
  absl::string_view piece_;
  size_t offset_ = 0;
  uint64_t line_;
  size_t value_bytes_ = 0;  // Read of the present value.
};

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_TRANSFER_JSON_CURSOR_H_
