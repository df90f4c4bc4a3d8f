#!/usr/bin/python3
"""The members of a cluster with certificates change, while clients write at QUORUM.

All is judged from outside: each acknowledged write is read back, and the exports are equal.
"""

import contextlib
import json
import random
import shutil
import subprocess
import unittest

from tests import harness
from tests.faults.load import PatientLoad, QuorumLoad
from tests.harness import cluster, network, wait_until_none
from tests.harness.cluster import kv, outcome_of, wait_for_outcome, wait_for_roles
from tests.harness.secure_network import SecureNetwork

HOST_COUNT = 6
PATIENCE = f"--timeout={cluster.SECONDS_MAX}s"
# A call that a change holds up for good waits 10 s. Below this, it may be a busy machine.
PAUSE_SECONDS_MAX = 5
KEY_COUNT = 1000


def setUpModule():
  global net
  net = SecureNetwork(HOST_COUNT)
  unittest.addModuleCleanup(net.close)


def voters(*names: str) -> dict:
  return dict.fromkeys(names, "voter")


def write_all(node, kind, keys):
  operations = [kv.Operation(kind=kind, key=key) for key in keys]
  node.kv.BatchWrite(kv.BatchWriteRequest(operations=operations, level=kv.LEVEL_ALL),
                     timeout=cluster.SECONDS_MAX)


class FoundersTestCase(cluster.GrpcTestCase):
  """Begins with the voters n1, n2 and n3, which hold `self.keys`."""

  flags = ()

  def setUp(self):
    super().setUp()
    self.addCleanup(net.heal)
    self.founders = self.n1, self.n2, self.n3 = [self.start(n, peers=(1, 2, 3)) for n in (1, 2, 3)]
    wait_for_roles(self.founders, **voters("n1", "n2", "n3"))
    self.keys = [b"early/%d" % number for number in range(KEY_COUNT)]
    write_all(self.n1, kv.OPERATION_KIND_PUT, self.keys)

  def start(self, number: int, *flags: str, peers: tuple = ()) -> cluster.SecureNode:
    return net.start(self, number, *self.flags, *flags, peers=peers)

  def expect(self, node, *arguments: str) -> str:
    done = node.slipctl(*arguments, PATIENCE)
    self.assertEqual(done.code, 0, done)
    return done.text

  def change(self, node, *arguments: str):
    self.expect(node, "member", *arguments, "--yes")

  def exported_keys(self, nodes) -> set:
    """Returns the keys that `nodes` export, when they agree. All must export the same."""
    cluster.wait_for_agreement(nodes[0])
    exports = {self.expect(node, "export", "--allow-behind") for node in nodes}
    self.assertEqual(len(exports), 1, "the exports differ")
    self.assert_no_faults(nodes)
    return {json.loads(line)["key"].encode() for line in exports.pop().splitlines()}

  def assert_nothing_is_lost(self, nodes, *loads):
    self.assertEqual(set(self.keys) - self.exported_keys(nodes), set())
    for load in loads:
      for node in nodes:
        load.check_all(node)


class Change:
  """What holds of every change. It is asked of n1; n1 and n2 stay, and n3 may leave.

  `prepare` sets `arguments`, those of `slipctl member`; `members`, the nodes that are members
  afterwards; and `roles`, what they are then.
  """

  def setUp(self):
    super().setUp()
    self.prepare()

  def test_no_call_fails_or_waits_long_at_a_node_that_stays(self):
    staying = [node for node in self.founders if node in self.members]
    with PatientLoad(self.founders) as load:
      load.wait_for_progress(self.founders, 5)
      self.change(self.n1, *self.arguments)
      self.switch_off_who_left()
      wait_for_roles(self.members, **self.roles)
      load.wait_for_progress(staying, 20)
    self.assertEqual(load.take_errors(staying), [])
    pause = max(load.seconds_max[node] for node in staying)
    print(f"the longest step took {pause:.2f} s")
    self.assert_in_time(pause, PAUSE_SECONDS_MAX, "the longest step")
    self.assert_nothing_is_lost(self.members, load)

  def test_outlasts_a_partition(self):
    with self.under_way():
      net.cut_off(1)
      wait_for_outcome("LEVEL_UNREACHABLE", self.refuse_a_write, self.n1)
      self.wait_until_n2_misses_n1()
      net.heal()

  def test_outlasts_a_kill_of_the_node_that_was_asked(self):
    with self.under_way():
      self.n1.kill()
      self.wait_until_n2_misses_n1()
      self.n1.start()

  def test_outlasts_a_wiped_disk(self):
    with self.under_way():
      self.n2.kill()
      shutil.rmtree(self.n2.directory)
      self.n2.start()

  @contextlib.contextmanager
  def under_way(self):
    """Runs the block within the change. Then the operator gives the command again."""
    command = self.n1.slipctl_command("member", *self.arguments, "--yes", PATIENCE)
    with QuorumLoad(self.founders) as load:
      load.wait_for_progress(self.founders, 5)
      with subprocess.Popen(command, stdout=subprocess.PIPE, env=harness.environment()) as first:
        try:
          # The plan comes just before the proposal, and a change takes as long as a few writes.
          self.assertTrue(first.stdout.readline())
          load.wait_for_progress([self.n1], random.randint(0, 3))
          yield
        finally:
          first.kill()
      wait_until_none(self.ask_again)
      wait_for_roles(self.members, **self.roles)
      self.switch_off_who_left()
      load.wait_for_progress([self.n1, self.n2], 10)
    self.assert_nothing_is_lost(self.members, load)

  def ask_again(self):
    done = self.n1.slipctl("member", *self.arguments, "--yes", PATIENCE)
    is_gone = self.arguments[0] == "remove" and done.code == harness.NOT_FOUND
    return None if done.code == 0 or is_gone else done

  def refuse_a_write(self, node):
    node.put(b"probe", level=kv.LEVEL_QUORUM, seconds=0.3)
    self.fail(f"{node.name} acknowledges a write on its own")

  def wait_until_n2_misses_n1(self):
    wait_until_none(lambda: self.n2.roles()["n1"])

  def switch_off_who_left(self):
    if self.n3 not in self.members:
      self.n3.kill()


class AddTest(Change, FoundersTestCase):

  def prepare(self):
    new = self.start(4, peers=(1, 2, 3))
    self.arguments = ("add", new.endpoint)
    self.members, self.roles = [*self.founders, new], voters("n1", "n2", "n3", "n4")


class RemoveTest(Change, FoundersTestCase):

  def prepare(self):
    self.arguments = ("remove", "n3")
    self.members, self.roles = [self.n1, self.n2], voters("n1", "n2")


class ReplaceTest(Change, FoundersTestCase):

  def prepare(self):
    new = self.start(4, peers=(1, 2))
    self.arguments = ("replace", "n3", new.endpoint)
    self.members, self.roles = [self.n1, self.n2, new], voters("n1", "n2", "n3")


class ExchangeTest(FoundersTestCase):

  def test_a_new_disk_with_an_outdated_list_neither_wants_nor_awaits_a_removed_member(self):
    self.change(self.n2, "remove", "n1")
    n4 = self.start(4, peers=(1, 2, 3))
    self.change(self.n2, "add", n4.endpoint)
    self.n2.stop()
    shutil.rmtree(self.n2.directory)
    self.n2.start()
    members = [self.n2, self.n3, n4]
    wait_for_roles(members, **voters("n2", "n3", "n4"))
    self.expect(self.n2, "wait", "--converged")
    self.n1.stop()
    self.n2.stop()
    self.n2.start()
    self.expect(self.n2, "wait", "--converged")
    wait_for_roles(members, **voters("n2", "n3", "n4"))

  def test_all_members_are_exchanged_one_of_them_dead_and_no_write_is_lost(self):
    loads = []
    with contextlib.ExitStack() as stack:

      def write_at(*nodes):
        loads.append(stack.enter_context(QuorumLoad(list(nodes))))
        loads[-1].wait_for_progress(nodes, 10)

      write_at(*self.founders)
      self.n3.kill()
      n4 = self.start(4, peers=(1, 2))
      self.change(self.n1, "replace", "n3", n4.endpoint)
      write_at(n4)

      n5 = self.start(5, f"--join={n4.endpoint}")
      wait_for_roles([self.n1, n5], **voters("n1", "n2", "n3", "n5"))
      write_at(n5)
      self.change(self.n1, "remove", "n1")
      self.n1.kill()

      n6 = self.start(6, peers=(4, 5))
      self.change(n5, "add", n6.endpoint)
      self.change(n6, "remove", "n2")
      self.n2.kill()
      write_at(n6)
    wait_for_roles([n4, n5, n6], **voters("n3", "n5", "n6"))
    self.assert_nothing_is_lost([n4, n5, n6], *loads)


class EdgeTest(FoundersTestCase):

  def test_a_non_voter_that_cannot_be_called_writes_at_every_level_and_while_cut_off(self):
    net.drop_calls([(0, 3), (1, 3), (2, 3)])
    edge = self.start(4, f"--join={self.n1.endpoint}", "--non-voter")
    nodes = [*self.founders, edge]
    with PatientLoad(self.founders) as load:
      self.assert_takes_every_level(edge, b"before")
      net.cut_off(4)
      wait_for_outcome("LEVEL_UNREACHABLE", edge.multi_get, [b"probe"], level=kv.LEVEL_QUORUM,
                       seconds=0.3)
      for node, level in ((edge, kv.LEVEL_ONE), (self.n1, kv.LEVEL_ALL)):
        self.keys.append(f"apart, at {node.name}".encode())
        node.put(self.keys[-1], level=level)
      wait_for_roles(self.founders, **voters("n1", "n2", "n3"), n4=None)
      net.heal_packets()
      self.assert_takes_every_level(edge, b"after")
    self.assertEqual(load.take_errors(self.founders), [])
    self.assert_nothing_is_lost(nodes, load)
    self.assertIn("all 4 members agree", self.expect(self.n2, "root"))

  def assert_takes_every_level(self, edge, prefix: bytes):
    wait_for_roles([*self.founders, edge], **voters("n1", "n2", "n3"), n4="non-voter")
    for level in (kv.LEVEL_ONE, kv.LEVEL_QUORUM, kv.LEVEL_ALL):
      self.keys.append(b"%s/%d" % (prefix, level))
      self.assertGreaterEqual(edge.put(self.keys[-1], level=level).level, level)
    for node in self.founders:
      self.assertEqual(outcome_of(node.get, self.keys[-1]), "OK", node.name)


class OldDiskTest(FoundersTestCase):
  """The disk of n3 is away while `self.keys` are deleted and collected."""

  flags = ("--expired-grace=1s",)
  KEPT, UNCONFIRMED, VALUE = b"kept", b"unconfirmed", b"not text: \xff"

  def setUp(self):
    super().setUp()
    self.n3.put(self.KEPT, level=kv.LEVEL_ALL)
    self.n3.stop()
    # It has no connection yet, so the kernel keeps nothing to send after the kill.
    net.cut_off(3)
    self.n3.start().put(self.UNCONFIRMED, self.VALUE)
    self.n3.kill()
    net.heal()

  def test_a_member_that_was_removed_and_is_added_again_resurrects_nothing(self):
    self.change(self.n1, "remove", "n3")
    self.delete_and_collect([self.n1, self.n2])
    self.n3.start()
    self.change(self.n1, "add", self.n3.endpoint)
    self.assert_resurrects_nothing()

  def test_a_disk_that_is_put_back_in_place_of_its_successor_resurrects_nothing(self):
    old_disk = shutil.move(self.n3.directory, self.path("old"))
    self.n3.start()
    wait_for_roles(self.founders, **voters("n1", "n2", "n3"))
    self.delete_and_collect(self.founders)
    self.n3.stop()
    shutil.rmtree(self.n3.directory)
    shutil.move(old_disk, self.n3.directory)
    self.n3.start()
    self.assert_resurrects_nothing()

  def delete_and_collect(self, nodes):
    write_all(self.n1, kv.OPERATION_KIND_DELETE, self.keys)
    wait_until_none(lambda: [collection for collection in (n.report().collection for n in nodes)
                             if collection.waiting_key_count or not collection.floor_ms])

  def assert_resurrects_nothing(self):
    wait_until_none(lambda: self.n3.report().epoch.phase != cluster.admin.MEMBER_PHASE_READY)
    wait_for_roles(self.founders, **voters("n1", "n2", "n3"))
    self.assertEqual(self.exported_keys(self.founders), {self.KEPT})
    self.expect(self.n1, "import", self.n3.report().collection.unconfirmed_file, "--level=all")
    self.assertEqual(self.exported_keys(self.founders), {self.KEPT, self.UNCONFIRMED})
    self.assertEqual(self.n2.get(self.UNCONFIRMED).value, self.VALUE)


if __name__ == "__main__":
  network.become_router()
  harness.main()
