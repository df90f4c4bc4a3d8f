#include "cli/transfer/json_lines_parser.h"

#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "base/status_macros.h"
#include "cli/terminal/json.h"
#include "cli/terminal/text.h"

namespace slipstream::cli {
namespace {

absl::Status WrongMember(absl::string_view name, absl::string_view what) {
  return absl::InvalidArgumentError(absl::StrCat("has a member ", Quote(name), " that ", what));
}

// Returns the text of `member`, decoded to `decoded` if the object's member `encoding_name` says
// that it is base64.
absl::StatusOr<absl::string_view> BytesOf(const Json& object, const std::string& name,
                                          const std::string& encoding_name, std::string& decoded) {
  const auto member = object.find(name);
  if (member == object.end()) {
    return absl::InvalidArgumentError(absl::StrCat("has no member ", Quote(name)));
  }
  if (!member->is_string()) return WrongMember(name, "is not a string");
  const auto& text = member->get_ref<const std::string&>();
  const auto encoding = object.find(encoding_name);
  if (encoding == object.end() || *encoding == "utf8") return absl::string_view(text);
  if (*encoding != "base64")
    return WrongMember(encoding_name, "is neither \"utf8\" nor \"base64\"");
  if (!absl::Base64Unescape(text, &decoded)) return WrongMember(name, "is not base64");
  return absl::string_view(decoded);
}

// Returns 0 if `object` does not expire.
absl::StatusOr<uint64_t> ExpiryOf(const Json& object) {
  const auto member = object.find("expires_at_ms");
  if (member == object.end() || member->is_null()) return uint64_t{0};
  if (!member->is_number_unsigned()) {
    return WrongMember("expires_at_ms", "is no count of milliseconds");
  }
  return member->get<uint64_t>();
}

// What nobody knows may have been meant to do something.
absl::Status CheckNames(const Json& object) {
  for (const auto& member : object.items()) {
    const std::string& name = member.key();
    if (name == "key" || name == "key_encoding" || name == "value" || name == "encoding" ||
        name == "expires_at_ms" || name == "version" || name == "found" || name == "delete") {
      continue;
    }
    return WrongMember(name, "import does not know");
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<PairParser::Outcome> JsonLinesParser::Take(const TextLine& line, Pair& pair) {
  const absl::string_view text = absl::StripAsciiWhitespace(line.text);
  if (text.empty()) return Outcome::kNothing;
  object_ = Json::parse(text.begin(), text.end(), nullptr, /*allow_exceptions=*/false);
  if (!IsUtf8(text)) {
    return absl::InvalidArgumentError(
        absl::StrCat("is not UTF-8, as JSON must be: ", Quote(text),
                     "; --encoding=windows-1252 if an old program of western Europe saved it"));
  }
  if (!object_.is_object()) {
    return absl::InvalidArgumentError(absl::StrCat(
        "is not a whole JSON object (jq -c writes each on a line of its own): ", Quote(text)));
  }
  SLIP_RETURN_IF_ERROR(CheckNames(object_));
  pair = Pair();
  SLIP_ASSIGN_OR_RETURN(pair.key, BytesOf(object_, "key", "key_encoding", key_));
  if (const auto member = object_.find("delete"); member != object_.end()) {
    if (!member->is_boolean()) return WrongMember("delete", "is neither true nor false");
    pair.is_delete = member->get<bool>();
    if (pair.is_delete && object_.contains("value")) {
      return WrongMember("value", "a key to delete cannot have");
    }
  }
  if (pair.is_delete || mode_ == ImportMode::kDelete) return Outcome::kPair;
  SLIP_ASSIGN_OR_RETURN(pair.value, BytesOf(object_, "value", "encoding", value_));
  SLIP_ASSIGN_OR_RETURN(pair.expires_at_ms, ExpiryOf(object_));
  return Outcome::kPair;
}

}  // namespace slipstream::cli
