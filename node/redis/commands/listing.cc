#include "node/redis/commands/listing.h"

#include <algorithm>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/types/optional.h"
#include "base/status_macros.h"
#include "node/redis/commands/errors.h"
#include "node/redis/commands/key_lister.h"
#include "node/redis/commands/rights.h"
#include "node/redis/lua/script.h"

namespace slipstream::node::redis {
namespace {

// Finding a page's beginning costs as much as listing that many keys, whatever COUNT asks for.
constexpr int64_t kPageKeysMin = 100;
constexpr int64_t kPageKeysMax = 1000;
// With more, the reads of other clients would queue behind them.
constexpr size_t kKeysReadTogether = 32;
// What a listing holds of values at a time.
constexpr size_t kListedValueBytesMax = 2 << 20;

// The keys that the script has written count as it has left them. The others are no conditions of
// its update, as it may well run while they change.
absl::Status ListForScript(const Call& call) {
  Update& update = call.keys.update();
  Listing listing(&call.shared, call.keys.prefix());
  SLIP_RETURN_IF_ERROR(listing.Parse(call.words));
  const std::string prefix = absl::StrCat(call.keys.prefix(), listing.wanted().pattern.prefix());
  SLIP_RETURN_IF_ERROR(CheckMayUsePrefix(*call.client.user, prefix, Access::kRead));
  SLIP_ASSIGN_OR_RETURN(const std::string after,
                        KeyLister::KeyOfCursor(listing.wanted().cursor, prefix, call.shared));
  KeyLister lister(&call.shared, prefix, after);
  absl::optional<uint64_t> cursor;
  while (!lister.is_done() && !cursor.has_value()) {
    if (call.shared.Now() - update.now() > kScriptTimeMax)
      update.Fail(
          Refusal("ERR the script has exceeded the limit on time, and has written nothing"));
    SLIP_RETURN_IF_ERROR(update.status());
    SLIP_ASSIGN_OR_RETURN(std::vector<std::string> keys, lister.Next(listing.page_size()));
    std::erase_if(keys, [&update](const std::string& key) { return update.HasWritten(key); });
    SLIP_RETURN_IF_ERROR(listing.Take(keys));
    if (listing.is_scan() && !lister.is_done()) {
      SLIP_ASSIGN_OR_RETURN(cursor, lister.Cursor());
    }
  }
  storage::ListRange passed = storage::RangeOfPrefix(prefix);
  if (!after.empty()) passed.first = after + '\0';
  if (cursor.has_value()) passed.end = lister.last_key() + '\0';
  for (const std::string& key : update.WrittenKeys(passed)) listing.Take(key, update);
  update.NoteListed(lister.lsn());
  listing.Answer(cursor.value_or(0), call.reply);
  return absl::OkStatus();
}

constexpr CommandSpec kListingCommands[] = {
    {"dbsize", 1, ListForScript, Access::kRead, KeyWords::kNone, Route::kWalk},
    {"flushall", -1, nullptr, Access::kWrite, KeyWords::kNone, Route::kWalk},
    {"flushdb", -1, nullptr, Access::kWrite, KeyWords::kNone, Route::kWalk},
    {"keys", 2, ListForScript, Access::kRead, KeyWords::kNone, Route::kWalk},
    {"scan", -2, ListForScript, Access::kRead, KeyWords::kNone, Route::kWalk},
};

}  // namespace

absl::Span<const CommandSpec> ListingCommands() { return kListingCommands; }

absl::Status Listing::Parse(Words words) {
  if (absl::EqualsIgnoreCase(words[0], "scan")) {
    kind_ = Kind::kScan;
    SLIP_ASSIGN_OR_RETURN(wanted_, ParseScanRequest(words.subspan(1)));
  } else if (absl::EqualsIgnoreCase(words[0], "keys")) {
    kind_ = Kind::kKeys;
    SLIP_ASSIGN_OR_RETURN(wanted_.pattern, PatternOf(words[1]));
  }
  return absl::OkStatus();
}

size_t Listing::page_size() const {
  return is_scan() ? std::clamp(wanted_.count, kPageKeysMin, kPageKeysMax) : kPageKeysMax;
}

absl::Status Listing::Take(absl::Span<const std::string> keys) {
  std::vector<absl::string_view> matches;
  for (const std::string& key : keys) {
    if (wanted_.pattern.Matches(NameOfKey(key))) matches.push_back(key);
  }
  const bool needs_values = wanted_.type.has_value();
  for (auto rest = absl::MakeConstSpan(matches); !rest.empty();) {
    Update update(shared_.service, Update::Source::kDisk);
    const auto together = rest.subspan(0, kKeysReadTogether);
    Keyspace(&update, &shared_, "")
        .ReadAhead(together, needs_values ? Session::Detail::kValue : Session::Detail::kLiveness);
    for (const absl::string_view key : together) {
      needs_values || shared_.rules->ModeOf(key) == Mode::kSession ? Take(key, update) : Add(key);
      rest.remove_prefix(1);
      if (update.held_bytes() > kListedValueBytesMax) break;
    }
    SLIP_RETURN_IF_ERROR(update.status());
  }
  return absl::OkStatus();
}

void Listing::Take(absl::string_view key, Update& update) {
  if (!wanted_.pattern.Matches(NameOfKey(key))) return;
  Keyspace keys(&update, &shared_, "");
  if (!wanted_.type.has_value()) {
    if (keys.Exists(key)) Add(key);
    return;
  }
  const absl::optional<Item> item = keys.Find(key);
  if (item.has_value() && *wanted_.type == NameOf(TypeOf(item->value))) Add(key);
}

void Listing::Answer(uint64_t cursor, Reply& reply) const {
  if (kind_ == Kind::kCount) return reply.Integer(count_);
  if (is_scan()) {
    reply.Array(2);
    reply.Bulk(absl::StrCat(cursor));
  }
  reply.Array(count_);
  reply.Append(names_text_);
}

void Listing::Add(absl::string_view key) {
  ++count_;
  if (kind_ != Kind::kCount) names_.Bulk(NameOfKey(key));
}

}  // namespace slipstream::node::redis
