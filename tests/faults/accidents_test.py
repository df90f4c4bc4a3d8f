#!/usr/bin/python3
"""A cluster with certificates has grown from one node. One machine has an accident while clients
write at QUORUM to the others. All is judged by what clients read, and by the exports."""

import json
import shutil
import unittest
from pathlib import Path

from tests import harness
from tests.faults.load import QuorumLoad
from tests.harness import cluster, network, wait_until_none
from tests.harness.cluster import kv, outcome_of, wait_for_roles
from tests.harness.secure_network import SecureNetwork

PATIENCE = f"--timeout={cluster.SECONDS_MAX}s"
VOTERS = dict.fromkeys(("n1", "n2", "n3"), "voter")
FLAGS = ("--expired-grace=1s", "--value-cache=0")


def setUpModule():
  global net
  net = SecureNetwork(4, nodes_move=True)
  unittest.addModuleCleanup(net.close)


def collect(node):
  """Deletes a key, and waits until the floor of `node` has passed that."""
  deleted_ms = node.delete(b"scrap").version.hlc >> 16
  harness.wait_until(lambda: node.report().collection.floor_ms >= deleted_ms, cluster.SECONDS_MAX,
                     "the floor rises")


class AccidentsTest(cluster.GrpcTestCase):

  def setUp(self):
    super().setUp()
    self.addCleanup(net.heal)
    self.n1 = net.start(self, 1, *FLAGS)
    self.n1.put(b"revoked", b"secret")
    self.n1.put(b"invoice", b"1", level=kv.LEVEL_SERIAL)
    self.n1.stop()
    self.early_copy = shutil.copytree(self.n1.directory, self.path("early"))
    self.n1.start()
    self.n2, self.n3 = (self.join(number) for number in (2, 3))
    self.nodes = [self.n1, self.n2, self.n3]
    wait_for_roles(self.nodes, **VOTERS)
    self.n2.delete(b"revoked", level=kv.LEVEL_ALL)
    self.n2.put(b"invoice", b"1000", level=kv.LEVEL_SERIAL)

  def join(self, number, *flags):
    return net.start(self, number, *FLAGS, f"--join={self.n1.endpoint}", *flags)

  def expect(self, node, *arguments) -> str:
    done = node.slipctl(*arguments, PATIENCE)
    self.assertEqual(done.code, 0, done)
    return done.text

  def wait_for_status(self, node, words):
    def other_status():
      status = " ".join(node.slipctl("status", PATIENCE).text.split())
      return None if words in status else status
    wait_until_none(other_status)

  def assert_all_is_kept(self, load):
    self.expect(self.n2, "wait", "--converged")
    exports = {self.expect(node, "export", "--allow-behind") for node in self.nodes}
    self.assertEqual(len(exports), 1, "the exports differ")
    values = {item["key"]: item["value"] for item in map(json.loads, exports.pop().splitlines())}
    self.assertNotIn("revoked", values)
    self.assertEqual(values["invoice"], "1000")
    for node in (self.n2, self.n3):
      load.check_all(node)

  def run_first_node_alone_from(self, copy):
    with QuorumLoad([self.n2, self.n3]) as load:
      self.n1.kill()
      shutil.rmtree(self.n1.directory)
      if copy:
        shutil.move(copy, self.n1.directory)
      net.cut_off(1)
      self.n1.start().put(b"invoice", b"2", level=kv.LEVEL_SERIAL)
      collect(self.n1)
      load.wait_for_progress([self.n2, self.n3], 10)
      net.heal()
      self.wait_for_status(self.n3, "n1 has set data aside")
      load.wait_for_progress([self.n2, self.n3], 10)
    self.assert_all_is_kept(load)

  def test_a_first_node_that_is_rolled_back_comes_back_without_harm(self):
    self.run_first_node_alone_from(self.early_copy)

  def test_what_an_emptied_first_node_has_written_alone_is_set_aside_and_can_be_read(self):
    self.run_first_node_alone_from(None)
    store, = Path(self.n1.directory, "set-aside").iterdir()
    shutil.move(store, self.path("n4"))
    self.assertEqual(net.start(self, 4).get(b"invoice").value, b"2")
    self.wait_for_status(self.n3, "nothing to do")

  def test_one_command_makes_a_node_start_over(self):
    with QuorumLoad([self.n2, self.n3]) as load:
      self.assertEqual(self.n1.slipctl("member", "start-over", PATIENCE).code, 2)
      self.assertFalse(Path(self.n1.directory, "set-aside").exists())
      self.expect(self.n1, "member", "start-over", "--yes")
      self.wait_for_status(self.n3, "n1 has set data aside")
      load.wait_for_progress([self.n2, self.n3], 10)
    self.assert_all_is_kept(load)
    self.assertEqual(self.n1.stop(), 0)

  def test_a_key_that_is_damaged_everywhere_is_named_and_stops_no_join(self):
    self.n1.put(b"doomed", b"about to rot", level=kv.LEVEL_ALL)
    with QuorumLoad([self.n2, self.n3]) as load:
      load.wait_for_progress([self.n2, self.n3], 10)
      for segment in Path(self.path("")).glob("n?/*.log"):
        if (offset := segment.read_bytes().find(b"about to rot")) >= 0:
          with segment.open("r+b") as file:
            file.seek(offset)
            file.write(b"A")
      for node in self.nodes:
        self.assertEqual(outcome_of(node.get, b"doomed"), "RECORD_DAMAGED")
      collect(self.n1)
      self.nodes.append(self.join(4))
      wait_for_roles(self.nodes, **VOTERS, n4="voter")
      self.wait_for_status(self.nodes[-1], 'Damaged: "doomed"')
      self.expect(self.n1, "delete", "doomed", "--level=all")
    self.assert_all_is_kept(load)

  def test_a_member_that_has_run_at_the_address_of_a_lost_one_makes_way_for_its_heir(self):
    for number in (1, 2, 3):
      self.nodes[number - 1].stop()
      self.nodes[number - 1] = net.start(self, number, *FLAGS, peers=(1, 2, 3))
    self.n1, self.n2, self.n3 = self.nodes
    wait_for_roles(self.nodes, **VOTERS)
    with QuorumLoad([self.n1]) as load:
      self.n3.kill()
      shutil.rmtree(self.n3.directory)
      self.n2.kill()
      moved = net.start(self, 2, *FLAGS, peers=(1, 2, 3), on_host=3)
      self.wait_for_status(self.n1, "@n3")
      load.wait_for_progress([self.n1], 10)
      moved.kill()
      self.n2.start()
      self.n3.start()
      wait_for_roles(self.nodes, **VOTERS)
      load.wait_for_progress([self.n1], 10)
    self.assert_all_is_kept(load)

  def test_the_gate_for_voters_waits_for_them_and_for_no_non_voter(self):
    def gate(*flags):
      return self.n2.slipctl("wait", "--converged", "--timeout=2s", *flags).code

    edge = self.join(4, "--non-voter")
    wait_for_roles(self.nodes, **VOTERS, n4="non-voter")
    edge.stop()
    with QuorumLoad(self.nodes):
      self.expect(self.n2, "wait", "--converged", "--voters")
    self.assertEqual(gate(), 124)
    self.n3.stop()
    self.assertEqual(gate("--voters"), 124)


if __name__ == "__main__":
  network.become_router()
  harness.main()
