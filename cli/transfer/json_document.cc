#include "cli/transfer/json_document.h"

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "base/status_macros.h"
#include "cli/terminal/text.h"

namespace slipstream::cli {

JsonDocument::JsonDocument(std::unique_ptr<TextLines> lines, ImportFormat format, ImportMode mode,
                           const ColumnChoice& columns)
    : lines_(std::move(lines)),
      cursor_("", lines_->line_count() + 1, [text = lines_.get()] { return text->NextPiece(); }),
      format_(format),
      mode_(mode),
      entry_(format, mode, columns) {}

absl::StatusOr<bool> JsonDocument::Next(Pair& pair) {
  Step step = Step::kNothing;
  while (step == Step::kNothing) {
    SLIP_ASSIGN_OR_RETURN(step, open_.empty() ? StepAtTop(pair) : StepWithin(pair));
  }
  return step == Step::kPair;
}

absl::StatusOr<JsonDocument::Step> JsonDocument::StepAtTop(Pair& pair) {
  SLIP_ASSIGN_OR_RETURN(const int next, cursor_.Peek());
  if (next == JsonCursor::kEnd) return Step::kEnd;
  const bool is_of_names = format_ == ImportFormat::kJsonObject;
  if (std::exchange(has_begun_, true) && is_of_names) {
    return cursor_.Broken("has text after the end of the JSON object");
  }
  if (next == '[' && !is_of_names) {
    cursor_.Skip();
    open_.push_back({.closing = ']'});
    return Step::kNothing;
  }
  if (next == '{' && !is_of_names && format_ != ImportFormat::kEtcd) return TakeEntry(pair);
  SLIP_RETURN_IF_ERROR(Expect('{', is_of_names ? "\"{\"" : "\"[\" or \"{\""));
  open_.push_back({.closing = '}'});
  has_more_ = false;
  return Step::kNothing;
}

absl::StatusOr<JsonDocument::Step> JsonDocument::StepWithin(Pair& pair) {
  const char closing = open_.back().closing;
  SLIP_ASSIGN_OR_RETURN(const int next, cursor_.Peek());
  if (next == closing) {
    cursor_.Skip();
    open_.pop_back();
    return Step::kNothing;
  }
  if (!std::exchange(open_.back().is_empty, false)) {
    SLIP_RETURN_IF_ERROR(Expect(',', closing == ']' ? "\",\" or \"]\"" : "\",\" or \"}\""));
  }
  return closing == ']' ? TakeEntry(pair) : TakeMember(pair);
}

absl::StatusOr<JsonDocument::Step> JsonDocument::TakeEntry(Pair& pair) {
  SLIP_ASSIGN_OR_RETURN(const int next, cursor_.Peek());
  entry_line_ = cursor_.line();
  SLIP_RETURN_IF_ERROR(next == '{' ? cursor_.ReadMembers(members_) : cursor_.ReadValue(value_));
  ++entry_count_;
  if (next != '{') {
    return absl::InvalidArgumentError(
        absl::StrCat("is not an object with a key and a value: ", Quote(value_.text)));
  }
  SLIP_RETURN_IF_ERROR(entry_.Read(members_, pair));
  return Step::kPair;
}

absl::StatusOr<JsonDocument::Step> JsonDocument::TakeMember(Pair& pair) {
  SLIP_ASSIGN_OR_RETURN(const int next, cursor_.Peek());
  if (next != '"') return Expect('"', "a name in quotes");
  entry_line_ = cursor_.line();
  SLIP_RETURN_IF_ERROR(cursor_.ReadValue(name_));
  SLIP_RETURN_IF_ERROR(Expect(':', "\":\""));
  if (format_ == ImportFormat::kEtcd) return TakeOfEtcd();
  SLIP_RETURN_IF_ERROR(cursor_.ReadValue(value_));
  ++entry_count_;
  pair = {.key = name_.text};
  if (mode_ == ImportMode::kPut) pair.value = value_.text;
  return Step::kPair;
}

absl::StatusOr<JsonDocument::Step> JsonDocument::TakeOfEtcd() {
  const std::string& name = name_.text;
  if (name == "kvs") {
    SLIP_RETURN_IF_ERROR(Expect('[', "\"[\""));
    open_.push_back({.closing = ']'});
    return Step::kNothing;
  }
  if (name != "header" && name != "count" && name != "more") {
    return cursor_.Broken(absl::StrCat("has a member ", Quote(name),
                                       ", which etcdctl get -w json does not write there"));
  }
  SLIP_RETURN_IF_ERROR(cursor_.ReadValue(value_));
  if (name == "count" && value_.text != "0") has_keys_ = true;
  if (name == "more") has_more_ = value_.text == "true";
  return Step::kNothing;
}

absl::Status JsonDocument::Expect(char expected, absl::string_view what) {
  SLIP_ASSIGN_OR_RETURN(const int next, cursor_.Peek());
  if (next == expected) {
    cursor_.Skip();
    return absl::OkStatus();
  }
  const std::string found = next == JsonCursor::kEnd
                                ? "the file ends"
                                : Quote(std::string(1, static_cast<char>(next))) + " stands";
  return cursor_.Broken(absl::StrCat("is not JSON: ", found, " where ", what, " belongs"));
}

std::string JsonDocument::DescribePlace() const {
  return absl::StrCat("entry ", FormatCount(entry_count_), " (line ", FormatCount(entry_line_),
                      ")");
}

void JsonDocument::AddRemarks(std::vector<std::string>& remarks) const {
  if (std::string remark = entry_.Remark(); !remark.empty()) remarks.push_back(std::move(remark));
  if (has_more_) {
    remarks.push_back("etcd had more keys than the file holds; etcdctl writes all without --limit");
  } else if (has_keys_ && entry_count_ == 0) {
    remarks.push_back("the file has only the number of etcd's keys, and none of them");
  }
}

}  // namespace slipstream::cli
