#!/usr/bin/python3
"""Commands that run for long take up the certificates that come into their directory."""

import os
import subprocess

from tests import harness
from tests.harness import wait_until
from tests.slipctl.fixture import ERROR, OK, SECONDS_MAX, Running, SlipctlTestCase, Watch, slipctl

# More than import reads at a time.
LINE_COUNT = 20_000


def lines(prefix: str) -> bytes:
  return "".join(f"{prefix}{number}\t{'v' * 100}\n" for number in range(LINE_COUNT)).encode()


class RenewalTest(SlipctlTestCase):

  def setUp(self):
    super().setUp()
    self.point("node", self.certify("node", "n1"))
    self.old = self.certify("client", "old")
    self.point("client", self.old)
    self.tls = f"--tls-dir={self.path('client')}"
    self.node = self.daemon(listen=f"127.0.0.1:{harness.free_ports(1)[0]}",
                            flags=(f"--tls-dir={self.path('node')}",)).start()

  def point(self, name: str, directory: str):
    """Changes all files at once, as Kubernetes does."""
    os.symlink(directory, self.path("link"))
    os.replace(self.path("link"), self.path(name))

  def revoke_old(self):
    self.expect(OK, self.node, "cert", "revoke", "old", f"--ca-dir={self.path('ca')}")
    os.replace(self.path("ca/revoked.crl"), self.path("node/revoked.crl"))
    wait_until(lambda: slipctl(self.node, "members", f"--tls-dir={self.old}").code != OK,
               what="the node refuses the old certificate")

  def renew(self):
    self.point("client", self.certify("client", "new"))
    self.revoke_old()

  def replace_authority(self):
    self.point("client", self.certify("client", "new", authority="next"))
    self.point("node", self.certify("node", "n1", authority="next"))
    self.node.start()

  def test_watch_outlasts_its_certificate(self):
    watch = Watch(self, self.node, self.tls)
    self.renew()
    self.put(self.node, self.tls, "a", "1")
    watch.until("put\ta\t1\n")

  def test_watch_outlasts_the_authority(self):
    watch = Watch(self, self.node, self.tls)
    self.node.stop()
    self.replace_authority()
    self.put(self.node, self.tls, "a", "1")
    watch.until("put\ta\t1\n")

  def test_watch_says_that_new_files_are_bad_and_goes_on(self):
    watch = Watch(self, self.node, self.tls)
    self.point("client", self.path("nowhere"))
    watch.until("the new files in --tls-dir are not used", "error")
    self.put(self.node, f"--tls-dir={self.old}", "a", "1")
    watch.until("put\ta\t1\n")

  def test_watch_ends_with_a_reason_if_it_is_revoked(self):
    watch = Watch(self, self.node, self.tls)
    self.revoke_old()
    self.assertEqual(watch.process.wait(SECONDS_MAX), ERROR)
    watch.until("ACCESS_DENIED", "error")

  def test_import_outlasts_its_certificate(self):
    run = Running(self, self.node, "import", "--keep-going", "--timeout=20s", self.tls,
                  stdin=subprocess.PIPE)
    run.process.stdin.write(lines("a"))
    run.process.stdin.flush()
    wait_until(lambda: slipctl(self.node, self.tls, "get", "a0").code == OK, what="the first keys")
    self.renew()
    run.process.communicate(lines("b"), SECONDS_MAX)
    self.assertEqual(run.process.returncode, OK, run.read("error"))
    self.assertEqual(int(self.expect(OK, self.node, self.tls, "count").text), 2 * LINE_COUNT)

  def test_wait_outlasts_the_authority(self):
    token = self.path("token")
    self.put(self.node, self.tls, "a", "1", f"--token-file={token}")
    self.node.stop()
    # A node without that write stands in, until wait has spoken to it.
    other = self.daemon("other", listen=self.node.endpoint,
                        flags=(f"--tls-dir={self.path('node')}",)).start()
    run = Running(self, other, "wait", f"--token-file={token}", f"--timeout={SECONDS_MAX}s",
                  self.tls)
    wait_until(lambda: slipctl(other, self.tls, "status", "-o", "json").json["connection_count"]
               > 1, what="wait has connected")
    other.stop()
    self.replace_authority()
    self.assertEqual(run.process.wait(2 * SECONDS_MAX), OK, run.read("error"))


if __name__ == "__main__":
  harness.main()
