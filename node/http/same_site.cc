#include "node/http/same_site.h"

#include <arpa/inet.h>
#include <netinet/in.h>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"

namespace slipstream::node {
namespace {

// Returns the host of "host", "host:port" or "[address]:port".
absl::string_view HostOf(absl::string_view authority) {
  if (absl::ConsumePrefix(&authority, "[")) return authority.substr(0, authority.find(']'));
  return authority.substr(0, authority.find(':'));
}

// An address is nobody else's name.
bool IsAddress(absl::string_view host) {
  const std::string text(host);
  in6_addr address = {};
  return inet_pton(AF_INET, text.c_str(), &address) == 1 ||
         inet_pton(AF_INET6, text.c_str(), &address) == 1;
}

}  // namespace

absl::Status CheckSameSite(const HttpRequest& request,
                           absl::FunctionRef<bool(const std::string&)> is_own_name) {
  const absl::string_view authority = request.Header("host");
  const absl::string_view host = HostOf(authority);
  // Every browser sends one.
  const bool is_known = authority.empty() || IsAddress(host) ||
                        absl::EqualsIgnoreCase(host, "localhost") || is_own_name(std::string(host));
  if (!is_known) {
    return absl::PermissionDeniedError(
        absl::StrCat("this node is not known as ", host,
                     ": ask for its address, for localhost, for the name in --admin-listen, or for "
                     "one in its certificate"));
  }
  absl::string_view origin = request.Header("origin");
  if (origin.empty()) return absl::OkStatus();
  const bool has_scheme =
      absl::ConsumePrefix(&origin, "http://") || absl::ConsumePrefix(&origin, "https://");
  if (has_scheme && absl::EqualsIgnoreCase(origin, authority)) return absl::OkStatus();
  return absl::PermissionDeniedError(
      absl::StrCat("web pages of ", request.Header("origin"), " may not use this port"));
}

}  // namespace slipstream::node
