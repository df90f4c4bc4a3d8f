#!/usr/bin/python3
"""The commands that run for long, given one name for nodes of which one refuses them."""

import pathlib
import subprocess

from tests import harness
from tests.harness import wait_until
from tests.slipctl.fixture import OK, SECONDS_MAX, Running, SlipctlTestCase, Watch, slipctl

NAME = "store.test"


class OneNameTest(SlipctlTestCase):

  def setUp(self):
    super().setUp()
    port, = harness.free_ports(1)
    hosts = [f"127.0.0.{number}" for number in (1, 2, 3)]
    self.tls = f"--tls-dir={self.certify('client', 'app')}"
    self.nodes = []
    for number, host in enumerate(hosts, 1):
      directory = self.path(f"tls-n{number}")
      made = harness.slipctl("cert", "node", f"n{number}", f"--host={host},{NAME}",
                             f"--out={directory}", f"--ca-dir={self.path('ca')}")
      self.assertEqual(made.code, OK, made)
      self.nodes.append(self.daemon(
          f"n{number}", listen=f"{host}:{port}", peers=",".join(f"{each}:{port}" for each in hosts),
          flags=(f"--tls-dir={directory}", "--gossip-interval=100ms")).start())
    for node in self.nodes:
      wait_until(lambda: slipctl(node, self.tls, "put", "up", "", "--level=all").code == OK
                 and slipctl(node, self.tls, "wait", "--converged").code == OK, what="all vote")
    etc = pathlib.Path(self.path("etc"))
    etc.mkdir()
    (etc / "nsswitch.conf").write_text("hosts: files\n")
    (etc / "host.conf").write_text("multi on\n")
    (etc / "hosts").write_text("".join(f"{host} {NAME}\n" for host in hosts))
    self.flags = (self.tls, f"--endpoint={NAME}:{port}")
    self.own_hosts = ("unshare", "--map-root-user", "--mount", "sh", "-c",
                      'mount --bind "$0" /etc && exec "$@"', etc)

  def test_watch_and_lock_leave_a_node_that_was_removed_and_stays_in_the_name(self):
    watch = Watch(self, self.nodes[0], *self.flags, "--prefix=a", prefix=self.own_hosts)
    holder = Running(self, self.nodes[0], "lock", "job", *self.flags, "--ttl=30s", "--", "sh", "-c",
                     "echo held; cat", prefix=self.own_hosts, stdin=subprocess.PIPE)
    holder.until("held")
    rest = self.nodes[1:]
    self.expect(OK, rest, self.tls, "member", "remove", "n1", "--yes")
    wait_until(lambda: slipctl(self.nodes[0], self.tls, "put", "b", "").code != OK,
               what="n1 refuses")

    def expiry() -> int:
      return self.expect(OK, rest, self.tls, "get", "job", "-o", "json").json["expires_at_ms"]
    before = expiry()
    self.put(rest, self.tls, "a", "1")
    watch.until("put\ta\t1\n")
    wait_until(lambda: expiry() > before, what="a renewal at another node")
    holder.process.stdin.close()
    self.assertEqual(holder.process.wait(SECONDS_MAX), OK, holder.read("error"))


if __name__ == "__main__":
  harness.main()
