// The only function of ISA-L that we call. Debian has no static form of that library. A program
// with this definition does not need the shared one, and so runs wherever it is copied.
//
// ISA-L is faster on long buffers, so the daemon keeps it.

#include <array>
#include <cstddef>
#include <cstdint>
#include <cstring>

namespace {

// Castagnoli's, with its bits reversed.
constexpr uint32_t kPolynomial = 0x82f63b78;

// Entry [n][b] is the CRC of the byte b followed by n zero bytes.
constexpr auto kTables = [] {
  std::array<std::array<uint32_t, 256>, 8> tables{};
  for (uint32_t byte = 0; byte < 256; ++byte) {
    uint32_t crc = byte;
    for (auto& table : tables) {
      for (int bit = 0; bit < 8; ++bit) crc = (crc >> 1) ^ ((crc & 1) * kPolynomial);
      table[byte] = crc;
    }
  }
  return tables;
}();

// Slicing-by-8, for any processor.
uint32_t ExtendByTables(uint32_t crc, const unsigned char* bytes, size_t count) {
  for (; count >= 8; bytes += 8, count -= 8) {
    uint32_t next = 0;
    for (size_t i = 0; i < 4; ++i) {
      next ^= kTables[7 - i][bytes[i] ^ ((crc >> (8 * i)) & 0xff)] ^ kTables[3 - i][bytes[4 + i]];
    }
    crc = next;
  }
  for (; count > 0; ++bytes, --count) crc = (crc >> 8) ^ kTables[0][(crc ^ *bytes) & 0xff];
  return crc;
}

#if defined(__x86_64__)
__attribute__((target("sse4.2"))) uint32_t ExtendBySse42(uint32_t crc, const unsigned char* bytes,
                                                         size_t count) {
  for (; count >= 8; bytes += 8, count -= 8) {
    uint64_t word = 0;
    std::memcpy(&word, bytes, sizeof(word));
    crc = static_cast<uint32_t>(__builtin_ia32_crc32di(crc, word));
  }
  return ExtendByTables(crc, bytes, count);
}
#endif

}  // namespace

extern "C" unsigned int crc32_iscsi(unsigned char* buffer, int length, unsigned int crc) {
  const auto count = static_cast<size_t>(length);
#if defined(__x86_64__)
  if (__builtin_cpu_supports("sse4.2")) return ExtendBySse42(crc, buffer, count);
#endif
  return ExtendByTables(crc, buffer, count);
}
