#!/usr/bin/python3
"""`slipstreamd demo`: three nodes in one command, from a pipe and at a terminal."""

import os
import pty
import re
import select
import signal
import socket
import subprocess
import time

from tests import harness
from tests.harness import slipctl


class SlipstreamdDemoTest(harness.TestCase):

  def run_lines(self, *lines: str) -> harness.Result:
    result = harness.run([harness.SLIPSTREAMD, "demo"], stdin="\n".join(lines).encode(),
                         TMPDIR=self.directory)
    self.assertEqual(os.listdir(self.directory), [])
    return result

  def start(self, **streams) -> subprocess.Popen:
    process = subprocess.Popen([harness.SLIPSTREAMD, "demo"],
                               env=harness.environment(TMPDIR=self.directory), **streams)
    self.addCleanup(process.wait)
    self.addCleanup(process.kill)
    return process

  def read_until(self, descriptor: int, end: str) -> str:
    """Returns what can be read up to a text that ends with the pattern `end`."""
    text = ""
    deadline = time.monotonic() + harness.START_SECONDS_MAX
    while not re.search(end + r"\Z", text):
      left = deadline - time.monotonic()
      self.assertTrue(left > 0 and select.select([descriptor], [], [], left)[0], text)
      part = os.read(descriptor, 4096)
      self.assertTrue(part, text)
      text += part.decode()
    return text

  def test_takes_commands_from_a_pipe(self):
    result = self.run_lines("write 300", "partition n1 | n2,n3", "write 30", "root", "heal", "root")
    self.assertEqual((result.code, result.error), (0, ""))
    self.assertIn("\n> root\nn1  root ", result.text)
    self.assertIn("\nthe copies differ: type heal\n", result.text)
    self.assertTrue(result.text.endswith("\nall 3 copies agree\n"), result.text)

  def test_ends_at_the_first_command_that_fails(self):
    result = self.run_lines("write 3", "wirte 4", "root")
    self.assertEqual(result.code, 1)
    self.assertEqual(result.error, 'slipstreamd demo: there is no command "wirte"; "help" lists '
                     'them\n')
    self.assertNotIn("copies", result.text.split("> wirte")[1])

  def test_can_be_reached_and_ends_when_interrupted(self):
    for number in (signal.SIGINT, signal.SIGTERM):
      process = self.start(stdin=subprocess.PIPE, stdout=subprocess.PIPE)
      greeting = self.read_until(process.stdout.fileno(), r"slipctl status --endpoint \S+\n.+\n\n")
      host, port, command = re.search(r"redis-cli -u redis://(.+):(\d+) (.+\n)", greeting).groups()
      with socket.create_connection((host, int(port)), harness.STOP_SECONDS_MAX) as client:
        client.sendall(command.encode())
        self.assertEqual(client.recv(100), b"+OK\r\n")
      for endpoint in re.findall(r"(?m)^  n\d  (\S+)$", greeting):
        self.assertEqual(slipctl("wait", "--converged", endpoint=endpoint).code, 0)
      process.send_signal(number)
      self.assertEqual(process.wait(harness.STOP_SECONDS_MAX), 0)
      process.stdin.close()
      process.stdout.close()
      self.assertEqual(os.listdir(self.directory), [])

  def test_forgives_mistakes_at_a_terminal(self):
    main, terminal = pty.openpty()
    self.addCleanup(os.close, main)
    process = self.start(stdin=terminal, stdout=terminal)
    os.close(terminal)
    self.read_until(main, r"\n> ")
    os.write(main, b"wirte 4\n")
    self.assertIn("there is no command", self.read_until(main, r"\n> "))
    os.write(main, b"put color green\n")
    self.assertIn("stored through n1", self.read_until(main, r"\n> "))
    os.write(main, b"\x04")  # Ctrl-D.
    self.assertEqual(process.wait(harness.STOP_SECONDS_MAX), 0)
    self.assertEqual(os.listdir(self.directory), [])

  def test_refuses_arguments(self):
    result = harness.run([harness.SLIPSTREAMD, "demo", "--nodes=5"])
    self.assertEqual((result.code, result.text), (2, ""))
    self.assertIn("printf 'write 1000", result.error)


if __name__ == "__main__":
  harness.main()
