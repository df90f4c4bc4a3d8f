// Sessions: what a web application asks of its session store, and which answers are right. Sockets
// and clocks are in session_load.h. The mix: docs/internals/benchmark_method.md.
#ifndef SLIPSTREAM_TESTS_BENCH_SESSIONS_H_
#define SLIPSTREAM_TESTS_BENCH_SESSIONS_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "base/random.h"
#include "tests/bench/data_set.h"
#include "tests/bench/resp.h"
#include "tests/bench/zipf.h"

namespace slipstream::bench {

struct SessionRequest {
  enum class Kind { kGet, kExpire, kSave, kLogin, kLogout, kMiss, kPing };
  Kind kind = Kind::kPing;
  uint64_t index = 0;
  uint32_t generation = 0;  // Of the value that it writes.
  // The oldest that a get may return: this one, or any that follows this save.
  uint32_t generation_min = 0;
};

// Not thread-safe; lasts as long as the store that has the sessions.
class Sessions {
 public:
  // kStale would have been right but for an acknowledged write, which a failover may lose.
  enum class Verdict { kRight, kStale, kWrong };

  // So many never end, two at least. Each is to be saved once before the first Draw.
  explicit Sessions(size_t count);
  size_t count() const { return histories_.size(); }

  // Each returns a request that is to be sent now. Any number may be under way.
  SessionRequest Draw();
  SessionRequest Get(uint64_t index) const;
  SessionRequest Save(uint64_t index);

  void AppendCommand(const SessionRequest& request, std::string& out) const;
  // Also takes note of what `reply` acknowledges.
  Verdict Judge(const SessionRequest& request, const RespReply& reply);

  // Returns 1 to 4 KiB of text, which live as long as this object.
  absl::string_view ValueOf(uint64_t index, uint32_t generation) const;

 private:
  // Saves that overlap may take effect in any order.
  struct History {
    uint32_t generation_count = 0;
    uint32_t generation_min = 0;
    uint32_t unacknowledged_count = 0;
    uint32_t first_overlapping = 0;
  };

  Verdict JudgeValue(const SessionRequest& get, absl::string_view value) const;

  const DataSet values_;
  const ZipfRanks popularity_;
  base::Random rng_{1};
  std::vector<History> histories_;
  std::deque<uint64_t> logins_;  // Acknowledged, and not yet ended.
  uint64_t unused_index_;
};

}  // namespace slipstream::bench

#endif  // SLIPSTREAM_TESTS_BENCH_SESSIONS_H_
