// A hostile file `floor`: it is refused, or says the same when it is written again; and a store
// that has it is refused, or keeps its live key and brings no deleted one back.
//
// Input: the file, after one byte. The checksum is made valid, unless that byte is 0.

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "base/check.h"
#include "base/coding.h"
#include "base/crc32c.h"
#include "base/random.h"
#include "storage/engine.h"
#include "storage/entry.h"
#include "storage/floor.h"
#include "storage/format/floor_file.h"
#include "storage/io/file_system.h"
#include "storage/io/memory_file_system.h"
#include "storage/options.h"
#include "storage/testing/small_store.h"

namespace slipstream::storage {
namespace {

using testing::kDirectory;
using testing::Noon;
using testing::SmallOptions;

std::unique_ptr<MemoryFileSystem> MakeStore() {
  auto fs = std::make_unique<MemoryFileSystem>();
  base::Random rng(1);
  auto engine = Engine::Open(fs.get(), kDirectory, SmallOptions(), &rng, nullptr);
  SLIP_CHECK_OK(engine.status());
  const Mutation mutations[] = {{.key = "live", .value = "value"},
                                {.key = "deleted", .value = "old"},
                                {.kind = Mutation::Kind::kDelete, .key = "deleted"}};
  SLIP_CHECK_OK((*engine)->Write(mutations, Atomicity::kEach, Noon()).status());
  SLIP_CHECK_OK((*engine)->Close());
  return fs;
}

void CheckOpens(absl::string_view file, const absl::StatusOr<Floor>& floor, OnDamage on_damage) {
  static const MemoryFileSystem* const store = MakeStore().release();
  const std::unique_ptr<MemoryFileSystem> fs = store->Clone();
  fs->Install(JoinPath(kDirectory, kFloorFileName), file);
  Options options = SmallOptions();
  options.on_damage = on_damage;
  base::Random rng(2);
  const auto opened = Engine::Open(fs.get(), kDirectory, options, &rng, nullptr);
  const bool goes_without = absl::IsDataLoss(floor.status()) && on_damage == OnDamage::kServeRest;
  SLIP_CHECK(opened.status().code() ==
             (goes_without ? absl::StatusCode::kOk : floor.status().code()));
  if (!opened.ok()) return;
  Engine& engine = **opened;
  SLIP_CHECK(engine.floor() == floor.value_or(Floor{}));
  while (engine.Maintain().value()) {
  }
  SLIP_CHECK(engine.Get("live", Noon()).value().found);
  SLIP_CHECK(!engine.Get("deleted", Noon()).value().found);
}

void RunInput(absl::string_view input) {
  if (input.empty()) return;
  std::string bytes(input.substr(1, kFloorFileBytesMax));
  constexpr size_t kCrcedFrom = offsetof(FloorFile, format_version);
  if (input[0] != 0 && bytes.size() >= kCrcedFrom) {
    base::StoreLittle<uint32_t>(base::Crc32c(absl::string_view(bytes).substr(kCrcedFrom)),
                                bytes.data() + offsetof(FloorFile, crc32c));
  }
  const absl::StatusOr<Floor> floor = DecodeFloor(bytes);
  if (floor.ok()) {
    SLIP_CHECK(DecodeFloor(EncodeFloor(*floor)) == floor);
  } else {
    SLIP_CHECK(absl::IsDataLoss(floor.status()) || absl::IsFailedPrecondition(floor.status()));
  }
  CheckOpens(bytes, floor, OnDamage::kRefuse);
  CheckOpens(bytes, floor, OnDamage::kServeRest);
}

}  // namespace
}  // namespace slipstream::storage

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  slipstream::storage::RunInput({reinterpret_cast<const char*>(data), size});
  return 0;
}
