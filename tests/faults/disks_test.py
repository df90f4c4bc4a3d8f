#!/usr/bin/python3
"""A leader whose disk fails it is replaced and named, and levels count only what is synced."""

import contextlib
import http.client
import re
import socket
import time

import grpc

from tests import harness
from tests.harness import cluster, wait_until
from tests.harness.cluster import kv
from tests.harness.disk import Disk

REPLACEMENT_SECONDS_MAX = 10
SERVING = b"\x08\x01"  # A HealthCheckResponse.


def ask(node, path: str) -> str:
  with contextlib.closing(http.client.HTTPConnection(node.admin())) as connection:
    return harness.ask(connection, "GET", path).body.decode()


def is_healthy(node) -> bool:
  with grpc.insecure_channel(node.endpoint, [("grpc.enable_http_proxy", 0)]) as channel:
    check = channel.unary_unary("/grpc.health.v1.Health/Check")
    return check(b"", timeout=cluster.SECONDS_MAX) == SERVING


class DisksTest(cluster.GrpcTestCase):

  def start(self, *flags: str):
    nodes = self.members([f"127.0.0.1:{port}" for port in harness.free_ports(3)],
                         flags=("--admin-listen=127.0.0.1:0", *flags))
    for node in nodes:
      node.disk = Disk(self.path(f"{node.name}-disk"))
      self.addCleanup(node.disk.resume)
      node.program = node.disk.program
      node.start()
    cluster.wait_for_votes(nodes)
    cluster.wait_for_outcome("OK", nodes[0].put, b"k", level=kv.LEVEL_SERIAL)
    cluster.wait_for_votes(nodes)
    return nodes

  def replace_leader(self, spoil):
    """Spoils the leader's disk before each call. Returns that node and the others."""
    others = self.start()
    leader = next(node for node in others if node.report().epoch.leader == node.name)
    others.remove(leader)
    began_at = time.monotonic()

    # Reads leave the log alone, so the leader goes on answering its peers.
    def is_replaced():
      spoil(leader.disk)
      get = kv.GetRequest(key=b"k", level=kv.LEVEL_SERIAL)
      return (cluster.outcome_of(others[0].kv.Get, get, timeout=2) == "OK" and
              others[0].report().epoch.leader not in ("", leader.name))

    wait_until(is_replaced, cluster.SECONDS_MAX, "another voter leads")
    self.assert_in_time(time.monotonic() - began_at, REPLACEMENT_SECONDS_MAX)
    others[0].put(b"k", level=kv.LEVEL_SERIAL)
    return leader, others

  def assert_named(self, leader, others, words: str):
    named = f"the disk of {leader.name} {words}"
    for node in others:
      wait_until(lambda: named in harness.slipctl("status", endpoint=node.endpoint).text,
                 cluster.SECONDS_MAX, named)
      self.assertIn(f'\nslipstream_peer_disk_trouble{{peer="{leader.endpoint}"}} 1\n',
                    ask(node, "/metrics"))
      self.assertTrue(is_healthy(node))
    failure = f"FAIL  disk     the disk of this node {words}"
    wait_until(lambda: failure in ask(leader, "/readyz"), cluster.SECONDS_MAX, "not ready")
    wait_until(lambda: not is_healthy(leader), cluster.SECONDS_MAX, "not healthy")

  def test_a_hanging_disk(self):
    leader, others = self.replace_leader(Disk.hang)
    self.assert_named(leader, others, "hangs")
    self.assertIn("\nslipstream_disk_stalled 1\n", ask(leader, "/metrics"))
    self.assertIn("disk hangs", harness.slipctl("status", endpoint=leader.endpoint).error)
    wait_until(lambda: "the disk of this node hangs" in leader.log(), cluster.SECONDS_MAX,
               "it is logged")
    # The libraries go on to another node after this reason.
    get = kv.GetRequest(key=b"k", level=kv.LEVEL_SERIAL)
    self.assertEqual(cluster.outcome_of(leader.kv.Get, get, timeout=cluster.SECONDS_MAX),
                     "LEVEL_UNREACHABLE")

    leader.disk.resume()
    wait_until(lambda: is_healthy(leader), cluster.SECONDS_MAX, "healthy again")
    cluster.wait_for_outcome("OK", leader.put, b"k", level=kv.LEVEL_ALL)

  def test_a_very_slow_disk(self):
    leader, others = self.replace_leader(Disk.crawl)
    leader.disk.resume()
    self.assert_named(leader, others, "is very slow")
    self.assertIn("\nslipstream_disk_stalled 1\n", ask(leader, "/metrics"))
    wait_until(lambda: "the disk of this node is very slow" in leader.log(), cluster.SECONDS_MAX,
               "it is logged")

  def test_a_full_disk(self):
    leader, others = self.replace_leader(Disk.fill)
    self.assert_named(leader, others, "is full")
    self.assertIn("\nslipstream_disk_full 1\n", ask(leader, "/metrics"))
    self.assertIn('\nslipstream_condition{kind="disk_full"} 1\n', ask(leader, "/metrics"))
    told = {(each.member, each.kind): each for each in others[0].report().conditions.items}
    self.assertIn("vote", told[leader.name, "disk_full"].bars)
    self.assertFalse(leader.report().conditions.ready)
    wait_until(lambda: "the disk of this node is full" in leader.log(), cluster.SECONDS_MAX,
               "it is logged")

  def test_a_full_node_leaves_a_count_to_those_that_have_all_keys(self):
    nodes = self.start("--compression=none")
    nodes[0].disk.fill()
    count = 1

    def is_behind():
      nonlocal count
      nodes[1].put(b"large%d" % count, bytes(500_000), level=kv.LEVEL_QUORUM)
      count += 1
      return "catching_up" in [each.kind for each in nodes[0].report().conditions.items]

    wait_until(is_behind, cluster.SECONDS_MAX, "the full node knows that it lacks keys")
    counted = harness.slipctl("count", endpoint=",".join(node.endpoint for node in nodes))
    self.assertEqual((counted.code, counted.text), (0, f"{count}\n"))

  def start_with_redis_client(self) -> tuple:
    node, *_ = self.start("--redis-listen=127.0.0.1:0", "--redis-keys=*=local")
    host, port = re.findall(r"event=redis_listening .* endpoint=(\S+):(\d+)", node.log())[-1]

    def connect():
      client = self.enterContext(socket.create_connection((host, int(port)), cluster.SECONDS_MAX))
      client.sendall(b"SET ready 1\r\n")
      return client if client.recv(1000) == b"+OK\r\n" else None

    return node, harness.wait_until(connect, cluster.SECONDS_MAX, "the Redis port is ready")

  def test_a_write_that_meets_a_hanging_disk_has_an_unknown_outcome(self):
    node, client = self.start_with_redis_client()
    node.disk.hang()
    client.sendall(b"SET first 1\r\n")
    self.assertRegex(client.recv(1000), b"^-ERR OUTCOME_UNKNOWN")

  def test_no_redis_write_is_made_behind_one_that_hung_until_its_client_had_gone(self):
    node, client = self.start_with_redis_client()
    node.disk.hang()
    client.sendall(b"SET first 1\r\n")
    time.sleep(2)  # This is the length of the accident.
    client.sendall(b"SET abandoned 1\r\n")
    client.shutdown(socket.SHUT_WR)
    node.disk.resume()
    with client.makefile("rb") as replies:
      self.assertIn(b"has hung up", replies.read())
    self.assertEqual(harness.slipctl("get", "redis/0/abandoned", endpoint=node.endpoint).text, "")

  def test_levels_outlast_the_death_of_all_under_a_weak_sync_policy(self):
    nodes = self.start("--sync=interval:60s")
    for level in (kv.LEVEL_QUORUM, kv.LEVEL_ALL, kv.LEVEL_SERIAL):
      key = b"level %d" % level
      nodes[0].put(key, b"kept", level=level)
      for node in nodes:
        node.kill()
      for node in nodes:
        node.start()
      cluster.wait_for_votes(nodes)
      self.assertEqual(nodes[1].get(key, level=kv.LEVEL_QUORUM).value, b"kept")


if __name__ == "__main__":
  harness.main()
