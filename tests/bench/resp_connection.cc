#include "tests/bench/resp_connection.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstdint>
#include <cstring>
#include <string>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"

namespace slipstream::bench {

absl::Status SystemError(absl::string_view what) {
  return absl::UnavailableError(absl::StrCat(what, ": ", std::strerror(errno)));
}

absl::Status RespConnection::Connect(absl::string_view address) {
  Close();
  const std::pair<std::string, std::string> parts = absl::StrSplit(address, ':');
  int port = 0;
  sockaddr_in server{};
  server.sin_family = AF_INET;
  if (!absl::SimpleAtoi(parts.second, &port) ||
      inet_pton(AF_INET, parts.first.c_str(), &server.sin_addr) != 1) {
    return absl::InvalidArgumentError(absl::StrCat("not an address: ", address));
  }
  server.sin_port = htons(static_cast<uint16_t>(port));
  descriptor_ = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  if (descriptor_ < 0) return SystemError("socket");
  const int one = 1;
  setsockopt(descriptor_, IPPROTO_TCP, TCP_NODELAY, &one, sizeof(one));
  if (connect(descriptor_, reinterpret_cast<sockaddr*>(&server), sizeof(server)) != 0) {
    return SystemError("connect");
  }
  return absl::OkStatus();
}

absl::Status RespConnection::Send(absl::string_view bytes) {
  while (!bytes.empty()) {
    const ssize_t sent = send(descriptor_, bytes.data(), bytes.size(), MSG_NOSIGNAL);
    if (sent < 0 && errno == EINTR) continue;
    if (sent <= 0) return SystemError("send");
    bytes.remove_prefix(static_cast<size_t>(sent));
  }
  return absl::OkStatus();
}

absl::Status RespConnection::Receive() {
  std::array<char, 64 << 10> buffer;
  const ssize_t count = recv(descriptor_, buffer.data(), buffer.size(), 0);
  if (count < 0) return errno == EINTR ? absl::OkStatus() : SystemError("recv");
  if (count == 0) return absl::UnavailableError("the server has closed the connection");
  reader_.Append({buffer.data(), static_cast<size_t>(count)});
  return absl::OkStatus();
}

void RespConnection::Close() {
  if (descriptor_ >= 0) close(std::exchange(descriptor_, -1));
  reader_ = {};
}

}  // namespace slipstream::bench
