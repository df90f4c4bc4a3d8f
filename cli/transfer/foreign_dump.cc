#include "cli/transfer/foreign_dump.h"

#include <cstddef>
#include <initializer_list>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/string_view.h"
#include "cli/terminal/text.h"
#include "cli/transfer/json_cursor.h"

namespace slipstream::cli {
namespace {

constexpr absl::string_view kOfEtcd = "import reads what `etcdctl get -w json` writes";
constexpr absl::string_view kOfConsul = "import reads what `consul kv export` writes";
constexpr absl::string_view kOfRedis =
    "the manual's page \"Coming from etcd, Consul or Redis\" has a script that exports Redis";
constexpr absl::string_view kOfConfiguration =
    "import does not read that, and `slipctl apply` stores the files of a folder as they are";

// What a kind of file has at a fixed place.
struct Signature {
  absl::string_view text;
  absl::string_view name;
  absl::string_view advice;
  size_t offset = 0;
};

// These are compared with the text without its white space.
constexpr Signature kJsonSignatures[] = {
    {R"({"action":"get","node":{)", "an answer of etcd's API v2", kOfEtcd},
    {R"({"errorCode":100,"message":"Keynotfound")", "an error of etcd's API v2", kOfEtcd},
    {R"({"Header":{"cluster_id":)", "the output of `etcdctl watch`", kOfEtcd},
    {R"({"result":{"header":{"cluster_id":)", "a stream of etcd's HTTP gateway", kOfEtcd},
    {R"({"error":"etcdserver:)", "an error of etcd's HTTP gateway", kOfEtcd},
    {R"({"Results":[{"KV":{)", "an answer of Consul's /v1/txn", kOfConsul},
};

constexpr Signature kTextSignatures[] = {
    {"\"ClusterID\" : ", "the output of `etcdctl -w fields`", kOfEtcd},
    {"\xed\xda\x0c\xed", "a snapshot of etcd", kOfEtcd, 16},
    {"CreateIndex      ", "the output of `consul kv get -detailed`", kOfConsul},
    {"\x1f\x8b\x08", "compressed by gzip, as a snapshot of Consul is",
     "zcat unpacks any other file, and `consul kv export` writes Consul's keys"},
    {"\xfa\x09redis-ver", "an RDB file of Redis", kOfRedis, 9},
    {"*2\r\n$6\r\nSELECT\r\n", "the protocol of Redis, as in an AOF file", kOfRedis},
    {"*3\r\n$3\r\nSET\r\n", "the protocol of Redis, as in an AOF file", kOfRedis},
    {"1) \"", "a reply as redis-cli shows it", kOfRedis},
    {"db=0 \"", "the output of `rdb --command diff`", kOfRedis},
};

ForeignDump Dump(absl::string_view name, absl::string_view advice) {
  return {.description = absl::StrCat(name, "; ", advice)};
}

template <size_t kCount>
std::optional<ForeignDump> BySignature(absl::string_view text,
                                       const Signature (&signatures)[kCount]) {
  for (const Signature& each : signatures) {
    if (absl::StartsWith(absl::ClippedSubstr(text, each.offset), each.text)) {
      return Dump(each.name, each.advice);
    }
  }
  return std::nullopt;
}

bool IsAnyOf(absl::string_view word, std::initializer_list<absl::string_view> words) {
  return absl::c_linear_search(words, word);
}

bool HasTypeOfRedis(const JsonMembers& members) {
  const JsonValue* type = FindMember(members, "type");
  return type != nullptr &&
         IsAnyOf(type->text, {"string", "list", "set", "zset", "sortedset", "hash", "stream"});
}

// Returns the members of the object that `text` begins with, as far as they are whole.
JsonMembers MembersAt(absl::string_view text) {
  JsonMembers members;
  JsonCursor cursor(text);
  if (cursor.Peek().value_or(JsonCursor::kEnd) == '{') cursor.ReadMembers(members).IgnoreError();
  return members;
}

// Most tools for Redis write an object for each key, with the key in it.
bool IsEntryOfRedis(const JsonMembers& members) {
  return HasTypeOfRedis(members) && FindMember(members, "key") != nullptr &&
         (FindMember(members, "db") != nullptr || FindMember(members, "ttl") != nullptr);
}

// redis-dump-load writes one object, with such a member for each key.
bool WrapsValueOfRedis(const JsonMember& member) {
  if (member.value.kind != JsonValue::Kind::kObject) return false;
  const JsonMembers inner = MembersAt(member.value.text);
  return HasTypeOfRedis(inner) && FindMember(inner, "value") != nullptr &&
         absl::c_all_of(inner, [](const JsonMember& each) {
           return IsAnyOf(each.name, {"type", "value", "ttl", "expireat"});
         });
}

bool IsCommandOfRedis(const TextLine& line) {
  const size_t blank = line.text.find(' ');
  return blank != absl::string_view::npos && !absl::StrContains(line.text, '\t') &&
         IsAnyOf(line.text.substr(0, blank),
                 {"SELECT", "SET", "SETEX", "PSETEX", "MSET", "HSET", "HMSET", "RPUSH", "SADD",
                  "ZADD", "DEL", "EXPIRE", "EXPIREAT", "PEXPIRE", "PEXPIREAT", "RESTORE"});
}

// Returns whether some line is a pair in no form that import reads.
bool HasLineWithoutSeparator(const std::vector<TextLine>& lines) {
  return absl::c_any_of(lines, [](const TextLine& line) {
    return line.text.find_first_of("\t,;=") == absl::string_view::npos;
  });
}

// `consul kv get -recurse` writes KEY:VALUE, and the keys of Consul are paths.
bool IsPathWithColon(const TextLine& line) {
  const absl::string_view key = line.text.substr(0, line.text.find(':'));
  return key.size() < line.text.size() && absl::StrContains(key, '/') &&
         key.find_first_of(" ,;=\"#") == absl::string_view::npos &&
         !absl::StrContains(line.text, '\t');
}

// `etcdctl get` writes each key on a line of its own, and its value below it.
bool HasKeysAboveValues(const std::vector<TextLine>& lines) {
  return lines.size() > 1 && absl::c_all_of(lines, [&lines](const TextLine& line) {
           const bool is_key = (line.number - lines.front().number) % 2 == 0;
           return !is_key ||
                  (absl::StartsWith(line.text, "/") && !absl::StartsWith(line.text, "//") &&
                   line.text.find_first_of("\t,;=:") == absl::string_view::npos);
         });
}

bool HasEnding(absl::string_view path, const std::vector<absl::string_view>& endings) {
  return absl::c_any_of(
      endings, [path](absl::string_view each) { return absl::EndsWithIgnoreCase(path, each); });
}

// `name:` or `name: value`.
bool IsYamlEntry(absl::string_view text) {
  const size_t end = text.find_first_of(":\t,;=");
  return end != absl::string_view::npos && text[end] == ':' &&
         (end + 1 == text.size() || text[end + 1] == ' ');
}

}  // namespace

std::optional<ForeignDump> RecognizeJsonDump(const TextHead& head) {
  const std::string dense =
      absl::StrReplaceAll(head.text, {{" ", ""}, {"\t", ""}, {"\r", ""}, {"\n", ""}});
  if (std::optional<ForeignDump> dump = BySignature(dense, kJsonSignatures)) return dump;
  const bool is_array = absl::StartsWith(dense, "[");
  const JsonMembers first = MembersAt(absl::string_view(dense).substr(is_array ? 1 : 0));
  if (IsEntryOfRedis(first)) return Dump("a dump of Redis, with types and times to live", kOfRedis);
  if (!is_array && !first.empty() && absl::c_all_of(first, WrapsValueOfRedis)) {
    return Dump("a dump of Redis, as redis-dump-load writes it", kOfRedis);
  }
  return std::nullopt;
}

std::optional<ForeignDump> RecognizeTextDump(const TextHead& head,
                                             const std::vector<TextLine>& lines) {
  // No tool writes a TAB into its first line of text, so that is a key which merely begins so.
  const absl::string_view first = lines.front().text;
  if (absl::StrContains(first, '\t') && IsUtf8(first) && !absl::StrContains(first, '\0')) {
    return std::nullopt;
  }
  if (std::optional<ForeignDump> dump = BySignature(head.text, kTextSignatures)) return dump;
  if (HasKeysAboveValues(lines)) return Dump("the plain output of `etcdctl get`", kOfEtcd);
  std::optional<ForeignDump> dump;
  if (absl::c_all_of(lines, IsCommandOfRedis)) {
    dump = Dump("commands of Redis", kOfRedis);
  } else if (absl::c_all_of(lines, IsPathWithColon)) {
    dump = Dump("the output of `consul kv get -recurse`", kOfConsul);
  }
  if (dump.has_value()) dump->is_sure = HasLineWithoutSeparator(lines);
  return dump;
}

std::optional<ForeignDump> RecognizeYaml(absl::string_view path, std::vector<TextLine> lines) {
  if (HasEnding(path, {".yaml", ".yml"})) return Dump("YAML", kOfConfiguration);
  if (HasEnding(path, {".csv", ".tsv"}) || absl::StrContains(lines.front().text, '\t'))
    return std::nullopt;
  std::erase_if(lines, [](const TextLine& line) { return absl::StartsWith(line.text, "#"); });
  bool has_entry = false;
  bool has_brackets = false;
  for (const TextLine& line : lines) {
    const absl::string_view text = absl::StripTrailingAsciiWhitespace(line.text);
    const bool is_structure = text == "---" || text == "..." || absl::StartsWith(text, "%YAML") ||
                              absl::StartsWith(text, "- ") || absl::StartsWith(text, " ");
    if (!is_structure && !IsYamlEntry(text)) return std::nullopt;
    has_entry = has_entry || IsYamlEntry(text);
    has_brackets = has_brackets || HasEnding(text, {"]", "}"});
  }
  if (!has_entry && !has_brackets) return std::nullopt;
  ForeignDump dump = Dump("YAML", kOfConfiguration);
  dump.is_sure = has_brackets || HasLineWithoutSeparator(lines);
  return dump;
}

std::optional<ForeignDump> RecognizeConfiguration(absl::string_view path) {
  if (!HasEnding(path, {".cfg", ".conf", ".hcl", ".ini", ".service", ".toml", ".xml"}))
    return std::nullopt;
  return Dump("the configuration of a program", kOfConfiguration);
}

}  // namespace slipstream::cli
