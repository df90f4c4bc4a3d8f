// What becomes of OpenSSL when the process ends.

#ifndef SLIPSTREAM_NODE_TLS_OPENSSL_EXIT_H_
#define SLIPSTREAM_NODE_TLS_OPENSSL_EXIT_H_

namespace slipstream::node {

// Process-wide, before the first use of OpenSSL: keeps it from freeing its state in exit(3).
// Threads of gRPC outlive main, and may be using that state.
void KeepOpenSslAtExit();

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_TLS_OPENSSL_EXIT_H_
