#!/usr/bin/python3
"""Three nodes with certificates, whose links are long or fall silent. Clients are near."""

import itertools
import subprocess
import time

from tests import harness
from tests.harness import slipctl, wait_until
from tests.harness.relay import Relay

LONGEST_ROUND_TRIP_SECONDS = 1.5
PATIENCE = "--timeout=60s"


class LinksTest(harness.TestCase):

  def start(self, round_trip_seconds: float, *flags: str):
    authority = f"--ca-dir={self.path('ca')}"
    for command in (["init"], ["node", "nodes", "--host=127.0.0.1", f"--out={self.path('nodes')}"],
                    ["client", "app", "--role=writer", f"--out={self.path('app')}"]):
      self.assertEqual(slipctl("cert", *command, authority).code, 0)
    endpoints = [f"127.0.0.1:{port}" for port in harness.free_ports(3)]
    # By who calls, and who is called.
    self.links = {(source, target): Relay(endpoints[target], round_trip_seconds)
                  for source, target in itertools.permutations(range(3), 2)}
    for link in self.links.values():
      self.addCleanup(link.close)
    self.nodes = [
        self.daemon(f"n{index + 1}", listen=endpoint,
                    peers=",".join(link.endpoint for (source, _), link in self.links.items()
                                   if source == index),
                    flags=(f"--tls-dir={self.path('nodes')}", *flags)).start()
        for index, endpoint in enumerate(endpoints)]
    self.expect(0, "wait", "--converged", PATIENCE)

  def command(self, index: int, *arguments: str) -> list:
    return [harness.SLIPCTL, *arguments, f"--tls-dir={self.path('app')}",
            f"--endpoint={self.nodes[index].endpoint}"]

  def expect(self, index: int, *arguments: str) -> str:
    done = harness.run(self.command(index, *arguments), seconds=90)
    self.assertEqual(done.code, 0, done)
    return done.text

  def reachable_count(self, index: int) -> int:
    members = harness.run(self.command(index, "members", "-o", "json", PATIENCE)).json["members"]
    return sum(member["reachable"] for member in members)

  def test_the_longest_link_carries_every_level_also_while_connections_are_replaced(self):
    age_seconds = 8
    self.start(LONGEST_ROUND_TRIP_SECONDS, "--gossip-interval=200ms",
               f"--connection-age-max={age_seconds}s")
    logs = [node.log() for node in self.nodes]
    end = time.monotonic() + 2 * age_seconds
    for number in itertools.takewhile(lambda _: time.monotonic() < end, itertools.count()):
      self.expect(number % 3, "put", "k", str(number), "--level=all", PATIENCE)
      read = self.expect((number + 1) % 3, "get", "k", "--level=quorum", "-o", "raw", PATIENCE)
      self.assertEqual(read, str(number))
    self.assertIn("all 3 members agree", self.expect(0, "root", PATIENCE))
    self.assertIn("nothing to do", self.expect(1, "status", PATIENCE))
    self.assertNotIn('"error"', self.expect(2, "explain", "k", "-o", "json", PATIENCE))
    for node, before in zip(self.nodes, logs):
      self.assertNotIn("member_down", node.log()[len(before):])

  def test_a_write_in_flight_outlasts_a_majority_that_is_missing_for_a_moment(self):
    # With this interval a node notices silence after 4 s, when the write has long begun.
    self.start(0, "--gossip-interval=2s")
    for link in self.links.values():
      link.is_open.clear()
    with subprocess.Popen(self.command(0, "put", "k", "v", "--level=quorum", PATIENCE),
                          stdout=subprocess.DEVNULL, stderr=subprocess.PIPE,
                          env=harness.environment()) as put:
      wait_until(lambda: self.reachable_count(0) == 1, harness.CONVERGE_SECONDS_MAX, "it notices")
      for link in self.links.values():
        link.is_open.set()
      _, error = put.communicate()
    self.assertEqual((put.returncode, error), (0, b""))


if __name__ == "__main__":
  harness.main()
