#!/usr/bin/python3
"""Counters and elections are right while three clients race and nodes are killed."""

import functools
import queue
from concurrent.futures import ThreadPoolExecutor

from tests.clients import scenario
from tests.harness.nodes import SECONDS_MAX

PHASE_COUNT = 5
HOUR = 3600
FIELD_BITS = 16


class RacesTest(scenario.DriverTestCase):

  def setUp(self):
    super().setUp()
    self.start_cluster()
    self.steps = queue.Queue()

  def run_with_kills(self, *workers, step_count: int):
    """Runs each worker once a phase, with its number. A node dies after `step_count` steps."""
    for phase in range(PHASE_COUNT):
      self.steps = queue.Queue()
      with ThreadPoolExecutor(len(workers)) as pool:
        running = [pool.submit(worker, phase) for worker in workers]
        victim = self.nodes[phase % 3]
        for step in range(step_count):
          self.steps.get(timeout=2 * SECONDS_MAX)
          if step == 0 and phase >= 3:  # Each node has had its turn: now the leader, if any.
            leader = victim.report().epoch.leader
            victim = next((node for node in self.nodes if node.name == leader), victim)
        victim.kill()
        for each in running:
          each.result()
      self.restart(victim)

  def test_a_counter_reads_300_after_300_increments(self):
    # Each client adds to its own bits of the one number. So every sum tells it exactly how many of
    # its increments were made, and a read settles an unknown outcome.
    clients = self.client_of_each()
    made = [0] * len(clients)

    def count_of(index, number):
      return int(number or 0) >> (FIELD_BITS * index) & (2**FIELD_BITS - 1)

    def increment(index, phase):
      while made[index] < (phase + 1) * 100 // PHASE_COUNT:
        try:
          count = count_of(index, clients[index].incr(key="n", by=str(1 << (FIELD_BITS * index))))
          self.assertEqual(count, made[index] + 1)
        except scenario.Failure as failure:
          self.assertEqual(failure.kind, "OutcomeUnknown", failure)
          count = count_of(index, clients[index].value_of("n", level="serial"))
          self.assertIn(count, (made[index], made[index] + 1))
        made[index] = count
        self.steps.put(None)

    self.run_with_kills(*(functools.partial(increment, index) for index in range(3)), step_count=10)
    for client in clients:
      number = client.value_of("n", level="serial")
      self.assertEqual(sum(count_of(index, number) for index in range(3)), 300)

  def test_each_of_50_elections_has_one_leader(self):
    clients = self.client_of_each()
    leader_counts = []

    def elect(_):
      for _ in range(50 // PHASE_COUNT):
        name = f"election{len(leader_counts)}"
        calls = [client.begin("lock", name=name, ttl=HOUR, wait=0) for client in clients]
        self.steps.put(None)
        failures = [call.exception(2 * SECONDS_MAX) for call in calls]
        self.assertLessEqual({failure.kind for failure in failures if failure}, {"LockHeld"},
                             failures)
        leader_counts.append(failures.count(None))

    self.run_with_kills(elect, step_count=3)
    self.assertEqual(leader_counts, [1] * 50)


if __name__ == "__main__":
  scenario.main()
