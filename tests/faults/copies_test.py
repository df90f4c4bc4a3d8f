#!/usr/bin/python3
"""A node whose directory is not the one that it left says so, and makes no false majority."""

import glob
import shutil

from tests import harness
from tests.harness import cluster, wait_until_none
from tests.harness.cluster import kv, outcome_of

KEY, VALUE = b"order", b"paid"


def replace_directory(node, source):
  shutil.rmtree(node.directory)
  shutil.copytree(source, node.directory)


def wait_for_words(node, field, words):
  """Waits until a field of the node's ReplicationStatus has `words`."""

  def other_status():
    status = node.report().replication
    return None if words in getattr(status, field) else f"{node.name}: {status}"

  wait_until_none(other_status)


class CopiesTest(cluster.GrpcTestCase):

  def setUp(self):
    super().setUp()
    self.nodes = self.start_three()
    cluster.wait_for_votes(self.nodes)

  def copy_of(self, node) -> str:
    node.stop()
    copy = shutil.copytree(node.directory, self.path("copy"))
    node.start()
    cluster.wait_for_votes(self.nodes)
    return copy

  def assert_no_quorum(self, node, reason):
    self.assertEqual(outcome_of(node.get, KEY, level=kv.LEVEL_QUORUM), reason, node.name)
    self.assertEqual(outcome_of(node.put, KEY, b"refused", level=kv.LEVEL_QUORUM), reason)

  def assert_mended(self):
    cluster.wait_for_votes(self.nodes)
    cluster.wait_for_agreement(self.nodes[0])
    for node in self.nodes:
      status = node.report().replication
      self.assertEqual((status.vote_problem, status.quorum_problem), ("", ""))
      self.assertEqual(node.get(KEY).value, VALUE)
    self.assert_no_faults(self.nodes)

  def write_past(self, absent, writer):
    """Stops all nodes, with KEY on all but `absent`."""
    absent.stop()
    writer.put(KEY, VALUE, level=kv.LEVEL_QUORUM)
    for node in self.nodes:
      node.stop()

  def assert_waits_for_the_holder(self, words):
    """Of the two that acknowledged KEY, the first node has lost it and the last is still down."""
    loser, absent, holder = self.nodes
    absent.start()
    loser.start()
    wait_for_words(loser, "vote_problem", words)
    wait_for_words(absent, "quorum_problem", f"{loser.endpoint} has yet to catch up")
    for node in (loser, absent):
      self.assert_no_quorum(node, "LEVEL_UNREACHABLE")
    loser.put(b"at level one")
    holder.start()
    self.assert_mended()

  def test_an_emptied_directory_does_not_vote_until_it_has_caught_up(self):
    loser, absent, _ = self.nodes
    self.write_past(absent, writer=loser)
    shutil.rmtree(loser.directory)
    self.assert_waits_for_the_holder("emptied")

  def test_a_restored_directory_does_not_vote_until_it_has_caught_up(self):
    loser, absent, _ = self.nodes
    loser.put(b"before the snapshot", level=kv.LEVEL_ALL)
    harness.slipctl("snapshot", "save", self.path("saved"), endpoint=loser.endpoint)
    [snapshot] = glob.glob(self.path("saved/slip-*"))
    self.write_past(absent, writer=loser)
    shutil.rmtree(loser.directory)
    result = harness.slipctl("snapshot", "restore", snapshot, "--data-dir", loser.directory)
    self.assertEqual(result.code, 0, result)
    self.assert_waits_for_the_holder("restored")

  def test_an_old_copy_does_not_vote_until_it_has_caught_up(self):
    loser, absent, _ = self.nodes
    copy = self.copy_of(loser)
    # Only a peer that has seen the log grow since the copy can tell.
    absent.put(b"after the copy", level=kv.LEVEL_ALL)
    self.write_past(absent, writer=loser)
    replace_directory(loser, copy)
    self.assert_waits_for_the_holder("old copy")

  def test_a_clone_is_told_counts_once_and_is_mended_by_emptying_it(self):
    original, other, clone = self.nodes
    original.put(KEY, VALUE, level=kv.LEVEL_ALL)
    copy = self.copy_of(original)
    clone.stop()
    replace_directory(clone, copy)
    clone.start()
    wait_for_words(clone, "quorum_problem", "run `slipctl member start-over` on a copy")
    self.assert_no_quorum(clone, "MEMBERS_DIFFER")
    cluster.wait_for_outcome("OK", original.get, KEY, level=kv.LEVEL_QUORUM)
    # The epoch says which of the two is the member, so the other one fills no seat.
    cluster.wait_for_outcome("LEVEL_UNREACHABLE", other.get, KEY, level=kv.LEVEL_ALL)
    for node in self.nodes:
      self.assertFalse(node.roots().converged, node.name)
    clone.stop()
    shutil.rmtree(clone.directory)
    clone.start()
    self.assert_mended()


if __name__ == "__main__":
  harness.main()
