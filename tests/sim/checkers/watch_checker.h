// WatchChecker: a stream has only keys of its range, and the versions of one key never fall in it.
// A client that resumes with its token, on whatever node, ends with the final state: also one whose
// watch has started over, and who has dropped nothing for that.
#ifndef SLIPSTREAM_TESTS_SIM_CHECKERS_WATCH_CHECKER_H_
#define SLIPSTREAM_TESTS_SIM_CHECKERS_WATCH_CHECKER_H_

#include <cstddef>
#include <map>
#include <string>
#include <vector>

#include "base/version.h"
#include "storage/entry.h"
#include "storage/key_list.h"
#include "tests/sim/checkers/checker.h"
#include "tests/sim/checkers/copies.h"
#include "tests/sim/failure.h"

namespace slipstream::sim {

class WatchChecker final : public Checker {
 public:
  // Both must outlive the checker.
  WatchChecker(Copies* copies, FailureLog* failures) : copies_(copies), failures_(failures) {}

  void OnWatchOpened(size_t client, const storage::ListRange& range) override;
  void OnWatched(size_t client, const storage::Record& record) override;
  void OnTokenDropped(size_t client) override { watches_.erase(client); }
  void OnQuiesced(const std::vector<RestingNode>& nodes) override;

 private:
  struct Watch {
    storage::ListRange range;
    std::map<std::string, base::Version> of_stream;
    std::map<std::string, base::Version> greatest;  // Of all its streams.
  };

  Copies* const copies_;
  FailureLog* const failures_;
  std::map<size_t, Watch> watches_;  // By client.
};

}  // namespace slipstream::sim

#endif  // SLIPSTREAM_TESTS_SIM_CHECKERS_WATCH_CHECKER_H_
