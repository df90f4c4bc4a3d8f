#include "node/tls/openssl_exit.h"

#include <openssl/crypto.h>

#include "base/check.h"

namespace slipstream::node {

void KeepOpenSslAtExit() { SLIP_CHECK(OPENSSL_init_crypto(OPENSSL_INIT_NO_ATEXIT, nullptr) == 1); }

}  // namespace slipstream::node
