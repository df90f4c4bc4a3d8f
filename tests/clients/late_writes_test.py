#!/usr/bin/python3
"""No copy of a write takes effect after its call has ended."""

import time
from concurrent import futures

import grpc

from tests.clients import scenario
from tests.harness import clocks, cluster, wait_until_none
from tests.harness.nodes import SECONDS_MAX
from tests.harness.relay import Relay

# Of two endpoints, the first has half of that time to itself.
TIMEOUT_SECONDS = 8
# With a long timeout, a node takes a write for this long after it was sent.
ARRIVAL_SECONDS = 5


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

  def test_a_write_that_has_timed_out_at_the_only_endpoint_undoes_no_later_one(self):
    db = self.client(self.relay)
    db.put(key="key", value="old")
    channel = self.enterContext(grpc.insecure_channel(self.relay.endpoint))
    get = channel.unary_unary("/slipstream.v1.KvService/Get")
    request = cluster.kv.GetRequest(key=b"key").SerializeToString()
    get(request, timeout=SECONDS_MAX)

    self.relay.round_trip_seconds = 6
    with self.assert_fails("OutcomeUnknown", "OUTCOME_UNKNOWN"):
      db.put(key="key", value="first", timeout=1)
    self.node.put(b"key", b"second")
    get(request, timeout=SECONDS_MAX)  # It takes the same way, so the write is there by then.
    self.assertEqual(self.node.get(b"key").value, b"second")

  def test_a_write_whose_link_keepalive_gives_up_returns_once_no_node_would_take_it(self):
    db = self.client(self.relay, self.node)
    db.put(key="key", value="old")
    self.relay.is_open.clear()
    value = "v" * 1000
    begun, ended = {}, {}  # The former has only the writes that the link holds.
    while not ended:
      now, earlier_bytes = time.monotonic(), self.relay.carried_bytes
      write = db.begin("put", key="key", value=value)
      write.add_done_callback(lambda done: ended.setdefault(done, time.monotonic()))
      futures.wait([write], timeout=1)
      if self.relay.carried_bytes >= earlier_bytes + len(value):
        begun[write] = now
    wait_until_none(lambda: begun.keys() - ended.keys())
    for write, moment in begun.items():
      write.result()
      self.assertGreaterEqual(ended[write] - moment, ARRIVAL_SECONDS)
    self.assert_in_time(min(ended.values()) - max(begun.values()), ARRIVAL_SECONDS,
                        "keepalive's end of the last write")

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
