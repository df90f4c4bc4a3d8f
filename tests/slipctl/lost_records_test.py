#!/usr/bin/python3
"""A cluster with damage on every copy keeps its backups, and comes back by the advice of status."""

import pathlib
import re

from tests import harness
from tests.harness import wait_until
from tests.slipctl.fixture import NOT_FOUND, OK, UNREACHABLE, SlipctlTestCase, slipctl

ROTTEN = "about to rot"


class LostRecordsTest(SlipctlTestCase):

  def loss_of(self, node: harness.Daemon) -> list:
    return re.findall(r"`slipctl\s+accept-loss\s+(\w+)`", slipctl(node, "status").text)

  def damage(self, nodes):
    for node in nodes:
      self.assertEqual(node.stop(), 0)
      pathlib.Path(node.directory, "index").unlink(missing_ok=True)
      harness.damage(node, ROTTEN.encode())
    for node in nodes:
      node.start()

  def filled(self) -> list:
    nodes = self.await_votes(self.cluster())
    for key, value in {"a": "1", "k": ROTTEN, "z": "2"}.items():
      self.put(nodes[0], key, value, "--level=all")
    return nodes

  def test_a_whole_voter_heals_without_a_command(self):
    nodes = self.filled()
    self.damage(nodes[:1])
    wait_until(lambda: not self.loss_of(nodes[0]), what="the loss is healed")
    self.assertEqual(self.expect(OK, nodes[0], "get", "k", "-o", "raw").text.strip(), ROTTEN)

  def test_only_the_command_ends_a_loss_that_all_have(self):
    nodes, backups = self.filled(), self.path("backups")
    good = self.expect(OK, nodes, "snapshot", "fetch", backups, "-o", "raw").text.strip()
    self.damage(nodes)
    refused = self.expect(UNREACHABLE, nodes, "snapshot", "fetch", backups)
    self.assertIn("accept-loss", refused.error)
    self.expect(OK, nodes, "snapshot", "fetch", backups, "--keep=1", "--allow-behind")
    self.assertTrue(pathlib.Path(good).exists())

    self.assertNotIn("absent", slipctl(nodes[0], "explain", "k").text)
    self.assertIn("is another", slipctl(nodes[0], "accept-loss", "0" * 16).error)
    (loss,) = self.loss_of(nodes[2])
    self.assertIn(nodes[2].endpoint, self.expect(OK, nodes, "accept-loss", loss).text)
    wait_until(lambda: not any(map(self.loss_of, nodes)), what="that node has healed the others")
    self.expect(OK, nodes, "wait", "--converged")
    self.expect(NOT_FOUND, nodes[0], "get", "k")
    self.assertEqual(self.expect(OK, nodes[1], "count", "-o", "raw").text, "2\n")


if __name__ == "__main__":
  harness.main()
