// WatchRun: one watch, over as many calls and nodes as it takes. It gets its events, moves to
// another node, starts over and says so, or ends with a reason. Rules: docs/watch.md.
#ifndef SLIPSTREAM_CLI_WATCH_WATCH_RUN_H_
#define SLIPSTREAM_CLI_WATCH_WATCH_RUN_H_

#include <cstddef>
#include <functional>
#include <memory>
#include <set>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "cli/client/client.h"
#include "cli/terminal/session.h"
#include "cli/watch/shown_keys.h"
#include "slipstream/v1/kv.pb.h"

namespace slipstream::cli {

// Not thread-safe.
class WatchRun {
 public:
  struct Options {
    std::string token_path;      // Empty: the token is kept in memory alone.
    bool wants_present = false;  // Then it may also start over from its first token.
    bool may_start_over = true;  // Else that ends it.
    // Handles the events of a response. An error ends the watch.
    std::function<absl::Status(const v1::WatchResponse&)> handle;
    // Hears what the user should know, a line at a time.
    std::function<void(absl::string_view)> say;
  };

  // `client` is connected to one of the nodes of `session`, which must outlive this object.
  WatchRun(v1::WatchRequest request, Options options, std::unique_ptr<Client> client,
           const Session* session);

  // Returns what has ended it. A watch that no endpoint begins is an error; one that has begun
  // waits for a node as long as it takes.
  absl::Status Run();

 private:
  // Watches on one connection. Returns OK if the next call is to be made at once.
  absl::Status Call();
  // Connects to the next endpoint after a call has ended with `failure`, or returns why not.
  absl::Status MoveOn(const absl::Status& failure);

  // These return whether the call goes on. An error ends the watch.
  absl::StatusOr<bool> Take(const v1::WatchResponse& response);
  // Sees to what may have changed under the watch: its node's peers, certificates, the token file.
  absl::StatusOr<bool> Review(const v1::WatchResponse& response);

  // Hands the events on, and after them the deletes that a start over has left out.
  absl::Status Show(const v1::WatchResponse& response);
  // Says what `response` tells beside its events.
  void Report(const v1::WatchResponse& response);
  // Notes that all before `token` is handled. The file gets it once no deletes are owed, as a
  // watch that began with it would not know of them.
  absl::Status Advance(const std::string& token);
  absl::Status SaveToken();
  // Returns whether to look for a better node than the one that has said `response`.
  bool FindsUnfit(const v1::WatchResponse& response);
  // Returns a client of a node that is better than the one that has said `own`, or null.
  std::unique_ptr<Client> FindBetterNode(const v1::WatchResponse& own) const;

  void Say(absl::string_view message) const { options_.say(message); }
  // Says it unless `cause` was told since the last call that was answered.
  void SayOnce(absl::string_view cause, absl::string_view message);

  v1::WatchRequest request_;  // Of the next call.
  std::string origin_;        // A token from before the present state was asked for, or empty.
  const Options options_;
  const Session& session_;
  ShownKeys shown_;
  std::unique_ptr<Client> client_;
  std::unique_ptr<Client> better_client_;  // Takes its place when the call has ended.

  absl::Status own_error_;         // Of Take: no node can mend it.
  bool has_begun_ = false;         // Some call was answered.
  bool is_answered_ = false;       // The last one was.
  bool was_current_ = false;       // Some response has said so.
  bool is_cut_off_ = false;        // As its last response says.
  bool repeats_present_ = false;   // It asks for a present state that was broken off.
  bool is_token_too_old_ = false;  // A node has said so since the last answer.
  bool is_token_unsaved_ = false;  // The request has a later one than the file.
  v1::Incomplete::Cause shortfall_ = v1::Incomplete::CAUSE_UNSPECIFIED;  // Of the last response.
  size_t failure_count_ = 0;  // Before the watch has begun.
  // Since the last answer:
  std::set<std::string> refusers_;  // The endpoints that lack the writes of the token.
  std::set<std::string> told_;
  absl::Duration pause_;  // Before the next attempt.
  // On the steady clock.
  absl::Duration review_at_ = -absl::InfiniteDuration();
  absl::Duration search_at_ = -absl::InfiniteDuration();
  absl::Duration incomplete_since_ = absl::InfiniteDuration();
};

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_WATCH_WATCH_RUN_H_
