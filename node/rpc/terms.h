// Terms: the level and the token of one request, from their check to their place in its answer.
// docs/consistency.md.
#ifndef SLIPSTREAM_NODE_RPC_TERMS_H_
#define SLIPSTREAM_NODE_RPC_TERMS_H_

#include <string>
#include <vector>

#include "absl/container/inlined_vector.h"
#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "absl/types/span.h"
#include "base/status_macros.h"
#include "base/version.h"
#include "gossip/marks/level.h"
#include "gossip/marks/standing.h"
#include "gossip/marks/token.h"
#include "grpcpp/server_context.h"
#include "node/replica/quorum_read.h"
#include "node/rpc/serving.h"
#include "node/service/method.h"
#include "slipstream/v1/kv.pb.h"
#include "storage/entry.h"

namespace slipstream::node {

// Entries of the trailing metadata.
inline constexpr char kTokenMetadata[] = "slipstream-token";
inline constexpr char kVersionMetadata[] = "slipstream-version";

// How long a call waits for a token or a level if it has no deadline, beside the way to the
// farthest member; and at most.
inline constexpr absl::Duration kWaitWithoutDeadline = absl::Seconds(5);
inline constexpr absl::Duration kWaitMax = absl::Seconds(30);

v1::Level ToProto(gossip::Level level);

// Thread-compatible. It must live until what it was given to run has run.
class Terms {
 public:
  using Then = absl::AnyInvocable<void(const absl::Status&)>;
  enum class Use { kRead, kWrite };

  // Both must outlive the terms. At first: no token, and ONE.
  Terms(const Serving* serving, grpc::CallbackServerContext* context)
      : serving_(*serving), context_(*context) {}

  // INVALID_ARGUMENT (MESSAGE_INVALID) for what is no token, or no level.
  absl::Status SetToken(absl::string_view text);
  absl::Status SetLevel(v1::Level level, Use use);
  template <typename Request>
  absl::Status Set(const Request& request, Use use) {
    if constexpr (requires { request.level(); }) {
      SLIP_RETURN_IF_ERROR(SetLevel(request.level(), use));
    }
    return SetToken(request.token());
  }
  // For a request that turns out to write nothing.
  void DropLevel() { level_ = gossip::Level::kOne; }

  // As Replica::Admits and Admit. `then` runs on a reader if the terms are met.
  bool AreMet() const { return serving_.replica->Admits(given_, level_); }
  void WhenMet(Then then) const;

  // What the answer tells of. NoteReadAll raises `lsn` as Replica::TokenOfAll does, and may wait.
  void NoteRead(const base::Version& version) { token_.Add(version); }
  absl::Status NoteReadAll(storage::Lsn* lsn);
  void NoteWritten(absl::Span<const base::Version> versions);
  // For a request that finds its work done: what the next NoteReadAll names is to reach the level.
  void AdoptAllRead() { adopts_all_read_ = level_ != gossip::Level::kOne; }

  // Runs `then`, which must be short, when `lsn` is durable and what was written has reached the
  // level; or with why not.
  void WhenReached(storage::Lsn lsn, Then then);
  // Runs `then` likewise when all of the token has. `doubted` as in Wait.
  void WhenTokenReached(const base::Version& doubted, Then then) const;

  // Sets those of token, level and superseded that `response` has.
  template <typename Response>
  void Tell(Response& response) const {
    response.set_token(TokenText());
    if constexpr (requires { response.level(); }) response.set_level(ToProto(level_));
    if constexpr (requires { response.superseded(); }) {
      for (const gossip::Superseded& superseded : superseded_)
        Describe(superseded, *response.add_superseded());
    }
  }
  // For a call that is about to end with `status`: adds what the client needs in spite of it.
  void AddTrailers(const absl::Status& status) const;

  const gossip::Token& given() const { return given_; }
  gossip::Level level() const { return level_; }
  // How long the call may wait from now, so that its answer comes before the client's deadline.
  absl::Duration Patience() const;

 private:
  std::string TokenText() const;
  void Describe(const gossip::Superseded& superseded, v1::Superseded& message) const;

  const Serving& serving_;
  grpc::CallbackServerContext& context_;
  gossip::Level level_ = gossip::Level::kOne;
  gossip::Token given_;
  gossip::Token token_;                        // With what was read and written.
  bool has_token_ = true;                      // Else the node cannot name what was read.
  bool adopts_all_read_ = false;               // All of `token_` is to reach the level.
  absl::InlinedVector<base::Hlc, 1> written_;  // Those that are yet to reach a level above ONE.
  base::Version last_written_;
  std::vector<gossip::Superseded> superseded_;
};

constexpr Terms::Use UseOf(Method method) {
  return TraitsOf(method).access == Access::kWrite ? Terms::Use::kWrite : Terms::Use::kRead;
}

// Reads `keys` at the level of `terms`, which are met. Waits for the disk. `done` runs once, on any
// thread.
void ReadAtLevel(const Serving& serving, const Terms& terms, std::vector<std::string> keys,
                 absl::AnyInvocable<void(QuorumRead::Outcome)> done);

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_RPC_TERMS_H_
