// Requests of HTTP from hostile bytes: refused in words, or a call whose request fits its method.
// The lines are the method, the path, the query, a header's name and its value; the rest is the
// body. A list answers with the header's value as a key and a value, whatever bytes it has.

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "base/check.h"
#include "node/calls/call_traces.h"
#include "node/gateway/connect_dialect.h"
#include "node/gateway/dialect.h"
#include "node/gateway/key_dialect.h"
#include "node/http/http_message.h"
#include "slipstream/v1/kv.pb.h"

namespace slipstream::node {
namespace {

void Translate(const Dialect& dialect, const HttpRequest& request) {
  if (!dialect.Covers(request) || dialect.Reject(request).has_value()) return;
  const absl::StatusOr<GrpcCall> call = dialect.ToCall(request);
  if (call.ok()) {
    SLIP_CHECK(call->request->GetDescriptor() == call->method->input_type());
    if (call->method->name() != "List") return;
    v1::ListResponse page;
    page.add_items()->set_key(request.headers.begin()->second);
    page.mutable_items(0)->set_value(request.headers.begin()->second);
    SLIP_CHECK(dialect.ToAnswer(request, page).status == 200);
    return;
  }
  const int status = dialect.ToError(call.status()).status;
  SLIP_CHECK(status == 400 || status == 501);
}

void Check(absl::string_view bytes) {
  std::vector<std::string> lines = absl::StrSplit(bytes, absl::MaxSplits('\n', 5));
  lines.resize(6);
  const HttpRequest request{.method = lines[0],
                            .path = lines[1],
                            .query = lines[2],
                            .headers = {{lines[3], lines[4]}},
                            .body = lines[5]};
  Translate(KeyDialect(), request);
  Translate(ConnectDialect(), request);
  const absl::string_view trace_id = TraceIdOf(lines[4]);
  SLIP_CHECK(trace_id.empty() || trace_id.size() == 32);
}

}  // namespace
}  // namespace slipstream::node

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  slipstream::node::Check({reinterpret_cast<const char*>(data), size});
  return 0;
}
