// CollectionPace: ties collection to what is written, so that writers cannot outrun it.
//
// While collection has work, it owes a step for every so many records that are written. Whoever
// takes a step pays some of that debt. Beyond a debt that is small beside the store, collection is
// late, and the writers take the steps. The figures: docs/internals/storage_format.md, "Who does
// the work".
#ifndef SLIPSTREAM_STORAGE_BACKGROUND_COLLECTION_PACE_H_
#define SLIPSTREAM_STORAGE_BACKGROUND_COLLECTION_PACE_H_

#include <atomic>
#include <cstdint>

namespace slipstream::storage {

// Charge and is_late are thread-safe; the rest is for one thread at a time.
class CollectionPace {
 public:
  // Of a write, or of a store.
  struct Size {
    uint64_t record_count = 0;
    uint64_t bytes = 0;
  };

  // A sweep looks at eight times as many entries in a step, so it is over before a store has grown
  // by an eighth.
  static constexpr uint64_t kRecordsPerStep = 128;
  // Under a heavy load a step pays for that many more with each 64 MiB of slack, up to four times
  // as many. Otherwise writers would run free and nearly stand still by turns.
  static constexpr uint64_t kSlackBytesPerMore = 64 << 20;
  static constexpr uint64_t kRecordsPerStepMax = 4 * kRecordsPerStep;
  // So many bytes count as one more record, or large values would pile up.
  static constexpr uint64_t kBytesPerRecord = 2048;
  // Collection may owe the steps for this part of the store, one in so many, or for a few records.
  static constexpr uint64_t kDebtDivisor = 16;
  static constexpr uint64_t kDebtRecordsMin = 8 * kRecordsPerStep;
  // It may owe one record more for so many bytes of slack.
  static constexpr uint64_t kSlackBytesPerRecord = 512;

  // Collection has work in a store of that size. What it owes stays. `slack_bytes` is as
  // Slack::bytes.
  void OnWork(const Size& store, uint64_t slack_bytes = 0);
  // It has none, or none that can be done now, and so owes nothing.
  void OnRest();
  void OnStep();

  // Adds `write` to the debt. Returns how many steps its writer has to take while is_late().
  uint64_t Charge(const Size& write);
  bool is_late() const;

 private:
  // All in records.
  std::atomic<uint64_t> per_step_ = kRecordsPerStep;
  std::atomic<uint64_t> debt_ = 0;
  std::atomic<uint64_t> debt_max_ = 0;  // 0 at rest.
};

}  // namespace slipstream::storage

#endif  // SLIPSTREAM_STORAGE_BACKGROUND_COLLECTION_PACE_H_
