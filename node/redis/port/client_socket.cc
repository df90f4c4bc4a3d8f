#include "node/redis/port/client_socket.h"

#include <openssl/err.h>
#include <openssl/ssl.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cerrno>
#include <string>
#include <utility>

#include "base/check.h"

namespace slipstream::node::redis {
namespace {

constexpr size_t kPlainInputBytesMax = 256 << 10;

absl::optional<size_t> MovedBytes(ssize_t result) {
  if (result > 0) return result;
  if (result < 0 && (errno == EAGAIN || errno == EINTR)) return 0;
  return absl::nullopt;
}

// Returns whether the call that has returned `result` may be made again.
bool IsOnlyBlocked(SSL* session, int result) {
  const int error = SSL_get_error(session, result);
  ERR_clear_error();  // Or the thread's next session would take it for its own.
  return error == SSL_ERROR_WANT_READ || error == SSL_ERROR_WANT_WRITE;
}

}  // namespace

ClientSocket::ClientSocket(int socket_fd, SSL* session) : socket_fd_(socket_fd), session_(session) {
  // A client that has vanished gives its descriptor back. Without this, it only takes longer.
  constexpr int kOn = 1;
  setsockopt(socket_fd, SOL_SOCKET, SO_KEEPALIVE, &kOn, sizeof(kOn));
  if (session == nullptr) return;
  SLIP_CHECK(SSL_set_fd(session, socket_fd) == 1);
  SSL_set_accept_state(session);
  SSL_set_mode(session, SSL_MODE_ENABLE_PARTIAL_WRITE | SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER |
                            SSL_MODE_RELEASE_BUFFERS);
}

ClientSocket::~ClientSocket() {
  if (session_ != nullptr) EndSession(session_);
  SSL_free(session_);
  close(socket_fd_);
}

bool ClientSocket::ShakeHands() {
  if (!std::exchange(has_begun_, true) && !CheckFirstByte()) return false;
  ERR_clear_error();
  const int result = SSL_do_handshake(session_);
  read_needs_room_ = SSL_want_write(session_);
  if (result != 1) return IsOnlyBlocked(session_, result);
  shown_ = ShownIn(session_);
  needs_handshake_ = false;
  return true;
}

absl::optional<size_t> ClientSocket::Read(absl::Span<char> buffer) {
  if (session_ == nullptr) return MovedBytes(recv(socket_fd_, buffer.data(), buffer.size(), 0));
  return ReadRecords(buffer);
}

absl::optional<size_t> ClientSocket::Write(absl::string_view bytes) {
  if (session_ == nullptr)
    return MovedBytes(send(socket_fd_, bytes.data(), bytes.size(), MSG_NOSIGNAL));
  size_t written = 0;
  ERR_clear_error();
  const int result = SSL_write_ex(session_, bytes.data(), bytes.size(), &written);
  return result == 1 || IsOnlyBlocked(session_, result) ? absl::make_optional(written)
                                                        : absl::nullopt;
}

absl::optional<size_t> ClientSocket::ReadRecords(absl::Span<char> buffer) {
  size_t total = 0;
  ERR_clear_error();
  // Only whole records, so that none stays behind in the session.
  for (size_t bytes = 0; !has_ended_ && buffer.size() - total >= SSL3_RT_MAX_PLAIN_LENGTH;
       total += bytes) {
    const int result = SSL_read_ex(session_, &buffer[total], buffer.size() - total, &bytes);
    if (result == 1) continue;
    has_ended_ = !IsOnlyBlocked(session_, result);
    break;
  }
  read_needs_room_ = has_ended_ || SSL_want_write(session_);
  return has_ended_ && total == 0 ? absl::nullopt : absl::make_optional(total);
}

bool ClientSocket::CheckFirstByte() {
  char first = 0;
  if (recv(socket_fd_, &first, 1, MSG_PEEK) != 1 || first == SSL3_RT_HANDSHAKE) return true;
  // A socket that is closed with bytes unread takes its answer back. It ends in any case.
  constexpr absl::string_view kAnswer =
      "-ERR this port speaks TLS: use rediss://, or redis-cli --tls\r\n";
  std::string unread(kPlainInputBytesMax, '\0');
  recv(socket_fd_, unread.data(), unread.size(), 0);
  send(socket_fd_, kAnswer.data(), kAnswer.size(), MSG_NOSIGNAL);
  return false;
}

}  // namespace slipstream::node::redis
