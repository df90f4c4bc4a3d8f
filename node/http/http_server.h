// HttpServer: HTTP/1.1 for operators, probes and monitoring, on libevent's evhttp. One thread reads
// all connections and runs the handler, so that neither many clients nor slow ones cost the node
// more than that thread.
#ifndef SLIPSTREAM_NODE_HTTP_HTTP_SERVER_H_
#define SLIPSTREAM_NODE_HTTP_HTTP_SERVER_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <thread>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "node/http/http_message.h"
#include "node/sockets/listen_sockets.h"
#include "node/tls/transport_security.h"

namespace slipstream::node {

struct HttpServerOptions {
  // The certificates for HTTPS, which must outlive the server; null: nothing is encrypted.
  const TransportSecurity* security = nullptr;
  // Hears why a certificate that a client showed does not count. Must not block; may be empty.
  std::function<void(const absl::Status&)> on_client_refused;
  // Beyond either of these two, the connection is closed that has waited longest for its client: a
  // client that has something to say gets in, whoever else holds connections open. Clients with a
  // certificate and strangers can each count on a half.
  size_t connections_max = 256;
  size_t held_bytes_max = 128 << 20;    // Of requests that are not whole, and answers not taken.
  size_t headers_bytes_max = 16 << 10;  // Of a request, its first line too.
  size_t body_bytes_max = 12 << 20;     // The longest value, in base64.
  absl::Duration silence_max = absl::Seconds(60);  // Then a connection is closed.
};

// Thread-safe. The process must ignore SIGPIPE, as clients may go at any time.
class HttpServer {
 public:
  using Handler = std::function<void(HttpRequest, HttpReply)>;

  // Serves at `sockets`. `handler` runs on the server's thread: meanwhile nobody else is answered.
  // It may reply later, and has to bound how many requests wait for that.
  HttpServer(ListenSockets sockets, const HttpServerOptions& options, Handler handler);
  // Closes all connections. No reply may be owed by another thread.
  ~HttpServer();
  HttpServer(const HttpServer&) = delete;
  HttpServer& operator=(const HttpServer&) = delete;

  uint16_t port() const { return sockets_.port(); }

 private:
  class Loop;

  const ListenSockets sockets_;
  const std::unique_ptr<Loop> loop_;
  std::thread thread_;  // Made by the constructor, joined by the destructor.
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_HTTP_HTTP_SERVER_H_
