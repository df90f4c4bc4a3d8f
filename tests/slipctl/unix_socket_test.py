#!/usr/bin/python3
"""A node that listens on a Unix socket, with a port or without one."""

import os
import pathlib
import subprocess

from tests import harness
from tests.slipctl.fixture import OK, UNREACHABLE, USAGE, SlipctlTestCase


class UnixSocketTest(SlipctlTestCase):

  def setUp(self):
    super().setUp()
    # The path of a socket must be short.
    self.addCleanup(os.chdir, os.getcwd())
    os.chdir(self.directory)

  def start(self, *flags: str, listen: str = "none", name: str = "n1") -> harness.Daemon:
    return self.daemon(name, listen=listen, flags=("--listen-unix=socket", *flags)).start()

  def test_without_a_port_it_serves_its_group_and_outlasts_a_crash(self):
    node = self.start()
    self.assertEqual(node.endpoint, "unix:socket")
    self.assertEqual(os.stat("socket").st_mode & 0o777, 0o660)
    self.assertNotIn(f"pid={node.pid},", subprocess.check_output(["ss", "-tlnp"], text=True))
    self.put(node, "a", "1", "--level=serial")
    self.assertIn("nothing to do", self.expect(OK, node, "status").text)
    node.kill()
    self.assertTrue(os.path.exists("socket"))
    node = self.start()
    self.assertEqual(self.expect(OK, node, "get", "a", "--level=serial").text.strip(), "1")
    self.assertEqual(node.stop(), 0)
    self.assertFalse(os.path.exists("socket"))
    self.expect(UNREACHABLE, node, "get", "a")
    self.expect(OK, self.start(listen="127.0.0.1:0"), "get", "a", "--level=serial")

  def test_takes_neither_a_socket_in_use_nor_another_file(self):
    first = self.start()
    with self.assertRaisesRegex(harness.StartError, "socket is in use"):
      self.start(name="n2")
    self.put(first, "a", "1")
    first.stop()
    pathlib.Path("socket").write_text("mine")
    with self.assertRaisesRegex(harness.StartError, "is no socket"):
      self.start()
    self.assertEqual(pathlib.Path("socket").read_text(), "mine")

  def test_beside_certificates_only_the_socket_needs_none(self):
    node = self.start(f"--tls-dir={self.certify('node', 'n1')}", listen="127.0.0.1:0")
    for flags in ([], [f"--tls-dir={self.certify('client', 'admin')}"]):
      self.assertEqual(harness.slipctl("put", "a", "1", *flags, endpoint="unix:socket").code, OK)
    self.expect(UNREACHABLE, node, "get", "a")

  def test_a_member_needs_a_port(self):
    for flags in ([], ["--listen-unix=socket", "--peers=127.0.0.1:1,127.0.0.1:2"]):
      self.assertEqual(harness.run([harness.SLIPSTREAMD, "--listen=none", *flags]).code, USAGE)


if __name__ == "__main__":
  harness.main()
