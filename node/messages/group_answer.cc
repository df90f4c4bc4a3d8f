#include "node/messages/group_answer.h"

#include <utility>
#include <variant>
#include <vector>

namespace slipstream::node {

absl::StatusOr<PeerResponse> AnswerWithNews(
    PeerRequest request, absl::FunctionRef<absl::StatusOr<PeerResponse>(PeerRequest)> answer,
    gossip::GroupNews& news, absl::FunctionRef<absl::Duration()> now) {
  std::vector<gossip::GroupStanding> told;
  if (auto* const asked = std::get_if<AskStandingRequest>(&request)) told.swap(asked->groups);
  absl::StatusOr<PeerResponse> response = answer(std::move(request));
  if (told.empty() || !response.ok()) return response;
  news.Take(told, now());
  std::get<AskStandingResponse>(*response).groups = news.List(now());
  return response;
}

}  // namespace slipstream::node
