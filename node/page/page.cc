#include "node/page/page.h"

#include <utility>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "node/page/page_html.h"
#include "node/page/page_state.h"
#include "node/page/shard_survey.h"
#include "storage/engine.h"

namespace slipstream::node {
namespace {

constexpr absl::Duration kSurveyPause = absl::Seconds(1);
// The maps of all members wait for the slowest.
constexpr absl::Duration kAskTimeout = absl::Seconds(2);

// Fingerprints depend on records, so they leave by the output rule of node/replica/replica.h.
ShardSurvey::Ask AskWhenDurable(const Serving* serving) {
  return [serving](const std::string& endpoint, PeerRequest request, PeerTransport::Reply reply) {
    auto send = [peers = serving->peers, endpoint, request = std::move(request),
                 reply = std::move(reply)](const absl::Status& durable) mutable {
      if (!durable.ok()) return reply(durable, {});
      peers->Call({.endpoint = endpoint, .request = std::move(request), .timeout = kAskTimeout},
                  std::move(reply));
    };
    serving->commits->RunWhenDurable(serving->replica->store().ExposedLsn(), std::move(send));
  };
}

}  // namespace

struct Page::Node {
  explicit Node(const Serving* serving)
      : serving(serving), survey(serving->replica, AskWhenDurable(serving), kSurveyPause) {}

  const Serving* const serving;
  ShardSurvey survey;
};

Page::Page() : html_(PageHtml()) {}

Page::~Page() = default;

void Page::Attach(const Serving* serving) {
  absl::MutexLock lock(&mutex_);
  node_ = std::make_unique<Node>(serving);
  leaving_ = false;
}

void Page::Detach() {
  std::unique_ptr<Node> node;  // Its thread is joined after the lock is given back.
  absl::MutexLock lock(&mutex_);
  node = std::move(node_);
  leaving_ = true;
}

HttpResponse Page::AnswerState(const HttpRequest& request) {
  const absl::optional<Identity> viewer =
      request.client.has_value() ? absl::make_optional(request.client->value_or(Identity()))
                                 : absl::nullopt;
  return {.body = State(viewer.has_value() ? &*viewer : nullptr),
          .content_type = "application/json"};
}

std::string Page::State(const Identity* viewer) {
  absl::MutexLock lock(&mutex_);
  if (leaving_) return StateOfLeavingNode();
  const absl::optional<Survey> survey = node_ == nullptr ? absl::nullopt : node_->survey.Read();
  if (!survey.has_value()) return StateOfStartingNode();
  return StateOfServingNode(*node_->serving, *survey, viewer);
}

}  // namespace slipstream::node
