// AdminPort: what a node answers over HTTP at --admin-listen, and to whom (docs/http.md).
//
// It is there before the node and after it: a start may read its log for minutes, and whoever
// watches the process has to know that it lives.
#ifndef SLIPSTREAM_NODE_ADMIN_ADMIN_PORT_H_
#define SLIPSTREAM_NODE_ADMIN_ADMIN_PORT_H_

#include <memory>
#include <string>

#include "absl/base/thread_annotations.h"
#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"
#include "absl/types/optional.h"
#include "node/admin/watched_node.h"
#include "node/gateway/gateway.h"
#include "node/http/http_message.h"
#include "node/http/http_router.h"
#include "node/http/http_server.h"
#include "node/page/page.h"
#include "node/sockets/endpoint.h"
#include "node/threads/worker_pool.h"
#include "node/tls/transport_security.h"

namespace slipstream::node {

// Thread-safe.
class AdminPort {
 public:
  // Listens at `listen`, and answers for a node that is starting. Errors as Resolve and
  // ListenSockets::Open.
  static absl::StatusOr<std::unique_ptr<AdminPort>> Open(const Endpoint& listen,
                                                         const HttpServerOptions& options = {});
  // Waits for the calls that were made for requests: the server has to be drained before.
  ~AdminPort();
  AdminPort(const AdminPort&) = delete;
  AdminPort& operator=(const AdminPort&) = delete;

  // The address it listens on, with the port that was chosen.
  const Endpoint& endpoint() const { return endpoint_; }

  // The node serves from now on, and takes calls on `channel`. Its parts must live until Detach has
  // returned.
  void Attach(const WatchedNode& node, std::shared_ptr<grpc::Channel> channel)
      ABSL_LOCKS_EXCLUDED(mutex_);
  // The node was told to leave. Waits for the answer that is being made.
  void Detach() ABSL_LOCKS_EXCLUDED(mutex_);

  // What the port answers, without its socket.
  void Answer(HttpRequest request, const HttpReply& reply);

 private:
  AdminPort(Endpoint endpoint, const TransportSecurity* security);

  // Answers on the server's thread, unless that might then wait for the disk, and the probes with
  // it.
  void Dispatch(HttpRequest request, const HttpReply& reply);
  absl::Status Authorize(const HttpRequest& request) const ABSL_LOCKS_EXCLUDED(mutex_);
  bool DiskHangs() const ABSL_LOCKS_EXCLUDED(mutex_);
  bool IsOwnName(const std::string& host) const;
  HttpResponse AnswerReady(const HttpRequest& request) const ABSL_LOCKS_EXCLUDED(mutex_);
  HttpResponse AnswerMetrics() const ABSL_LOCKS_EXCLUDED(mutex_);

  Endpoint endpoint_;
  const TransportSecurity* const security_;  // May be null.
  Page page_;
  HttpRouter router_;
  Gateway gateway_;
  mutable absl::Mutex mutex_;  // Held while an answer looks at the node.
  absl::optional<WatchedNode> node_ ABSL_GUARDED_BY(mutex_);
  bool leaving_ ABSL_GUARDED_BY(mutex_) = false;
  WorkerPool reporter_{{.thread_count = 1, .queued_tasks_max = 64}};
  std::unique_ptr<HttpServer> server_;  // Ends first.
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_ADMIN_ADMIN_PORT_H_
