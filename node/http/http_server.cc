#include "node/http/http_server.h"

#include <event2/buffer.h>
#include <event2/bufferevent.h>
#include <event2/bufferevent_ssl.h>
#include <event2/event.h>
#include <event2/http.h>
#include <event2/http_struct.h>
#include <event2/keyvalq_struct.h>
#include <event2/listener.h>
#include <sys/eventfd.h>
#include <sys/time.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/container/node_hash_map.h"
#include "absl/functional/function_ref.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "absl/synchronization/mutex.h"
#include "absl/types/optional.h"
#include "base/check.h"
#include "node/http/tls_sessions.h"
#include "node/sockets/endpoint.h"
#include "node/threads/real_clock.h"

namespace slipstream::node {
namespace {

struct Free {
  void operator()(event_base* base) const { event_base_free(base); }
  void operator()(event* event) const { event_free(event); }
  void operator()(evhttp* http) const { evhttp_free(http); }
  void operator()(evbuffer* buffer) const { evbuffer_free(buffer); }
};
template <typename T>
using Owned = std::unique_ptr<T, Free>;

// Between two tries to accept a connection that the system has no descriptor for.
constexpr timeval kAcceptRetryPeriod = {.tv_sec = 0, .tv_usec = 100'000};
// For the answers that are on their way when the server ends.
constexpr absl::Duration kLastAnswersTime = absl::Seconds(2);
constexpr timeval kLastAnswersLookPeriod = {.tv_sec = 0, .tv_usec = 10'000};
// What a request may have beside headers and body: evhttp sets no bound to the lines between
// chunks.
constexpr size_t kFramingBytesMax = 1 << 20;

struct MethodName {
  evhttp_cmd_type type;
  const char* name;
};
// Which of them a path takes is for the handler to say. evhttp refuses others.
constexpr std::array kMethods = {
    MethodName{EVHTTP_REQ_GET, "GET"},         MethodName{EVHTTP_REQ_HEAD, "HEAD"},
    MethodName{EVHTTP_REQ_PUT, "PUT"},         MethodName{EVHTTP_REQ_POST, "POST"},
    MethodName{EVHTTP_REQ_DELETE, "DELETE"},   MethodName{EVHTTP_REQ_PATCH, "PATCH"},
    MethodName{EVHTTP_REQ_OPTIONS, "OPTIONS"},
};

uint16_t AllMethods() {
  uint16_t types = 0;
  for (const MethodName& method : kMethods) types |= method.type;
  return types;
}

std::string MethodOf(evhttp_request* request) {
  const evhttp_cmd_type type = evhttp_request_get_command(request);
  const auto found = std::find_if(kMethods.begin(), kMethods.end(),
                                  [type](const MethodName& method) { return method.type == type; });
  SLIP_CHECK(found != kMethods.end());
  return found->name;
}

// Takes the path and the query from the target of a request. If that is a whole URL, its host
// counts in place of the Host header (RFC 9112, 3.2.2).
void SetTarget(absl::string_view target, HttpRequest& request) {
  for (const absl::string_view scheme : {"http://", "https://"}) {
    if (!absl::StartsWithIgnoreCase(target, scheme)) continue;
    target.remove_prefix(scheme.size());
    const absl::string_view authority = target.substr(0, target.find_first_of("/?"));
    target.remove_prefix(authority.size());
    request.headers["host"] = std::string(authority);
  }
  const absl::string_view path = target.substr(0, target.find('?'));
  request.path = path.empty() ? "/" : std::string(path);
  request.query = std::string(absl::StripPrefix(target.substr(path.size()), "?"));
}

HttpRequest ToPlain(evhttp_request* request) {
  HttpRequest plain{.method = MethodOf(request)};
  for (const evkeyval* header = evhttp_request_get_input_headers(request)->tqh_first;
       header != nullptr; header = header->next.tqe_next) {
    std::string& value = plain.headers[absl::AsciiStrToLower(header->key)];
    absl::StrAppend(&value, value.empty() ? "" : ", ", header->value);
  }
  SetTarget(evhttp_request_get_uri(request), plain);
  evbuffer* const body = evhttp_request_get_input_buffer(request);
  plain.body.resize(evbuffer_get_length(body));
  evbuffer_remove(body, plain.body.data(), plain.body.size());
  return plain;
}

// Returns whether the body that evhttp has found is the one that the client meant. Otherwise a part
// of it would be taken for the whole, and the rest for the next request.
bool IsWellFramed(const HttpRequest& request) {
  const bool has_length = request.headers.contains("content-length");
  if (request.headers.contains("transfer-encoding")) {
    return !has_length && request.method != "HEAD" &&
           absl::EqualsIgnoreCase(request.Header("transfer-encoding"), "chunked");
  }
  size_t bytes = 0;
  return !has_length || (absl::SimpleAtoi(request.Header("content-length"), &bytes) &&
                         bytes == request.body.size());
}

// Returns why `request` cannot be handed on; nothing if it can.
absl::string_view WhyMalformed(const HttpRequest& request) {
  if (!IsWellFramed(request))
    return "a body needs one Content-Length, or Transfer-Encoding: chunked";
  // Who checks the host must not take one of two for it, nor the name of a user.
  if (request.Header("host").find_first_of(",@") != absl::string_view::npos) {
    return "a request names one host, and no user";
  }
  return "";
}

// Returns null where evhttp knows it.
const char* PhraseOf(int status) {
  if (status == 429) return "Too Many Requests";
  return status == 507 ? "Insufficient Storage" : nullptr;
}

void Send(const HttpResponse& response, evhttp_request* request) {
  evkeyvalq* const headers = evhttp_request_get_output_headers(request);
  const auto add = [headers](const char* name, const std::string& value) {
    SLIP_CHECK(evhttp_add_header(headers, name, value.c_str()) == 0);
  };
  // With 304 they would be taken for those of the body that the client has.
  if (response.status != 304) {
    add("Content-Type", response.content_type);
    add("Content-Length", absl::StrCat(response.body.size()));
  }
  add("Cache-Control", "no-store");
  // What is stored here may look like a page or a script: no browser shall take it for one, nor
  // show it in a page of another site.
  add("X-Content-Type-Options", "nosniff");
  add("Cross-Origin-Resource-Policy", "same-origin");
  for (const auto& [name, value] : response.headers) add(name.c_str(), value);
  const Owned<evbuffer> body(evbuffer_new());
  SLIP_CHECK(body != nullptr);
  if (evhttp_request_get_command(request) != EVHTTP_REQ_HEAD) {
    SLIP_CHECK(evbuffer_add(body.get(), response.body.data(), response.body.size()) == 0);
  }
  evhttp_send_reply(request, response.status, PhraseOf(response.status), body.get());
}

// Stops accepting for a moment. Without it the connection that waits would wake the thread at once.
void PauseAccepting(evconnlistener* listener, void*) {
  evconnlistener_disable(listener);
  event_base_once(
      evconnlistener_get_base(listener), -1, EV_TIMEOUT,
      [](evutil_socket_t, short, void* paused) {
        evconnlistener_enable(static_cast<evconnlistener*>(paused));
      },
      listener, &kAcceptRetryPeriod);
}

}  // namespace

// What libevent works with. Of the thread, but for the constructor, Stop and Post.
class HttpServer::Loop {
 public:
  Loop(const std::vector<int>& listen_fds, const HttpServerOptions& options, Handler handler)
      : options_(options),
        handler_(std::move(handler)),
        wake_fd_(eventfd(0, EFD_CLOEXEC)),
        base_(event_base_new()) {
    SLIP_CHECK(wake_fd_ >= 0 && base_ != nullptr);
    if (options.security != nullptr) sessions_.emplace(options.security);
    // What it has to say, clients have caused.
    event_set_log_callback([](int, const char*) {});
    woken_.reset(
        event_new(base_.get(), wake_fd_, EV_READ | EV_PERSIST, Call<&Loop::OnWoken>, this));
    SLIP_CHECK(woken_ != nullptr && event_add(woken_.get(), nullptr) == 0);
    grown_.reset(event_new(base_.get(), -1, 0, Call<&Loop::OnGrown>, this));
    SLIP_CHECK(grown_ != nullptr);
    http_.reset(evhttp_new(base_.get()));
    SLIP_CHECK(http_ != nullptr);
    evhttp_set_max_headers_size(http_.get(), static_cast<ssize_t>(options.headers_bytes_max));
    evhttp_set_max_body_size(http_.get(), static_cast<ssize_t>(options.body_bytes_max));
    const timeval silence_max = absl::ToTimeval(options.silence_max);
    evhttp_set_timeout_tv(http_.get(), &silence_max);
    evhttp_set_allowed_methods(http_.get(), AllMethods());
    evhttp_set_bevcb(http_.get(), NewStream, this);
    evhttp_set_gencb(http_.get(), OnRequest, this);
    for (const int listen_fd : listen_fds) {
      // It listens already, and its owner closes it.
      evconnlistener* const listener =
          evconnlistener_new(base_.get(), nullptr, nullptr, LEV_OPT_CLOSE_ON_EXEC, 0, listen_fd);
      SLIP_CHECK(listener != nullptr);
      SLIP_CHECK(evhttp_bind_listener(http_.get(), listener) != nullptr);
      evconnlistener_set_error_cb(listener, PauseAccepting);
    }
  }

  ~Loop() {
    http_.reset();  // Tells OnClosed of each connection.
    for (bufferevent* const stream : new_streams_) bufferevent_decref(stream);
    woken_.reset();
    close(wake_fd_);
  }

  void Run() {
    SLIP_CHECK(event_base_dispatch(base_.get()) >= 0);
    const absl::Duration end = SteadyNow() + kLastAnswersTime;
    const auto is_sending = [](const auto& entry) { return entry.second.unsent_bytes() > 0; };
    while (SteadyNow() < end && std::any_of(connections_.begin(), connections_.end(), is_sending)) {
      event_base_loopexit(base_.get(), &kLastAnswersLookPeriod);
      SLIP_CHECK(event_base_dispatch(base_.get()) >= 0);
    }
  }

  void Stop() ABSL_LOCKS_EXCLUDED(mutex_) {
    absl::MutexLock lock(&mutex_);
    stopping_ = true;
    SLIP_CHECK(eventfd_write(wake_fd_, 1) == 0);
  }

 private:
  struct Connection {
    Loop* loop = nullptr;
    bufferevent* stream = nullptr;
    absl::Duration waiting_since;            // By the steady clock.
    size_t received_bytes = 0;               // Since its last request.
    bool is_owed_reply = false;              // Then it stays: its request would go with it.
    absl::optional<ShownCertificate> shown;  // None before the handshake is over.
    bool is_stranger = true;
    // Shared with its request, which may outlive it.
    std::shared_ptr<std::atomic<bool>> is_closed = std::make_shared<std::atomic<bool>>();

    size_t unsent_bytes() const { return evbuffer_get_length(bufferevent_get_output(stream)); }
  };
  struct Posted {
    evhttp_request* request;
    HttpResponse response;
  };

  template <void (Loop::*kMethod)()>
  static void Call(evutil_socket_t, short, void* loop) {
    (static_cast<Loop*>(loop)->*kMethod)();
  }

  // Makes what a new connection is read from and written to.
  static bufferevent* NewStream(event_base* base, void* loop_pointer) {
    Loop& loop = *static_cast<Loop*>(loop_pointer);
    bufferevent* const stream =
        loop.sessions_.has_value()
            ? bufferevent_openssl_socket_new(base, -1, loop.sessions_->Begin(),
                                             BUFFEREVENT_SSL_ACCEPTING, BEV_OPT_CLOSE_ON_FREE)
            : bufferevent_socket_new(base, -1, BEV_OPT_CLOSE_ON_FREE);
    SLIP_CHECK(stream != nullptr);  // evhttp would go on without TLS.
    bufferevent_incref(stream);
    loop.new_streams_.push_back(stream);
    loop.NoteGrown();
    return stream;
  }

  // Connections cannot be closed while libevent works on them, so that is left to an event.
  void NoteGrown() { event_active(grown_.get(), EV_TIMEOUT, 0); }

  void OnGrown() {
    WatchNewStreams();
    CloseOverlong();
    CloseBeyond(options_.connections_max, [](const Connection&) { return size_t{1}; });
    CloseBeyond(options_.held_bytes_max, [](const Connection& connection) {
      return connection.received_bytes + connection.unsent_bytes();
    });
  }

  // evhttp tells of a connection with its first request only. But by now, and before anything is
  // read, the connection is what the callbacks of its stream are called with.
  void WatchNewStreams() {
    for (bufferevent* const stream : std::exchange(new_streams_, {})) {
      void* argument = nullptr;
      bufferevent_getcb(stream, nullptr, nullptr, nullptr, &argument);
      bufferevent_decref(stream);
      if (argument == nullptr) continue;  // There was no memory for it.
      auto* const opened = static_cast<evhttp_connection*>(argument);
      evhttp_connection_set_closecb(opened, OnClosed, this);
      Connection& connection = connections_[opened];
      connection = {.loop = this, .stream = stream, .waiting_since = SteadyNow()};
      SLIP_CHECK(evbuffer_add_cb(bufferevent_get_input(stream), OnInput, &connection) != nullptr);
    }
  }

  void CloseOverlong() {
    const size_t most = options_.headers_bytes_max + options_.body_bytes_max + kFramingBytesMax;
    std::vector<evhttp_connection*> overlong;
    for (const auto& [opened, connection] : connections_) {
      if (connection.received_bytes > most && !connection.is_owed_reply) overlong.push_back(opened);
    }
    for (evhttp_connection* const opened : overlong) evhttp_connection_free(opened);
  }

  // Closes connections until all together take no more than `most`: of strangers or of the others,
  // whoever take more.
  void CloseBeyond(size_t most, absl::FunctionRef<size_t(const Connection&)> taken_by) {
    struct Group {
      size_t taken = 0;
      evhttp_connection* oldest = nullptr;
      absl::Duration oldest_since = absl::InfiniteDuration();
    };
    while (true) {
      Group strangers;
      Group known;
      for (const auto& [opened, connection] : connections_) {
        Group& group = connection.is_stranger ? strangers : known;
        const size_t taken = taken_by(connection);
        group.taken += taken;
        if (taken == 0 || connection.is_owed_reply) continue;
        if (connection.waiting_since >= group.oldest_since) continue;
        group.oldest = opened;
        group.oldest_since = connection.waiting_since;
      }
      evhttp_connection* const oldest = (strangers.taken >= known.taken ? strangers : known).oldest;
      if (strangers.taken + known.taken <= most || oldest == nullptr) return;
      evhttp_connection_free(oldest);
    }
  }

  static void OnInput(evbuffer*, const evbuffer_cb_info* change, void* connection_pointer) {
    if (change->n_added == 0) return;
    Connection& connection = *static_cast<Connection*>(connection_pointer);
    Loop& loop = *connection.loop;
    connection.received_bytes += change->n_added;
    if (loop.sessions_.has_value() && !connection.shown.has_value()) {
      connection.shown = ShownIn(bufferevent_openssl_get_ssl(connection.stream));
      connection.is_stranger = !loop.Identify(*connection.shown).ok();
    }
    loop.NoteGrown();
  }

  absl::StatusOr<Identity> Identify(const ShownCertificate& shown) const {
    return options_.security->IdentifyClient(shown.pem, shown.between_pem, WallNow());
  }

  static void OnClosed(evhttp_connection* closed, void* loop_pointer) {
    Loop& loop = *static_cast<Loop*>(loop_pointer);
    Connection& connection = loop.connections_.at(closed);
    *connection.is_closed = true;
    evbuffer_remove_cb(bufferevent_get_input(connection.stream), OnInput, &connection);
    if (loop.sessions_.has_value()) EndSession(bufferevent_openssl_get_ssl(connection.stream));
    loop.connections_.erase(closed);
  }

  static void OnRequest(evhttp_request* request, void* loop_pointer) {
    Loop& loop = *static_cast<Loop*>(loop_pointer);
    Connection& connection = loop.connections_.at(evhttp_request_get_connection(request));
    connection.is_owed_reply = true;
    connection.received_bytes = evbuffer_get_length(bufferevent_get_input(connection.stream));
    // evhttp takes a request with a whole URL for one to a proxy, and would close its connection.
    request->flags &= ~EVHTTP_PROXY_REQUEST;
    HttpRequest plain = ToPlain(request);
    if (const absl::string_view why = WhyMalformed(plain); !why.empty()) {
      return loop.Post(
          {request,
           {.status = 400, .body = absl::StrCat(why, "\n"), .headers = {{"Connection", "close"}}}});
    }
    plain.is_from_loopback = IsLoopback(RemoteAddressOf(bufferevent_getfd(connection.stream)));
    // The flag comes last, as the descriptor of a closed connection may be another's by then.
    plain.has_hung_up = [fd = bufferevent_getfd(connection.stream),
                         is_closed = connection.is_closed] { return HasHungUp(fd) || *is_closed; };
    if (loop.sessions_.has_value()) {
      SLIP_CHECK(connection.shown.has_value());
      plain.client.emplace(loop.Identify(*connection.shown));
      connection.is_stranger = !plain.client->ok();
      if (connection.is_stranger && !connection.shown->pem.empty() &&
          loop.options_.on_client_refused) {
        loop.options_.on_client_refused(plain.client->status());
      }
    }
    loop.handler_(std::move(plain), [&loop, request](HttpResponse response) {
      loop.Post({.request = request, .response = std::move(response)});
    });
  }

  void Post(Posted posted) ABSL_LOCKS_EXCLUDED(mutex_) {
    absl::MutexLock lock(&mutex_);
    posted_.push_back(std::move(posted));
    SLIP_CHECK(eventfd_write(wake_fd_, 1) == 0);
  }

  void OnWoken() ABSL_LOCKS_EXCLUDED(mutex_) {
    eventfd_t count = 0;
    SLIP_CHECK(eventfd_read(wake_fd_, &count) == 0);
    std::vector<Posted> posted;
    {
      absl::MutexLock lock(&mutex_);
      posted.swap(posted_);
      if (stopping_) event_base_loopbreak(base_.get());
    }
    for (const auto& [request, response] : posted) {
      // If its connection has failed meanwhile, Send only frees the request.
      const auto found = connections_.find(evhttp_request_get_connection(request));
      if (found != connections_.end()) {
        found->second.is_owed_reply = false;
        found->second.waiting_since = SteadyNow();
      }
      Send(response, request);
    }
    NoteGrown();
  }

  const HttpServerOptions options_;
  const Handler handler_;
  const int wake_fd_;
  const Owned<event_base> base_;
  absl::optional<TlsSessions> sessions_;
  Owned<event> woken_;
  Owned<event> grown_;
  Owned<evhttp> http_;
  std::vector<bufferevent*> new_streams_;  // Each with a reference of ours.
  absl::node_hash_map<evhttp_connection*, Connection> connections_;

  absl::Mutex mutex_;
  std::vector<Posted> posted_ ABSL_GUARDED_BY(mutex_);
  bool stopping_ ABSL_GUARDED_BY(mutex_) = false;
};

HttpServer::HttpServer(ListenSockets sockets, const HttpServerOptions& options, Handler handler)
    : sockets_(std::move(sockets)),
      loop_(std::make_unique<Loop>(sockets_.descriptors(), options, std::move(handler))),
      thread_([this] { loop_->Run(); }) {}

HttpServer::~HttpServer() {
  loop_->Stop();
  thread_.join();
}

}  // namespace slipstream::node
