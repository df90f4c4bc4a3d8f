#!/usr/bin/python3
"""Three nodes of a version without marks are upgraded one by one.

  bazel run //tests/faults:upgrade_test -- --released=PATH_OF_ITS_SLIPSTREAMD
"""

import argparse
import itertools
import os

import cluster
from cluster import kv, outcome_of, wait_for_outcome
from load import QuorumLoad, SessionLoad

REFUSED_KEY = b"refused"


class UpgradeTest(cluster.TestCase):

  def test_writes_flow_throughout_and_levels_work_after_the_last(self):
    self.nodes = self.start_three(released)
    self.keys = []
    self.assertEqual(self.nodes[0].put(b"probe").level, kv.LEVEL_UNSPECIFIED, "it is not old")
    early_tokens = []
    for count, node in enumerate(self.nodes):
      self.assert_writes_flow()
      for upgraded in self.nodes[:count]:
        early_tokens.append(upgraded.multi_get(self.keys).token)
        self.assert_refuses(upgraded, early_tokens[-1])
      self.assertEqual(node.stop(), 0)
      self.write_at([other for other in self.nodes if other is not node])
      node.program = cluster.Node.program
      node.start()
    cluster.wait_for_votes(self.nodes)
    self.assert_writes_flow()
    # A token for each key alone: one of a later write could stand in for those of old ones.
    tokens = {node.get(key).token for node in self.nodes for key in self.keys}
    for node, token in itertools.product(self.nodes, [*early_tokens, *tokens]):
      self.assertTrue(token)
      self.assert_has_all(node, token=token)
    self.assert_levels_work()

  def write_at(self, nodes):
    for node in nodes:
      key = b"key %d" % len(self.keys)
      node.put(key, key)
      self.keys.append(key)

  def assert_has_all(self, node, **terms):
    self.assertEqual([item.value for item in node.multi_get(self.keys, **terms).items], self.keys)

  def assert_writes_flow(self):
    self.write_at(self.nodes)
    for node in self.nodes:
      cluster.wait_for_agreement(node)
      self.assert_has_all(node)

  def assert_refuses(self, node, token):
    wait_for_outcome("MEMBER_OLD", node.get, self.keys[0], level=kv.LEVEL_QUORUM)
    self.assertIn("upgrade", node.report().replication.quorum_problem)
    for terms in ({"level": kv.LEVEL_QUORUM}, {"level": kv.LEVEL_ALL}, {"token": token}):
      self.assertEqual(outcome_of(node.get, self.keys[0], **terms), "MEMBER_OLD", terms)
      self.assertEqual(outcome_of(node.put, REFUSED_KEY, **terms), "MEMBER_OLD", terms)

  def assert_levels_work(self):
    with QuorumLoad(self.nodes) as load, SessionLoad(self.nodes) as sessions:
      load.wait_for_progress(self.nodes, 20)
      sessions.wait_for_progress(self.nodes, 20)
    for node in self.nodes:
      load.check_all(node)
      self.assert_has_all(node, level=kv.LEVEL_QUORUM)
      self.assertEqual(outcome_of(node.get, REFUSED_KEY, level=kv.LEVEL_ALL), "KEY_NOT_FOUND")
    self.assert_no_faults(self.nodes)


if __name__ == "__main__":
  parser = argparse.ArgumentParser(description=__doc__)
  parser.add_argument("--released", required=True, help="a slipstreamd without marks")
  released = os.path.join(os.environ.get("BUILD_WORKING_DIRECTORY", os.getcwd()),
                          cluster.take_flags(parser).released)
  cluster.harness.main()
