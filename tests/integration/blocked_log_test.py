#!/usr/bin/python3
"""A reader of slipstreamd's output that stops reading holds up neither its calls nor its end."""

import contextlib
import json
import os
import re
import signal
import socket
import subprocess
import termios

import grpc

from tests import harness
from tests.harness import slipctl

QUEUED_BYTES_MAX = 1 << 20


def fill(descriptor: int):
  """Writes empty lines until the next write would block."""
  os.set_blocking(descriptor, False)
  with contextlib.suppress(BlockingIOError):
    while True:
      os.write(descriptor, b"\n" * 4096)
  os.set_blocking(descriptor, True)


def full_pipe() -> tuple:
  reader, writer = os.pipe()
  fill(writer)
  return reader, writer


def full_socket() -> tuple:
  reader, writer = (end.detach() for end in socket.socketpair())
  fill(writer)
  return reader, writer


def stopped_terminal() -> tuple:
  reader, writer = os.openpty()
  termios.tcflow(writer, termios.TCOOFF)  # As Ctrl-S does.
  return reader, writer


def unknown_variables(count: int) -> dict:
  """Returns an environment of which the daemon logs `count` warnings, in the order of numbers."""
  return {f"SLIPSTREAM_UNKNOWN_{number:05d}": "1" for number in range(count)}


class BlockedLogTest(harness.TestCase):

  def spawn(self, ends: tuple, *flags: str, name: str = "n1", stdout=None, **variables: str):
    """Starts a daemon that prints to the second of `ends`, which only the daemon then has."""
    reader, writer = ends
    self.addCleanup(os.close, reader)
    port, = harness.free_ports(1)
    endpoint = f"127.0.0.1:{port}"
    process = subprocess.Popen(
        [harness.SLIPSTREAMD, f"--listen={endpoint}", f"--data-dir={self.path(name)}", *flags],
        stdin=subprocess.DEVNULL, stdout=stdout or writer, stderr=writer,
        env=harness.environment(**variables))
    os.close(writer)
    self.addCleanup(process.wait)
    self.addCleanup(process.kill)
    return process, endpoint

  def wait_until_serving(self, endpoint: str):
    harness.wait_until(lambda: slipctl("put", "a", "1", endpoint=endpoint).code == 0,
                       harness.START_SECONDS_MAX, "the node serves")

  def stop_and_read(self, process: subprocess.Popen, reader: int) -> list:
    """Returns the lines that are not empty."""
    process.terminate()
    text = harness.read_until(reader, b"is on disk")
    self.assertEqual(process.wait(harness.STOP_SECONDS_MAX), 0)
    text += os.read(reader, 4096).decode()
    return [line for line in text.splitlines() if line]

  def test_serves_and_ends_in_order_at_a_pipe_a_socket_and_a_terminal(self):
    nodes = {block.__name__: self.spawn(block(), "--sync=none", name=block.__name__)
             for block in (full_pipe, full_socket, stopped_terminal)}
    for process, endpoint in nodes.values():
      self.wait_until_serving(endpoint)
      process.terminate()
    for name, (process, _) in nodes.items():
      with self.subTest(name):
        self.assertEqual(process.wait(harness.STOP_SECONDS_MAX), 0)
        self.assertEqual(slipctl("get", "a", endpoint=self.daemon(name).start().endpoint).text,
                         "1\n")

  def test_a_start_that_is_refused_ends(self):
    open(self.path("file"), "wb").close()
    processes = [self.spawn(full_pipe(), name="file")[0], self.spawn(full_pipe(), "--no-such")[0]]
    self.assertEqual([process.wait(harness.STOP_SECONDS_MAX) for process in processes], [1, 2])

  def test_what_a_library_prints_holds_up_no_call(self):
    reader, _ = ends = full_pipe()
    process, endpoint = self.spawn(ends)
    self.wait_until_serving(endpoint)
    # Protobuf prints an error for this request, whose field `token` is no UTF-8.
    with grpc.insecure_channel(endpoint, [("grpc.enable_http_proxy", 0)]) as channel:
      with self.assertRaises(grpc.RpcError) as raised:
        channel.unary_unary("/slipstream.v1.KvService/Get")(b"\x1a\x01\xff",
                                                            timeout=harness.CONVERGE_SECONDS_MAX)
    self.assertNotEqual(raised.exception.code(), grpc.StatusCode.DEADLINE_EXCEEDED)
    self.assertIn("invalid UTF-8", "".join(self.stop_and_read(process, reader)))

  def test_keeps_the_newest_lines_within_a_bound_and_counts_the_others(self):
    count = 12_000
    reader, _ = ends = full_pipe()
    process, endpoint = self.spawn(ends, "--log-format=json", stdout=subprocess.DEVNULL,
                                   **unknown_variables(count))
    self.wait_until_serving(endpoint)
    lines = self.stop_and_read(process, reader)
    # Beside the queue there are the line that was being written, the notice and those of the end.
    self.assertLess(sum(map(len, lines)), QUEUED_BYTES_MAX + 4096)
    self.assertGreater(sum(map(len, lines)), QUEUED_BYTES_MAX // 2)
    expected_number = 0
    for event in map(json.loads, lines):
      if event["event"] == "log_lines_lost":
        self.assertEqual(event["level"], "warning")
        expected_number += int(event["count"])
      elif event["event"] == "unknown_variable":
        self.assertEqual(int(re.search(r"UNKNOWN_(\d+)", event["msg"])[1]), expected_number)
        expected_number += 1
    self.assertEqual(expected_number, count)

  def test_loses_no_line_at_a_full_pipe_that_does_not_block(self):
    reader, writer = full_pipe()
    os.set_blocking(writer, False)
    process, endpoint = self.spawn((reader, writer), **unknown_variables(3))
    self.wait_until_serving(endpoint)
    self.assertEqual("".join(self.stop_and_read(process, reader)).count("unknown_variable"), 3)

  def test_tells_a_new_reader_how_many_lines_found_none(self):
    os.mkfifo(self.path("fifo"))
    gone = os.open(self.path("fifo"), os.O_RDONLY | os.O_NONBLOCK)
    writer = os.open(self.path("fifo"), os.O_WRONLY)
    os.close(gone)
    with open(self.path("a.toml"), "w", encoding="ascii") as file:
      file.write('log-level = "warning"\n')
    ready_reader, ready_writer = os.pipe()
    process, _ = self.spawn((ready_reader, writer), f"--config={self.path('a.toml')}",
                            stdout=ready_writer, **unknown_variables(3))
    os.close(ready_writer)
    harness.read_until(ready_reader, b"\n")
    reader = os.open(self.path("fifo"), os.O_RDONLY | os.O_NONBLOCK)
    self.addCleanup(os.close, reader)
    os.remove(self.path("a.toml"))
    process.send_signal(signal.SIGHUP)
    self.assertRegex(harness.read_until(reader, b"event=config_refused"),
                     r"^\S+Z warning node=\S+ event=log_lines_lost .* count=3\n")


if __name__ == "__main__":
  harness.main()
