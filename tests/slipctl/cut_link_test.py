#!/usr/bin/python3
"""What slipctl has sent into a cut link does not arrive when the link is back."""

import subprocess

from tests import harness
from tests.harness import cluster, nodes


class CutLinkTest(nodes.NetworkTestCase):

  def test_an_import_takes_back_what_waits_for_the_node_that_it_has_left(self):
    n1, n2, _ = self.start_cluster()
    address = n1.endpoint.partition(":")[0]
    command = [harness.SLIPCTL, "import", "--format=tsv", "--keep-going", "--timeout=5s",
               f"--tls-dir={self.tls_dir}", f"--endpoint={n1.endpoint},{n2.endpoint}"]
    rows = b"".join(b"row/%d\tvalue\n" % number for number in range(50_000))
    with subprocess.Popen(command, stdin=subprocess.PIPE, env=harness.environment()) as load:
      load.stdin.write(rows)
      load.stdin.flush()
      cluster.wait_for_outcome("OK", n2.get, b"row/0")
      rule = ("iif", "lo", "to", address, "blackhole")
      subprocess.run(["ip", "rule", "add", *rule], check=True)
      self.addCleanup(subprocess.run, ["ip", "rule", "delete", *rule], check=True)
      load.communicate(rows + b"last\tvalue\n", timeout=2 * nodes.SECONDS_MAX)
    self.assertEqual(load.returncode, 0)
    self.assertEqual(n2.get(b"last").value, b"value")
    # A socket that is closed but has more to send is in that state.
    orphans = harness.run(["ss", "--tcp", "--no-header", "state", "fin-wait-1", "dst", address])
    self.assertEqual((orphans.code, orphans.text), (0, ""))


if __name__ == "__main__":
  nodes.main()
