#include "node/redis/commands/subscriptions.h"

#include <cstddef>
#include <set>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/status/status.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/types/optional.h"
#include "node/redis/commands/errors.h"
#include "node/redis/format/glob.h"

namespace slipstream::node::redis {
namespace {

constexpr size_t kSubscribedPatternsMax = 32;
constexpr size_t kSubscribedPatternBytesMax = 64;

bool TakesPatterns(const Call& call) { return absl::StartsWithIgnoreCase(call.words[0], "p"); }

std::set<std::string>& SubscriptionsOf(const Call& call) {
  return TakesPatterns(call) ? call.client.patterns : call.client.channels;
}

void ConfirmSubscription(const Call& call, absl::optional<absl::string_view> name, size_t count) {
  call.reply.Push(3);
  call.reply.Bulk(absl::AsciiStrToLower(call.words[0]));
  call.reply.BulkOrNull(name);
  call.reply.Integer(static_cast<int64_t>(count));
}

size_t CountSubscriptions(const ClientState& client) {
  return client.channels.size() + client.patterns.size();
}

bool NamesSentinelChannel(const Call& call, absl::string_view name) {
  if (!TakesPatterns(call)) return absl::c_linear_search(kSentinelChannels, name);
  if (name.size() > kSubscribedPatternBytesMax) return false;
  const Glob pattern(name);
  return absl::c_any_of(kSentinelChannels,
                        [&pattern](absl::string_view channel) { return pattern.Matches(channel); });
}

absl::Status Subscribe(const Call& call) {
  const Words names = call.words.subspan(1);
  // StackExchange.Redis listens there for what its own clients publish.
  if (names.size() == 1 && absl::EndsWith(names[0], "__Booksleeve_MasterChanged")) {
    ConfirmSubscription(call, names[0], 1);
    return absl::OkStatus();
  }
  std::set<std::string> all = SubscriptionsOf(call);
  for (const absl::string_view name : names) {
    all.emplace(name);
    if (NamesSentinelChannel(call, name) && all.size() <= kSubscribedPatternsMax) continue;
    return Refusal(absl::StrCat("ERR unknown command '", absl::AsciiStrToLower(call.words[0]),
                                "'; Slipstream has no pub/sub, but for the channels of a Sentinel"),
                   "Slipstream has no pub/sub");
  }
  for (const absl::string_view name : names) {
    SubscriptionsOf(call).emplace(name);
    ConfirmSubscription(call, name, CountSubscriptions(call.client));
  }
  return absl::OkStatus();
}

absl::Status Unsubscribe(const Call& call) {
  std::set<std::string>& subscribed = SubscriptionsOf(call);
  std::vector<std::string> names(call.words.begin() + 1, call.words.end());
  if (names.empty()) names.assign(subscribed.begin(), subscribed.end());
  if (names.empty()) ConfirmSubscription(call, absl::nullopt, CountSubscriptions(call.client));
  for (const std::string& name : names) {
    subscribed.erase(name);
    ConfirmSubscription(call, name, CountSubscriptions(call.client));
  }
  return absl::OkStatus();
}

constexpr CommandSpec kSubscriptionCommands[] = {
    {"psubscribe", -2, Subscribe, Access::kRead, KeyWords::kNone, Route::kClient},
    {"punsubscribe", -1, Unsubscribe, Access::kRead, KeyWords::kNone, Route::kClient},
    {"subscribe", -2, Subscribe, Access::kRead, KeyWords::kNone, Route::kClient},
    {"unsubscribe", -1, Unsubscribe, Access::kRead, KeyWords::kNone, Route::kClient},
};

}  // namespace

absl::Span<const CommandSpec> SubscriptionCommands() { return kSubscriptionCommands; }

std::string MessagesOf(const SentinelEvent& event, const ClientState& client) {
  std::string messages;
  Reply reply(&messages, client.protocol);
  const auto add = [&reply](std::initializer_list<absl::string_view> words) {
    reply.Push(words.size());
    for (const absl::string_view word : words) reply.Bulk(word);
  };
  if (client.channels.contains(std::string(event.channel)))
    add({"message", event.channel, event.text});
  for (const std::string& pattern : client.patterns) {
    if (Glob(pattern).Matches(event.channel)) add({"pmessage", pattern, event.channel, event.text});
  }
  return messages;
}

}  // namespace slipstream::node::redis
