#include "node/redis/port/connection.h"

#include <utility>

#include "absl/strings/string_view.h"
#include "node/sockets/endpoint.h"
#include "node/threads/real_clock.h"

namespace slipstream::node::redis {
namespace {

constexpr size_t kUnsentBytesMax = 16 << 20;
// More than the buffers of two sockets hold.
constexpr size_t kEarlyInputBytesMax = 16 << 20;
constexpr size_t kEarlyChunkBytes = 64 << 10;
constexpr size_t kKeptOutputBytesMax = 4 << 10;

Identify IdentifyBy(const ClientSocket* socket, const TransportSecurity* security) {
  return [=] {
    return security->IdentifyClient(socket->shown().pem, socket->shown().between_pem, WallNow());
  };
}

void ClearOutput(std::string& output) {
  output.clear();
  if (output.capacity() > kKeptOutputBytesMax) output.shrink_to_fit();
}

}  // namespace

Connection::Connection(ConnectionParts* parts, int64_t id, int socket_fd, Transport transport)
    : parts_(*parts),
      id_(id),
      socket_(socket_fd, transport == Transport::kTls ? parts->sessions->Begin() : nullptr),
      conversation_(
          parts->port, &parts->post, {.id = id, .host = HostOf(RemoteAddressOf(socket_fd))},
          transport == Transport::kTls ? IdentifyBy(&socket_, parts->security) : nullptr,
          [socket_fd] { return HasHungUp(socket_fd); }, [this] { EndTurn(); }),
      readable_(parts->events, socket_fd, EV_READ, [this] { Receive(); }),
      writable_(parts->events, socket_fd, EV_WRITE,
                [this] { output_.empty() ? Receive() : Send(); }),
      stranger_since_(SteadyNow()) {
  readable_.set_on(true);
}

void Connection::Drain() {
  reads_ = false;
  Settle();
}

void Connection::DrainIfQuiet() {
  if (std::exchange(is_quiet_, true) && !conversation_.is_busy()) Drain();
}

void Connection::DrainIfNeedsActiveNode() {
  if (conversation_.needs_active_node()) Drain();
}

void Connection::Publish(const SentinelEvent& event) {
  if (is_aborted_ || is_closed_) return;
  messages_ += conversation_.MessagesOf(event);
  if (messages_.empty() || conversation_.is_busy()) return;
  is_congested() ? Abort() : EndTurn();
}

void Connection::Abort() {
  is_aborted_ = true;
  sent_bytes_ = early_bytes_ = 0;
  early_input_.clear();
  ClearOutput(output_);
  Drain();
}

void Connection::AbortIfStranger(absl::Duration time_max) {
  if (!stranger_since_.has_value() || conversation_.is_busy() || is_socket_lent_ ||
      SteadyNow() - *stranger_since_ < time_max)
    return;
  conversation_.Authenticate() ? stranger_since_.reset() : Abort();
}

void Connection::Receive() {
  // Most clients wait for their replies, so the event is switched off only for those that do not.
  if (!awaits_input()) return readable_.set_on(false);
  if (socket_.needs_handshake()) return ShakeHands();
  const absl::optional<size_t> bytes = socket_.Read(absl::MakeSpan(parts_.read_buffer));
  if (!bytes.has_value()) return Drain();
  if (*bytes > 0) Take({parts_.read_buffer.data(), *bytes});
  Serve();
}

void Connection::ShakeHands() {
  is_socket_lent_ = true;
  readable_.set_on(false);
  writable_.set_on(false);
  parts_.run_on_handshake_thread([this](const absl::Status& taken) {
    parts_.post([this, goes_on = taken.ok() && socket_.ShakeHands()] {
      is_socket_lent_ = false;
      goes_on ? Settle() : Abort();
    });
  });
}

void Connection::Take(absl::string_view bytes) {
  parts_.port->shared.counts.received_bytes += bytes.size();
  if (is_idle() && early_input_.empty()) return conversation_.Append(bytes);
  if (early_input_.empty() || early_input_.back().size() >= kEarlyChunkBytes)
    early_input_.emplace_back();
  early_input_.back().append(bytes.data(), bytes.size());
  early_bytes_ += bytes.size();
}

void Connection::Serve() {
  if (!is_turn_due()) return Settle();
  if (parts_.port->shared.service->host->IsWaking()) return Hold();
  if (conversation_.TakeHeld()) return HoldForGroup();
  conversation_.RunTurn();
  conversation_.is_busy() ? Settle() : EndTurn();
}

// It reads on meanwhile, as the end of a connection comes only behind all that was sent on it.
void Connection::Hold() {
  is_held_ = true;
  parts_.port->shared.service->host->RunWhenAwake(
      [this](const absl::Status&) { parts_.post([this] { Release(); }); });
  Settle();
}

void Connection::HoldForGroup() {
  is_held_ = true;
  parts_.port->shared.group->WhenSettled([this] { parts_.post([this] { Release(); }); });
  Settle();
}

void Connection::Release() {
  is_held_ = false;
  Settle();
}

void Connection::EndTurn() {
  std::string& replies = conversation_.replies();
  if (output_.empty()) {
    output_.swap(replies);
  } else {
    output_ += replies;
  }
  ClearOutput(replies);
  if (!messages_.empty()) output_ += std::exchange(messages_, {});
  if (conversation_.is_over()) reads_ = false;
  is_aborted_ ? Abort() : Send();
}

void Connection::Send() {
  if (!output_.empty()) {
    const absl::optional<size_t> bytes =
        socket_.Write(absl::string_view(output_).substr(sent_bytes_));
    if (!bytes.has_value()) return Abort();
    sent_bytes_ += *bytes;
    parts_.port->shared.counts.sent_bytes += *bytes;
    if (sent_bytes_ > output_.size() / 2) output_.erase(0, std::exchange(sent_bytes_, 0));
    if (output_.empty()) ClearOutput(output_);
  }
  Settle();
}

bool Connection::is_idle() const {
  return !is_held_ && !conversation_.is_busy() && conversation_.needs_input();
}

bool Connection::is_congested() const { return output_.size() - sent_bytes_ >= kUnsentBytesMax; }

// Many clients send all of a pipeline before they read, so both sides would wait for good.
bool Connection::awaits_input() const {
  return reads_ && !is_socket_lent_ &&
         (is_idle() || is_congested() || (is_held_ && early_bytes_ < kEarlyInputBytesMax));
}

bool Connection::is_turn_due() const {
  return !is_aborted_ && !is_held_ && !conversation_.is_busy() && !conversation_.needs_input() &&
         !conversation_.is_over() && !is_congested();
}

void Connection::Settle() {
  if (is_closed_) return;
  is_quiet_ = false;
  const bool is_busy = conversation_.is_busy();
  if (!early_input_.empty() && is_idle()) {
    conversation_.Append(early_input_.front());
    early_bytes_ -= early_input_.front().size();
    early_input_.pop_front();
  }
  if (awaits_input()) readable_.set_on(true);
  writable_.set_on(!output_.empty() || (awaits_input() && socket_.read_needs_room()));
  // Other connections come first.
  if (is_turn_due() && !std::exchange(is_turn_posted_, true)) {
    parts_.post([this] {
      is_turn_posted_ = false;
      Serve();
    });
  }
  is_closed_ =
      !reads_ && !is_busy && !is_held_ && !is_socket_lent_ && !is_turn_posted_ && output_.empty();
  if (is_closed_) parts_.on_closed(id_);

  if (!is_busy) conversation_bytes_ = conversation_.memory_bytes();
  const size_t before = std::exchange(
      held_bytes_,
      is_closed_ || is_aborted_ ? 0 : conversation_bytes_ + early_bytes_ + output_.capacity());
  if (held_bytes_ != before) parts_.on_held(id_, held_bytes_);
}

}  // namespace slipstream::node::redis
