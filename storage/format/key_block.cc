#include "storage/format/key_block.h"

#include <algorithm>
#include <cstring>
#include <utility>

#include "absl/strings/str_format.h"
#include "base/check.h"
#include "base/coding.h"
#include "base/crc32c.h"
#include "storage/ceilings.h"

namespace slipstream::storage {
namespace {

constexpr size_t kBlockCrcBytes = sizeof(uint32_t);
// What a block has at least for each byte of the next one's separator.
constexpr size_t kBytesPerSeparatorByte = 32;
// The lowest bits of a key's second number.
constexpr int kStateBits = 2;
constexpr size_t kBoundBytesMax = 5;

size_t CountShared(absl::string_view a, absl::string_view b) {
  const size_t count_max = std::min(a.size(), b.size());
  size_t count = 0;
  while (count < count_max && a[count] == b[count]) ++count;
  return count;
}

// Appends `value`, seven bits a byte, the lowest first; all bytes but the last have the highest bit
// set.
void AppendVarint(uint64_t value, std::string& bytes) {
  while (value >= 0x80) {
    bytes.push_back(static_cast<char>(value | 0x80));
    value >>= 7;
  }
  bytes.push_back(static_cast<char>(value));
}

// Takes a number of up to three bytes from the front of `bytes`; a longer one, or none, gives
// UINT32_MAX.
uint32_t TakeVarint(absl::string_view& bytes) {
  uint32_t value = 0;
  for (size_t i = 0; i < 3 && i < bytes.size(); ++i) {
    const auto byte = static_cast<uint8_t>(bytes[i]);
    value |= uint32_t{byte & 0x7fu} << (7 * i);
    if (byte < 0x80) {
      bytes.remove_prefix(i + 1);
      return value;
    }
  }
  return UINT32_MAX;
}

// A bound stands as its distance from the one before it in the block: twice that if it is not less,
// else twice that less one.
void AppendBound(KeyState bound, KeyState last, std::string& bytes) {
  const auto from = static_cast<uint64_t>(last);
  const auto to = static_cast<uint64_t>(bound);
  AppendVarint(to >= from ? 2 * (to - from) : 2 * (from - to) - 1, bytes);
}

// Takes the bound behind `last` from the front of `bytes`; kGone if none stands there.
KeyState TakeBound(KeyState last, absl::string_view& bytes) {
  uint64_t number = 0;
  for (size_t i = 0; i < kBoundBytesMax && i < bytes.size(); ++i) {
    const auto byte = static_cast<uint8_t>(bytes[i]);
    number |= uint64_t{byte & 0x7fu} << (7 * i);
    if (byte >= 0x80) continue;
    bytes.remove_prefix(i + 1);
    const auto from = static_cast<uint64_t>(last);
    const uint64_t to = number % 2 == 0 ? from + number / 2 : from - (number + 1) / 2;
    const auto bound = static_cast<KeyState>(to);
    return to <= UINT32_MAX && IsBound(bound) ? bound : KeyState::kGone;
  }
  return KeyState::kGone;
}

}  // namespace

absl::string_view SeparatorOf(absl::string_view last, absl::string_view first) {
  return first.substr(0, CountShared(last, first) + 1);
}

void KeyBlockBuilder::Add(absl::string_view key, KeyState state) {
  if (last_key_.empty()) {
    bytes_.assign(kBlockCrcBytes, '\0');
    key_count_ = 0;
    raw_bytes_ = 0;
    last_bound_ = {};
  }
  const size_t shared = CountShared(last_key_, key);
  const absl::string_view rest = key.substr(shared);
  AppendVarint(static_cast<uint32_t>(shared), bytes_);
  AppendVarint(
      rest.size() << kStateBits | static_cast<size_t>(std::min(state, KeyState::kLeastBound)),
      bytes_);
  if (IsBound(state)) AppendBound(state, std::exchange(last_bound_, state), bytes_);
  bytes_.append(rest.data(), rest.size());
  last_key_.replace(shared, last_key_.size() - shared, rest.data(), rest.size());
  ++key_count_;
  raw_bytes_ += key.size();
}

bool KeyBlockBuilder::IsFull(absl::string_view separator) const {
  if (raw_bytes_ >= kKeyBlockRawBytesMax) return true;
  return (bytes_.size() >= kKeyBlockBytes || key_count_ >= kKeyBlockKeysMax) &&
         bytes_.size() >= separator.size() * kBytesPerSeparatorByte;
}

absl::string_view KeyBlockBuilder::Finish() {
  SLIP_CHECK(!empty());
  const uint32_t crc = base::Crc32c(absl::string_view(bytes_).substr(kBlockCrcBytes));
  base::StoreLittle(crc, bytes_.data());
  last_key_.clear();
  return bytes_;
}

absl::Status KeyBlock::Decode(absl::string_view bytes) {
  entries_.clear();
  if (bytes.size() <= kBlockCrcBytes) {
    return absl::DataLossError(absl::StrFormat("key block of %d bytes", bytes.size()));
  }
  absl::string_view rest = bytes.substr(kBlockCrcBytes);
  const auto stored = base::LoadLittle<uint32_t>(bytes.data());
  if (const uint32_t crc = base::Crc32c(rest); crc != stored) {
    return absl::DataLossError(absl::StrFormat("key block crc 0x%08x != 0x%08x", crc, stored));
  }
  size_t last_begin = 0;
  size_t last_bytes = 0;
  KeyState last_bound{};
  size_t end = 0;  // Of what is written out.
  while (!rest.empty()) {
    const uint32_t shared = TakeVarint(rest);
    const uint32_t tail = shared == UINT32_MAX ? UINT32_MAX : TakeVarint(rest);
    const uint32_t tail_bytes = tail >> kStateBits;
    auto state = static_cast<KeyState>(tail & ((1 << kStateBits) - 1));
    const bool has_bound = IsBound(state);
    if (has_bound) state = last_bound = TakeBound(last_bound, rest);
    const size_t key_bytes = size_t{shared} + tail_bytes;
    const bool is_sound = tail != UINT32_MAX && shared <= last_bytes && tail_bytes <= rest.size() &&
                          key_bytes >= 1 && key_bytes <= kKeyBytesCeiling &&
                          has_bound == IsBound(state) && end < kKeyBlockRawBytesMax;
    // Of the byte behind what is shared the new key has the greater one, or it alone has one.
    const bool is_above =
        is_sound && tail_bytes != 0 &&
        (shared == last_bytes ||
         static_cast<uint8_t>(rest.front()) > static_cast<uint8_t>(keys_[last_begin + shared]));
    if (!is_above) {
      const size_t count = entries_.size();
      entries_.clear();
      return absl::DataLossError(absl::StrFormat("key block: no key after the first %d", count));
    }
    if (keys_.size() < end + key_bytes) keys_.resize(std::max(2 * keys_.size(), end + key_bytes));
    char* const key = keys_.data() + end;
    std::memcpy(key, keys_.data() + last_begin, shared);
    std::memcpy(key + shared, rest.data(), tail_bytes);
    rest.remove_prefix(tail_bytes);
    entries_.push_back({.begin = static_cast<uint32_t>(end),
                        .bytes = static_cast<uint16_t>(key_bytes),
                        .state = state});
    last_begin = end;
    last_bytes = key_bytes;
    end += key_bytes;
  }
  return absl::OkStatus();
}

size_t KeyBlock::CountBelow(absl::string_view key) const {
  size_t low = 0;
  size_t high = size();
  while (low < high) {
    const size_t middle = low + (high - low) / 2;
    if (this->key(middle) < key) {
      low = middle + 1;
    } else {
      high = middle;
    }
  }
  return low;
}

}  // namespace slipstream::storage
