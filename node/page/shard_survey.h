// ShardSurvey: the thread that keeps a ShardMap of each member, so that who reads them waits
// neither for the tree nor for a peer.
//
// It always looks at this node's shards: what a member that is down has missed is then known when a
// page is opened later. Peers are asked only while somebody reads.
#ifndef SLIPSTREAM_NODE_PAGE_SHARD_SURVEY_H_
#define SLIPSTREAM_NODE_PAGE_SHARD_SURVEY_H_

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "base/random.h"
#include "node/page/own_shards.h"
#include "node/page/shard_map.h"
#include "node/replica/replica.h"
#include "node/threads/protocol_loop.h"

namespace slipstream::node {

// What one look has found.
struct Survey {
  struct Member {
    MemberState state;
    ShardStates shards;
    ShardRepair repair;
    absl::Status comparison_error;
  };
  std::vector<Member> members;  // But for this node.
  bool settling = false;        // As OwnShards'.
  absl::Duration patience;      // As in ShardMap::AgeLimits.
};

// Thread-safe.
class ShardSurvey {
 public:
  // Peers are asked at so many looks after a Read.
  static constexpr int kLooksPerRead = 3;

  // As PeerTransport::Call, with a timeout of its own. The reply may come after the survey's end.
  using Ask = std::function<void(const std::string& endpoint, PeerRequest, PeerTransport::Reply)>;

  // Starts the thread, which rests for `pause` after each look. `replica` must outlive the survey.
  ShardSurvey(Replica* replica, Ask ask, absl::Duration pause);
  // Does not wait for peers.
  ~ShardSurvey();
  ShardSurvey(const ShardSurvey&) = delete;
  ShardSurvey& operator=(const ShardSurvey&) = delete;

  // Returns what the last look has found; nullopt before the first.
  absl::optional<Survey> Read() ABSL_LOCKS_EXCLUDED(mutex_);

 private:
  class Inbox;
  struct Question;

  void Run() ABSL_LOCKS_EXCLUDED(mutex_);
  Survey Look();
  // Whether somebody has read lately. Counts a look.
  bool TakeInterest() ABSL_LOCKS_EXCLUDED(mutex_);
  // Asks all at once, until each question is answered or has failed, or the survey ends.
  void Pose(std::map<std::string, Question>& questions);

  Replica* const replica_;
  const Ask ask_;
  const absl::Duration pause_;
  const std::shared_ptr<Inbox> inbox_;  // Shared with calls, which may outlive the survey.

  // Of the thread alone.
  base::Random rng_;
  OwnShards own_;
  std::map<std::string, ShardMap> maps_;  // By endpoint.

  absl::Mutex mutex_;
  absl::optional<Survey> survey_ ABSL_GUARDED_BY(mutex_);
  int wanted_look_count_ ABSL_GUARDED_BY(mutex_) = 0;

  std::thread thread_;  // Made by the constructor, joined by the destructor.
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_PAGE_SHARD_SURVEY_H_
