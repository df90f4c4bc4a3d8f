"""Makes one node look like a cluster in which deadlines are still under way."""

import grpc

from tests.harness.cluster import kv
from tests.harness.proxy import Proxy


class LaggingNode(Proxy):
  """Levels are named as in the libraries."""

  def __init__(self, node):
    self.reads = []  # The level of each MultiGet.
    self.lagging = set()  # Reads at these levels find no deadline.
    self.refused = set()
    self._node = node
    super().__init__(node.endpoint)

  def service(self, handler_call_details):
    if not handler_call_details.method.endswith("/MultiGet"):
      return super().service(handler_call_details)
    return grpc.unary_unary_rpc_method_handler(self._multi_get, kv.MultiGetRequest.FromString,
                                               kv.MultiGetResponse.SerializeToString)

  def _multi_get(self, request, context):
    level = {kv.LEVEL_QUORUM: "quorum", kv.LEVEL_ALL: "all"}.get(request.level, "one")
    self.reads.append(level)
    if level in self.refused:
      # After this reason a client gives up at once, which spares the test its wait.
      context.set_trailing_metadata([("slipstream-reason", "MEMBERS_DIFFER")])
      context.abort(grpc.StatusCode.UNAVAILABLE, "the level is refused")
    answer = self._node.kv.MultiGet(request, timeout=context.time_remaining())
    for key, item in zip(request.keys, answer.items):
      if level in self.lagging and key.startswith(b"deadline:"):
        item.Clear()
    return answer
