#!/usr/bin/python3
"""No client waits for the disk on behalf of another, or for reads that it does not need."""

import os
import re
import select
from pathlib import Path

from tests import harness
from tests.harness import ports
from tests.harness.cluster import SECONDS_MAX, Node, kv
from tests.harness.disk import Disk

# A write that is silent for so long is taken to wait for the disk. A wrong guess fails nothing.
SILENCE_SECONDS = 1
SESSIONS = [f"session:{number}" for number in range(100)]


def read_call_count(node: Node) -> int:
  return int(re.search(r"syscr: (\d+)", Path(f"/proc/{node.pid}/io").read_text())[1])


class StallsTest(ports.RedisTestCase):

  def test_reads_go_on_while_writes_of_each_kind_wait_for_the_disk(self):
    disk = Disk(self.path("disk"))
    node = Node(self.path("node"), flags=("--redis-listen=127.0.0.1:0", ports.RULES, "--sync=none"))
    node.program = disk.program
    self.addCleanup(node.discard)
    self.addCleanup(disk.resume)
    node.start().put(b"cold", b"on disk")
    self.assertEqual(node.stop(), 0)
    reader, plain, session = self.connect(node.start()), self.connect(node), self.connect(node)
    reader("set", "known", 1)
    value = os.urandom(30_000)

    disk.hang()  # No segment can be made, so the log runs out of room.
    plain.socket.sendall(ports.encode("set", "plain", value))
    while select.select([plain.socket], [], [], SILENCE_SECONDS)[0]:
      self.assertEqual(plain.read(), "+OK")
      plain.socket.sendall(ports.encode("set", "plain", value))
    session.socket.sendall(ports.encode("setex", "session:a", 600, value))
    # More than gRPC has threads, and than the node has readers.
    puts = [node.kv.Put.future(kv.PutRequest(key=b"put/%d" % number, value=value),
                               timeout=3 * SECONDS_MAX) for number in range(40)]
    for _ in puts:
      self.assertEqual(node.get(b"redis/0/known").value, b"1")
      self.assertEqual(reader.pipeline("ping", "get known"), ["+PONG", b"1"])
    self.assertEqual(node.get(b"cold").value, b"on disk")

    disk.resume()
    self.assertEqual([plain.read(), session.read()], ["+OK", "+OK"])
    self.assertEqual(reader("get", "session:a"), value)
    for number, put in enumerate(puts):
      put.result()
      self.assertEqual(node.get(b"put/%d" % number).value, value)

  def start_with_cold_sessions(self) -> Node:
    node = self.start("--value-cache=0", "--compression=none", "--scrub-rate=0")
    self.connect(node).pipeline(*(("setex", key, 600, f"cart of {key}") for key in SESSIONS))
    return node

  def test_sessions_are_listed_without_their_values(self):
    node = self.start_with_cold_sessions()
    with min(Path(node.directory).glob("*.log")).open("r+b") as log:
      log.seek(log.read().index(b"cart of session:0"))
      log.write(b"d")
    client = self.connect(node)
    self.assertEqual(client.pipeline("dbsize", "exists session:0"), [len(SESSIONS), 1])
    self.assertRegex(client("get", "session:0"), "^-", "a read of the value finds the damage")

  def test_the_keys_of_a_command_are_read_together(self):
    node = self.start_with_cold_sessions()
    if node.report().read_many != "io_uring":
      self.skipTest("without io_uring each read is a system call")
    client = self.connect(node)
    before = read_call_count(node)
    self.assertEqual(client("mget", *SESSIONS), [f"cart of {key}".encode() for key in SESSIONS])
    self.assertLess(read_call_count(node) - before, len(SESSIONS))


if __name__ == "__main__":
  harness.main()
