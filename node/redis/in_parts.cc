#include "node/redis/in_parts.h"

#include <algorithm>
#include <cstdint>
#include <memory>
#include <utility>
#include <vector>

#include "absl/strings/string_view.h"
#include "node/redis/commands/errors.h"

namespace slipstream::node::redis {
namespace {

// An update holds the values of all its keys.
constexpr size_t kPartKeysMax = 200;

struct PartsRun : std::enable_shared_from_this<PartsRun> {
  PartsRun(Turn* turn, Plan plan, PartWork work, Then then)
      : turn(*turn), plan(std::move(plan)), work(std::move(work)), then(std::move(then)) {}

  void RunFrom(size_t begin) {
    const size_t end =
        begin + PartSizeOf(absl::MakeSpan(plan.keys).subspan(begin), *turn.parts().shared.rules);
    const auto go_on = [this, self = shared_from_this(), begin, end](absl::Status status) {
      if (status.ok()) status = work.on_committed();
      if (status.ok() && end == plan.keys.size()) return then(status);
      if (status.ok() && turn.parts().gate->draining()) status = DrainingError();
      if (status.ok()) return RunFrom(end);
      then(plan.access == Access::kWrite && (begin > 0 || status == DrainingError())
               ? InDoubtError(status)
               : status);
    };
    turn.Run(
        {.keys = {plan.keys.begin() + begin, plan.keys.begin() + end}, .access = plan.access},
        [this, begin, end](Update& update) { work.attempt(update, begin, end); }, go_on);
  }

  Turn& turn;
  const Plan plan;
  const PartWork work;
  Then then;
};

}  // namespace

size_t PartSizeOf(absl::Span<const std::string> keys, const KeyRules& rules) {
  keys = keys.subspan(0, kPartKeysMax);
  const auto is_serial = [&rules](const std::string& key) {
    return rules.ModeOf(key) == Mode::kSerial;
  };
  return std::max<size_t>(1, std::find_if(keys.begin(), keys.end(), is_serial) - keys.begin());
}

void RunInParts(Turn& turn, Plan plan, PartWork work, Then then) {
  std::make_shared<PartsRun>(&turn, std::move(plan), std::move(work), std::move(then))->RunFrom(0);
}

void RunEachKey(Request& request, Plan plan, Then then) {
  const auto part = std::make_shared<std::string>();
  const auto attempt = [&request, part](Update& update, size_t begin, size_t end) {
    std::vector<absl::string_view> words(request.words.begin() + begin,
                                         request.words.begin() + end + 1);
    words[0] = request.words[0];
    part->clear();
    Reply reply(part.get(), request.client.protocol);
    request.Attempt(request.spec, words, update, reply);
  };
  // Counts are added up, and the elements of arrays follow each other.
  const auto join = [&request, part, sum = int64_t{0}]() mutable {
    absl::string_view elements = *part;
    const absl::string_view head = ConsumeLine(elements).value();
    if (head[0] == '*' && sum == 0) request.reply.Array(request.words.size() - 1);
    sum += ParseInteger(head.substr(1)).value();
    if (head[0] == ':') {
      request.reply.Clear();
      request.reply.Integer(sum);
    }
    request.reply.Append(elements);
    return request.turn.memory().HoldReply(request.reply);
  };
  RunInParts(request.turn, std::move(plan), {attempt, join}, std::move(then));
}

}  // namespace slipstream::node::redis
