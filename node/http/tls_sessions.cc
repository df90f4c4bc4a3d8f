#include "node/http/tls_sessions.h"

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>
#include <sys/socket.h>

#include <cstddef>
#include <utility>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "base/check.h"

namespace slipstream::node {
namespace {

constexpr size_t kPlainRequestBytesMax = 64 << 10;

// Who has typed http:// would see nothing but a connection that ends.
void AnswerPlainRequest(const SSL* session, int where, int result) {
  if (where != SSL_CB_ACCEPT_EXIT || result > 0) return;
  // OpenSSL knows only some methods of HTTP.
  const int reason = ERR_GET_REASON(ERR_peek_last_error());
  if (reason != SSL_R_HTTP_REQUEST && reason != SSL_R_WRONG_VERSION_NUMBER) return;
  constexpr absl::string_view kBody = "this port speaks TLS: ask for https://\n";
  const std::string answer =
      absl::StrCat("HTTP/1.0 400 Bad Request\r\nContent-Length: ", kBody.size(), "\r\n\r\n", kBody);
  // A socket that is closed with bytes unread takes its answer back. The connection ends whether or
  // not these two succeed.
  std::string unread(kPlainRequestBytesMax, '\0');
  recv(SSL_get_fd(session), unread.data(), unread.size(), MSG_DONTWAIT);
  send(SSL_get_fd(session), answer.data(), answer.size(), MSG_DONTWAIT | MSG_NOSIGNAL);
}

void Configure(SSL_CTX* context) {
  SLIP_CHECK(SSL_CTX_set_min_proto_version(context, TLS1_3_VERSION) == 1);
  SSL_CTX_set_verify(context, SSL_VERIFY_PEER, nullptr);
  SSL_CTX_set_cert_verify_callback(
      context, [](X509_STORE_CTX*, void*) { return 1; }, nullptr);
  // A session that is resumed has lost the certificates between the client's and the authority.
  SSL_CTX_set_session_cache_mode(context, SSL_SESS_CACHE_OFF);
  SSL_CTX_set_num_tickets(context, 0);
  SSL_CTX_set_info_callback(context, AnswerPlainRequest);
}

std::string PemOf(const X509* certificate) {
  const BioPointer sink = WriteToMemory();
  // What cannot be written counts as not shown.
  return PEM_write_bio_X509(sink.get(), certificate) == 1 ? BytesOf(sink) : "";
}

}  // namespace

SSL* TlsSessions::Begin() {
  if (std::shared_ptr<const Credentials> now = security_.credentials(); now != credentials_) {
    credentials_ = std::move(now);
    absl::StatusOr<TlsContextPointer> context = credentials_->NewContext();
    SLIP_CHECK_OK(context.status());  // It was tried when the credentials were checked.
    context_ = *std::move(context);   // Open sessions keep theirs.
    Configure(context_.get());
  }
  SSL* const session = SSL_new(context_.get());
  SLIP_CHECK(session != nullptr);
  return session;
}

ShownCertificate ShownIn(const SSL* session) {
  const X509* const own = SSL_get0_peer_certificate(session);
  if (own == nullptr) return {};
  ShownCertificate shown{.pem = PemOf(own)};
  const STACK_OF(X509)* const between = SSL_get_peer_cert_chain(session);
  for (int i = 0; i < sk_X509_num(between); ++i) {
    shown.between_pem += PemOf(sk_X509_value(between, i));
  }
  return shown;
}

void EndSession(SSL* session) {
  if (SSL_is_init_finished(session)) SSL_shutdown(session);
  ERR_clear_error();  // Or the thread's next session would take it for its own.
}

}  // namespace slipstream::node
