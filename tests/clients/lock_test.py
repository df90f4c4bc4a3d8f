#!/usr/bin/python3
"""A lock has one holder, lasts while that lives, and tells it in time when it is lost."""

import signal

from tests import harness
from tests.clients import scenario
from tests.harness.nodes import SECONDS_MAX

# Long enough to be renewed on a busy machine.
TTL_SECONDS = 4


class OneNodeTest(scenario.DriverTestCase):

  def setUp(self):
    super().setUp()
    self.node = self.start_node()
    self.holder, self.rival = self.client(self.node), self.client(self.node)
    self.fencing_token = int(self.holder.lock(name="job", ttl=TTL_SECONDS))

  def test_it_is_renewed_until_its_release(self):
    with self.assert_fails("LockHeld", "LOCK_HELD"):
      self.rival.lock(name="job", wait=1.5 * TTL_SECONDS)
    self.assertTrue(self.holder.lock_held(name="job"))
    self.holder.unlock(name="job")
    self.assertFalse(self.holder.lock_held(name="job"))
    self.assertGreater(int(self.rival.lock(name="job", wait=0)), self.fencing_token)

  def test_slipctl_waits_for_it_too(self):
    def try_slipctl():
      return harness.slipctl("lock", "job", "--no-wait", "--", "true", endpoint=self.node.endpoint)

    self.assertEqual(try_slipctl().code, 6)
    self.holder.unlock(name="job")
    self.assertEqual(try_slipctl().code, 0)

  def test_a_holder_that_was_paused_knows_that_it_has_lost(self):
    self.holder.process.send_signal(signal.SIGSTOP)
    self.assertGreater(int(self.rival.lock(name="job", ttl=SECONDS_MAX)), self.fencing_token)
    rivals_name = self.rival.value_of("job")
    self.holder.process.send_signal(signal.SIGCONT)
    self.assertFalse(self.holder.lock_held(name="job"))
    with self.assert_fails("LockLost", "LOCK_LOST"):
      self.holder.unlock(name="job")
    self.assertEqual(self.rival.value_of("job"), rivals_name)

  def test_it_is_lost_when_its_key_is_overwritten(self):
    self.rival.put(key="job", value="other", level="serial")
    self.holder.lock_lost(name="job")
    self.assertEqual(self.rival.value_of("job"), "other")


class ClusterTest(scenario.DriverTestCase):

  def setUp(self):
    super().setUp()
    self.n1, self.n2, self.n3 = self.start_cluster()

  def test_it_outlasts_the_death_of_the_leader(self):
    self.client(self.n1).incr(key="elects")
    name = harness.wait_until(lambda: self.n1.report().epoch.leader, SECONDS_MAX, "n1 knows it")
    leader, = (node for node in self.nodes if node.name == name)
    others = [node for node in self.nodes if node is not leader]
    holder, ttl = self.client(leader, *others), 3 * TTL_SECONDS
    holder.lock(name="job", ttl=ttl)
    leader.kill()
    with self.assert_fails("LockHeld", "LOCK_HELD"):
      self.client(*others).lock(name="job", wait=ttl + 1)
    holder.unlock(name="job")

  def test_a_holder_that_is_cut_off_is_told_before_another_gets_it(self):
    holder, rival = self.client(self.n1), self.client(self.n2, self.n3)
    holder.lock(name="job", ttl=TTL_SECONDS)
    self.cut_off(self.n1)
    rival.lock(name="job")
    self.assertFalse(holder.lock_held(name="job"))
    holder.lock_lost(name="job")


if __name__ == "__main__":
  scenario.main()
