// Stage: a cluster and one client, which do what the commands of a story say. README.md has them.
#ifndef SLIPSTREAM_TESTS_STORIES_STAGE_H_
#define SLIPSTREAM_TESTS_STORIES_STAGE_H_

#include <cstddef>
#include <map>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "absl/types/optional.h"
#include "absl/types/span.h"
#include "base/key_id.h"
#include "node/messages/peer_messages.h"
#include "node/testing/replica_cluster.h"

namespace slipstream::stories {

// Not thread-safe.
class Stage {
 public:
  // Runs `command` and returns what has followed from it. Crashes if it is no command.
  std::vector<std::string> Play(absl::string_view command);

 private:
  using Words = absl::Span<const std::string>;

  void Run(Words words);
  void Begin(Words arguments);
  // Starts one more node, which asks `member` to add it.
  void Join(size_t member);
  void RunOnNode(const std::string& verb, size_t node, Words arguments);
  void Call(const std::string& verb, size_t node, Words arguments);
  void Damage(size_t node, const std::string& key);
  void TellRoots();
  void TellVotes();
  void TellTombstones();
  void OnAnswer(size_t from, size_t to, const node::PeerRequest& request,
                const node::PeerResponse& response);
  // Returns a few keys by name, and more by their number.
  std::string Name(const std::vector<base::KeyId>& key_ids) const;

  size_t node_count_ = 0;
  absl::optional<node::ReplicaCluster> cluster_;
  std::map<base::KeyId, std::string> keys_;
  std::string token_;
  std::vector<std::string> lines_;
};

}  // namespace slipstream::stories

#endif  // SLIPSTREAM_TESTS_STORIES_STAGE_H_
