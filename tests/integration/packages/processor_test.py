"""The programs run on the plainest processor of their architecture: the default one of QEMU."""

import platform
import unittest

from tests import harness
from tests.integration.packages.shipped import run, unpacked_archive, unpacked_debs

# It has SSE3, and nothing later.
EMULATOR = ("qemu-x86_64-static", "-cpu", "qemu64")


class EmulatedDaemon(harness.Daemon):

  def __init__(self, program, directory):
    super().__init__(directory)
    self._program = program

  def _command(self):
    return [*EMULATOR, self._program, *super()._command()[1:]]


@unittest.skipUnless(platform.machine() == "x86_64", "the packages are for another architecture")
class PlainProcessorTest(harness.TestCase):

  def store_and_prove(self, programs):
    node = EmulatedDaemon(programs / "slipstreamd", self.path("node"))
    self.addCleanup(node.discard)

    def slipctl(*arguments):
      return run(*EMULATOR, programs / "slipctl", *arguments, "--timeout=1m",
                 SLIPCTL_ENDPOINT=node.endpoint)

    # Long enough to be compressed. After the restart it comes from the disk, with its checksum.
    value = "hello " * 1000
    node.start()
    slipctl("put", "greeting", value)
    self.assertEqual(node.stop(), 0)
    # Without SSE 4.2, the archive's slipctl computes the checksums from tables.
    slipctl("inspect", node.directory)
    node.start()
    self.assertEqual(slipctl("get", "greeting"), value + "\n")
    # The real processor checks the hashes that the emulated one has made.
    proof = harness.run([programs / "slipctl", "verify", "-", "--root",
                         slipctl("root", "-o", "raw").strip()],
                        stdin=slipctl("prove", "greeting").encode())
    self.assertEqual(proof.code, 0, proof)

  def test_runs_the_debian_packages(self):
    self.store_and_prove(unpacked_debs() / "usr/bin")

  def test_runs_the_archive(self):
    self.store_and_prove(unpacked_archive() / "bin")
