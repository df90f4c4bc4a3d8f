#!/usr/bin/python3
"""Calls at SERIAL are linearizable and go on, whatever happens to the leader of three nodes.

  bazel run //tests/faults:serial_test -- --rounds=20
"""

import argparse
import shutil
import signal
import time
import unittest

from tests import harness
from tests.faults.serial_load import COUNTER, SerialLoad
from tests.harness import cluster, network
from tests.harness.cluster import kv, wait_for_outcome, wait_for_roles
from tests.harness.secure_network import SecureNetwork

# So many writes must succeed at each node that can, under each fault and after it.
WRITE_COUNT = 20
PATIENCE = f"--timeout={cluster.SECONDS_MAX}s"


def setUpModule():
  global net
  net = SecureNetwork(3)
  unittest.addModuleCleanup(net.close)


class SerialTest(cluster.GrpcTestCase):

  def setUp(self):
    super().setUp()
    self.addCleanup(net.heal)
    self.nodes = [net.start(self, number, peers=(1, 2, 3)) for number in (1, 2, 3)]
    self.wait_until_all_vote()

  def test_histories_are_linearizable_through_each_fault_of_the_leader(self):
    faults = (self.kill, self.pause, self.wipe, self.cut_off, self.remove, self.kill_all)
    with SerialLoad(self.nodes) as self.load:
      self.load.wait_for_progress(self.nodes, WRITE_COUNT)
      for fault in faults * flags.rounds:
        begin, leader = time.monotonic(), self.find_leader()
        fault(leader, [node for node in self.nodes if node is not leader])
        self.wait_until_all_vote()
        self.load.wait_for_progress(self.nodes, WRITE_COUNT)
        print(f"{fault.__name__} {leader.name}: {time.monotonic() - begin:.1f} s", flush=True)
    for node in self.nodes:
      self.load.read_all(node)
    for key, verdict in self.load.findings().items():
      self.fail(f"{key.decode()}: {verdict.text}{verdict.error}")
    cluster.wait_for_agreement(self.nodes[0])
    self.assert_no_faults(self.nodes)

  def test_the_checker_finds_that_calls_at_one_are_not_linearizable(self):
    net.cut_off(1)
    with SerialLoad(self.nodes, level=kv.LEVEL_ONE) as load:
      # Among so many writes, each side of the cut has an increment.
      load.wait_for_progress(self.nodes, 5 * WRITE_COUNT)
    self.assertIn("no order explains", load.findings()[COUNTER].text)

  def kill(self, leader, others):
    leader.kill()
    self.load.wait_for_progress(others, WRITE_COUNT)
    leader.start()

  def pause(self, leader, others):
    """When it goes on, it has calls to answer that began after the writes of its successor."""
    leader.signal(signal.SIGSTOP)
    self.load.wait_for_progress(others, WRITE_COUNT)
    self.load.wait_for_new_calls(leader)
    leader.signal(signal.SIGCONT)

  def wipe(self, leader, _):
    leader.kill()
    shutil.rmtree(leader.directory)
    leader.start()

  def cut_off(self, leader, others):
    """Its clients still reach it."""
    net.cut_off(self.nodes.index(leader) + 1)
    self.load.wait_for_progress(others, WRITE_COUNT)
    wait_for_outcome("LEVEL_UNREACHABLE", leader.put, b"refused", level=kv.LEVEL_SERIAL,
                     seconds=SerialLoad.CALL_SECONDS)
    net.heal()

  def remove(self, leader, others):
    self.change(others[0], "remove", leader.name)
    self.load.wait_for_progress(others, WRITE_COUNT)
    self.change(others[0], "add", leader.endpoint)

  def kill_all(self, *_):
    for node in self.nodes:
      node.signal(signal.SIGKILL)
    for node in self.nodes:
      node.kill()
      node.start()

  def change(self, node, *arguments: str):
    done = node.slipctl("member", *arguments, "--yes", PATIENCE)
    self.assertEqual(done.code, 0, done)

  def find_leader(self):
    """Waits until all nodes name the same leader, and returns it."""

    def agreed():
      names = {node.report().epoch.leader for node in self.nodes}
      return next((node for node in self.nodes if names == {node.name}), None)

    return harness.wait_until(agreed, cluster.SECONDS_MAX, "all nodes name one leader")

  def wait_until_all_vote(self):
    wait_for_roles(self.nodes, **{node.name: "voter" for node in self.nodes})


if __name__ == "__main__":
  network.become_router()
  parser = argparse.ArgumentParser(description=__doc__)
  parser.add_argument("--rounds", type=int, default=1)
  flags = cluster.take_flags(parser)
  harness.main()
