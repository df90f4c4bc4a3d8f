// How every node passes the news of Redis groups on, whether or not it is in one.
#ifndef SLIPSTREAM_NODE_MESSAGES_GROUP_ANSWER_H_
#define SLIPSTREAM_NODE_MESSAGES_GROUP_ANSWER_H_

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "gossip/groups/group_news.h"
#include "node/messages/peer_messages.h"

namespace slipstream::node {

// Returns what `answer` makes of `request`. If that is no error and the request has brought news,
// `news` takes them, and adds what it knows to the response. `now` is as that of GroupNews.
absl::StatusOr<PeerResponse> AnswerWithNews(
    PeerRequest request, absl::FunctionRef<absl::StatusOr<PeerResponse>(PeerRequest)> answer,
    gossip::GroupNews& news, absl::FunctionRef<absl::Duration()> now);

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_MESSAGES_GROUP_ANSWER_H_
