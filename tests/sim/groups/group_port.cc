#include "tests/sim/groups/group_port.h"

#include <memory>
#include <utility>

namespace slipstream::sim {

GroupPort::GroupPort(NodeHost* host, World* world)
    : CallHost(host, world),
      group_("site", kDownAfter,
             {.service = &service(),
              .news = &host->group_news(),
              .now = [host] { return host->Uptime(); },
              .wake = [this] { Wake(); },
              .find_conditions =
                  [this] {
                    auto all = parts_.standing.FitnessAt(service(), Now()).conditions;
                    all.insert(all.end(), conditions_.begin(), conditions_.end());
                    return all;
                  },
              .describe = [host](gossip::GroupStanding& own) { own.port = host->index(); }}),
      parts_{.shared = {.service = &service(),
                        .rules = &rules_,
                        .users = [] { return nullptr; },
                        .group = &group_},
             .gate = &gate_,
             .access_log = &access_log_,
             .standing = {.is_in_group = true}} {}

void GroupPort::Start() {
  host_.group_news().set_listener([this] { Wake(); });
  Tick();
}

void GroupPort::Send(const std::string& command, OnReply on_reply) {
  const Place connection = connections_.emplace(connections_.end());
  connection->on_reply = std::move(on_reply);
  connection->conversation.emplace(
      &parts_, &post_, node::redis::ClientState(), /*identify=*/nullptr,
      /*has_hung_up=*/[] { return false; }, [this, connection] { EndTurn(connection); });
  connection->conversation->Append(command + "\r\n");
  host_.Soon([this, connection] { Serve(connection); });
}

void GroupPort::Wake() {
  if (!std::exchange(is_woken_, true)) host_.Soon([this] { Tick(); });
}

void GroupPort::Tick() {
  is_woken_ = false;
  const gossip::Door before = group_.door();
  host_.Later(group_.Tick(), [this, count = ++tick_count_] {
    if (count == tick_count_) Tick();
  });
  if (group_.door() != before) host_.Record("door", static_cast<uint64_t>(group_.door()), 0);
}

void GroupPort::Serve(Place connection) {
  connection->conversation->RunTurn();
  if (!connection->conversation->is_busy()) EndTurn(connection);
}

void GroupPort::EndTurn(Place connection) {
  if (connection->conversation->TakeHeld()) {
    return group_.WhenSettled(
        [this, connection] { host_.Soon([this, connection] { Serve(connection); }); });
  }
  connection->on_reply(connection->conversation->replies());
  host_.Soon([this, connection] { connections_.erase(connection); });
}

void GroupPort::Post(absl::AnyInvocable<void()> task) {
  host_.Soon(
      [shared = std::make_shared<absl::AnyInvocable<void()>>(std::move(task))] { (*shared)(); });
}

}  // namespace slipstream::sim
