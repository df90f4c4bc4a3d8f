#!/usr/bin/python3
"""slipctl watch on three nodes with certificates, while its node dies or loses its peers."""

import signal

from tests import harness
from tests.slipctl.fixture import OK, SlipctlTestCase, Watch


class WatchClusterTest(SlipctlTestCase):

  def setUp(self):
    super().setUp()
    self.nodes, self.links, self.tls = self.linked_cluster()
    self.put(self.nodes[1], self.tls, "w/k", "before", "--level=all")

  def watch(self, nodes, **options) -> Watch:
    watch = Watch(self, nodes, self.tls, "--prefix=w/", "--present", **options)
    watch.until("before")
    return watch

  def first_links(self) -> list:
    return [link.is_open for way, link in self.links.items() if 0 in way]

  def cut_first_off(self):
    for link in self.first_links():
      link.clear()

  def test_goes_on_at_a_survivor_that_lacks_a_write_of_another_range(self):
    # Its first node is all that it knows at first, so that it cannot leave before that dies.
    ways = [self.relay(node.endpoint) for node in self.nodes[1:]]
    for way in ways:
      way.is_open.clear()
    watch = self.watch([self.nodes[0], *ways], timeout="3s")
    self.cut_first_off()
    self.put(self.nodes[0], self.tls, "elsewhere", "1")
    watch.until("reaches 1 of 3", "error")
    self.nodes[0].kill()
    self.expect(OK, self.nodes[1], self.tls, "delete", "w/k", "--level=quorum")
    for way in ways:
      way.is_open.set()
    self.assertEqual(watch.until("delete\tw/k\n"), "put\tw/k\tbefore\ndelete\tw/k\n")
    self.assertNotIn("TOKEN_AHEAD", watch.read("error"))

  def test_starts_over_at_a_survivor_that_lacks_a_write_which_it_has_shown(self):
    self.put(self.nodes[1], self.tls, "w/goes", "1", "--level=all")
    way = self.relay(self.nodes[1].endpoint)
    way.is_open.clear()  # So that it cannot leave before it has been shown the write.
    watch = self.watch([self.nodes[0], way], timeout="3s")
    self.cut_first_off()
    self.put(self.nodes[0], self.tls, "w/k", "only here")
    watch.until("only here")
    self.nodes[0].kill()
    self.expect(OK, self.nodes[1], self.tls, "delete", "w/goes", "--level=quorum")
    way.is_open.set()
    watch.until("starts over", "error")
    self.assertRegex(watch.until("delete\tw/goes\n"), "(?s)only here\n.*put\tw/k\tbefore\n")
    for link in self.first_links():
      link.set()
    self.nodes[0].start()
    watch.until("delete\tw/goes\nput\tw/k\tonly here\n")

  def test_takes_back_a_lost_write_of_a_present_state_that_was_broken_off(self):
    # More than the connection holds while slipctl stands still at the first key.
    for index in range(24):
      self.put(self.nodes[1], self.tls, f"big/b{index:02}", "--value-file=-", "--level=all",
               stdin=bytes(1 << 20))
    self.cut_first_off()
    self.put(self.nodes[0], self.tls, "big/a", "only here")
    way = self.relay(self.nodes[1].endpoint)
    way.is_open.clear()
    watch = Watch(self, [self.nodes[0], way], self.tls, "--prefix=big/", "--present", "--exec",
                  'mkdir once && kill -STOP $PPID; echo "$SLIPCTL_EVENT $SLIPCTL_KEY"')
    watch.until("put big/a\n")
    self.nodes[0].kill()
    way.is_open.set()
    watch.process.send_signal(signal.SIGCONT)
    watch.until("put big/b23\ndelete big/a\n")

  def test_leaves_a_node_that_has_lost_its_peers_unless_it_knows_no_other(self):
    free, bound = self.watch(self.nodes), self.watch(self.nodes[0])
    self.cut_first_off()
    self.put(self.nodes[1], self.tls, "w/k", "majority", "--level=quorum")
    free.until("put\tw/k\tmajority\n")
    for watch in (free, bound):
      watch.until(f"{self.nodes[0].endpoint} reaches 1 of 3 members; changes", "error")
    self.put(self.nodes[0], self.tls, "w/edge", "1")
    bound.until("put\tw/edge\t1\n")
    for link in self.first_links():
      link.set()
    bound.until("members again", "error")
    bound.until("put\tw/k\tmajority\n")
    free.until("put\tw/edge\t1\n")

  def test_leaves_a_node_that_falls_silent(self):
    watch = self.watch(self.nodes, timeout="3s")
    self.nodes[0].signal(signal.SIGSTOP)
    self.put(self.nodes[1], self.tls, "w/k", "after", "--level=quorum")
    watch.until("put\tw/k\tafter\n")
    self.assertIn("trying again", watch.read("error"))


if __name__ == "__main__":
  harness.main()
