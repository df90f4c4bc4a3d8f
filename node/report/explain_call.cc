#include "node/report/explain_call.h"

#include <algorithm>
#include <map>
#include <memory>
#include <string>
#include <variant>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/escaping.h"
#include "absl/synchronization/mutex.h"
#include "base/key_id.h"
#include "base/version.h"
#include "gossip/condition.h"
#include "node/messages/peer_messages.h"
#include "node/peer/own_address.h"
#include "node/service/operation.h"
#include "node/threads/real_clock.h"
#include "node/wire/wire_values.h"
#include "storage/entry.h"

namespace slipstream::node {
namespace {

enum class Extent { kWhole, kPartial };

Extent ExtentOf(const MemberState& member) {
  const auto makes_partial = [](const gossip::Condition& each) {
    return each.kind == gossip::Condition::Kind::kLostRecords ||
           each.kind == gossip::Condition::Kind::kRecovering;
  };
  return std::ranges::any_of(member.conditions, makes_partial) ? Extent::kPartial : Extent::kWhole;
}

// Gathers the answers. Shared by the calls to the peers: when the last lets go, the client's call
// ends. Thread-safe.
class Question {
 public:
  Question(UnaryCall* call, v1::ExplainResponse* response) : call_(call), response_(response) {}

  ~Question() {
    for (v1::KeyCopy& copy : *response_->mutable_copies()) {
      if (copy.has_version()) copy.set_writer(writers_[FromProto(copy.version()).actor]);
    }
    call_->FinishWhenDurable(lsn_);
  }

  storage::Lsn* lsn() { return &lsn_; }

  void NoteWriter(base::ActorId actor, const std::string& name) {
    absl::MutexLock lock(&mutex_);
    writers_[actor] = name;
  }

  void TakeAnswer(const absl::StatusOr<PeerResponse>& answer, Extent extent, v1::KeyCopy& copy) {
    // A cause may name the hash of a foreign key.
    if (!answer.ok() && call_->grants().is_limited()) return copy.set_error("it gives no answer");
    if (!answer.ok()) return copy.set_error(absl::Utf8SafeCHexEscape(answer.status().message()));
    const auto& told = std::get<ReadVersionsResponse>(*answer);
    if (told.versions.size() != 1) return copy.set_error("its answer does not fit the question");
    const KeyVersion& key = told.versions.front();
    if (key.version.hlc == 0 && extent == Extent::kPartial)
      return copy.set_error("it has no record of the key, but has yet to be filled or healed");
    NoteWriter(told.actor, copy.name());
    if (key.is_own) NoteWriter(key.version.actor, copy.name());
    if (key.version.hlc != 0) *copy.mutable_version() = ToProto(key.version);
    copy.set_deleted(key.tombstone);
    copy.set_expires_at_ms(key.expires_at_ms);
    copy.set_votes(told.votes);
  }

 private:
  UnaryCall* const call_;
  v1::ExplainResponse* const response_;
  storage::Lsn lsn_ = 0;
  absl::Mutex mutex_;
  std::map<base::ActorId, std::string> writers_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace

void Explain(const Serving& serving, absl::string_view key, absl::Duration timeout, UnaryCall* call,
             v1::ExplainResponse* response) {
  Replica& replica = *serving.replica;
  if (const absl::Status status = CheckKeySize(key, replica.options().storage.limits); !status.ok())
    return call->FinishWith(status);
  if (const absl::Status status = call->grants().CheckKey(key, Access::kRead); !status.ok())
    return call->FinishWith(status);
  if (const absl::Status status = serving.service->Read(Behind::kVouched).CheckKnown(key);
      !status.ok())
    return call->FinishWith(status);
  const ReadVersionsRequest request{.key_ids = {base::KeyIdOf(key)}};
  const auto question = std::make_shared<Question>(call, response);
  v1::KeyCopy& own = *response->add_copies();
  own.set_name(replica.options().name);
  own.set_endpoint(OwnAddress(serving));
  const bool is_partial = replica.is_blank() || replica.store().lacks_records();
  question->TakeAnswer(replica.Answer(request, WallNow(), question->lsn(), replica.caller()),
                       is_partial ? Extent::kPartial : Extent::kWhole, own);
  if (!replica.has_peers()) own.set_votes(true);
  for (const MemberState& member : replica.cluster().members) {
    if (member.self) continue;
    v1::KeyCopy* const copy = response->add_copies();
    copy->set_endpoint(member.endpoint);
    if (member.summary.has_value()) {
      copy->set_name(member.summary->name);
      question->NoteWriter(member.summary->actor, copy->name());
    }
    if (absl::IsFailedPrecondition(member.error)) {  // It is no member beside the others.
      question->TakeAnswer(member.error, Extent::kWhole, *copy);
      continue;
    }
    serving.peers->Call({.endpoint = member.endpoint, .request = request, .timeout = timeout},
                        [question, extent = ExtentOf(member), copy](
                            absl::StatusOr<PeerResponse> answer, const WireBytes&) {
                          question->TakeAnswer(answer, extent, *copy);
                        });
  }
}

}  // namespace slipstream::node
