#include "storage/key_index/key_chunk.h"

#include <algorithm>
#include <cstring>
#include <utility>

#include "base/check.h"
#include "base/coding.h"
#include "storage/ceilings.h"

namespace slipstream::storage {
namespace {

// A key's length and, above it, its state, stand before it. A bound stands behind it.
constexpr size_t kHeadBytes = sizeof(uint16_t);
constexpr int kStateShift = 14;
static_assert(kKeyBytesCeiling < (1 << kStateShift));

// What most comparisons need of a key.
struct SortItem {
  uint64_t front = 0;  // Its first 8 bytes behind what all keys share.
  uint32_t offset = 0;
};

uint64_t FrontOf(absl::string_view key) {
  char bytes[sizeof(uint64_t)] = {};
  std::memcpy(bytes, key.data(), std::min(key.size(), sizeof(bytes)));
  return base::LoadBig64(bytes);
}

size_t CountShared(absl::string_view a, absl::string_view b, size_t count_max) {
  size_t count = 0;
  while (count < count_max && count < b.size() && a[count] == b[count]) ++count;
  return count;
}

class ChunkCursor final : public KeyCursor {
 public:
  ChunkCursor(std::shared_ptr<const KeyChunk> chunk, std::shared_ptr<const SortedOffsets> offsets,
              const ListRange& range, KeyOrder order)
      : chunk_(std::move(chunk)), offsets_(std::move(offsets)) {
    const size_t begin = CountBelow(range.first);
    const size_t end = range.end.has_value() ? CountBelow(*range.end) : offsets_->size();
    left_ = end - std::min(begin, end);
    step_ = order == KeyOrder::kRising ? 1 : -1;
    next_ = static_cast<ptrdiff_t>(order == KeyOrder::kRising ? begin : end) -
            (order == KeyOrder::kRising ? 0 : 1);
  }

  absl::Status Next() override {
    if (left_ == 0) {
      StandNowhere();
      return absl::OkStatus();
    }
    const KeyChunk::Item item = chunk_->ItemAt((*offsets_)[static_cast<size_t>(next_)]);
    StandOn(item.key, item.state);
    next_ += step_;
    --left_;
    return absl::OkStatus();
  }

 private:
  size_t CountBelow(absl::string_view key) const {
    const auto found = std::partition_point(
        offsets_->begin(), offsets_->end(),
        [this, key](uint32_t offset) { return chunk_->ItemAt(offset).key < key; });
    return static_cast<size_t>(found - offsets_->begin());
  }

  const std::shared_ptr<const KeyChunk> chunk_;
  const std::shared_ptr<const SortedOffsets> offsets_;
  ptrdiff_t next_ = 0;
  ptrdiff_t step_ = 1;
  size_t left_ = 0;
};

}  // namespace

KeyChunk::KeyChunk(size_t capacity)
    : capacity_(capacity), buffer_(std::make_unique_for_overwrite<char[]>(capacity)) {}

bool KeyChunk::Add(absl::string_view key, KeyState state) {
  const size_t bytes = BytesOf(key, state);
  if (bytes_ + bytes > capacity_) return false;
  char* const place = buffer_.get() + bytes_;
  const auto kind = static_cast<size_t>(std::min(state, KeyState::kLeastBound));
  base::StoreLittle(static_cast<uint16_t>(key.size() | kind << kStateShift), place);
  std::memcpy(place + kHeadBytes, key.data(), key.size());
  if (IsBound(state)) std::memcpy(place + kHeadBytes + key.size(), &state, sizeof(state));
  bytes_ += bytes;
  return true;
}

void KeyChunk::Append(const KeyChunk& other) {
  SLIP_CHECK(bytes_ + other.bytes_ <= capacity_);
  std::memcpy(buffer_.get() + bytes_, other.buffer_.get(), other.bytes_);
  bytes_ += other.bytes_;
}

KeyChunk::Item KeyChunk::ItemAt(uint32_t offset) const {
  const char* const place = buffer_.get() + offset;
  const auto head = base::LoadLittle<uint16_t>(place);
  Item item{.key = {place + kHeadBytes, head & ((size_t{1} << kStateShift) - 1)},
            .state = static_cast<KeyState>(head >> kStateShift)};
  if (IsBound(item.state))
    std::memcpy(&item.state, item.key.data() + item.key.size(), sizeof(item.state));
  return item;
}

uint32_t KeyChunk::OffsetBehind(uint32_t offset, const Item& item) {
  return offset + static_cast<uint32_t>(BytesOf(item.key, item.state));
}

SortedOffsets SortKeys(const KeyChunk& chunk, size_t bytes, const ListRange& range) {
  std::vector<SortItem> items;
  size_t shared = kKeyBytesCeiling;  // By all keys, from the front.
  absl::string_view first;
  for (uint32_t offset = 0; offset < bytes;) {
    const KeyChunk::Item item = chunk.ItemAt(offset);
    if (range.Contains(item.key)) {
      if (items.empty()) first = item.key;
      shared = CountShared(first, item.key, std::min(shared, first.size()));
      items.push_back({.front = 0, .offset = offset});
    }
    offset = KeyChunk::OffsetBehind(offset, item);
  }
  for (SortItem& item : items) item.front = FrontOf(chunk.ItemAt(item.offset).key.substr(shared));
  std::sort(items.begin(), items.end(), [&chunk](const SortItem& a, const SortItem& b) {
    if (a.front != b.front) return a.front < b.front;
    const int compared = chunk.ItemAt(a.offset).key.compare(chunk.ItemAt(b.offset).key);
    return compared != 0 ? compared < 0 : a.offset < b.offset;
  });
  SortedOffsets offsets;
  offsets.reserve(items.size());
  for (size_t i = 0; i < items.size(); ++i) {
    const bool comes_again =
        i + 1 < items.size() && items[i].front == items[i + 1].front &&
        chunk.ItemAt(items[i].offset).key == chunk.ItemAt(items[i + 1].offset).key;
    if (!comes_again) offsets.push_back(items[i].offset);
  }
  return offsets;
}

std::shared_ptr<const KeyChunk> CopySorted(const KeyChunk& chunk, SortedOffsets& offsets) {
  auto sorted = std::make_shared<KeyChunk>(chunk.bytes());
  for (uint32_t& offset : offsets) {
    const KeyChunk::Item item = chunk.ItemAt(offset);
    offset = static_cast<uint32_t>(sorted->bytes());
    SLIP_CHECK(sorted->Add(item.key, item.state));
  }
  return sorted;
}

std::unique_ptr<KeyCursor> NewChunkCursor(std::shared_ptr<const KeyChunk> chunk,
                                          std::shared_ptr<const SortedOffsets> offsets,
                                          const ListRange& range, KeyOrder order) {
  return std::make_unique<ChunkCursor>(std::move(chunk), std::move(offsets), range, order);
}

}  // namespace slipstream::storage
