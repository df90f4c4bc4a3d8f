// Promises: the writes of the plain users, and what a read may answer after them.
//
// A key has one writer, who waits for each answer. So its writes have an order, and a read must
// give the last one that its node has to see, or a later one. Values are numbers; 0 is "absent".
#ifndef SLIPSTREAM_TESTS_SIM_PLAIN_PROMISES_H_
#define SLIPSTREAM_TESTS_SIM_PLAIN_PROMISES_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "tests/sim/plain/truth.h"
#include "tests/sim/world.h"

namespace slipstream::sim::plain {

// The numbers from `least` to `most`.
struct Numbers {
  uint64_t least = 0;
  uint64_t most = least;
};

using Contents = std::map<std::string, uint64_t>;

// Not thread-safe; owned by the run. Each Check reports a breach under the name `invariant`.
class Promises {
 public:
  // Until it is acknowledged, a write may take effect or not.
  struct Write {
    Numbers value;  // An increment's is exact once it is answered.
    size_t node = 0;
    absl::Time acknowledged_at = absl::InfiniteFuture();
    Nodes holders = {};  // Those that surely have got it.
  };

  // Both must outlive this object.
  Promises(World* world, const Truth* truth) : world_(*world), truth_(*truth) {}

  // The result lives as long as this object.
  Write& Begin(const std::string& key, size_t node, Numbers value);
  void Acknowledge(Write& write);
  // Gives up the writes that may be on no other disk than that of `node`.
  void NoteLoss(size_t node);
  void NoteRest();

  // Returns bounds on what `visit` may have found at `key`.
  Numbers Expect(const Visit& visit, const std::string& key) const;
  // Whether a write of `key` may have reached the node of `visit` only during that call.
  bool MayArrive(const Visit& visit, const std::string& key) const;
  // Whether `visit` must have seen the first write of `key`, which has one.
  bool MustSeeFirst(const Visit& visit, const std::string& key) const;
  void CheckKey(absl::string_view invariant, const Visit& visit, const std::string& key,
                uint64_t found);
  // The same for what the last write of `key` has found there.
  void CheckBeforeLast(absl::string_view invariant, const Visit& visit, const std::string& key,
                       uint64_t found);
  void CheckRange(absl::string_view invariant, const Visit& visit, absl::string_view prefix,
                  const Contents& found);
  void CheckCount(absl::string_view invariant, const Visit& visit, absl::string_view prefix,
                  uint64_t count);

  // Those that anybody has begun to write, in their order.
  std::vector<std::string> KeysWith(absl::string_view prefix) const;

 private:
  using Writes = std::deque<Write>;

  // Returns the index of the last write that `visit` must see. The first write is "absent".
  size_t FindDue(const Visit& visit, const Writes& writes) const;
  // Holds `found` against the first `count` of `writes`.
  void Check(absl::string_view invariant, const Visit& visit, const std::string& key,
             const Writes& writes, size_t count, uint64_t found);

  World& world_;
  const Truth& truth_;
  std::map<std::string, Writes, std::less<>> writes_;
};

}  // namespace slipstream::sim::plain

#endif  // SLIPSTREAM_TESTS_SIM_PLAIN_PROMISES_H_
