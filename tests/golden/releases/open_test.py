#!/usr/bin/python3
"""The programs of this tree open all that a released daemon has left on disk."""

import argparse
import json
import shutil
from pathlib import Path

from tests import harness
from tests.golden.releases import small_cluster
from tests.golden.releases.small_cluster import VALUES
from tests.harness import cluster
from tests.harness.cluster import kv


class OpenTest(cluster.GrpcTestCase):

  def setUp(self):
    super().setUp()
    shutil.unpack_archive(flags.archive, self.directory)
    self.said = json.loads(Path(self.path("said.json")).read_bytes())
    self.nodes = small_cluster.nodes_in(Path(self.directory))
    for node in self.nodes:
      self.addCleanup(node.discard)

  def assert_is_whole(self, node, **terms):
    for key, value in VALUES.items():
      if value is None:
        self.assertEqual(cluster.outcome_of(node.get, key, **terms), "KEY_NOT_FOUND")
      else:
        self.assertEqual(node.get(key, **terms).value, value)
    self.assertEqual(node.root(), self.said["root"])

  def test_each_directory_has_its_keys_marks_and_epoch_without_a_peer(self):
    for node in self.nodes:
      self.assert_is_whole(node.start(), token=self.said["token"])
      self.assertEqual(node.report().epoch.number, self.said["epoch"])
      self.assertEqual(node.stop(), 0)

  def test_the_cluster_goes_on_at_every_level(self):
    for node in self.nodes:
      node.start()
    cluster.wait_for_roles(self.nodes, n1="voter", n2="voter", n3="voter")
    cluster.wait_for_votes(self.nodes)
    for node in self.nodes:
      self.assert_is_whole(node, level=kv.LEVEL_ALL)
    cluster.wait_for_outcome("OK", self.nodes[0].put, b"kept", b"3", level=kv.LEVEL_SERIAL)
    self.assertEqual(self.nodes[2].get(b"kept", level=kv.LEVEL_QUORUM).value, b"3")
    self.assert_no_faults(self.nodes)

  def test_the_snapshot_is_verified_and_restored(self):
    node = cluster.Node(self.path("restored"))
    self.addCleanup(node.discard)
    for action in (["verify"], ["restore", f"--data-dir={node.directory}"]):
      done = harness.slipctl("snapshot", *action, self.path("snapshot"))
      self.assertEqual((done.code, done.error), (0, ""))
    self.assert_is_whole(node.start())


if __name__ == "__main__":
  small_cluster.enter_own_network()
  parser = argparse.ArgumentParser(description=__doc__)
  parser.add_argument("--archive", required=True, help="one that record.py has made")
  flags = cluster.take_flags(parser)
  harness.main()
