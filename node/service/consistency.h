// Consistency: the consistency level and the session token of one call, and the waits that they
// take before and after its work. What clients get from them: docs/consistency.md.
#ifndef SLIPSTREAM_NODE_SERVICE_CONSISTENCY_H_
#define SLIPSTREAM_NODE_SERVICE_CONSISTENCY_H_

#include <cstddef>
#include <string>
#include <utility>
#include <vector>

#include "absl/container/inlined_vector.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "absl/types/span.h"
#include "base/version.h"
#include "gossip/marks/heartbeat.h"
#include "gossip/marks/level.h"
#include "gossip/marks/token.h"
#include "node/read/read_view.h"
#include "node/record/command.h"
#include "node/service/access.h"
#include "node/service/host.h"
#include "node/service/service.h"
#include "storage/entry.h"
#include "storage/io/caller.h"

namespace slipstream::node {

// How long a call waits for a token or a level if it has no deadline, beside the way to the
// farthest member; and at most.
inline constexpr absl::Duration kWaitWithoutDeadline = absl::Seconds(5);
inline constexpr absl::Duration kWaitMax = absl::Seconds(30);

// Who has made a call, as its protocol knows. Thread-safe.
class Client : public storage::Caller {
 public:
  // The keys that it may use. Each call checks that before it reads, writes or waits.
  virtual const Grants& grants() const = 0;
  // By the host's clock; the infinite future if there is none.
  virtual absl::Time deadline() const = 0;
  // What the calls of one connection share. Asked only while the node outruns a peer.
  virtual std::string connection() const { return ""; }
  // The call holds `bytes` more until it ends. An error refuses that, and ends it.
  virtual absl::Status Hold(size_t bytes) = 0;
};

// INVALID_ARGUMENT (MESSAGE_INVALID) for what is no token.
absl::StatusOr<gossip::Token> ReadToken(absl::string_view text);

// A step of a call with many answers. Its answer waits for Consistency::WhenAllReadReached(lsn).
struct CallStep {
  storage::Lsn lsn = 0;
  bool is_last = false;
};

// Thread-compatible. It must live until what it was given to run has run.
class Consistency {
 public:
  enum class Use { kRead, kWrite };

  // Both must outlive this object. At first it has no token, and the level ONE.
  Consistency(const Service* service, Client* client) : service_(*service), client_(*client) {}

  // Errors as ReadToken. It leaves out a watch's range mark.
  absl::Status SetToken(absl::string_view text);
  void SetToken(gossip::Token token);
  // `level` is what the client has named, if anything.
  void SetLevel(absl::optional<gossip::Level> level, Use use);
  // For a request that turns out to write nothing.
  void DropLevel() { level_ = gossip::Level::kOne; }

  // Says whether the client accepts the copy of a node that may lack writes.
  void set_allows_behind(bool allows) { behind_ = allows ? Behind::kAllowed : Behind::kRefused; }
  Behind behind() const { return behind_; }
  ReadView Read() const { return service_.Read(behind_); }

  // Whether the call may begin: the node has the writes of the token, the level can be had, and no
  // verdict on the clock is awaited. A write also waits while the host is waking.
  bool IsMet() const {
    service_.host->Now();  // A reading lets the node find out that its clock has moved.
    return service_.replica->Admits(given_, level_) && !AwaitsWaking() && CheckUse().ok();
  }
  // Runs `then` on a reader when it may, or with why not: errors as Replica::Admit.
  void AwaitMet(Then then) const;
  // The same, but at once and without an allocation if it may now.
  template <typename Next>
  void WhenMet(Next then) const {
    IsMet() ? then(absl::OkStatus()) : AwaitMet(std::move(then));
  }
  // The same, and always on a reader.
  void WhenMetOnReader(Then then) const {
    IsMet() ? service_.host->RunOnReader(std::move(then)) : AwaitMet(std::move(then));
  }
  // The same on a writer, unless the call has to wait for its token or its level first.
  void WhenMetOnWriter(Then then) const {
    IsMet() ? service_.host->RunOnWriter(std::move(then)) : AwaitMet(std::move(then));
  }

  // What the answer tells of.
  void NoteRead(const base::Version& version) { token_.Add(version); }
  void NoteWritten(absl::Span<const base::Version> versions, uint64_t bytes);
  // The leader has run the call, and has waited for all that it takes.
  void NoteSerial(const CommandResult& result);
  // For a request that finds its work done: all that it has read is to reach the level.
  void AdoptAllRead() { adopts_all_read_ = level_ != gossip::Level::kOne; }

  // Runs `then`, which must be short, when `lsn` is durable and what was written has reached the
  // level; or with why not. One who writes much also waits while the node outruns its peers.
  void WhenReached(storage::Lsn lsn, Then then);
  // The same for an answer that may speak of any key. After a crash it waits for the disk.
  void WhenAllReadReached(storage::Lsn lsn, Then then);
  // Runs `then` likewise when all of the token has reached the level. `doubted` as in Wait.
  void WhenTokenReached(const base::Version& doubted, Then then) const;

  // For the answer. The token is empty if the node cannot name what was read.
  std::string TokenText() const;
  gossip::Level level() const { return level_; }
  bool is_serial() const { return level_ == gossip::Level::kSerial; }
  // Zero if nothing was written.
  const base::Version& last_written() const { return last_written_; }
  // The writes that had lost to a greater version already.
  const std::vector<gossip::Superseded>& superseded() const { return superseded_; }

  const Service& service() const { return service_; }
  Client& client() const { return client_; }
  Use use() const { return use_; }
  const gossip::Token& given() const { return given_; }
  // How long the call may wait from now, so that its answer comes before the client's deadline.
  absl::Duration Patience() const;

 private:
  absl::Status CheckUse() const {
    return use_ == Use::kWrite ? service_.replica->CheckDuty(gossip::Duty::kWrite)
                               : absl::OkStatus();
  }
  bool AwaitsWaking() const { return use_ == Use::kWrite && service_.host->IsWaking(); }
  // Returns what runs `then` when the node no longer outruns its peers.
  Then Throttled(Then then) const;

  const Service& service_;
  Client& client_;
  gossip::Level level_ = gossip::Level::kOne;
  Use use_ = Use::kRead;
  Behind behind_ = Behind::kRefused;
  gossip::Token given_;
  gossip::Token token_;                        // With what was read and written.
  bool has_token_ = true;                      // Else the node cannot name what was read.
  bool adopts_all_read_ = false;               // All of `token_` is to reach the level.
  absl::InlinedVector<base::Hlc, 1> written_;  // Those that are yet to reach a level above ONE.
  base::Version last_written_;
  uint64_t uncharged_bytes_ = 0;  // Written since the last call of WhenReached.
  std::vector<gossip::Superseded> superseded_;
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_SERVICE_CONSISTENCY_H_
