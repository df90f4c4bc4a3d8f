#include "cli/transfer/json_dialect.h"

#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "cli/terminal/json.h"
#include "cli/terminal/text.h"
#include "cli/transfer/json_cursor.h"
#include "cli/transfer/json_entry.h"

namespace slipstream::cli {
namespace {

constexpr size_t kSampleEntriesMax = 100;

// Passes `expected` if it comes next.
bool Take(JsonCursor& cursor, char expected) {
  if (cursor.Peek().value_or(JsonCursor::kEnd) != expected) return false;
  cursor.Skip();
  return true;
}

bool IsAtObject(JsonCursor& cursor) { return cursor.Peek().value_or(JsonCursor::kEnd) == '{'; }

bool Has(const JsonMembers& members, absl::string_view name) {
  return FindMember(members, name) != nullptr;
}

bool IsOfConsul(const JsonMembers& entry) {
  return (Has(entry, "key") && Has(entry, "flags")) ||
         (Has(entry, "Key") && Has(entry, "Flags") && Has(entry, "LockIndex"));
}

// Returns whether the JSON text of `value` has a member `name`, at any depth. Within a string, the
// closing quote would have a backslash before it.
bool Holds(const JsonValue* value, absl::string_view name) {
  return value != nullptr && value->kind != JsonValue::Kind::kString &&
         absl::StrContains(value->text, absl::StrCat("\"", name, "\":"));
}

// Returns whether all values are base64, and one shows that this is no chance, as it is with "true"
// or "1234": it has padding, or stands for plain text.
bool LooksLikeBase64(const std::vector<JsonMembers>& entries) {
  bool is_telling = false;
  std::string bytes;
  for (const JsonMembers& entry : entries) {
    if (Has(entry, "encoding")) return false;
    const JsonValue* value = FindMember(entry, "value");
    if (value == nullptr || value->kind == JsonValue::Kind::kNull) continue;
    if (value->kind != JsonValue::Kind::kString || !DecodePaddedBase64(value->text, bytes)) {
      return false;
    }
    is_telling = is_telling || absl::EndsWith(value->text, "=") ||
                 (!bytes.empty() && IsUtf8(bytes) && absl::c_none_of(bytes, [](char c) {
                   return absl::ascii_iscntrl(c) && !absl::ascii_isspace(c);
                 }));
  }
  return is_telling;
}

// Etcd leaves an empty value out, so that a list of keys alone would empty them all.
absl::StatusOr<ImportFormat> EtcdUnlessKeysOnly(bool is_keys_only, const DialectHints& hints) {
  if (!is_keys_only || hints.mode == ImportMode::kDelete) return ImportFormat::kEtcd;
  return absl::InvalidArgumentError(
      "has keys of etcd without values, as etcdctl get --keys-only writes them; --format=etcd "
      "stores them with empty values");
}

// `entries` has the first one; the cursor stands behind it.
absl::StatusOr<ImportFormat> DetectEntries(JsonCursor& cursor, std::vector<JsonMembers> entries,
                                           const DialectHints& hints) {
  if (hints.format.has_value() || hints.columns.is_given()) return ImportFormat::kJsonEntries;
  if (IsOfConsul(entries.front())) return ImportFormat::kConsul;
  for (bool is_whole = true; is_whole && entries.size() < kSampleEntriesMax;) {
    Take(cursor, ',');
    is_whole = IsAtObject(cursor) && cursor.ReadMembers(entries.emplace_back()).ok();
  }
  if (Has(entries.front(), "mod_revision")) {
    const auto has_value = [](const JsonMembers& entry) { return Has(entry, "value"); };
    return EtcdUnlessKeysOnly(absl::c_none_of(entries, has_value), hints);
  }
  if (hints.mode == ImportMode::kDelete || !LooksLikeBase64(entries)) {
    return ImportFormat::kJsonEntries;
  }
  return absl::InvalidArgumentError(
      "has values that could be text or base64; --format=json stores them as they are, "
      "--format=consul decodes the values, --format=etcd keys and values");
}

absl::StatusOr<ImportFormat> DetectObjects(JsonCursor& cursor, const TextHead& head,
                                           const DialectHints& hints) {
  const uint64_t first_line = cursor.line();
  JsonMembers first;
  const bool is_whole = cursor.ReadMembers(first).ok();
  // A line of JSON Lines that is cut short also goes on into the next.
  const absl::string_view text = absl::StripLeadingAsciiWhitespace(head.text);
  const bool has_lines =
      is_whole ? cursor.line() > first_line
               : absl::StripTrailingAsciiWhitespace(text.substr(0, text.find('\n'))) == "{";
  const bool is_open = !hints.format.has_value() && !hints.columns.is_given();
  const JsonValue* header = FindMember(first, "header");
  const JsonValue* kvs = FindMember(first, "kvs");
  if (is_open && (Holds(header, "cluster_id") || Holds(kvs, "mod_revision"))) {
    return EtcdUnlessKeysOnly(Holds(kvs, "key") && !Holds(kvs, "value"), hints);
  }
  // The key may stand behind a value that is longer than the head.
  const bool is_ours = Has(first, "key") ||
                       (!is_whole && !first.empty() && absl::c_all_of(first, [](const auto& one) {
                         return IsOurMember(one.name);
                       }));
  const bool is_entry = (is_whole && IsAtObject(cursor)) || hints.columns.is_given() ||
                        (is_open && (is_ours || IsOfConsul(first) ||
                                     absl::EndsWithIgnoreCase(hints.file_name, ".jsonl")));
  if (!is_entry) return ImportFormat::kJsonObject;
  if (!has_lines && !(is_open && IsOfConsul(first))) return ImportFormat::kJsonLines;
  return DetectEntries(cursor, {std::move(first)}, hints);
}

// Returns whether the first array of objects in `text` begins with a key and its value.
bool WrapsEntries(absl::string_view text) {
  const std::string dense =
      absl::StrReplaceAll(text, {{" ", ""}, {"\t", ""}, {"\r", ""}, {"\n", ""}});
  const size_t array = dense.find("\":[{");
  if (array == std::string::npos) return false;
  JsonCursor cursor(absl::string_view(dense).substr(dense.find('{', array)));
  JsonMembers entry;
  // The head may end within it.
  if (IsAtObject(cursor)) cursor.ReadMembers(entry).IgnoreError();
  return (Has(entry, "key") && Has(entry, "value")) || (Has(entry, "Key") && Has(entry, "Value"));
}

// Returns the first entries of JSON Lines, or the first values of an object as such entries.
std::vector<JsonMembers> SampleEntries(absl::string_view text, ImportFormat format) {
  JsonCursor cursor(text);
  std::vector<JsonMembers> entries;
  JsonMembers members;
  if (format == ImportFormat::kJsonObject && IsAtObject(cursor)) {
    // The head may end within it.
    cursor.ReadMembers(members).IgnoreError();
    for (const JsonMember& member : members) entries.push_back({{"value", member.value}});
  }
  while (format == ImportFormat::kJsonLines && entries.size() < kSampleEntriesMax &&
         IsAtObject(cursor) && cursor.ReadMembers(members).ok()) {
    entries.push_back(std::exchange(members, {}));
  }
  return entries;
}

}  // namespace

bool BeginsJson(absl::string_view line, ImportMode mode) {
  // No TAB: it would be white space, but also the end of a key.
  while (absl::ConsumeSuffix(&line, "\r") || absl::ConsumeSuffix(&line, " ")) {
  }
  while (absl::ConsumePrefix(&line, " ")) {
  }
  const std::string dense = absl::StrReplaceAll(line, {{" ", ""}, {"\t", ""}});
  const bool is_closed = (absl::StartsWith(line, "{") && absl::EndsWith(line, "}")) ||
                         (absl::StartsWith(dense, "[{") && absl::EndsWith(line, "]"));
  if (is_closed && Json::accept(line.begin(), line.end())) return true;
  if (absl::StrContains(line, '\t')) return false;
  if (line == "{" || line == "[" || absl::StartsWith(line, "[{") || dense == "[{" ||
      absl::StartsWith(dense, "{\"") || absl::StartsWith(dense, "[{\"")) {
    return true;
  }
  // In a list of keys to delete, any other line is a key.
  return mode == ImportMode::kPut && (dense == "[]" || absl::StartsWith(dense, "[\""));
}

absl::StatusOr<ImportFormat> DetectJson(const TextHead& head, const DialectHints& hints) {
  JsonCursor cursor(head.text, head.line_number);
  if (IsAtObject(cursor)) return DetectObjects(cursor, head, hints);
  if (!Take(cursor, '[') || !IsAtObject(cursor)) return ImportFormat::kJsonEntries;
  std::vector<JsonMembers> entries(1);
  // The head may end within it.
  cursor.ReadMembers(entries.front()).IgnoreError();
  return DetectEntries(cursor, std::move(entries), hints);
}

std::string RemarkOnJson(const TextHead& head, const DialectHints& hints, ImportFormat format) {
  if (hints.format.has_value() || hints.columns.is_given() || hints.mode == ImportMode::kDelete) {
    return "";
  }
  if (format == ImportFormat::kJsonObject && WrapsEntries(head.text)) {
    return "a list of keys and values within the object is stored as one value; to store each of "
           "them, pick the list out, as with jq";
  }
  if (!LooksLikeBase64(SampleEntries(head.text, format))) return "";
  return "the values are stored as they are, but may be base64; `consul kv export` and `etcdctl "
         "get "
         "-w json` write files that import decodes, and --format says that these are text";
}

}  // namespace slipstream::cli
