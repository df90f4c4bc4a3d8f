#include "base/digest.h"

// The functions for SHA-256 alone. OpenSSL would have one use EVP, which takes half as long
// again for short input, more in several threads: it allocates, and counts references that all
// threads share (docs/decisions/0012).
#define OPENSSL_SUPPRESS_DEPRECATED
#include <openssl/sha.h>

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "base/check.h"
#include "base/coding.h"

namespace slipstream::base {
namespace {

// The least that FIPS 180-4, 5.1.1, adds to a message: a byte 0x80, and its length in bits.
constexpr size_t kLengthBytes = sizeof(uint64_t);
constexpr size_t kPaddingBytesMin = 1 + kLengthBytes;
constexpr size_t kBlockBytes = SHA256_CBLOCK;
constexpr size_t kShortBytesMax = 2 * kBlockBytes - kPaddingBytesMin;

// Keys, leaves and nodes are this short. Padded here, they are hashed in one call, where
// SHA256_Final makes one for each block and wipes its buffer.
Digest Sha256OfShort(absl::string_view bytes) {
  std::array<uint8_t, 2 * kBlockBytes> padded = {};
  const size_t padded_bytes =
      bytes.size() + kPaddingBytesMin <= kBlockBytes ? kBlockBytes : 2 * kBlockBytes;
  std::copy(bytes.begin(), bytes.end(), reinterpret_cast<char*>(padded.data()));
  padded[bytes.size()] = 0x80;
  StoreBig64(8 * bytes.size(), &padded[padded_bytes - kLengthBytes]);

  SHA256_CTX context;
  SLIP_CHECK(SHA256_Init(&context) == 1);
  SLIP_CHECK(SHA256_Update(&context, padded.data(), padded_bytes) == 1);
  // The digest is the state after the last block: eight words, highest byte first.
  Digest digest;
  for (size_t word = 0; word < 8; word += 2) {
    StoreBig64((uint64_t{context.h[word]} << 32) | context.h[word + 1], &digest.bytes[4 * word]);
  }
  return digest;
}

}  // namespace

Digest Sha256(absl::string_view bytes) {
  if (bytes.size() <= kShortBytesMax) return Sha256OfShort(bytes);
  Digest digest;
  SHA256_CTX context;
  SLIP_CHECK(SHA256_Init(&context) == 1);
  SLIP_CHECK(SHA256_Update(&context, bytes.data(), bytes.size()) == 1);
  SLIP_CHECK(SHA256_Final(digest.bytes.data(), &context) == 1);
  return digest;
}

ValueDigest DigestOfValue(absl::string_view value) {
  const Digest digest = Sha256(value);
  ValueDigest result;
  std::copy_n(digest.bytes.begin(), result.bytes.size(), result.bytes.begin());
  return result;
}

std::string ToHex(const Digest& digest) { return absl::BytesToHexString(digest.view()); }

bool FromHex(absl::string_view hex, Digest& digest) {
  if (hex.size() != 2 * digest.bytes.size()) return false;
  if (!std::all_of(hex.begin(), hex.end(), absl::ascii_isxdigit)) return false;
  const std::string bytes = absl::HexStringToBytes(hex);
  std::copy(bytes.begin(), bytes.end(), digest.bytes.begin());
  return true;
}

}  // namespace slipstream::base
