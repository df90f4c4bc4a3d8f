#include "base/sha256_stream.h"

// As in digest.cc.
#define OPENSSL_SUPPRESS_DEPRECATED
#include <openssl/sha.h>

#include "base/check.h"

namespace slipstream::base {

struct Sha256Stream::State : SHA256_CTX {};

Sha256Stream::Sha256Stream() : state_(std::make_unique<State>()) {
  SLIP_CHECK(SHA256_Init(state_.get()) == 1);
}

Sha256Stream::Sha256Stream(Sha256Stream&&) noexcept = default;
Sha256Stream::~Sha256Stream() = default;

void Sha256Stream::Add(absl::string_view bytes) {
  SLIP_CHECK(SHA256_Update(state_.get(), bytes.data(), bytes.size()) == 1);
}

Digest Sha256Stream::Finish() {
  Digest digest;
  SLIP_CHECK(SHA256_Final(digest.bytes.data(), state_.get()) == 1);
  SLIP_CHECK(SHA256_Init(state_.get()) == 1);
  return digest;
}

}  // namespace slipstream::base
