#!/usr/bin/python3
"""What the Redis port of one member does about the state of another."""

import contextlib
import http.client
import os
import re
import shutil
import signal
import socket
import subprocess
import time
from pathlib import Path

from tests import harness
from tests.harness import cluster, network, ports, wait_until_none
from tests.harness.ports import encode
from tests.harness.relay import Relay

FLAGS = (*cluster.FLAGS, "--redis-listen=127.0.0.1:0", ports.RULES, ports.LOOPS,
         "--admin-listen=127.0.0.1:0")


def fetch(node: cluster.Node, path: str) -> harness.Answer:
  with contextlib.closing(http.client.HTTPConnection(node.admin())) as connection:
    return harness.ask(connection, "GET", path)


class StandbyTest(ports.RedisTestCase):

  def start_voters(self, count: int) -> list:
    nodes = self.members([f"127.0.0.1:{port}" for port in harness.free_ports(count)], FLAGS)
    cluster.wait_for_votes([node.start() for node in nodes])
    return nodes

  def start_two_behind_links(self) -> tuple:
    endpoints = [f"127.0.0.1:{port}" for port in harness.free_ports(2)]
    links = [self.enterContext(contextlib.closing(Relay(each))) for each in reversed(endpoints)]
    nodes = [self.start(*cluster.FLAGS, name=f"n{number}", listen=endpoint, peers=link.endpoint)
             for number, (endpoint, link) in enumerate(zip(endpoints, links))]
    cluster.wait_for_votes(nodes)
    return nodes, links

  def assert_counts(self, node: cluster.Node, count: int) -> None:
    """The node refuses to count until its count is right."""
    def refusal():
      answer = self.connect_when_ready(node)("dbsize")
      if str(answer).startswith("-LOADING"):
        return answer
      self.assertEqual(answer, count)
    wait_until_none(refusal)

  def test_a_full_disk_yields_to_any_member_with_room_and_serves_as_the_last(self):
    os.mkdir(self.path("n1"))
    subprocess.run(["mount", "-t", "tmpfs", "-o", "size=40m", "none", self.path("n1")], check=True)
    self.addCleanup(subprocess.run, ["umount", self.path("n1")], check=True)
    full, other = self.start_voters(2)
    client = self.connect_when_ready(full)
    client("set", "a", 1)
    with self.assertRaises(OSError):
      Path(full.directory, "filler").write_bytes(bytes(40 << 20))
    wait_until_none(lambda: "LOADING" not in client("set", os.urandom(8), os.urandom(500_000)))
    self.assertRaises(EOFError, client.read)
    wait_until_none(lambda: fetch(full, "/readyz").status != 503)
    client = self.connect_when_ready(other)
    for number in range(90):  # More than the full disk holds.
      self.assertEqual(client("set", number, os.urandom(500_000)), "+OK")
    other.stop()
    self.assertIn("event=redis_writes_kept", other.log())
    self.assertEqual(self.connect_when_ready(full)("get", "a"), b"1")

  def test_two_that_start_beside_a_silent_voter_serve_once_they_agree(self):
    *majority, silent = self.start_voters(3)
    silent.signal(signal.SIGSTOP)
    for node in majority:
      node.kill()
    first, second = [node.start() for node in majority]
    cluster.wait_for_outcome("OK", first.put, b"a", level=cluster.kv.LEVEL_QUORUM)
    agreement = rb'last_agreement_timestamp_seconds{.*"%s".*} [1-9]' % second.endpoint.encode()
    wait_until_none(lambda: not re.search(agreement, fetch(first, "/metrics").body))
    self.assertEqual(self.connect(first)("set", "a", 1), "+OK")

  def test_a_node_that_starts_alone_first_looks_for_its_peers(self):
    first, second = self.start_voters(2)
    first.stop()
    self.connect_when_ready(second)("set", "a", 1)
    second.stop()
    self.assertIn("event=redis_writes_kept", second.log())
    self.assertRegex(self.connect(first.start())("get", "a"), "^-LOADING")
    second.start()
    self.assertEqual(self.connect_when_ready(first)("get", "a"), b"1")

  def test_a_node_with_a_new_disk_misses_no_key_while_it_fills(self):
    (standby, emptied), links = self.start_two_behind_links()
    self.connect_when_ready(standby).pipeline(*(("set", number, 1) for number in range(200)))
    emptied.kill()
    shutil.rmtree(emptied.directory)
    for link in links:
      link.round_trip_seconds = 0.2  # So a client meets it at each step of its admission.
    client = self.connect_when_ready(emptied.start())
    self.assertEqual(client("mget", *range(200)), [b"1"] * 200)
    self.assert_counts(emptied, 200)

  def test_a_node_that_was_frozen_misses_no_key_while_it_catches_up(self):
    nodes, links = self.start_two_behind_links()
    standby, _ = map(self.connect_when_ready, nodes)
    nodes[1].signal(signal.SIGSTOP)
    time.sleep(5)  # This is the length of the accident.
    for link in links:
      link.bytes_per_second = 1e6
    standby.pipeline(*(("set", number, os.urandom(10_000)) for number in range(200)))
    nodes[1].signal(signal.SIGCONT)
    self.assertEqual(self.connect(nodes[1])("strlen", 199), 10_000)
    self.assert_counts(nodes[1], 200)

  def test_a_frozen_node_runs_nothing_of_a_long_pipeline_whose_client_has_hung_up(self):
    node, _ = self.start_voters(2)
    patient, hasty = self.connect_when_ready(node), self.connect_when_ready(node)
    node.signal(signal.SIGSTOP)
    # It is more than the node's socket takes, so the end of the connection has to wait behind it.
    hasty.socket.settimeout(1)
    with self.assertRaises(TimeoutError):
      hasty.socket.sendall(encode("SET", "abandoned", bytes(2000)) * 20_000)
    hasty.socket.shutdown(socket.SHUT_WR)
    patient.socket.sendall(encode("SET", "wanted", "1"))
    node.signal(signal.SIGCONT)
    hasty.socket.settimeout(ports.SECONDS_MAX)
    self.assertIn("send the request again", hasty.read())
    self.assertEqual(patient.read(), "+OK")
    self.assertEqual(patient("MGET", "wanted", "abandoned"), [b"1", None])

  def test_deleting_nothing_leaves_a_marker_if_a_non_voter_may_have_the_session(self):
    voter = self.start(*cluster.FLAGS, name="n1")
    other = self.start("--non-voter", f"--join={voter.endpoint}", *cluster.FLAGS, name="n2")
    cluster.wait_for_roles([voter, other], n1="voter", n2="non-voter")
    self.assertEqual(self.connect_when_ready(voter)("del", "session:a"), 0)
    self.assertEqual(cluster.outcome_of(voter.get, b"logout:redis/0/session:a"), "OK")


if __name__ == "__main__":
  network.become_router()  # There it may mount a small disk.
  subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
  harness.main()
