// HttpRouter: which handler answers which request. A request that has none is told what there is.
#ifndef SLIPSTREAM_NODE_HTTP_HTTP_ROUTER_H_
#define SLIPSTREAM_NODE_HTTP_HTTP_ROUTER_H_

#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "node/http/http_message.h"

namespace slipstream::node {

// Thread-safe once all routes were added, if the handlers are.
class HttpRouter {
 public:
  struct Route {
    std::string method;
    std::string path;
    std::string about;  // What is there, in a few words for people.
    std::function<HttpResponse(const HttpRequest&)> handle;
  };
  // One for GET answers HEAD too.
  void Add(Route route) { routes_.push_back(std::move(route)); }
  // Adds to what a 404 lists something that is answered before the router is asked.
  void Mention(Route route) { mentioned_.push_back(std::move(route)); }

  // 404 for a path that has no route, and 405 for a method that a path does not take.
  HttpResponse Answer(const HttpRequest& request) const;

 private:
  std::vector<Route> routes_;
  std::vector<Route> mentioned_;
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_HTTP_HTTP_ROUTER_H_
