#include "tests/stories/stage.h"

#include <algorithm>
#include <memory>
#include <utility>
#include <variant>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/time/time.h"
#include "base/check.h"
#include "base/digest.h"
#include "base/error_reason.h"
#include "gossip/contact.h"
#include "gossip/marks/level.h"
#include "gossip/members/epoch.h"
#include "merkle/reconcile_message.h"
#include "node/service/consistency.h"
#include "node/service/key_calls.h"
#include "storage/engine.h"
#include "storage/io/memory_file_system.h"

namespace slipstream::stories {
namespace {

constexpr size_t kNamedKeysMax = 3;
constexpr absl::Duration kCallTimeout = absl::Seconds(3);

std::string NameOf(size_t node) { return std::string(1, static_cast<char>('a' + node)); }

std::string InWords(const gossip::Epoch& epoch) {
  std::vector<std::string> names;
  for (const gossip::Seat& seat : epoch.seats) {
    const std::string name = NameOf(node::ReplicaCluster::IndexOf(seat.endpoint));
    names.push_back(seat.role == gossip::MemberRole::kVoter ? name : absl::StrCat("(", name, ")"));
  }
  const gossip::Seat* const leader = epoch.LeaderSeat();
  return absl::StrCat("epoch ", epoch.number, ": ", absl::StrJoin(names, " "),
                      leader == nullptr
                          ? ""
                          : ", led by " + NameOf(node::ReplicaCluster::IndexOf(leader->endpoint)));
}

class PatientClient final : public node::Client {
 public:
  explicit PatientClient(absl::Time now) : deadline_(now + kCallTimeout) {}

  const node::Grants& grants() const override { return grants_; }
  absl::Time deadline() const override { return deadline_; }
  bool is_gone() const override { return false; }
  absl::Status Hold(size_t) override { return absl::OkStatus(); }

 private:
  const node::Grants grants_;
  const absl::Time deadline_;
};

}  // namespace

std::vector<std::string> Stage::Play(absl::string_view command) {
  const std::vector<std::string> words = absl::StrSplit(command, ' ', absl::SkipEmpty());
  Run(words);
  return std::exchange(lines_, {});
}

void Stage::Run(Words words) {
  const std::string& verb = words.at(0);
  if (verb == "quietly") {
    Run(words.subspan(1));
    lines_.clear();
  } else if (verb == "nodes") {
    Begin(words.subspan(1));
  } else if (verb == "wait") {
    absl::Duration duration;
    SLIP_CHECK(absl::ParseDuration(words.at(1), &duration));
    cluster_->Run(duration);
  } else if (verb == "forget") {
    token_.clear();
  } else if (verb == "roots") {
    TellRoots();
  } else if (verb == "votes") {
    TellVotes();
  } else if (verb == "tombstones") {
    TellTombstones();
  } else if (verb == "join") {
    Join(words.at(1).at(0) - 'a');
  } else {
    RunOnNode(verb, words.at(1).at(0) - 'a', words.subspan(2));
  }
}

void Stage::Begin(Words arguments) {
  node_count_ = std::stoul(arguments.at(0));
  node::ReplicaOptions options = node::ReplicaCluster::DefaultOptions();
  if (arguments.size() > 1) SLIP_CHECK(absl::ParseDuration(arguments[1], &options.expired_grace));
  cluster_.emplace(node_count_, options);
  // A node whose log is empty cannot tell a crash from the loss of its records.
  for (size_t node = 0; node < node_count_; ++node) cluster_->Put(node, NameOf(node), "is there");
  cluster_->Run(absl::Seconds(5));
  cluster_->observer = [this](size_t from, size_t to, const auto& request, const auto& response) {
    OnAnswer(from, to, request, response);
  };
}

void Stage::Join(size_t member) {
  ++node_count_;
  cluster_->StartWith(cluster_->AddNode(), [member](node::ReplicaOptions& options) {
    options.peers.clear();
    options.join = {absl::StrCat("node", member)};
  });
}

void Stage::RunOnNode(const std::string& verb, size_t node, Words arguments) {
  if (verb == "cut" || verb == "heal") {
    cluster_->Isolate(node, verb == "cut");
  } else if (verb == "kill") {
    cluster_->Kill(node);
  } else if (verb == "start") {
    cluster_->Start(node);
    // Else it would take its own endpoint for another member, until that has answered.
    std::vector<std::string> peers = cluster_->at(node).options().peers;
    peers.erase(peers.begin() + static_cast<ptrdiff_t>(node));
    cluster_->at(node).SetPeers(peers, cluster_->now());
  } else if (verb == "wipe") {
    cluster_->PutBack(node, std::make_unique<storage::MemoryFileSystem>());
  } else if (verb == "lose-marks") {
    SLIP_CHECK_OK(cluster_->disk(node).Remove("data/marks"));
  } else if (verb == "damage") {
    Damage(node, arguments.at(0));
  } else if (verb == "load") {
    for (size_t number = 0; number < std::stoul(arguments.at(0)); ++number) {
      const std::string key = absl::StrCat("key", number);
      keys_[base::KeyIdOf(key)] = key;
      cluster_->Put(node, key, "value");
    }
    cluster_->Step();
  } else {
    SLIP_CHECK(verb == "put" || verb == "delete" || verb == "get");
    Call(verb, node, arguments);
  }
}

void Stage::Call(const std::string& verb, size_t node, Words arguments) {
  const std::string& key = arguments.at(0);
  keys_[base::KeyIdOf(key)] = key;
  PatientClient client(cluster_->now());
  node::Consistency consistency(&cluster_->service(node), &client);
  SLIP_CHECK_OK(consistency.SetToken(token_));
  consistency.SetLevel(gossip::LevelNamed(arguments.back()), node::Consistency::Use::kRead);
  bool is_answered = false;
  const auto answer = [&](const absl::Status& status, absl::string_view text) {
    lines_.push_back(absl::StrCat(
        NameOf(node), " answers: ", status.ok() ? std::string(text) : base::ReasonOf(status)));
    if (status.ok()) token_ = consistency.TokenText();
    is_answered = true;
  };
  if (verb == "get") {
    ServeGet(consistency, key, [&](const absl::StatusOr<storage::ReadResult>& read) {
      answer(read.status(), read.ok() && read->found ? read->value : "not found");
    });
  } else {
    node::Operation write{.kind = node::Operation::Kind::kDelete, .key = key};
    if (verb == "put") write = {.key = key, .value = arguments.at(1)};
    ServeWrite(consistency, write, [&](const auto& versions) { answer(versions.status(), "ok"); });
  }
  cluster_->Step();
  while (!is_answered) cluster_->Run(absl::Milliseconds(10));
}

void Stage::Damage(size_t node, const std::string& key) {
  storage::MemoryFileSystem& disk = cluster_->disk(node);
  const std::vector<std::string> names = disk.ListDirectory("data").value();
  for (const std::string& name : names) {
    const size_t offset = disk.Contents("data/" + name).find(key);
    if (offset != std::string::npos) disk.FlipBit("data/" + name, offset, 0);
  }
  SLIP_CHECK(absl::IsDataLoss(
      cluster_->at(node).engine().GetRecord(base::KeyIdOf(key), nullptr).status()));
}

void Stage::TellRoots() {
  std::vector<base::Digest> roots;
  std::vector<std::string> groups;
  for (size_t node = 0; node < node_count_; ++node) {
    const size_t group =
        std::find(roots.begin(), roots.end(), cluster_->Root(node)) - roots.begin();
    if (group < groups.size()) {
      absl::StrAppend(&groups[group], " = ", NameOf(node));
    } else {
      roots.push_back(cluster_->Root(node));
      groups.push_back(NameOf(node));
    }
  }
  lines_.push_back(absl::StrJoin(groups, ", "));
}

void Stage::TellVotes() {
  std::vector<std::string> voters;
  for (size_t node = 0; node < node_count_; ++node) {
    if (cluster_->is_up(node) && cluster_->at(node).heartbeat().votes)
      voters.push_back(NameOf(node));
  }
  lines_.push_back(absl::StrJoin(voters, ", "));
}

void Stage::TellTombstones() {
  std::vector<std::string> counts;
  for (size_t node = 0; node < node_count_; ++node) {
    if (!cluster_->is_up(node)) continue;
    storage::Engine& engine = cluster_->at(node).engine();
    while (engine.Maintain().value()) continue;
    counts.push_back(absl::StrCat(NameOf(node), " has ", engine.stats().tombstone_count));
  }
  lines_.push_back(absl::StrJoin(counts, ", "));
}

void Stage::OnAnswer(size_t from, size_t to, const node::PeerRequest& request,
                     const node::PeerResponse& response) {
  std::vector<base::KeyId> key_ids;
  std::string what;
  if (const auto* push = std::get_if<node::PushRecordsRequest>(&request)) {
    for (size_t index = 0; index < push->groups.size(); ++index) {
      for (const storage::Record& record : push->groups.Unpack(index))
        key_ids.push_back(base::KeyIdOf(record.key));
    }
    what = "push " + Name(key_ids);
  } else if (const auto* list = std::get_if<node::ListChangesRequest>(&request)) {
    for (const auto& entry : std::get<node::ListChangesResponse>(response).page.entries) {
      key_ids.push_back(entry.key_id);
    }
    what = (list->descent.has_value() ? "list what a descent misses: " : "list: ") + Name(key_ids);
  } else if (const auto* fetch = std::get_if<node::FetchRecordsRequest>(&request)) {
    what = "fetch " + Name(fetch->key_ids);
  } else if (const auto* read = std::get_if<node::ReadVersionsRequest>(&request)) {
    what = "ask for the version of " + Name(read->key_ids);
  } else if (std::holds_alternative<merkle::ReconcileRequest>(request)) {
    what = "descend";
  } else if (const auto* choose = std::get_if<node::ChooseEpochRequest>(&request)) {
    if (choose->proposed.number == 0) return;
    what = "propose " + InWords(choose->proposed);
  } else if (std::holds_alternative<node::ForwardRequest>(request)) {
    what = "forward the call";
  } else if (std::holds_alternative<node::ConfirmRequest>(request)) {
    what = "ask for a confirmation";
  } else {
    return;
  }
  const std::string line = absl::StrCat(NameOf(from), " -> ", NameOf(to), "  ", what);
  if (what != "descend" || lines_.empty() || lines_.back() != line) lines_.push_back(line);
}

std::string Stage::Name(const std::vector<base::KeyId>& key_ids) const {
  if (key_ids.empty()) return "nothing";
  if (key_ids.size() > kNamedKeysMax) return absl::StrCat(key_ids.size(), " keys");
  std::vector<std::string> names;
  for (const base::KeyId& key_id : key_ids) names.push_back(keys_.at(key_id));
  std::sort(names.begin(), names.end());
  return absl::StrJoin(names, ", ");
}

}  // namespace slipstream::stories
