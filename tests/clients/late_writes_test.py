#!/usr/bin/python3
"""No copy of a write takes effect after its call has succeeded at another node."""

import grpc

from tests.clients import scenario
from tests.harness import clocks, cluster
from tests.harness.nodes import SECONDS_MAX
from tests.harness.relay import Relay

# Of two endpoints, the first has half of that time to itself.
TIMEOUT_SECONDS = 8


class LateWritesTest(scenario.DriverTestCase):
  """A relay and its node stand for two nodes."""

  def setUp(self):
    super().setUp()
    self.node = self.start_node()
    self.relay = Relay(self.node.endpoint)
    self.addCleanup(self.relay.close)

  def test_a_write_that_its_link_has_held_up_undoes_no_later_one(self):
    db = self.client(self.relay, self.node)
    db.put(key="single", value="old")
    channel = self.enterContext(grpc.insecure_channel(self.relay.endpoint))
    get = channel.unary_unary("/slipstream.v1.KvService/Get")
    request = cluster.kv.GetRequest(key=b"single").SerializeToString()
    get(request, timeout=SECONDS_MAX)

    # The writes arrive after their head start, and their cancellations long after them.
    self.relay.round_trip_seconds = 1.5 * TIMEOUT_SECONDS
    firsts = [db.begin("put", key="single", value="first", timeout=TIMEOUT_SECONDS),
              db.begin("put_many", pairs=[["many", "first"]], timeout=TIMEOUT_SECONDS)]
    for first in firsts:
      first.result(SECONDS_MAX)
    db.put_many(pairs=[["single", "second"], ["many", "second"]])
    get(request, timeout=SECONDS_MAX)  # It takes the same way, so the writes are there by then.
    self.assertEqual([self.node.get(key).value for key in (b"single", b"many")], [b"second"] * 2)

  def test_a_client_whose_clock_is_behind_still_writes(self):
    self.node.stop()
    clocks.set_clock(self.node, 3600)
    self.node.start()
    for op, fields in (("put", {"key": "single", "value": "v"}),
                       ("put_many", {"pairs": [["many", "v"]]})):
      getattr(self.client(self.relay, self.node), op)(**fields)
    self.assertEqual([self.node.get(key).value for key in (b"single", b"many")], [b"v"] * 2)


if __name__ == "__main__":
  scenario.main()
