#include "storage/memory/chunk_arena.h"

#include <sys/mman.h>
#include <unistd.h>

#include <algorithm>
#include <cstdint>

#include "base/check.h"

namespace slipstream::storage {
namespace {

// What is asked of the system at once: address space only, until a chunk is used.
constexpr size_t kRegionBytes = 2 << 20;
constexpr size_t kChunksPerRegion = kRegionBytes / kChunkBytes;
// A small store takes no memory for huge pages.
constexpr size_t kPlainRegionCount = 4;
// Free chunks that keep their pages, as the next to grow needs one soon: at most 1 MiB, less where
// there is little in all.
constexpr size_t kWarmMax = 128;
constexpr size_t kWarmMaxPerRegion = kChunksPerRegion / 64;

size_t OffsetInRegion(const char* byte) { return reinterpret_cast<uintptr_t>(byte) % kRegionBytes; }

// A huge page needs an address that is a multiple of its size.
char* MapAligned() {
  void* const map = ::mmap(nullptr, 2 * kRegionBytes, PROT_READ | PROT_WRITE,
                           MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
  SLIP_CHECK(map != MAP_FAILED);
  char* const first = static_cast<char*>(map);
  const size_t before = kRegionBytes - OffsetInRegion(first);
  SLIP_CHECK(::munmap(first, before) == 0);
  if (before < kRegionBytes)
    SLIP_CHECK(::munmap(first + before + kRegionBytes, kRegionBytes - before) == 0);
  return first + before;
}

}  // namespace

ChunkArena::ChunkArena()
    : gives_back_(kChunkBytes % static_cast<size_t>(::sysconf(_SC_PAGESIZE)) == 0) {}

ChunkArena::~ChunkArena() {
  SLIP_CHECK(warm_.size() + cold_.size() == regions_.size() * kChunksPerRegion);
  for (char* const region : regions_) SLIP_CHECK(::munmap(region, kRegionBytes) == 0);
}

void ChunkArena::AllowHugePages(uint64_t bytes) {
  absl::MutexLock lock(&mutex_);
  huge_bytes_max_ = bytes;
}

char* ChunkArena::Allocate() {
  absl::MutexLock lock(&mutex_);
  if (warm_.empty() && cold_.empty()) MapRegion();
  std::vector<char*>& from = warm_.empty() ? cold_ : warm_;
  char* const chunk = from.back();
  from.pop_back();
  return chunk;
}

void ChunkArena::Free(char* chunk) {
  absl::MutexLock lock(&mutex_);
  warm_.push_back(chunk);
  while (gives_back_ && warm_.size() > WarmMax()) {
    chunk = warm_.back();
    warm_.pop_back();
    // The system would make a huge page of it again, and so bring back what is given back.
    char* const region = chunk - OffsetInRegion(chunk);
    const bool was_huge = huge_regions_.erase(region) != 0;
    // Nobody else has it yet, so that nobody waits for the system. Locked memory (mlockall) cannot
    // go back, and is used again all the same.
    mutex_.Unlock();
    if (was_huge) (void)::madvise(region, kRegionBytes, MADV_NOHUGEPAGE);
    (void)::madvise(chunk, kChunkBytes, MADV_DONTNEED);
    mutex_.Lock();
    cold_.push_back(chunk);
  }
}

size_t ChunkArena::WarmMax() const {
  const size_t few = std::min(kWarmMax, kWarmMaxPerRegion * regions_.size());
  if (regions_.size() <= kPlainRegionCount || regions_.size() > huge_bytes_max_ / kRegionBytes)
    return few;
  // To give back a part of a huge page breaks it up, and keys that expire come and go all the time.
  return std::max(few, regions_.size() * kChunksPerRegion - warm_.size() - cold_.size());
}

void ChunkArena::MapRegion() {
  char* const region = MapAligned();
  const bool is_huge =
      regions_.size() >= kPlainRegionCount && regions_.size() < huge_bytes_max_ / kRegionBytes;
  // A kernel without huge pages refuses; fine.
  (void)::madvise(region, kRegionBytes, is_huge ? MADV_HUGEPAGE : MADV_NOHUGEPAGE);
  if (is_huge) huge_regions_.insert(region);
  regions_.push_back(region);
  for (size_t end = kRegionBytes; end > 0; end -= kChunkBytes) {
    cold_.push_back(region + end - kChunkBytes);
  }
}

}  // namespace slipstream::storage
