// TlsSessions: the server's side of HTTPS, with the certificates that the node has at the moment.
//
// A handshake asks for the client's certificate and goes on with any or none, as probes have none.
// Whether it counts is decided for each request, whose answer can say why not.
#ifndef SLIPSTREAM_NODE_HTTP_TLS_SESSIONS_H_
#define SLIPSTREAM_NODE_HTTP_TLS_SESSIONS_H_

#include <memory>
#include <string>

#include "node/tls/credentials.h"
#include "node/tls/openssl.h"
#include "node/tls/transport_security.h"

struct ssl_st;

namespace slipstream::node {

// What the client of a session has proved to have the key of; empty if it showed nothing.
struct ShownCertificate {
  std::string pem;
  std::string between_pem;
};

// Not thread-safe; owned by the thread of an HttpServer.
class TlsSessions {
 public:
  // `security` must outlive this.
  explicit TlsSessions(const TransportSecurity* security) : security_(*security) {}

  // Returns a session for a new connection, which the caller has to free.
  ssl_st* Begin();

 private:
  const TransportSecurity& security_;
  std::shared_ptr<const Credentials> credentials_;  // What the context was made of.
  TlsContextPointer context_;
};

// After the handshake.
ShownCertificate ShownIn(const ssl_st* session);

// Tells the client that nothing follows, if that can be done at once.
void EndSession(ssl_st* session);

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_HTTP_TLS_SESSIONS_H_
