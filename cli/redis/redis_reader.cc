#include "cli/redis/redis_reader.h"

#include <algorithm>
#include <array>
#include <cstddef>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "base/status_macros.h"
#include "storage/ceilings.h"

namespace slipstream::cli {
namespace {

using node::redis::Type;

struct TypeCommands {
  absl::string_view size;
  absl::string_view read;
  int64_t size_max;  // A larger one fits no node, and reading it would hold the Redis up.
};

// In the order of Type. A stored word takes at least six bytes.
constexpr TypeCommands kTypeCommands[] = {{"STRLEN", "GET", storage::kValueBytesCeiling},
                                          {"HLEN", "HGETALL", storage::kValueBytesCeiling / 12},
                                          {"SCARD", "SMEMBERS", storage::kValueBytesCeiling / 6}};

const TypeCommands& CommandsFor(Type type) { return kTypeCommands[static_cast<size_t>(type)]; }

std::string StoredValueOf(Type type, RedisLink::Texts texts) {
  if (type == Type::kString) return std::move(texts[0]);
  node::redis::Collection collection;
  for (size_t index = 0; index < texts.size(); ++index) {
    absl::string_view& value = collection[texts[index]];
    if (type == Type::kHash && ++index < texts.size()) value = texts[index];
  }
  return EncodeCollection(type, collection);
}

}  // namespace

absl::StatusOr<std::optional<RedisReader::Key>> RedisReader::Next() {
  while (!asked_.empty() || cursor_.has_value()) {
    if (asked_.empty()) {
      SLIP_RETURN_IF_ERROR(AskForPage());
      continue;
    }
    SLIP_ASSIGN_OR_RETURN(std::optional<Key> key, ReceiveKey(std::move(asked_.front())));
    asked_.pop_front();
    if (key.has_value()) return key;
  }
  return std::nullopt;
}

absl::Status RedisReader::AskForPage() {
  link_.Send({"SCAN", *cursor_, "COUNT", "250"});
  SLIP_ASSIGN_OR_RETURN(const RedisLink::Texts page, link_.Receive());
  if (page.empty()) return link_.Fault("a reply has no cursor");
  cursor_ = page[0] == "0" ? std::nullopt : std::optional(page[0]);
  SLIP_ASSIGN_OR_RETURN(const std::vector<Asked> keys, FindTypes(absl::MakeSpan(page).subspan(1)));
  for (const Asked& key : keys) link_.Send({CommandsFor(key.type).size, key.name});
  for (const Asked& key : keys) {
    const absl::StatusOr<int64_t> size = link_.ReceiveNumber();
    if (!absl::IsAborted(size.status())) SLIP_RETURN_IF_ERROR(size.status());
    size.value_or(0) > CommandsFor(key.type).size_max ? leave_out_(key.name, "too large")
                                                      : asked_.push_back(key);
  }
  asked_at_ms_ = absl::ToUnixMillis(absl::Now());
  for (const Asked& key : asked_) {
    link_.Send({CommandsFor(key.type).read, key.name});
    link_.Send({"PTTL", key.name});
  }
  return absl::OkStatus();
}

absl::StatusOr<std::vector<RedisReader::Asked>> RedisReader::FindTypes(
    absl::Span<const std::string> names) {
  constexpr std::array kTypes = {Type::kString, Type::kHash, Type::kSet};
  for (const std::string& name : names) link_.Send({"TYPE", name});
  std::vector<Asked> keys;
  for (const std::string& name : names) {
    SLIP_ASSIGN_OR_RETURN(const std::string told, link_.ReceiveOne());
    const auto type = std::find_if(kTypes.begin(), kTypes.end(),
                                   [&told](Type each) { return NameOf(each) == told; });
    if (type != kTypes.end()) {
      keys.push_back({name, *type});
    } else if (told != "none") {
      leave_out_(name, absl::StrCat("of the type ", told));
    }
  }
  return keys;
}

absl::StatusOr<std::optional<RedisReader::Key>> RedisReader::ReceiveKey(Asked asked) {
  constexpr int64_t kNoExpiry = -1;
  absl::StatusOr<RedisLink::Texts> texts = link_.Receive();
  if (!absl::IsAborted(texts.status())) SLIP_RETURN_IF_ERROR(texts.status());
  SLIP_ASSIGN_OR_RETURN(const int64_t ttl_ms, link_.ReceiveNumber());
  if (!texts.ok()) leave_out_(asked.name, "of a changing type");
  if (!texts.ok() || texts->empty() || ttl_ms < kNoExpiry) return std::nullopt;

  Key key{std::move(asked.name), StoredValueOf(asked.type, *std::move(texts))};
  // A thousand years, which a node still takes.
  constexpr int64_t kTtlMsMax = int64_t{1} << 45;
  if (ttl_ms != kNoExpiry) key.expires_at_ms = asked_at_ms_ + std::min(ttl_ms, kTtlMsMax);
  const bool fits = key.value.size() <= storage::kValueBytesCeiling &&
                    key.name.size() <= storage::kKeyBytesCeiling;
  if (fits && node::redis::TypeOf(key.value) == asked.type) return key;
  leave_out_(key.name, fits ? "with a reserved beginning" : "too large");
  return std::nullopt;
}

}  // namespace slipstream::cli
