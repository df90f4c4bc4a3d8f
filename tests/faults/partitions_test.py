#!/usr/bin/python3
"""Five nodes keep the promises of QUORUM and of tokens through partitions, pauses and clock jumps.

Under each fault, the nodes that reach a majority must go on, and the others acknowledge nothing.
"""

import itertools
import os
import signal
import struct
import time

from tests import harness
from tests.faults.load import QuorumLoad, SessionLoad
from tests.harness import cluster, network
from tests.harness.cluster import kv, outcome_of, wait_for_outcome
from tests.harness.network import both_ways

CLOCK_OFFSET = os.path.join(os.path.dirname(os.path.dirname(harness.SLIPSTREAMD)),
                            "tests", "faults", "clock_offset.so")
# Two clocks that are off by so much, in either direction, are within the 60 s that nodes bear.
SKEW_SECONDS = 20


def clock_file(node) -> str:
  return node.directory + ".clock"


def set_clock(node, ahead_seconds: int):
  with open(clock_file(node), "r+b") as file:
    file.write(struct.pack("q", ahead_seconds))
  harness.wait_until(
      lambda: abs(node.report().clock_ms / 1000 - time.time() - ahead_seconds) < SKEW_SECONDS / 4,
      cluster.SECONDS_MAX, f"the clock of {node.name} jumps")


class PartitionsTest(cluster.GrpcTestCase):

  def setUp(self):
    super().setUp()
    self.network = network.Network(5)
    self.addCleanup(self.network.close)
    self.nodes = self.members([host.endpoint for host in self.network.hosts],
                              flags=(*cluster.FLAGS, "--insecure-allow-remote"))
    for node, host in zip(self.nodes, self.network.hosts):
      with open(clock_file(node), "wb") as file:
        file.write(struct.pack("q", 0))
      node.program = (*host.prefix, "env", f"LD_PRELOAD={CLOCK_OFFSET}",
                      f"CLOCK_OFFSET_FILE={clock_file(node)}",
                      "ASAN_OPTIONS=verify_asan_link_order=0", *node.program)
      node.start()
    cluster.wait_for_votes(self.nodes)

  def test_nothing_acknowledged_is_lost_and_no_session_goes_back(self):
    with QuorumLoad(self.nodes) as self.load, SessionLoad(self.nodes) as self.sessions:
      for fault in (self.full_partition, self.partial_partition, self.calls_go_one_way,
                    self.packets_go_one_way, self.pauses, self.skewed_clocks, self.wrong_clock):
        begin = time.monotonic()
        fault()
        self.network.heal()
        cluster.wait_for_votes(self.nodes)
        self.assert_serve(self.nodes)
        self.sessions.wait_for_progress(self.nodes, 2)
        print(f"{fault.__name__}: {time.monotonic() - begin:.1f} s", flush=True)
    cluster.wait_for_agreement(self.nodes[0])
    for node in self.nodes:
      self.load.check_all(node)
    self.assert_no_faults(self.nodes)

  def assert_serve(self, nodes):
    self.load.wait_for_progress(nodes, 10)
    self.load.check_new(nodes[0])

  def assert_cannot_reach(self, node, level):
    """Waits until `node` knows that it cannot. Until then, too, it must acknowledge nothing."""

    def not_refused():
      outcome = outcome_of(node.put, b"probe", level=level, seconds=0.3)
      self.assertNotEqual(outcome, "OK", node.name)
      return {outcome} - {"LEVEL_UNREACHABLE"}

    harness.wait_until_none(not_refused, 2 * harness.CONVERGE_SECONDS_MAX)

  def full_partition(self):
    self.network.drop_packets(both_ways([0, 1], [2, 3, 4]))
    for node in self.nodes[:2]:
      self.assert_cannot_reach(node, kv.LEVEL_QUORUM)
    self.assert_serve(self.nodes[2:])
    token = self.nodes[0].put(b"of the minority").token
    self.nodes[1].get(b"of the minority", token=token)
    wait_for_outcome("TOKEN_AHEAD", self.nodes[2].multi_get, [b"of the minority"], token=token,
                     seconds=0.5)

  def partial_partition(self):
    """Two majorities share only the node in the middle."""
    self.network.drop_packets(both_ways([0, 1], [3, 4]))
    self.assert_cannot_reach(self.nodes[0], kv.LEVEL_ALL)
    self.assert_serve(self.nodes)
    self.nodes[4].get(b"passed on", token=self.nodes[0].put(b"passed on").token)

  def calls_go_one_way(self):
    """The first node can call nobody, and nobody can call the last. Back channels mend both."""
    self.network.drop_calls([(0, 1), (0, 2), (0, 3), (0, 4), (1, 4), (2, 4), (3, 4)])
    self.assert_serve(self.nodes[1:])
    self.load.wait_for_progress(self.nodes[:1], 10)
    self.load.check_new(self.nodes[1])

  def packets_go_one_way(self):
    """What the last node sends arrives, but it hears nothing."""
    self.network.drop_packets(itertools.product(range(4), [4]))
    self.assert_cannot_reach(self.nodes[4], kv.LEVEL_QUORUM)
    self.assert_serve(self.nodes[:4])

  def pauses(self):
    paused, running = self.nodes[:2], self.nodes[2:]
    for node in paused:
      node.signal(signal.SIGSTOP)
    self.assert_cannot_reach(running[0], kv.LEVEL_ALL)
    self.load.wait_for_progress(running, 10)
    for node in paused:
      node.signal(signal.SIGCONT)
    self.load.check_new(paused[0])

  def skewed_clocks(self):
    set_clock(self.nodes[1], SKEW_SECONDS)
    set_clock(self.nodes[3], -SKEW_SECONDS)
    self.assert_serve(self.nodes)
    self.sessions.wait_for_progress(self.nodes, 5)
    set_clock(self.nodes[1], 0)
    set_clock(self.nodes[3], 0)

  def wrong_clock(self):
    set_clock(self.nodes[0], -3600)
    wait_for_outcome("CLOCK_WRONG", self.nodes[0].put, b"probe")
    self.assert_serve(self.nodes[1:])
    set_clock(self.nodes[0], 0)


if __name__ == "__main__":
  network.become_router()
  harness.main()
