#include "cli/transfer/json_entry.h"

#include <cstdint>
#include <string>

#include "absl/algorithm/container.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "base/status_macros.h"
#include "cli/terminal/text.h"
#include "cli/transfer/json_cursor.h"
#include "cli/transfer/pair.h"

namespace slipstream::cli {
namespace {

using Kind = JsonValue::Kind;

constexpr absl::string_view kOurMembers[] = {"key",           "key_encoding", "value", "encoding",
                                             "expires_at_ms", "version",      "found", "delete"};
// Those of `consul kv export`, and those of its HTTP interface.
constexpr absl::string_view kConsulMembers[] = {
    "key",   "flags",     "value",     "namespace", "partition", "Key",         "Flags",
    "Value", "Namespace", "Partition", "Session",   "LockIndex", "CreateIndex", "ModifyIndex"};
constexpr absl::string_view kEtcdMembers[] = {"key",     "value",           "lease",
                                              "version", "create_revision", "mod_revision"};

absl::Status WrongMember(absl::string_view name, absl::string_view what) {
  return absl::InvalidArgumentError(absl::StrCat("has a member ", Quote(name), " that ", what));
}

// What nobody knows may have been meant to do something.
absl::Status CheckNames(const JsonMembers& members, absl::Span<const absl::string_view> known,
                        absl::string_view hint = "") {
  for (const JsonMember& member : members) {
    if (absl::c_linear_search(known, member.name)) continue;
    return WrongMember(member.name, absl::StrCat("import does not know", hint));
  }
  return absl::OkStatus();
}

absl::StatusOr<const JsonValue*> Need(const JsonMembers& members, absl::string_view name) {
  if (const JsonValue* value = FindMember(members, name)) return value;
  return absl::InvalidArgumentError(absl::StrCat("has no member ", Quote(name)));
}

absl::StatusOr<absl::string_view> StringOf(const JsonMembers& members, absl::string_view name) {
  SLIP_ASSIGN_OR_RETURN(const JsonValue* value, Need(members, name));
  if (value->kind != Kind::kString) return WrongMember(name, "is not a string");
  return absl::string_view(value->text);
}

// Returns whether there is such a member, and it says something.
bool IsSet(const JsonMembers& members, absl::string_view name) {
  const JsonValue* value = FindMember(members, name);
  return value != nullptr && value->kind != Kind::kNull && !value->text.empty() &&
         value->text != "0";
}

// Returns the string `name`, decoded to `decoded` if the member `encoding_name` says that it is
// base64.
absl::StatusOr<absl::string_view> BytesOf(const JsonMembers& members, absl::string_view name,
                                          absl::string_view encoding_name, std::string& decoded) {
  SLIP_ASSIGN_OR_RETURN(const absl::string_view text, StringOf(members, name));
  const JsonValue* encoding = FindMember(members, encoding_name);
  if (encoding == nullptr || encoding->text == "utf8") return text;
  if (encoding->text != "base64") {
    return WrongMember(encoding_name, "is neither \"utf8\" nor \"base64\"");
  }
  if (!absl::Base64Unescape(text, &decoded)) return WrongMember(name, "is not base64");
  return absl::string_view(decoded);
}

// Go writes bytes in base64, and no bytes as null or not at all.
absl::StatusOr<absl::string_view> BytesOfGo(const JsonMembers& members, absl::string_view name,
                                            std::string& decoded) {
  const JsonValue* value = FindMember(members, name);
  if (value == nullptr || value->kind == Kind::kNull) return absl::string_view();
  if (value->kind != Kind::kString || !DecodePaddedBase64(value->text, decoded)) {
    return WrongMember(name, absl::StrCat("is not base64: ", Quote(value->text)));
  }
  return absl::string_view(decoded);
}

// Returns 0 if the entry does not expire.
absl::StatusOr<uint64_t> ExpiryOf(const JsonMembers& members) {
  const JsonValue* value = FindMember(members, "expires_at_ms");
  uint64_t expires_at_ms = 0;
  if (value == nullptr || value->kind == Kind::kNull) return expires_at_ms;
  if (value->kind != Kind::kNumber || !absl::SimpleAtoi(value->text, &expires_at_ms)) {
    return WrongMember("expires_at_ms", "is not a number of milliseconds");
  }
  return expires_at_ms;
}

}  // namespace

bool IsOurMember(absl::string_view name) { return absl::c_linear_search(kOurMembers, name); }

bool DecodePaddedBase64(absl::string_view text, std::string& bytes) {
  // Abseil also takes blanks, and no padding or dots for it: much of plain text would pass.
  return absl::Base64Unescape(text, &bytes) && text.size() == (bytes.size() + 2) / 3 * 4 &&
         text.find_first_of(". ") == absl::string_view::npos;
}

absl::Status JsonEntry::Read(const JsonMembers& members, Pair& pair) {
  pair = Pair();
  if (columns_.is_given()) return ReadChosen(members, pair);
  if (format_ == ImportFormat::kConsul) return ReadConsul(members, pair);
  if (format_ == ImportFormat::kEtcd) return ReadEtcd(members, pair);
  return ReadOurs(members, pair);
}

absl::Status JsonEntry::ReadOurs(const JsonMembers& members, Pair& pair) {
  SLIP_RETURN_IF_ERROR(CheckNames(members, kOurMembers,
                                  "; --key-column and --value-column choose two members, "
                                  "--format=json takes those of one object for keys"));
  SLIP_ASSIGN_OR_RETURN(pair.key, BytesOf(members, "key", "key_encoding", key_));
  const JsonValue* value = FindMember(members, "value");
  if (const JsonValue* deletes = FindMember(members, "delete")) {
    if (deletes->kind != Kind::kBoolean) return WrongMember("delete", "is neither true nor false");
    pair.is_delete = deletes->text == "true";
    if (pair.is_delete && value != nullptr) {
      return WrongMember("value", "a key to delete cannot have");
    }
  }
  if (pair.is_delete || mode_ == ImportMode::kDelete) return absl::OkStatus();
  if (format_ != ImportFormat::kJsonLines && value != nullptr && value->kind != Kind::kString) {
    pair.value = value->text;
  } else {
    SLIP_ASSIGN_OR_RETURN(pair.value, BytesOf(members, "value", "encoding", value_));
  }
  SLIP_ASSIGN_OR_RETURN(pair.expires_at_ms, ExpiryOf(members));
  return absl::OkStatus();
}

absl::Status JsonEntry::ReadChosen(const JsonMembers& members, Pair& pair) const {
  const std::string key_name = columns_.key.empty() ? "key" : columns_.key;
  SLIP_ASSIGN_OR_RETURN(const JsonValue* key, Need(members, key_name));
  if (key->kind != Kind::kString && key->kind != Kind::kNumber) {
    return WrongMember(key_name, "is neither a string nor a number");
  }
  pair.key = key->text;
  if (mode_ == ImportMode::kDelete) return absl::OkStatus();
  const std::string value_name = columns_.value.empty() ? "value" : columns_.value;
  SLIP_ASSIGN_OR_RETURN(const JsonValue* value, Need(members, value_name));
  pair.value = value->text;
  return absl::OkStatus();
}

absl::Status JsonEntry::ReadConsul(const JsonMembers& members, Pair& pair) {
  SLIP_RETURN_IF_ERROR(CheckNames(members, kConsulMembers));
  const bool is_of_http = FindMember(members, "Key") != nullptr;
  SLIP_ASSIGN_OR_RETURN(pair.key, StringOf(members, is_of_http ? "Key" : "key"));
  if (mode_ == ImportMode::kDelete) return absl::OkStatus();
  const absl::string_view value_name = is_of_http ? "Value" : "value";
  SLIP_RETURN_IF_ERROR(Need(members, value_name).status());
  SLIP_ASSIGN_OR_RETURN(pair.value, BytesOfGo(members, value_name, value_));
  if (IsSet(members, is_of_http ? "Flags" : "flags") || IsSet(members, "Session")) ++lossy_count_;
  return absl::OkStatus();
}

absl::Status JsonEntry::ReadEtcd(const JsonMembers& members, Pair& pair) {
  SLIP_RETURN_IF_ERROR(CheckNames(members, kEtcdMembers));
  SLIP_ASSIGN_OR_RETURN(pair.key, BytesOfGo(members, "key", key_));
  if (mode_ == ImportMode::kDelete) return absl::OkStatus();
  SLIP_ASSIGN_OR_RETURN(pair.value, BytesOfGo(members, "value", value_));
  if (IsSet(members, "lease")) ++lossy_count_;
  return absl::OkStatus();
}

std::string JsonEntry::Remark() const {
  if (lossy_count_ == 0) return "";
  return absl::StrCat(FormatCount(lossy_count_, "key has", "keys have"),
                      format_ == ImportFormat::kEtcd
                          ? " a lease, whose end the file does not tell; such keys do not expire "
                            "here until slipctl touch gives them a time to live"
                          : " flags or a session, which are not kept");
}

}  // namespace slipstream::cli
