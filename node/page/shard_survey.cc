#include "node/page/shard_survey.h"

#include <algorithm>
#include <cstddef>
#include <deque>
#include <utility>
#include <variant>

#include "absl/status/statusor.h"
#include "gossip/difference.h"
#include "node/page/shard_comparison.h"
#include "node/store/root_keeper.h"
#include "node/threads/real_clock.h"
#include "node/threads/steady_condition.h"

namespace slipstream::node {
namespace {

// Under constant writes only audits show that copies agree, and those that find nothing
// become rare.
absl::Duration PatienceAt(absl::Duration gossip_cycle) {
  return std::max(absl::Minutes(1), 3 * gossip::Difference::kBackoffIntervalsMax * gossip_cycle);
}

}  // namespace

// All that the thread waits for: replies, and its end. Thread-safe.
class ShardSurvey::Inbox {
 public:
  struct Reply {
    std::string endpoint;
    absl::StatusOr<PeerResponse> response;
  };

  void Add(Reply reply) ABSL_LOCKS_EXCLUDED(mutex_) {
    absl::MutexLock lock(&mutex_);
    replies_.push_back(std::move(reply));
  }

  // Waits for a reply; nullopt once the inbox is closed.
  absl::optional<Reply> Take() ABSL_LOCKS_EXCLUDED(mutex_) {
    absl::MutexLock lock(&mutex_, absl::Condition(this, &Inbox::HasNews));
    if (closed_) return absl::nullopt;
    Reply reply = std::move(replies_.front());
    replies_.pop_front();
    return reply;
  }

  void Close() ABSL_LOCKS_EXCLUDED(mutex_) {
    absl::MutexLock lock(&mutex_);
    closed_ = true;
    closing_.Notify();
  }

  bool ClosesWithin(absl::Duration timeout) ABSL_LOCKS_EXCLUDED(mutex_) {
    absl::MutexLock lock(&mutex_);
    return closing_.Await(&mutex_, absl::Condition(&closed_), timeout);
  }

 private:
  bool HasNews() const ABSL_SHARED_LOCKS_REQUIRED(mutex_) { return closed_ || !replies_.empty(); }

  absl::Mutex mutex_;
  SteadyCondition closing_;
  std::deque<Reply> replies_ ABSL_GUARDED_BY(mutex_);  // One for each member at most.
  bool closed_ ABSL_GUARDED_BY(mutex_) = false;
};

struct ShardSurvey::Question {
  ShardComparison comparison;
  absl::Status error;
};

ShardSurvey::ShardSurvey(Replica* replica, Ask ask, absl::Duration pause)
    : replica_(replica),
      ask_(std::move(ask)),
      pause_(pause),
      inbox_(std::make_shared<Inbox>()),
      rng_(absl::ToUnixNanos(WallNow())),
      thread_([this] { Run(); }) {}

ShardSurvey::~ShardSurvey() {
  inbox_->Close();
  thread_.join();
}

absl::optional<Survey> ShardSurvey::Read() {
  absl::MutexLock lock(&mutex_);
  wanted_look_count_ = kLooksPerRead;
  return survey_;
}

void ShardSurvey::Run() {
  do {
    Survey survey = Look();
    absl::MutexLock lock(&mutex_);
    survey_ = std::move(survey);
  } while (!inbox_->ClosesWithin(pause_));
}

Survey ShardSurvey::Look() {
  const ClusterView cluster = replica_->cluster();
  const absl::Time wall = WallNow();
  const bool is_wanted = TakeInterest();
  // A busy node hashes little unless somebody asks.
  if (is_wanted) replica_->store().roots().Settle(RootKeeper::kBrief);
  own_.LookAt(replica_->tree(), SteadyNow());
  const ShardMap::AgeLimits limits{.patience = PatienceAt(cluster.gossip_cycle),
                                   .root_delay = cluster.gossip_delay * 5 / 4};

  // What stays behind here is of those who are members no more.
  std::map<std::string, ShardMap> former = std::exchange(maps_, {});
  std::map<std::string, Question> questions;
  for (const MemberState& member : cluster.members) {
    if (member.self) continue;
    maps_.insert(former.extract(member.endpoint));
    ShardMap& map = maps_.try_emplace(member.endpoint, &own_).first->second;
    map.OnLook(member, wall, limits);
    if (!is_wanted || !map.WantsComparison()) continue;
    questions.emplace(member.endpoint, Question{.comparison = {own_.digests, rng_}});
  }
  Pose(questions);

  Survey survey{.settling = own_.settling, .patience = limits.patience};
  for (const MemberState& member : cluster.members) {
    if (member.self) continue;
    ShardMap& map = maps_.at(member.endpoint);
    absl::Status error;
    if (const auto asked = questions.find(member.endpoint); asked != questions.end()) {
      const Question& question = asked->second;
      if (question.comparison.done()) map.OnCompared(question.comparison.differing());
      error = question.error;
    }
    const ShardStates shards = map.Conclude();
    survey.members.push_back(
        {.state = member, .shards = shards, .repair = map.repair(), .comparison_error = error});
  }
  return survey;
}

bool ShardSurvey::TakeInterest() {
  absl::MutexLock lock(&mutex_);
  if (wanted_look_count_ == 0) return false;
  --wanted_look_count_;
  return true;
}

void ShardSurvey::Pose(std::map<std::string, Question>& questions) {
  size_t awaited_count = 0;
  const auto send = [&](const std::string& endpoint, const Question& question) {
    ++awaited_count;
    ask_(endpoint, question.comparison.NextRequest(),
         [inbox = inbox_, endpoint](absl::StatusOr<PeerResponse> response, const WireBytes&) {
           inbox->Add({.endpoint = endpoint, .response = std::move(response)});
         });
  };
  for (const auto& [endpoint, question] : questions) send(endpoint, question);
  for (; awaited_count > 0; --awaited_count) {
    const absl::optional<Inbox::Reply> reply = inbox_->Take();
    if (!reply.has_value()) return;
    Question& question = questions.at(reply->endpoint);
    question.error = reply->response.status();
    if (!question.error.ok()) continue;
    question.error =
        question.comparison.HandleResponse(std::get<merkle::ReconcileResponse>(*reply->response));
    if (question.error.ok() && !question.comparison.done()) send(reply->endpoint, question);
  }
}

}  // namespace slipstream::node
