#!/usr/bin/python3
"""A wall clock that is set back holds up none of gRPC's timers."""

import signal
import socket
import subprocess
import time
from pathlib import Path

from tests import harness
from tests.harness import clocks, cluster


class ClockStepsTest(cluster.GrpcTestCase):

  def test_slipctl_gives_up_a_silent_node_in_time(self):
    silent = self.enterContext(socket.create_server(("127.0.0.1", 0)))
    silent.settimeout(cluster.SECONDS_MAX)
    clock = Path(self.path("clock"))
    command = (harness.SLIPCTL, "get", "key", "--timeout=3s",
               f"--endpoint=127.0.0.1:{silent.getsockname()[1]}")
    get = self.enterContext(subprocess.Popen(
        clocks.with_own_clock(clock, command), stderr=subprocess.PIPE, env=harness.environment()))
    self.addCleanup(get.kill)
    self.enterContext(silent.accept()[0]).recv(1)
    clocks.write_clock(clock, -clocks.HOUR)
    _, error = get.communicate(timeout=cluster.SECONDS_MAX)
    self.assertIn(b"no answer within 3", error)

  def test_a_frozen_leader_is_replaced_after_a_followers_clock_was_corrected(self):
    others = self.members([f"127.0.0.1:{port}" for port in harness.free_ports(3)])
    for node in others:
      clocks.set_clock(node, 0)
      node.start()
    cluster.wait_for_votes(others)
    cluster.wait_for_outcome("OK", others[0].put, b"key", level="LEVEL_SERIAL")
    leader = harness.wait_until(
        lambda: next((node for node in others if node.report().epoch.leader == node.name), None))
    others.remove(leader)
    clocks.set_clock(others[0], clocks.HOUR)
    harness.wait_until(lambda: others[0].report().clock_ms / 1000 > time.time() + clocks.HOUR / 2)
    cluster.wait_for_outcome("CLOCK_WRONG", others[0].put, b"key")
    clocks.set_clock_right(others[0])

    leader.signal(signal.SIGSTOP)
    self.addCleanup(leader.kill)
    cluster.wait_for_outcome("OK", others[0].put, b"key", seconds=2, level="LEVEL_SERIAL")


if __name__ == "__main__":
  harness.main()
