#include "node/redis/row.h"

#include <array>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/time/time.h"

namespace slipstream::node::redis {
namespace {

// Other clients of the key wait meanwhile.
constexpr absl::Duration kRowTimeMax = absl::Milliseconds(20);

}  // namespace

bool Row::BeginsWith(const CommandSpec& spec) {
  constexpr std::array<absl::string_view, 11> kEdits = {"hdel",  "hincrby", "hmset", "hset",
                                                        "lpush", "rpush",   "sadd",  "srem",
                                                        "zadd",  "zincrby", "zrem"};
  return spec.access == Access::kWrite && absl::c_linear_search(kEdits, spec.name);
}

bool Row::GoesOnWith(absl::string_view name, Words words) {
  if (words.size() < 2 || words[1] != name) return false;
  const CommandSpec* const spec = FindCommand(words).value_or(nullptr);
  return spec != nullptr && spec->access == Access::kWrite && spec->route == Route::kUpdate &&
         spec->key_words == KeyWords::kFirst;
}

absl::optional<absl::Status> Row::Run(Then then) {
  const auto attempt = [this](Update& update) { Attempt(update); };
  absl::optional<absl::Status> outcome = first_.turn.TryAtOnce(plan_, attempt);
  if (!outcome.has_value()) first_.turn.Run(plan_, attempt, std::move(then));
  return outcome;
}

void Row::Attempt(Update& update) {
  replies_.clear();
  reply_ends_.clear();
  Keyspace keys(&update, &first_.shared(), first_.prefix());
  for (const Words words : commands_) {
    if (update.is_in_vain() ||
        (!reply_ends_.empty() && first_.shared().Now() - update.now() > kRowTimeMax))
      break;
    Reply reply(&replies_, first_.client.protocol);
    first_.Attempt(**FindCommand(words), words, keys, reply);
    reply_ends_.push_back(replies_.size());
  }
  keys.WriteDrafts();
  has_failed_ = !update.status().ok();
}

bool Row::Answer(const absl::Status& outcome, std::string& replies) {
  if (!outcome.ok() && has_failed_) return false;
  const absl::Status told = first_.client.user->identity.grants.Conceal(outcome);
  const UpdateResult result = first_.turn.current_result();
  for (size_t index = 0, begin = 0; index < size(); ++index) {
    if (outcome.ok()) {
      replies.append(replies_, begin, reply_ends_[index] - begin);
      begin = reply_ends_[index];
    }
    first_.turn.Note(result);
    first_.turn.EndReply((*FindCommand(commands_[index]))->name, told);
  }
  return true;
}

}  // namespace slipstream::node::redis
