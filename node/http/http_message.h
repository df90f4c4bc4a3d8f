// HttpRequest and HttpResponse: a request and its answer as plain values, so that whoever answers
// needs no socket, nor does its test.
#ifndef SLIPSTREAM_NODE_HTTP_HTTP_MESSAGE_H_
#define SLIPSTREAM_NODE_HTTP_HTTP_MESSAGE_H_

#include <functional>
#include <map>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/types/optional.h"
#include "node/tls/identity.h"

namespace slipstream::node {

struct HttpRequest {
  std::string method = "GET";
  std::string path = "/";  // As it came: percent-encoded.
  std::string query;       // What stands behind the first '?', likewise.
  // By name, in lower case. One that came several times has all values, separated by ", ".
  std::map<std::string, std::string> headers;
  std::string body;
  bool is_from_loopback = false;
  // Says on any thread whether the client has closed its sending half by now, at least.
  std::function<bool()> has_hung_up = [] { return false; };
  // With TLS: who asks, or why that is not known.
  absl::optional<absl::StatusOr<Identity>> client;

  // Returns the value of a header; empty if there is none.
  absl::string_view Header(const std::string& name) const {
    const auto found = headers.find(name);
    return found == headers.end() ? absl::string_view() : found->second;
  }
};

struct HttpResponse {
  int status = 200;
  std::string body;
  std::string content_type = "text/plain; charset=utf-8";
  std::map<std::string, std::string> headers = {};  // Beside the type and the length.
};

// Sends the answer to one request. To be called once, from any thread.
using HttpReply = std::function<void(HttpResponse)>;

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_HTTP_HTTP_MESSAGE_H_
