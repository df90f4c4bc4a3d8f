// CheckSameSite: keeps web pages of others from using a port through somebody's browser.
//
// A browser lets any page send requests to a loopback port. It keeps the answer from pages of
// another origin, but not from one whose name was made to lead to this machine after the page was
// loaded. Such a request tells itself by the name in its Host, and one that writes by its Origin.
#ifndef SLIPSTREAM_NODE_HTTP_SAME_SITE_H_
#define SLIPSTREAM_NODE_HTTP_SAME_SITE_H_

#include <string>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "node/http/http_message.h"

namespace slipstream::node {

// OK if `request` may come from a program, or from a page of this server itself. Its Host must be
// an address, `localhost`, or a name for which `is_own_name` holds; its Origin, if it has one, must
// be the same as its Host. Else PERMISSION_DENIED, in words for who asked.
absl::Status CheckSameSite(const HttpRequest& request,
                           absl::FunctionRef<bool(const std::string&)> is_own_name);

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_HTTP_SAME_SITE_H_
