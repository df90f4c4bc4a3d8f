#include "node/tls/openssl_exit.h"

#include <openssl/rand.h>

#include <cstdlib>

#include "gtest/gtest.h"

namespace slipstream::node {
namespace {

bool DrawsAByte() {
  unsigned char byte = 0;
  return RAND_bytes(&byte, 1) == 1;
}

[[noreturn]] void DrawBeforeAndDuringExit() {
  // Handlers run in reverse order, so this one runs after any of OpenSSL's.
  std::atexit([] { std::_Exit(DrawsAByte() ? 0 : 1); });
  KeepOpenSslAtExit();
  if (!DrawsAByte()) std::_Exit(2);
  std::exit(3);
}

TEST(OpenSslExitDeathTest, OpenSslWorksUntilTheProcessIsGone) {
  EXPECT_EXIT(DrawBeforeAndDuringExit(), ::testing::ExitedWithCode(0), "");
}

}  // namespace
}  // namespace slipstream::node
