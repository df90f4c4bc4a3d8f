#!/usr/bin/python3
"""What a wrong clock has left at one node does not spread, by a backup or by a join."""

from tests import harness
from tests.harness import cluster, wait_until_none
from tests.harness.clocks import (EAGER, HOUR, count_missing, put_sessions, set_clock,
                                  wait_until_dropped)
from tests.harness.cluster import wait_for_outcome


def slipctl(node: cluster.Node, *arguments: str) -> harness.Result:
  return harness.slipctl(*arguments, f"--timeout={cluster.SECONDS_MAX}s", endpoint=node.endpoint)


class ClocksTest(cluster.GrpcTestCase):

  def test_a_snapshot_that_lacks_live_values_reverts_nothing(self):
    nodes = self.members([f"127.0.0.1:{port}" for port in harness.free_ports(3)],
                         (*cluster.FLAGS, *EAGER))
    struck, *others = nodes
    set_clock(struck, 0)
    cluster.wait_for_votes([node.start() for node in nodes])
    sessions = put_sessions(struck)
    for node in nodes:
      self.assertEqual(node.stop(), 0)
    # It comes up first, so it cannot know that its clock is wrong.
    set_clock(struck, 2 * HOUR)
    wait_until_dropped(struck.start(), sessions)
    saved = slipctl(struck, "snapshot", "save", self.path("backups"), "-o", "raw")
    self.assertEqual(saved.code, 0, saved)
    self.assertEqual(struck.stop(), 0)
    verified = harness.slipctl("snapshot", "verify", saved.text.strip(), "-o", "json")
    self.assertIn(f"lacks the values of {verified.json['lost_values']} keys", verified.error)

    for node in others:
      node.start()
    wait_for_outcome("OK", others[0].get, b"session 0", level=cluster.kv.LEVEL_QUORUM)
    reverted = slipctl(others[0], "snapshot", "revert", saved.text.strip(), "--yes", "--undo-file",
                       self.path("undo"))
    self.assertRegex(reverted.error, r"lacks the values of \d+ keys.*Nothing was changed")
    self.assertEqual((reverted.code, count_missing(others[0], sessions)), (1, 0))

  def test_a_node_alone_with_writes_from_the_future_admits_nobody_and_goes_on(self):
    first = cluster.Node(self.path("first"), name="first", flags=cluster.FLAGS)
    self.addCleanup(first.discard)
    set_clock(first, 24 * HOUR)
    first.start().put(b"from the future")
    self.assertEqual(first.stop(), 0)
    set_clock(first, 0)
    second = cluster.Node(self.path("second"), name="second",
                          flags=(*cluster.FLAGS, f"--join={first.start().endpoint}"))
    self.addCleanup(second.discard)
    second.start()
    wait_until_none(lambda: "must wait, as the only member" not in
                    " ".join(slipctl(first, "status").text.split()))
    first.put(b"later")
    self.assertEqual(list(first.roles()), ["first"])


if __name__ == "__main__":
  harness.main()
