"""What can be told of the packages without installing them."""

import os
import statistics
import subprocess
import sys
import tomllib
import unittest
from unittest import mock

from tests import harness
from tests.harness import programs
from tests.integration.packages.shipped import (PACKAGES, assert_needs_little, new_directory, run,
                                                unpacked_archive, unpacked_debs)


def local_links(folder):
  """Yields the page and the target of each link to a file in the users' pages below `folder`."""
  for pattern in ("README.md", "docs/*.md", "docs/guides/*.md"):
    for page in folder.glob(pattern):
      for link in page.read_text(encoding="utf-8").split("](")[1:]:
        target = link.partition(")")[0].partition("#")[0]
        if target and ":" not in target:
          yield page, target


class DebianTest(unittest.TestCase):

  def test_lintian_finds_nothing(self):
    run("lintian", "--fail-on=error,warning", *PACKAGES.glob("*.deb"), TMPDIR=str(new_directory()))

  def test_the_configuration_explains_all_options_and_sets_one(self):
    text = (unpacked_debs() / "etc/slipstream/slipstreamd.toml").read_text()
    self.assertEqual(tomllib.loads(text), {"data-dir": "/var/lib/slipstream"})
    self.assertNotIn("changes nothing", text)
    for option in tomllib.loads(run(unpacked_debs() / "usr/bin/slipstreamd", "config", "check")):
      self.assertRegex(text, rf"\n# .*\n#?{option} = ")

  def test_the_exposure_of_the_service_is_at_most_one_and_a_half(self):
    run("systemd-analyze", "security", "--offline=true", "--threshold=15",
        unpacked_debs() / "lib/systemd/system/slipstream.service")

  def test_the_exposure_of_the_backup_is_at_most_two(self):
    run("systemd-analyze", "security", "--offline=true", "--threshold=20",
        unpacked_debs() / "lib/systemd/system/slipstream-backup.service")


class ManualTest(unittest.TestCase):

  def setUp(self):
    self.folders = (unpacked_debs() / "usr/share/doc/slipstream",
                    unpacked_debs() / "usr/share/doc/slipctl",
                    unpacked_archive() / "share/doc/slipstream")

  def test_each_package_has_all_pages_and_the_changelog(self):
    for folder in self.folders:
      for name in ("README.md", "CHANGELOG.md", "docs"):
        run("diff", "--recursive", name, folder / name)

  def test_the_links_of_the_users_pages_lead_to_files_of_the_package(self):
    for folder in self.folders:
      links = list(local_links(folder))
      self.assertTrue(links)
      self.assertEqual([(str(page), target) for page, target in links
                        if not (page.parent / target).exists()], [])

  def test_the_manual_pages_say_where_it_is(self):
    for name, page in (("slipctl", "man1/slipctl.1.gz"), ("slipstream", "man8/slipstreamd.8.gz")):
      self.assertIn(f"/usr/share/doc/{name}/README.md",
                    run("zcat", unpacked_debs() / "usr/share/man" / page))


class ArchiveTest(harness.TestCase):

  def test_needs_no_more_than_glibc_2_34_and_the_runtime_of_gcc_11(self):
    assert_needs_little(self, unpacked_archive())

  def test_the_daemon_finds_its_library_wherever_it_is_unpacked(self):
    self.assertIn(f"libisal.so.2 => {unpacked_archive()}/",
                  run("ldd", unpacked_archive() / "bin/slipstreamd"))

  def test_slipctl_runs_when_it_is_copied_alone(self):
    slipctl = new_directory() / "slipctl"
    run("cp", unpacked_archive() / "bin/slipctl", slipctl)
    # This machine has ISA-L among its own libraries, so a run alone would not show the need.
    for line in run("ldd", slipctl).splitlines():
      self.assertRegex(line, r"^\s(linux-vdso|libc|libm|libgcc_s|\S*/ld-linux\S*)\.so")

    # Its checksums are those of the daemon's ISA-L, for records of each length modulo 8.
    endpoint = f"--endpoint={self.start_node().endpoint}"
    for length in (*range(16), 100_000):
      run(slipctl, "put", f"key/{length}", os.urandom(length).hex()[:length], endpoint,
          "--timeout=1m")
    snapshot = run(slipctl, "snapshot", "fetch", new_directory(), "-o", "raw", endpoint).strip()
    run(slipctl, "snapshot", "verify", snapshot)
    self.assertEqual(run(slipctl, "count", f"--snapshot={snapshot}"), "17\n")

  def test_has_the_licenses_of_what_is_inside(self):
    documents = unpacked_archive() / "share/doc/slipstream"
    for package in ("libabsl-dev", "libevent-dev", "libgrpc-dev", "libhiredis-dev", "libisal2",
                    "liblua5.1-0-dev", "libspdlog-dev", "libssl-dev", "libstdc++"):
      self.assertIn("Copyright", (documents / "third-party" / package).read_text())
    for name in ("LICENSE", "common-licenses/Apache-2.0", "common-licenses/GPL-3"):
      self.assertTrue((documents / name).is_file(), name)

  def start_node(self):
    with mock.patch.object(programs, "SLIPSTREAMD", unpacked_archive() / "bin/slipstreamd"):
      return self.daemon().start()

  def test_has_reflection_although_no_code_refers_to_it(self):
    self.assertIn("slipstream.v1.KvService",
                  run("tools/buf/node_modules/.bin/buf", "curl", "--protocol=grpc",
                      "--http2-prior-knowledge", "--list-services",
                      f"http://{self.start_node().endpoint}",
                      HOME=self.directory, PATH=os.environ["PATH"]))

  def test_a_get_takes_at_most_half_the_processor_time_of_the_dynamic_program(self):
    endpoint = f"--endpoint={self.start_node().endpoint}"
    programs = (unpacked_archive() / "bin/slipctl", unpacked_debs() / "usr/bin/slipctl")
    run(programs[0], "put", "a", "1", endpoint, "--timeout=1m")

    def milliseconds(program):
      with subprocess.Popen([program, "get", "a", endpoint, "--timeout=1m"], env={},
                            stdout=subprocess.DEVNULL) as process:
        _, status, usage = os.wait4(process.pid, 0)
      self.assertEqual(status, 0)
      return 1000 * (usage.ru_utime + usage.ru_stime)

    # By turns, so that other work on the machine burdens both alike.
    rounds = [[milliseconds(program) for program in programs] for _ in range(50)]
    static, dynamic = map(statistics.median, zip(*rounds))
    print(f"{static:.1f} ms against {dynamic:.1f} ms", end=" ", file=sys.stderr)
    self.assertLessEqual(static, dynamic / 2)
