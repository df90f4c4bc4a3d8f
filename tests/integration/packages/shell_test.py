"""What the packages give to who sits at a shell: manual pages, and completion."""

import os
import pty
import re
import select
import subprocess
import unittest

from tests.integration.packages.shipped import PATH, new_directory, run, unpacked_debs


class ManualTest(unittest.TestCase):

  def setUp(self):
    self.usr = unpacked_debs() / "usr"

  def read(self, name):
    page = self.usr / "share/man" / name
    run("mandoc", "-Tlint", "-Wwarning", page)
    # Bold letters are struck twice.
    return " ".join(re.sub(".\b", "", run("mandoc", "-Tutf8", "-Owidth=1000", page)).split())

  def assert_has_lists_of(self, page, help_text):
    lines = re.findall(r"(?m)^  +(\S.*)", help_text)
    self.assertTrue(lines)
    for line in lines:
      self.assertIn(" ".join(line.split()), page)

  def test_has_each_option_and_example_of_slipstreamd(self):
    self.assert_has_lists_of(self.read("man8/slipstreamd.8.gz"),
                             run(self.usr / "bin/slipstreamd", "--help"))

  def test_has_each_option_and_example_of_each_command_of_slipctl(self):
    page = self.read("man1/slipctl.1.gz")
    commands = re.findall(r"(?m)^[\w-]+", run(self.usr / "bin/slipctl", "__complete"))
    self.assertIn("put", commands)
    for command in commands:
      self.assert_has_lists_of(page, run(self.usr / "bin/slipctl", command, "--help"))
    self.assertIn("3 not found 4 unreachable", page)


class CompletionTest(unittest.TestCase):
  """Types at each shell, which has to find the script where the package puts it."""

  # What is typed before TAB, and the last word after it.
  CASES = {
      "snap": "snapshot",
      "--endpoint n1:7400 cert rev": "revoke",
      "put a --if-a": "--if-absent",
      "status -o j": "json",
      "status --output=j": "--output=json",
      "import tw": "two words.csv",
      "put a --value-file=tw": "--value-file=two words.csv",
      "get tw": "tw",
  }

  def read_until(self, terminal, pattern):
    screen = b""
    while not (match := re.search(pattern, screen)):
      self.assertTrue(select.select([terminal], [], [], 60)[0], screen)
      screen += os.read(terminal, 4096)
    return match

  def assert_completes(self, shell, start_file, start):
    """`start` makes the prompt "ready>"."""
    usr, home = unpacked_debs() / "usr", new_directory()
    (home / "two words.csv").touch()
    (home / start_file).parent.mkdir(parents=True, exist_ok=True)
    (home / start_file).write_text(start)
    # Else fish makes completions of all manual pages of the machine, in the background.
    (home / ".local/share/fish/generated_completions").mkdir(parents=True)
    terminal, device = pty.openpty()
    self.addCleanup(os.close, terminal)
    process = subprocess.Popen(
        ["setsid", "--ctty", shell], stdin=device, stdout=device, stderr=device, cwd=home,
        env={"PATH": f"{usr}/bin:{PATH}", "HOME": home, "TERM": "vt100",
             "XDG_DATA_DIRS": usr / "share"})
    self.addCleanup(process.wait)
    self.addCleanup(process.kill)
    os.close(device)
    self.read_until(terminal, b"ready>")
    for typed, completed in self.CASES.items():
      # Ctrl-A goes to the beginning of the line, so that it is printed instead of run.
      os.write(terminal, f"slipctl {typed}\t\x01printf '\\174%s\\174\\n' \r".encode())
      last = self.read_until(terminal, rb"\|([^|]*)\|\r\n[^|]*ready>")[1]
      self.assertEqual(last.decode(), completed, typed)

  def test_bash(self):
    self.assert_completes("bash", ".bashrc",
                          "PS1='ready>'; source /usr/share/bash-completion/bash_completion")

  def test_zsh(self):
    self.assert_completes("zsh", ".zshrc",
                          "PS1='ready>'; fpath=($XDG_DATA_DIRS/zsh/vendor-completions $fpath)\n"
                          "autoload compinit; compinit -u -D")

  def test_fish(self):
    self.assert_completes("fish", ".config/fish/config.fish",
                          "function fish_prompt; echo 'ready>'; end")
