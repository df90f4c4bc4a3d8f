#!/usr/bin/python3
"""Sessions at the Redis ports of three nodes with certificates, of which the third is far away."""

import os
import signal
import ssl
import time
import unittest

from tests import harness
from tests.harness import cluster, network, ports, wait_until_none
from tests.harness.secure_network import SecureNetwork

ROUND_TRIP_SECONDS = 0.1


def setUpModule():
  global net
  net = SecureNetwork(3)
  unittest.addModuleCleanup(net.close)
  net.delay_packets(network.both_ways([0, 1], [2]), ROUND_TRIP_SECONDS / 2)


class DistanceTest(ports.RedisTestCase):

  def setUp(self):
    super().setUp()
    self.addCleanup(net.heal_packets)
    self.nodes = [net.start(self, number, f"--redis-listen={host.address}:0", ports.RULES,
                            peers=(1, 2, 3)) for number, host in enumerate(net.hosts, 1)]
    cluster.wait_for_votes(self.nodes)
    self.tls = tls = ssl.create_default_context(cafile=f"{net.folder}/admin/ca.crt")
    tls.load_cert_chain(f"{net.folder}/admin/tls.crt", f"{net.folder}/admin/tls.key")
    self.near, _, self.far = (self.connect_when_ready(node, tls) for node in self.nodes)

  def test_a_save_after_a_logout_at_the_other_site_counts_and_the_operator_is_told(self):
    self.near("setex", "session:a", 600, "old")
    self.assertEqual(self.near("del", "session:a"), 1)
    self.assertEqual(self.far("setex", "session:a", 600, "new"), "+OK")
    cluster.wait_for_agreement(self.nodes[0])
    self.assertEqual(self.near("get", "session:a"), b"new")
    self.assertFalse(self.nodes[2].report().redis.notices)
    wait_until_none(lambda: self.near("incr", "n")
                    and self.far.pipeline("multi", "get n", "incr m", "exec")
                    and "several nodes" not in self.nodes[2].log())

  @harness.alone
  def test_a_pipeline_shares_its_round_trips(self):
    count = 400
    for form, reply in (("get session:%d", None), ("del session:%d", 0),
                        ("setex session:%d 600 ada", "+OK"), ("del session:%d", 1)):
      began_at = time.monotonic()
      self.assertEqual(set(self.far.pipeline(*(form % number for number in range(count)))), {reply})
      self.assert_in_time(time.monotonic() - began_at, count * ROUND_TRIP_SECONDS / 4, form)

  def test_a_node_that_stops_hands_its_last_writes_over_or_warns(self):
    value = os.urandom(1000)
    self.far.pipeline(*(("set", number, value) for number in range(3)))
    self.far.close()
    self.assertEqual(self.nodes[2].stop(), 0)
    self.assertEqual(self.near("exists", *range(3)), 3)
    self.nodes[1].signal(signal.SIGSTOP)
    self.near("set", "a", 1)
    self.nodes[0].stop()
    self.assertIn("event=redis_writes_kept", self.nodes[0].log())

  def test_sessions_that_end_during_a_partition_stay_ended(self):
    net.cut_off(3)
    self.far("setex", "session:unseen", 600, "ada")
    self.assertEqual(self.near("del", "session:unseen"), 0)
    # Else the pushes would still arrive, each with a whole batch.
    wait_until_none(lambda: "CLUSTERDOWN" not in str(self.far("get", "serial:a")))
    keys = {site: [f"session:{name}{number}" for number in range(3000)]
            for name, site in (("near", self.near), ("far", self.far))}
    for site, its_keys in keys.items():
      site.pipeline("multi", *(("set", key, os.urandom(1000), "px", 1) for key in its_keys), "exec")
    net.heal_packets()

    def differs() -> bool:
      # A port that refuses also closes the connection.
      answers = [self.connect_when_ready(node, self.tls)("keys", "session:[nf]*")
                 for node in self.nodes[::2]]
      lists = [each for each in answers if not str(each).startswith("-LOADING NODE_STALE")]
      self.assertEqual(lists, [[]] * len(lists))
      return lists != answers or len({node.report().key_count for node in self.nodes}) > 1

    wait_until_none(differs)
    self.assertIsNone(self.connect_when_ready(self.nodes[2], self.tls)("get", "session:unseen"))


if __name__ == "__main__":
  network.become_router()
  harness.main()
