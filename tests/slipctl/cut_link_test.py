#!/usr/bin/python3
"""What slipctl has sent into a cut link does not arrive when the link is back."""

import subprocess

from tests import harness
from tests.harness import cluster, nodes

ROWS = b"".join(b"row/%d\tvalue\n" % number for number in range(50_000))


class CutLinkTest(nodes.NetworkTestCase):

  def start_import_and_cut_first_node(self, after_key: bytes, seconds: int) -> subprocess.Popen:
    """The import leaves that node when it has been silent for `seconds`."""
    n1, n2, _ = self.start_cluster()
    self.address = n1.endpoint.partition(":")[0]
    command = [harness.SLIPCTL, "import", "--format=tsv", "--keep-going", f"--timeout={seconds}s",
               f"--tls-dir={self.tls_dir}", f"--endpoint={n1.endpoint},{n2.endpoint}"]
    load = self.enterContext(
        subprocess.Popen(command, stdin=subprocess.PIPE, env=harness.environment()))
    load.stdin.write(ROWS)
    load.stdin.flush()
    cluster.wait_for_outcome("OK", n2.get, after_key)
    rule = ("iif", "lo", "to", self.address, "blackhole")
    subprocess.run(["ip", "rule", "add", *rule], check=True)
    self.addCleanup(subprocess.run, ["ip", "rule", "delete", *rule], check=True)
    return load

  def sockets(self, state: str) -> str:
    listed = harness.run(
        ["ss", "--tcp", "--no-header", "--processes", "state", state, "dst", self.address])
    self.assertEqual(listed.code, 0)
    return listed.text

  def assert_nothing_is_left_to_send(self):
    # A socket that is closed but has more to send is in that state.
    self.assertEqual(self.sockets("fin-wait-1"), "")

  def test_an_import_takes_back_what_waits_for_the_node_that_it_has_left(self):
    load = self.start_import_and_cut_first_node(b"row/0", seconds=5)
    load.communicate(ROWS + b"last\tvalue\n", timeout=2 * nodes.SECONDS_MAX)
    self.assertEqual(load.returncode, 0)
    self.assertEqual(self.nodes[1].get(b"last").value, b"value")
    self.assert_nothing_is_left_to_send()

  def test_a_command_that_is_killed_leaves_nothing_in_the_kernel(self):
    # With rows left in the pipe, the next write would block until the import has left the node.
    load = self.start_import_and_cut_first_node(b"row/49999", nodes.SECONDS_MAX)
    load.stdin.write(ROWS[:60_000])
    load.stdin.flush()

    def has_unsent_bytes() -> bool:
      """The second column counts them."""
      return any(f"pid={load.pid}," in line and int(line.split()[1]) > 0
                 for line in self.sockets("established").splitlines())

    harness.wait_until(has_unsent_bytes, what="the import has written into the cut link")
    load.kill()
    load.wait()
    self.assert_nothing_is_left_to_send()


if __name__ == "__main__":
  nodes.main()
