// EdgeJudge: checks each write of a mirror against what clients have written and what has happened
// to the machines. Rules: docs/internals/mirrors.md.
#ifndef SLIPSTREAM_TESTS_SIM_EDGES_EDGE_JUDGE_H_
#define SLIPSTREAM_TESTS_SIM_EDGES_EDGE_JUDGE_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "base/version.h"
#include "node/mirror/key_plan.h"
#include "node/mirror/side.h"
#include "storage/entry.h"
#include "tests/sim/node_host.h"
#include "tests/sim/world.h"

namespace slipstream::sim {

// The indexes of the nodes behind those of the hub.
inline constexpr size_t kStandIn = 3;
inline constexpr size_t kUploader = 4;
inline constexpr size_t kDownloader = 5;
inline constexpr size_t kClone = 6;

inline constexpr absl::string_view kDown = "c/";
inline constexpr absl::string_view kUp = "e/";
// Clients write these once: a key, the keys of edges with a prefix, and those of the hub.
inline constexpr absl::string_view kLastingDown = "c/lasting";
inline constexpr absl::string_view kLastingUp = "e/lasting/";
inline constexpr absl::string_view kAdopted = "e/adopted/";

// What lives longer than this does not expire in a run.
inline constexpr absl::Duration kLongLife = absl::Hours(1);

// Not thread-safe; owned by the run.
class EdgeJudge {
 public:
  struct Setting {
    size_t hub_count = 1;
    bool keeps = false;  // The hub keeps the history of the upload.
  };

  // `world` must outlive the judge.
  EdgeJudge(World* world, const Setting& setting) : world_(*world), setting_(setting) {}

  void OnClientWrite(NodeHost& node, const storage::Mutation& write, const base::Version& version);
  void OnMirrorWrite(size_t node, const storage::Record& record);
  // As HubWay::on_upload.
  std::function<void()> OnUpload(NodeHost& edge, const node::MirrorSide::Batch& batch);
  void OnCrashed(size_t node) { shown_.erase(node); }
  // The edge has got another disk.
  void OnOtherDisk(size_t edge);
  // The uploader may lose keys, for which it has no tombstones.
  void OnLoss();
  void OnHubRestored();
  void OnResume(size_t edge, node::ResumeSide side);
  // The mirrors have come to rest, and `hub` is any node of the hub.
  void OnSettled(NodeHost& hub);

  bool has_other_disk() const { return has_other_disk_; }

 private:
  using Written = std::pair<std::string, uint64_t>;  // A value and its expiry.

  void CheckDelete(size_t node, const std::string& key);
  void CheckKept(size_t node, const storage::Record& record);

  World& world_;
  const Setting setting_;
  std::map<Written, base::Version> versions_;
  // By edge: the hub's versions of what it got, and the values that it cannot have lost.
  std::map<size_t, std::map<std::string, base::Version>> shown_;
  std::map<size_t, std::set<Written>> own_;
  std::set<std::string> ended_;           // The keys of which an edge may have a tombstone.
  std::set<std::string> deleted_at_hub_;  // By a client.
  std::set<std::string> copied_;          // Those of which one has set a value aside.
  std::set<std::string> owed_;            // The lasting keys that the hub must get.
  std::set<std::string> uploaded_;        // Those that it took.
  uint64_t sent_count_ = 0;
  uint64_t taken_number_ = 0;
  bool has_other_disk_ = false;
  bool has_restored_hub_ = false;

  // Until the mirrors come to rest.
  bool is_resuming_ = false;
  bool may_prune_ = false;
  bool may_lack_ = false;
};

}  // namespace slipstream::sim

#endif  // SLIPSTREAM_TESTS_SIM_EDGES_EDGE_JUDGE_H_
