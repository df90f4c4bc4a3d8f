#!/usr/bin/python3
"""slipctl over long links, and with a reader of its output that pauses."""

import signal
import subprocess

from tests import harness
from tests.slipctl.fixture import OK, SECONDS_MAX, Running, SlipctlTestCase, Watch


class LongLinkTest(SlipctlTestCase):

  def test_connects_with_tls_at_a_round_trip_of_one_and_a_half_seconds(self):
    node = self.daemon(flags=(f"--tls-dir={self.certify('node', 'n1')}",)).start()
    tls = f"--tls-dir={self.certify('client', 'app')}"
    self.put(node, tls, "a", "1")
    link = self.relay(node.endpoint, round_trip_seconds=1.5)
    commands = (["put", "b", "2"], ["scan"], ["count"], ["snapshot", "save", self.path("backup")])
    runs = [Running(self, link, *command, "--timeout=20s", tls) for command in commands]
    Watch(self, link, "--present", tls).until("put\ta\t1\n")
    for run in runs:
      self.assertEqual(run.process.wait(SECONDS_MAX), OK, run.read("error"))

  def test_further_endpoints_take_no_time_from_a_far_one(self):
    node = self.daemon().start()
    # Connecting takes over 1 s, and a share of the time is half of that.
    links = [self.relay(node.endpoint, round_trip_seconds=1) for _ in range(40)]
    self.expect(OK, links, "put", "a", "1", "--timeout=20s")

  @harness.alone
  def test_imports_at_quorum_in_few_round_trips(self):
    nodes, links, tls = self.linked_cluster()
    pairs = "".join(f"key{number}\t{'v' * 100}\n" for number in range(50_000)).encode()

    def import_ms(round_trip_ms: int) -> int:
      for link in links.values():
        link.round_trip_seconds = round_trip_ms / 1000
      done = self.expect(OK, nodes[0], tls, "import", "--level=quorum", "-o", "json", stdin=pairs)
      print(f"at a round trip of {round_trip_ms} ms: {done.json}")
      self.assertEqual(done.json["put"], 50_000)
      return done.json["elapsed_ms"]

    # The first says how busy the machine is. Some ten round trips are needed.
    near_ms = import_ms(0)
    self.assert_in_time(import_ms(400) / 1000, 3 * near_ms / 1000 + 30 * 0.4)
    self.expect(OK, nodes[1], tls, "get", "key49999", "--level=quorum")


class PausingReaderTest(SlipctlTestCase):

  def test_a_listing_goes_on_after_its_node_has_given_it_up(self):
    node = self.daemon(listen=f"127.0.0.1:{harness.free_ports(1)[0]}").start()
    # More than the connection holds.
    keys = [f"{number:03}" for number in range(400)]
    self.expect(OK, node, "import",
                stdin="".join(f"{key}\t{'v' * 100_000}\n" for key in keys).encode())
    runs = [Running(self, node, *command, "--timeout=20s", stdout=subprocess.PIPE)
            for command in (["scan", "-o", "json"], ["export"])]
    firsts = [run.process.stdout.readline() for run in runs]
    # As by Ctrl-Z in a pager. The node lets the calls go when it leaves.
    for run in runs:
      run.process.send_signal(signal.SIGSTOP)
    self.assertEqual(node.stop(), 0)
    node.start()
    for run, first in zip(runs, firsts):
      run.process.send_signal(signal.SIGCONT)
      shown = [line[len('{"key":"'):][:3].decode() for line in (first, *run.process.stdout)]
      self.assertEqual(run.process.wait(SECONDS_MAX), OK, run.read("error"))
      self.assertEqual(shown, keys)


if __name__ == "__main__":
  harness.main()
