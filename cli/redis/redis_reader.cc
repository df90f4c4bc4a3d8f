#include "cli/redis/redis_reader.h"

#include <algorithm>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "base/status_macros.h"
#include "node/redis/format/resp.h"
#include "storage/ceilings.h"

namespace slipstream::cli {
namespace {

using node::redis::Type;
using Reply = RedisLink::Reply;

constexpr size_t kPageKeysMax = 250;
constexpr int64_t kNoExpiry = -1;
// A thousand years, which a node still takes.
constexpr int64_t kTtlMsMax = int64_t{1} << 45;
// So many elements are weighed, which holds a Redis up for about a millisecond.
constexpr char kWeighedElementsMax[] = "10000";
// What an element may take beside its bytes: in the memory of a Redis, and in a reply.
constexpr int64_t kElementMemoryBytesMax = 200;
constexpr int64_t kElementReplyBytesMax = 40;

}  // namespace

absl::Status RedisReader::ListNames() {
  std::string cursor = "0";
  do {
    SLIP_ASSIGN_OR_RETURN(const RedisLink::Texts page,
                          link_.Ask({"SCAN", cursor, "COUNT", absl::StrCat(kPageKeysMax)}));
    if (page.empty()) return link_.Fault("a reply has no cursor");
    cursor = page[0];
    std::vector<Entry> entries;
    for (const std::string& name : absl::MakeSpan(page).subspan(1)) entries.push_back({{name}});
    SLIP_RETURN_IF_ERROR(ReadExpiries(absl::MakeSpan(entries)));
    for (const Entry& entry : entries) {
      if (absl::IsNotFound(entry.status)) continue;
      SLIP_RETURN_IF_ERROR(names_.Add({entry.key.name, absl::StrCat(entry.key.expires_at_ms)}));
    }
  } while (cursor != "0");
  return absl::OkStatus();
}

absl::StatusOr<std::optional<RedisReader::Key>> RedisReader::Next() {
  while (true) {
    if (given_count_ == page_.size()) SLIP_RETURN_IF_ERROR(TurnPage());
    if (page_.empty()) return std::nullopt;
    if (given_count_ == read_count_) SLIP_RETURN_IF_ERROR(ReadSome());
    Entry entry = std::move(page_[given_count_++]);
    Key& key = entry.key;
    key.is_set = entry.type != nullptr && (entry.type->type == node::redis::Type::kSet ||
                                           entry.type->type == node::redis::Type::kSortedSet);
    switch (entry.status.code()) {
      case absl::StatusCode::kNotFound:
        if (key.expires_at_ms == 0 || key.expires_at_ms > absl::ToUnixMillis(absl::Now()) + 1)
          ++vanished_count_;
        continue;
      case absl::StatusCode::kOutOfRange:
        key.why_left_out = std::string(entry.status.message());
        break;
      case absl::StatusCode::kAborted:
        key.why_left_out = "that changed while being read";
        break;
      case absl::StatusCode::kPermissionDenied:
        key.why_left_out = "that this user may not read";
        break;
      default:
        SLIP_RETURN_IF_ERROR(entry.status);
    }
    return std::move(key);
  }
}

absl::Status RedisReader::AskEach(Entries entries, absl::FunctionRef<Commands(const Entry&)> ask,
                                  absl::FunctionRef<absl::Status(Entry&, const Reply&)> take) {
  Commands commands;
  std::vector<Entry*> askers;
  for (Entry& entry : entries) {
    if (!entry.status.ok()) continue;
    for (RedisLink::Texts& command : ask(entry)) commands.push_back(std::move(command));
    askers.resize(commands.size(), &entry);
  }
  SLIP_ASSIGN_OR_RETURN(const std::vector<Reply> replies, link_.AskAll(commands));
  for (size_t index = 0; index < replies.size(); ++index)
    askers[index]->status.Update(take(*askers[index], replies[index]));
  return absl::OkStatus();
}

absl::Status RedisReader::TurnPage() {
  page_.clear();
  read_count_ = given_count_ = 0;
  while (page_.size() < kPageKeysMax) {
    SLIP_ASSIGN_OR_RETURN(const auto row, names_.Next());
    if (!row.has_value()) break;
    if (last_name_ == row->key) continue;
    last_name_ = std::string(row->key);
    page_.push_back({{*last_name_, node::redis::ParseInteger(row->payload).value_or(0)}});
    if (row->key.size() > storage::kKeyBytesCeiling) page_.back().status = TooLargeError();
  }
  SLIP_RETURN_IF_ERROR(FindTypes(absl::MakeSpan(page_)));
  SLIP_RETURN_IF_ERROR(CountElements(absl::MakeSpan(page_)));
  return WeighCollections(absl::MakeSpan(page_));
}

absl::Status RedisReader::FindTypes(Entries entries) {
  const auto ask = [](const Entry& entry) { return Commands{{"TYPE", entry.key.name}}; };
  return AskEach(entries, ask, [this](Entry& entry, const Reply& reply) -> absl::Status {
    SLIP_RETURN_IF_ERROR(reply.status());
    if (reply->size() != 1) return link_.Fault("a reply does not fit its command");
    if (reply->front() == "none") return absl::NotFoundError("the key is gone");
    entry.type = FindSourceType(reply->front());
    if (entry.type != nullptr) return absl::OkStatus();
    return absl::OutOfRangeError(absl::StrCat("of the type ", reply->front()));
  });
}

absl::Status RedisReader::CountElements(Entries entries) {
  const auto ask = [](const Entry& entry) { return Commands{{entry.type->count, entry.key.name}}; };
  return AskEach(entries, ask, [this](Entry& entry, const Reply& reply) -> absl::Status {
    SLIP_ASSIGN_OR_RETURN(const int64_t count, link_.NumberOf(reply));
    if (count < 0 || count > storage::kValueBytesCeiling / entry.type->element_bytes_min)
      return TooLargeError();
    entry.element_count = count;
    entry.reply_bytes = entry.type->type == Type::kString ? count : kPieceBytesMax + 1;
    return absl::OkStatus();
  });
}

// One that cannot be weighed comes in pieces.
absl::Status RedisReader::WeighCollections(Entries entries) {
  const auto ask = [](const Entry& entry) {
    if (entry.type->type == Type::kString) return Commands();
    return Commands{{"MEMORY", "USAGE", entry.key.name, "SAMPLES", kWeighedElementsMax}};
  };
  return AskEach(entries, ask, [this](Entry& entry, const Reply& reply) {
    const int64_t bytes = link_.NumberOf(reply).value_or(0);
    if (bytes > 2 * storage::kValueBytesCeiling + entry.element_count * kElementMemoryBytesMax)
      return TooLargeError();
    if (bytes > 0 && entry.element_count <= kPieceElementsMax)
      entry.reply_bytes = bytes + entry.element_count * kElementReplyBytesMax;
    return absl::OkStatus();
  });
}

absl::Status RedisReader::ReadSome() {
  const size_t first = read_count_++;
  for (int64_t bytes = page_[first].reply_bytes; read_count_ < page_.size(); ++read_count_) {
    bytes += page_[read_count_].reply_bytes;
    if (bytes > kPieceBytesMax) break;
  }
  const Entries entries = absl::MakeSpan(page_).subspan(first, read_count_ - first);
  SLIP_RETURN_IF_ERROR(ReadValues(entries));
  SLIP_RETURN_IF_ERROR(CheckFields(entries));
  SLIP_RETURN_IF_ERROR(ReadExpiries(entries));
  return MakeExpiriesExact(entries);
}

absl::Status RedisReader::ReadValues(Entries entries) {
  if (Entry& only = entries.front(); only.status.ok() && only.reply_bytes > kPieceBytesMax) {
    absl::StatusOr<std::string> value = ReadInPieces(*only.type, only.key.name, link_);
    only.status = value.status();
    if (value.ok()) only.key.value = *std::move(value);
    return absl::OkStatus();
  }
  const auto ask = [](const Entry& entry) {
    return Commands{CommandForWhole(*entry.type, entry.key.name)};
  };
  return AskEach(entries, ask, [](Entry& entry, const Reply& reply) -> absl::Status {
    SLIP_RETURN_IF_ERROR(reply.status());
    SLIP_ASSIGN_OR_RETURN(entry.key.value, StoredValueOf(*entry.type, *reply));
    return absl::OkStatus();
  });
}

absl::Status RedisReader::CheckFields(Entries entries) {
  const auto ask = [this](const Entry& entry) {
    Commands commands;
    if (!may_expire_fields_ || entry.type->type != Type::kHash) return commands;
    const node::redis::Collection hash = *node::redis::DecodeCollection(entry.key.value);
    int64_t index = 0;
    for (const auto& [field, value] : hash) {
      const int64_t count = std::min<int64_t>(std::ssize(hash) - index, kPieceElementsMax);
      if (index++ % kPieceElementsMax == 0)
        commands.push_back({"HPTTL", entry.key.name, "FIELDS", absl::StrCat(count)});
      commands.back().emplace_back(field);
    }
    return commands;
  };
  return AskEach(entries, ask, [this](Entry& entry, const Reply& reply) -> absl::Status {
    if (absl::IsUnimplemented(reply.status())) may_expire_fields_ = false;
    if (!may_expire_fields_) return absl::OkStatus();
    SLIP_RETURN_IF_ERROR(reply.status());
    // It is no error, as the whole key may just have expired, which ReadExpiries finds out.
    if (absl::c_count(*reply, absl::StrCat(kNoExpiry)) != std::ssize(*reply))
      entry.key.why_left_out = "with fields that expire";
    return absl::OkStatus();
  });
}

absl::Status RedisReader::ReadExpiries(Entries entries) {
  const int64_t asked_at_ms = absl::ToUnixMillis(absl::Now());
  const auto ask = [](const Entry& entry) { return Commands{{"PTTL", entry.key.name}}; };
  return AskEach(entries, ask, [&](Entry& entry, const Reply& reply) -> absl::Status {
    SLIP_ASSIGN_OR_RETURN(const int64_t ttl_ms, link_.NumberOf(reply));
    if (ttl_ms < kNoExpiry) return absl::NotFoundError("the key is gone");
    entry.key.expires_at_ms = ttl_ms == kNoExpiry ? 0 : asked_at_ms + std::min(ttl_ms, kTtlMsMax);
    return absl::OkStatus();
  });
}

// A Redis before version 7 cannot tell, so its keys keep the expiry by this machine's clock.
absl::Status RedisReader::MakeExpiriesExact(Entries entries) {
  const auto ask = [](const Entry& entry) {
    return entry.key.expires_at_ms == 0 ? Commands() : Commands{{"PEXPIRETIME", entry.key.name}};
  };
  return AskEach(entries, ask, [this](Entry& entry, const Reply& reply) {
    const int64_t at_ms = link_.NumberOf(reply).value_or(0);
    if (at_ms > 0 && at_ms <= kTtlMsMax) entry.key.expires_at_ms = at_ms;
    return absl::OkStatus();
  });
}

}  // namespace slipstream::cli
