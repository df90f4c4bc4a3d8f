"""The packages of `tools/package.sh --arm64`, in the folder arm64. QEMU runs their programs."""

import functools
import json
import os
import platform
import re
import unittest
from pathlib import Path

from tests import harness
from tests.integration.packages.shipped import (PACKAGES, assert_needs_little, new_directory, run,
                                                unpacked_archive, unpacked_debs)

ARM64 = PACKAGES / "arm64"
# Debian's libraries for arm64, and a compiler for them.
SYSROOT = Path(os.environ["SYSROOT"])
EMULATOR = ("qemu-aarch64-static", "-L", str(SYSROOT))
KEY_COUNT = 2000


class Machine(harness.Daemon):
  """A node, and the slipctl beside it."""

  def __init__(self, directory, programs, emulator, client_directory, **options):
    super().__init__(directory, **options)
    self.programs, self.emulator = programs, emulator
    self._client_directory = client_directory

  def _command(self):
    return [*self.emulator, self.programs / "slipstreamd", *super()._command()[1:]]

  def slipctl(self, *arguments, endpoint=None):
    return run(*self.emulator, self.programs / "slipctl", *arguments, "--timeout=2m",
               SLIPCTL_ENDPOINT=endpoint or self.endpoint, SLIPCTL_TLS_DIR=self._client_directory)


class ContentsTest(unittest.TestCase):

  def test_lintian_finds_nothing(self):
    run("lintian", "--fail-on=error,warning", *ARM64.glob("*.deb"), TMPDIR=str(new_directory()))

  def test_the_debian_packages_need_the_libraries_that_the_native_ones_need(self):
    def needed(deb):
      return set(re.findall(r"(?:^|, )([^ ,\n]+)", run("dpkg-deb", "--field", deb, "Depends")))

    for name in ("slipstream", "slipctl", "libslipstream-dev"):
      (deb,), (native,) = ARM64.glob(f"{name}_*.deb"), PACKAGES.glob(f"{name}_*.deb")
      self.assertEqual(run("dpkg-deb", "--field", deb, "Architecture"), "arm64\n")
      self.assertEqual(needed(deb), needed(native), name)

  def test_the_archive_needs_as_little_as_the_native_one(self):
    assert_needs_little(self, unpacked_archive(ARM64), "aarch64-linux-gnu-objdump")

  def test_the_manual_pages_and_the_configuration_are_the_native_ones(self):
    for name in ("usr/share/man", "etc"):
      run("diff", "--recursive", unpacked_debs() / name, unpacked_debs(ARM64) / name)

  def test_a_program_is_built_with_the_library(self):
    prefix = new_directory()
    run("tar", "--extract", "--file", *ARM64.glob("libslipstream-dev-*.tar.gz"),
        "--strip-components=1", "--directory", prefix)
    flags = run(SYSROOT / "bin/pkg-config", "--cflags", "--libs",
                prefix / "lib/aarch64-linux-gnu/pkgconfig/slipstream.pc").split()
    run(SYSROOT / "bin/clang", "--driver-mode=g++", "-std=c++23", "-fuse-ld=lld",
        "tests/outside/first_store.cc", *flags, "-o", prefix / "first_store")
    self.assertEqual(run(*EMULATOR, prefix / "first_store", new_directory()), "hello\n")


@unittest.skipUnless(platform.machine() == "x86_64", "the peer would be of no other architecture")
class MixedClusterTest(harness.TestCase):

  def start(self, arm_programs):
    """Returns a node for arm64 and one for x86-64, with certificates that arm64 has made."""
    cert = functools.partial(run, *EMULATOR, arm_programs / "slipctl", "cert")
    authority, client = self.path("ca"), self.path("client")
    cert("init", f"--ca-dir={authority}")
    cert("client", "admin", "--role=admin", f"--ca-dir={authority}", f"--out={client}")
    endpoints = [f"127.0.0.1:{port}" for port in harness.free_ports(2)]
    nodes = []
    for name, endpoint, programs, emulator in zip(
        ("arm", "x86"), endpoints, (arm_programs, unpacked_archive() / "bin"), (EMULATOR, ())):
      certificates = self.path(f"{name}.tls")
      cert("node", name, "--host=127.0.0.1", f"--ca-dir={authority}", f"--out={certificates}")
      nodes.append(Machine(self.path(name), programs, emulator, client, name=name, listen=endpoint,
                           peers=",".join(endpoints), flags=(f"--tls-dir={certificates}",)))
      self.addCleanup(nodes[-1].discard)
      nodes[-1].start()
    return nodes

  def write(self, node, prefix):
    """Imports keys with bytes above 127, and values of which some are compressed."""
    values = {f"{prefix}é{number}": f"ü{number} " * (number % 300) + "."
              for number in range(KEY_COUNT)}
    lines = Path(self.path("lines.tsv"))
    lines.write_text("".join(f"{key}\t{value}\n" for key, value in values.items()), "utf-8")
    node.slipctl("import", lines)
    self.values.update(values)

  def assert_agree(self, nodes):
    """Each slipctl reads the other machine's copy, and checks a proof against its own root."""
    nodes[0].slipctl("wait", "--converged")
    expected = "".join(f"{key}\t{value}\n" for key, value in sorted(self.values.items()))
    for here, there in (nodes, nodes[::-1]):
      self.assertEqual(here.slipctl("scan", "-o", "raw", endpoint=there.endpoint), expected)
      proof = Path(self.path("proof.json"))
      proof.write_text(there.slipctl("prove", max(self.values)), "utf-8")
      root = json.loads(here.slipctl("root", "-o", "json"))["nodes"][0]["root"]
      here.slipctl("verify", proof, "--root", root)

  def live(self, arm_programs):
    self.values = {}
    arm, x86 = nodes = self.start(arm_programs)
    for node in nodes:
      self.write(node, f"at {node.name} ")
    self.assert_agree(nodes)
    for count, node in enumerate(nodes * 2, 1):
      self.assertEqual(node.slipctl("incr", "count", "--level=serial"), f"{count}\n")
      self.values["count"] = str(count)

    # Each is killed, misses writes, and is repaired by the other.
    for absent, present in (nodes, nodes[::-1]):
      absent.kill()
      self.write(present, f"without {absent.name} ")
      absent.start()
      self.assert_agree(nodes)

    # A disk moves to a machine of the other architecture.
    for node in nodes:
      self.assertEqual(node.stop(), 0)
    arm.programs, arm.emulator, x86.programs, x86.emulator = (
        x86.programs, x86.emulator, arm.programs, arm.emulator)
    self.assert_agree([node.start() for node in nodes])

  def test_the_archive_agrees_with_its_peer(self):
    self.live(unpacked_archive(ARM64) / "bin")

  def test_the_debian_packages_agree_with_their_peer(self):
    self.live(unpacked_debs(ARM64) / "usr/bin")
