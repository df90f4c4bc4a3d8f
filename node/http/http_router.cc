#include "node/http/http_router.h"

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"

namespace slipstream::node {

HttpResponse HttpRouter::Answer(const HttpRequest& request) const {
  std::vector<std::string> methods;  // That the path takes.
  for (const Route& route : routes_) {
    if (route.path != request.path) continue;
    const bool is_head = request.method == "HEAD" && route.method == "GET";
    if (request.method == route.method || is_head) return route.handle(request);
    methods.push_back(route.method);
    if (route.method == "GET") methods.emplace_back("HEAD");
  }
  if (!methods.empty()) {
    const std::string allowed = absl::StrJoin(methods, ", ");
    return {.status = 405,
            .body = absl::StrCat(request.path, " takes ", allowed, ", not ", request.method, "\n"),
            .headers = {{"Allow", allowed}}};
  }
  std::string body = absl::StrCat("there is nothing at ", request.path, "; there are:\n");
  for (const std::vector<Route>* routes : {&routes_, &mentioned_}) {
    for (const Route& route : *routes) {
      absl::StrAppendFormat(&body, "  %-4s  %-28s  %s\n", route.method, route.path, route.about);
    }
  }
  return {.status = 404, .body = std::move(body)};
}

}  // namespace slipstream::node
