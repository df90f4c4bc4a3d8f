#include "node/admin/admin_port.h"

#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "base/status_macros.h"
#include "gossip/condition.h"
#include "node/admin/metrics_text.h"
#include "node/admin/node_metrics.h"
#include "node/admin/process_metrics.h"
#include "node/admin/readiness.h"
#include "node/http/same_site.h"
#include "node/sockets/listen_sockets.h"

namespace slipstream::node {
namespace {

// A script cannot see the certificate that its browser shows, and so not its grants.
HttpResponse AnswerCaller(const HttpRequest& request) {
  const bool is_known = request.client.has_value() && request.client->ok();
  return {.body = is_known ? ToUri(**request.client) : ""};
}

}  // namespace

absl::StatusOr<std::unique_ptr<AdminPort>> AdminPort::Open(const Endpoint& listen,
                                                           const HttpServerOptions& options) {
  SLIP_ASSIGN_OR_RETURN(const std::vector<SocketAddress> addresses, Resolve(listen));
  SLIP_ASSIGN_OR_RETURN(ListenSockets sockets, ListenSockets::Open(listen, addresses));
  std::unique_ptr<AdminPort> port(
      new AdminPort({.host = listen.host, .port = sockets.port()}, options.security));
  port->server_ = std::make_unique<HttpServer>(
      std::move(sockets), options,
      [answering = port.get()](HttpRequest request, const HttpReply& reply) {
        answering->Dispatch(std::move(request), reply);
      });
  return port;
}

AdminPort::AdminPort(Endpoint endpoint, const TransportSecurity* security)
    : endpoint_(std::move(endpoint)), security_(security) {
  router_.Add({.method = "GET",
               .path = "/livez",
               .about = "whether the process lives",
               .handle = [](const HttpRequest&) { return HttpResponse{.body = "ok\n"}; }});
  router_.Add({.method = "GET",
               .path = "/readyz",
               .about = "whether to send it clients; /readyz?verbose says why",
               .handle = [this](const HttpRequest& request) { return AnswerReady(request); }});
  router_.Add({.method = "GET",
               .path = "/metrics",
               .about = "figures for Prometheus",
               .handle = [this](const HttpRequest&) { return AnswerMetrics(); }});
  router_.Add({.method = "GET",
               .path = "/",
               .about = "the status page, for a browser",
               .handle = [this](const HttpRequest&) { return page_.html(); }});
  router_.Add(
      {.method = "GET",
       .path = "/page.json",
       .about = "what the status page shows",
       .handle = [this](const HttpRequest& request) { return page_.AnswerState(request); }});
  router_.Add({.method = "GET",
               .path = "/page.caller",
               .about = "who looks at the status page",
               .handle = AnswerCaller});
  router_.Mention({.method = "GET", .path = "/v1/kv/KEY", .about = "a value; also PUT and DELETE"});
  router_.Mention({.method = "POST", .path = "/v1/increment/KEY", .about = "adds to a number"});
  router_.Mention({.method = "POST", .path = "/v1/touch/KEY", .about = "sets a new time to live"});
  router_.Mention({.method = "GET", .path = "/v1/list/PREFIX", .about = "keys, a page at a time"});
  router_.Mention({.method = "POST",
                   .path = "/slipstream.v1.KvService/Get",
                   .about = "a method in JSON; also the others, and those of AdminService"});
}

AdminPort::~AdminPort() {
  reporter_.Stop();
  gateway_.Stop();
}

void AdminPort::Attach(const WatchedNode& node, std::shared_ptr<grpc::Channel> channel) {
  gateway_.Attach(std::move(channel), node.serving);
  page_.Attach(node.serving);
  absl::MutexLock lock(&mutex_);
  node_ = node;
  leaving_ = false;
}

void AdminPort::Detach() {
  gateway_.Detach();
  page_.Detach();
  absl::MutexLock lock(&mutex_);
  node_.reset();
  leaving_ = true;
}

void AdminPort::Dispatch(HttpRequest request, const HttpReply& reply) {
  const bool may_wait =
      request.path == "/page.json" || (request.path == "/metrics" && !DiskHangs());
  if (!may_wait) return Answer(std::move(request), reply);
  std::string().swap(request.body);  // Neither has a use for one, and it would wait in memory.
  const absl::Status queued = reporter_.Submit(
      [this, request = std::move(request), reply]() mutable { Answer(std::move(request), reply); });
  if (!queued.ok()) reply({.status = 503, .body = absl::StrCat(queued.message(), "\n")});
}

bool AdminPort::DiskHangs() const {
  absl::ReaderMutexLock lock(&mutex_);
  return node_.has_value() && node_->serving->replica->store().disk().hangs();
}

void AdminPort::Answer(HttpRequest request, const HttpReply& reply) {
  const bool is_probe = request.path == "/livez" || request.path == "/readyz";
  // Monitoring asks by names that the node cannot know: those of a service, or of a load balancer.
  const bool takes_any_name = is_probe || request.path == "/metrics";
  const absl::Status site = CheckSameSite(
      request, [&](const std::string& host) { return takes_any_name || IsOwnName(host); });
  if (!site.ok()) return reply({.status = 403, .body = absl::StrCat(site.message(), "\n")});
  if (Gateway::Covers(request)) return gateway_.Answer(std::move(request), reply);
  // What the router has tells how the node is, and nothing of keys. Probes bring no certificate.
  const bool is_open = request.is_from_loopback || is_probe;
  const absl::Status known = is_open ? absl::OkStatus() : CheckCertificate(request);
  if (!known.ok()) return reply({.status = 401, .body = absl::StrCat(known.message(), "\n")});
  const absl::Status allowed = is_open ? absl::OkStatus() : Authorize(request);
  if (!allowed.ok()) return reply({.status = 403, .body = absl::StrCat(allowed.message(), "\n")});
  reply(router_.Answer(request));
}

absl::Status AdminPort::Authorize(const HttpRequest& request) const {
  if (!request.client.has_value()) return absl::OkStatus();
  // A limited client needs these to browse its keys. Neither tells of the node's state.
  if (request.path == "/" || request.path == "/page.caller") return absl::OkStatus();
  const Identity& client = **request.client;
  absl::Status status = CheckUnlimited(client);
  absl::ReaderMutexLock lock(&mutex_);
  if (!status.ok() && node_.has_value()) {
    node_->serving->records->access_log.AddRefusal(
        {.client = InWords(client), .call = "the status page or the metrics"});
  }
  return status;
}

bool AdminPort::IsOwnName(const std::string& host) const {
  return absl::EqualsIgnoreCase(host, endpoint_.host) ||
         (security_ != nullptr && security_->credentials()->certificate().CheckHost(host).ok());
}

HttpResponse AdminPort::AnswerReady(const HttpRequest& request) const {
  absl::ReaderMutexLock lock(&mutex_);
  if (node_.has_value()) return AnswerReadiness(*node_->serving, request);
  using Kind = gossip::Condition::Kind;
  return AnswerUnready({leaving_ ? Kind::kLeaving : Kind::kStarting});
}

HttpResponse AdminPort::AnswerMetrics() const {
  MetricsText text;
  AddProcessMetrics(text);
  {
    absl::ReaderMutexLock lock(&mutex_);
    if (node_.has_value()) AddNodeMetrics(*node_, text);
  }
  return {.body = text.text(), .content_type = "text/plain; version=0.0.4; charset=utf-8"};
}

}  // namespace slipstream::node
