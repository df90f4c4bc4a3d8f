// Till: a shop's program that counts, sells and voids, and the ledger by which it is judged. It
// knows nothing of mirrors: it asks only whether the hub has what was acknowledged.

#ifndef SLIPSTREAM_TESTS_SIM_EDGES_TILL_H_
#define SLIPSTREAM_TESTS_SIM_EDGES_TILL_H_

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>

#include "absl/strings/string_view.h"
#include "absl/types/optional.h"
#include "storage/entry.h"
#include "tests/sim/node_host.h"

namespace slipstream::sim {

inline constexpr absl::string_view kTillPrefix = "e/till/";

// Not thread-safe; owned by one accident of the run.
class Till {
 public:
  using Write = std::function<bool(const storage::Mutation&)>;  // Returns whether it was taken.
  using MayRead = std::function<bool(const std::string& key)>;  // The key is in no gap.

  // `edge` and `write_count` must outlive it. The count makes its values differ from all others.
  Till(NodeHost* edge, uint64_t* write_count, Write write, MayRead may_read);

  // Counts on from what its disk has, and puts a sale under that number.
  void Sell();
  // Deletes the first sale that its disk has.
  enum class Promise { kLasts, kMayReturn };
  void Void(Promise promise);
  // Expects nothing more of the sales that are on neither disk any more.
  void ForgetLost(NodeHost& hub);

  // Returns what `hub` lacks or has brought back; empty if all is well.
  std::string Audit(NodeHost& hub, bool keeps) const;
  // Names a key for which `hub` has not the till's last write; empty if there is none.
  std::string FindUndone(NodeHost& hub) const;

  const std::string& prefix() const { return prefix_; }

 private:
  absl::optional<std::string> Read(const std::string& key) const;
  void Put(const std::string& key, const std::string& value);

  NodeHost& edge_;
  uint64_t& write_count_;
  const std::string prefix_;
  const Write write_;
  const MayRead may_read_;
  std::set<std::string> sales_;   // The values that nobody has voided.
  std::set<std::string> voided_;  // The others.
  std::map<std::string, absl::optional<std::string>> last_writes_;
};

}  // namespace slipstream::sim

#endif  // SLIPSTREAM_TESTS_SIM_EDGES_TILL_H_
