// SHA-256 as everything here uses it, beside the two ways that OpenSSL has (docs/decisions/0012).

#define OPENSSL_SUPPRESS_DEPRECATED
#include <openssl/evp.h>
#include <openssl/sha.h>

#include <string>

#include "base/check.h"
#include "base/digest.h"
#include "benchmark/benchmark.h"

namespace slipstream::base {
namespace {

// Argument: bytes. 16 is a short key, 65 a leaf or a node of the Merkle tree.
void Lengths(benchmark::internal::Benchmark* benchmark) {
  benchmark->Arg(16)->Arg(65)->Arg(1024)->ThreadRange(1, 2)->UseRealTime();
}

void BM_Sha256(benchmark::State& state) {
  const std::string bytes(static_cast<size_t>(state.range(0)), 'b');
  for (auto unused : state) benchmark::DoNotOptimize(Sha256(bytes));
}
BENCHMARK(BM_Sha256)->Apply(Lengths);

// Leaves the padding to OpenSSL at every length.
void BM_Sha256Final(benchmark::State& state) {
  const std::string bytes(static_cast<size_t>(state.range(0)), 'b');
  Digest digest;
  for (auto unused : state) {
    SHA256_CTX context;
    SLIP_CHECK(SHA256_Init(&context) == 1);
    SLIP_CHECK(SHA256_Update(&context, bytes.data(), bytes.size()) == 1);
    SLIP_CHECK(SHA256_Final(digest.bytes.data(), &context) == 1);
    benchmark::DoNotOptimize(digest);
  }
}
BENCHMARK(BM_Sha256Final)->Apply(Lengths);

// Fetched once, the context used again: the fastest that EVP has.
void BM_Evp(benchmark::State& state) {
  static const EVP_MD* const algorithm = EVP_MD_fetch(nullptr, "SHA256", nullptr);
  EVP_MD_CTX* const context = EVP_MD_CTX_new();
  const std::string bytes(static_cast<size_t>(state.range(0)), 'b');
  Digest digest;
  for (auto unused : state) {
    SLIP_CHECK(EVP_DigestInit_ex2(context, algorithm, nullptr) == 1);
    SLIP_CHECK(EVP_DigestUpdate(context, bytes.data(), bytes.size()) == 1);
    SLIP_CHECK(EVP_DigestFinal_ex(context, digest.bytes.data(), nullptr) == 1);
    benchmark::DoNotOptimize(digest);
  }
  EVP_MD_CTX_free(context);
}
BENCHMARK(BM_Evp)->Apply(Lengths);

}  // namespace
}  // namespace slipstream::base
