#include "cli/transfer/json_cursor.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "base/status_macros.h"
#include "cli/terminal/json.h"
#include "cli/terminal/text.h"
#include "cli/transfer/text/text_lines.h"

namespace slipstream::cli {
namespace {

// Of the text before a fault, so much is shown.
constexpr size_t kShownBytes = 30;

}  // namespace

// Hands the cursor's bytes to the library, but no more than a value may have: the library keeps
// what it has read, for its messages.
class JsonCursor::Iterator {
 public:
  using iterator_category = std::input_iterator_tag;
  using value_type = char;
  using difference_type = std::ptrdiff_t;
  using pointer = const char*;
  using reference = char;

  explicit Iterator(JsonCursor* cursor) : cursor_(cursor) {}

  char operator*() const { return cursor_->piece_[cursor_->offset_]; }
  Iterator& operator++() {
    cursor_->Skip();
    ++cursor_->value_bytes_;
    return *this;
  }
  // Is only ever compared with the end.
  bool operator==(const Iterator& /*end*/) const {
    return cursor_->value_bytes_ > kLineBytesMax || !cursor_->HasByte();
  }

 private:
  JsonCursor* cursor_;
};

// Makes one JsonValue of the parser's events, or one for each member of an object.
class JsonCursor::Builder final : public Json::json_sax_t {
 public:
  explicit Builder(JsonValue* value) : value_(value) {}
  explicit Builder(JsonMembers* members) : members_(members), value_depth_(1) {}

  bool null() override { return Add(Kind::kNull, "null"); }
  bool boolean(bool value) override { return Add(Kind::kBoolean, value ? "true" : "false"); }
  // An integer has one spelling in JSON, and only those with a sign come here.
  bool number_integer(int64_t value) override {
    return Add(Kind::kNumber, value == 0 ? "-0" : absl::StrCat(value));
  }
  bool number_unsigned(uint64_t value) override { return Add(Kind::kNumber, absl::StrCat(value)); }
  bool number_float(double /*value*/, const std::string& text) override {
    return Add(Kind::kNumber, text);
  }
  bool string(std::string& text) override {
    return Add(Kind::kString, depth_ == value_depth_ ? std::move(text) : Json(text).dump());
  }
  bool binary(Json::binary_t& /*bytes*/) override { return false; }  // No text has any.

  bool start_object(size_t /*count*/) override { return Open(Kind::kObject, "{"); }
  bool start_array(size_t /*count*/) override { return Open(Kind::kArray, "["); }
  bool end_object() override { return Close('}'); }
  bool end_array() override { return Close(']'); }

  bool key(std::string& name) override {
    if (depth_ > value_depth_) return Add(Kind::kString, Json(name).dump() + ":");
    if (members_->size() == kJsonMembersMax) {
      return Stop(
          absl::StrCat("has an object of more than ", FormatCount(kJsonMembersMax), " members"));
    }
    members_->push_back({.name = std::move(name)});
    value_ = &members_->back().value;
    return true;
  }

  bool parse_error(size_t /*position*/, const std::string& token,
                   const Json::exception& error) override {
    const std::string shown =
        Quote(absl::string_view(token).substr(token.size() - std::min(token.size(), kShownBytes)));
    // "[json.exception...] ... while parsing value - invalid literal; last read: '...'"
    absl::string_view cause = error.what();
    const size_t dash = cause.find(" - ");
    if (dash == absl::string_view::npos) return Stop("has a number that is too large: " + shown);
    cause.remove_prefix(dash + 3);
    cause = cause.substr(0, cause.find("; last read"));
    if (!absl::StrContains(cause, "UTF-8")) {
      return Stop(absl::StrCat("is not JSON: ", cause, ", at ", shown));
    }
    return Stop(absl::StrCat("is not UTF-8, as JSON must be: ", shown,
                             "; --encoding=windows-1252 if an old program of western Europe saved "
                             "it"));
  }

  const std::string& fault() const { return fault_; }

 private:
  using Kind = JsonValue::Kind;

  bool Add(Kind kind, std::string text) {
    if (depth_ == value_depth_) {
      *value_ = {.kind = kind, .text = std::move(text)};
      return true;
    }
    const bool is_first = absl::StrContains("[{:", value_->text.back());
    absl::StrAppend(&value_->text, is_first ? "" : ",", text);
    return true;
  }

  bool Open(Kind kind, const char* bracket) {
    if (depth_ == value_depth_ + kJsonDepthMax) {
      return Stop(absl::StrCat("has a value that is nested more than ", kJsonDepthMax, " deep"));
    }
    if (depth_ >= value_depth_) Add(kind, bracket);
    ++depth_;
    return true;
  }

  bool Close(char bracket) {
    if (--depth_ >= value_depth_) value_->text.push_back(bracket);
    return true;
  }

  bool Stop(std::string fault) {
    fault_ = std::move(fault);
    return false;
  }

  JsonMembers* members_ = nullptr;
  JsonValue* value_ = nullptr;
  size_t value_depth_ = 0;  // What is deeper becomes a part of value_'s text.
  size_t depth_ = 0;
  std::string fault_;
};

const JsonValue* FindMember(const JsonMembers& members, absl::string_view name) {
  const auto member = std::find_if(members.rbegin(), members.rend(),
                                   [name](const JsonMember& one) { return one.name == name; });
  return member == members.rend() ? nullptr : &member->value;
}

bool JsonCursor::HasByte() {
  if (offset_ < piece_.size()) return true;
  if (source_ == nullptr) return false;
  const absl::StatusOr<absl::string_view> piece = source_();
  source_status_ = piece.status();
  piece_ = piece.value_or("");
  offset_ = 0;
  if (piece_.empty()) source_ = nullptr;
  return !piece_.empty();
}

absl::StatusOr<int> JsonCursor::Peek() {
  for (; HasByte(); Skip()) {
    const char c = piece_[offset_];
    if (c != ' ' && c != '\t' && c != '\n' && c != '\r') return static_cast<uint8_t>(c);
  }
  SLIP_RETURN_IF_ERROR(source_status_);
  return kEnd;
}

void JsonCursor::Skip() {
  if (piece_[offset_++] == '\n') ++line_;
}

absl::Status JsonCursor::ReadValue(JsonValue& value) {
  Builder builder(&value);
  SLIP_RETURN_IF_ERROR(Parse(builder));
  // The parser has taken the byte that told it where the number ends.
  if (value.kind == JsonValue::Kind::kNumber && offset_ > 0 &&
      !absl::ascii_isdigit(piece_[offset_ - 1])) {
    if (piece_[--offset_] == '\n') --line_;
  }
  return absl::OkStatus();
}

absl::Status JsonCursor::ReadMembers(JsonMembers& members) {
  members.clear();
  Builder builder(&members);
  return Parse(builder);
}

absl::Status JsonCursor::Parse(Builder& builder) {
  value_bytes_ = 0;
  const bool is_whole = Json::sax_parse(Iterator(this), Iterator(this), &builder,
                                        Json::input_format_t::json, /*strict=*/false);
  SLIP_RETURN_IF_ERROR(source_status_);
  if (value_bytes_ > kLineBytesMax) {
    return Broken(absl::StrCat("has an entry that is longer than ", FormatBytes(kLineBytesMax)));
  }
  return is_whole ? absl::OkStatus() : Broken(builder.fault());
}

absl::Status JsonCursor::Broken(absl::string_view what) const {
  return absl::FailedPreconditionError(absl::StrCat("line ", FormatCount(line_), " ", what));
}

}  // namespace slipstream::cli
