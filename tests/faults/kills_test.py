#!/usr/bin/python3
"""Three nodes are killed and wiped under QUORUM load, and nothing acknowledged is lost.

  bazel run --config=opt //tests/faults:kills_test -- --kills=300
"""

import argparse
import random
import shutil
import signal

from tests import harness
from tests.faults.load import QuorumLoad
from tests.harness import cluster

KILLS_PER_WIPE = 10
# Each so many-th kill takes the other two along, before they can pass on what they have.
KILLS_PER_BLACKOUT = 4


class KillsTest(cluster.GrpcTestCase):

  def test_nothing_acknowledged_is_lost(self):
    nodes = self.start_three()
    with QuorumLoad(nodes, clients_per_node=2) as load:
      for number in range(1, flags.kills + 1):
        # A second disk may go only when the first is made up for.
        cluster.wait_for_votes(nodes)
        load.wait_for_progress(nodes, random.randint(1, 20))
        self.assert_no_faults(nodes)
        self.kill_and_start(nodes, load, number)
    cluster.wait_for_votes(nodes)
    cluster.wait_for_agreement(nodes[0])
    for node in nodes:
      load.check_all(node)
    self.assert_no_faults(nodes)

  def kill_and_start(self, nodes, load, number):
    victim, *others = random.sample(nodes, len(nodes))
    killed = [victim, *others] if number % KILLS_PER_BLACKOUT == 0 else [victim]
    print(f"kill {number}:", *(node.name for node in killed), flush=True)
    for node in killed:
      node.signal(signal.SIGKILL)
    for node in killed:
      self.assertEqual(node.kill(), -signal.SIGKILL, node.log())
    if number % KILLS_PER_WIPE == 0:
      shutil.rmtree(victim.directory)
    if killed == [victim]:
      load.wait_for_progress(others, 5)
      load.check_new(others[0])
    for node in killed:
      node.start()
    load.check_new(victim)


if __name__ == "__main__":
  parser = argparse.ArgumentParser(description=__doc__)
  parser.add_argument("--kills", type=int, default=20)
  flags = cluster.take_flags(parser)
  harness.main()
