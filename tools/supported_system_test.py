#!/usr/bin/env python3
"""On a system that is not supported, the commands stop before they install, and show a way."""

import os
import shlex
import subprocess
import tempfile
import unittest
from pathlib import Path

TOOLS = Path(__file__).absolute().parent
DEBIAN_12 = 'PRETTY_NAME="Debian GNU/Linux 12 (bookworm)"\nVERSION_ID="12"\nID=debian\n'
DEBIAN_13 = DEBIAN_12.replace("12", "13").replace("bookworm", "trixie")
UBUNTU = 'PRETTY_NAME="Ubuntu 24.04 LTS"\nVERSION_ID="24.04"\nID=ubuntu\nID_LIKE=debian\n'


class SupportedSystemTest(unittest.TestCase):

  def run_on(self, os_release, script, *arguments):
    """Runs a script where only `os_release` tells of the system; None if it has no such file."""
    with tempfile.TemporaryDirectory() as directory:
      path = Path(directory, "os-release")
      if os_release is not None:
        path.write_text(os_release, encoding="utf-8")
      return subprocess.run([TOOLS / script, *arguments], capture_output=True, text=True,
                            env={**os.environ, "SLIPSTREAM_OS_RELEASE": str(path)}, check=False)

  def container_command(self, done):
    self.assertEqual(done.returncode, 1, done)
    command = done.stderr.split("\n\n")[1].split("\n", 1)[1]
    return shlex.split(command.replace("\\\n", ""))

  def test_the_demo_shows_its_container(self):
    for os_release, name in ((UBUNTU, "Ubuntu 24.04 LTS"), (None, os.uname().sysname)):
      done = self.run_on(os_release, "demo.sh")
      self.assertIn(f"tools/demo.sh needs Debian 12 or 13, and this is {name}.", done.stderr)
      command = self.container_command(done)
      self.assertEqual(command[:2], ["docker", "run"])
      self.assertNotIn("--privileged", command)
      self.assertRegex(command[-1], " tools/demo.sh$")
    command = self.container_command(self.run_on(UBUNTU, "demo.sh", "--many-keys", "10"))
    self.assertRegex(command[-1], " tools/demo.sh --many-keys 10$")

  def test_the_tests_show_theirs_with_their_flags_and_the_rights_that_they_need(self):
    for os_release, script in ((UBUNTU, "test.sh"), (DEBIAN_13, "test.sh"), (UBUNTU, "setup.sh")):
      command = self.container_command(self.run_on(os_release, script, "--all"))
      self.assertIn("--privileged", command)
      self.assertEqual(command[-4:-1], ["node:26-bookworm", "bash", "-c"])
      self.assertRegex(command[-1], " tools/test.sh --all$")

  def test_the_tests_keep_a_flag_with_a_space_whole_and_refuse_a_bare_word(self):
    command = self.container_command(self.run_on(UBUNTU, "test.sh", "--test_arg=a b"))
    self.assertEqual(shlex.split(command[-1])[-2:], ["tools/test.sh", "--test_arg=a b"])
    done = self.run_on(UBUNTU, "test.sh", "all")
    self.assertEqual(done.returncode, 2)
    self.assertIn("unknown argument all", done.stderr)

  def test_the_packages_are_made_in_one_and_come_out_of_it(self):
    command = self.container_command(self.run_on(UBUNTU, "setup.sh", "--build-only"))
    self.assertIn("$PWD:/out", command)
    self.assertRegex(command[-1], "tools/setup.sh --build-only && tools/package.sh && .* /out$")

  def test_a_supported_system_hears_nothing(self):
    for os_release in (DEBIAN_12, DEBIAN_13):
      done = self.run_on(os_release, "supported_system.sh", "tools/demo.sh", "12", "13")
      self.assertEqual((done.returncode, done.stdout, done.stderr), (0, "", ""))


if __name__ == "__main__":
  unittest.main()
