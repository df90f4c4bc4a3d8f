#!/usr/bin/python3
"""The Redis ports of three nodes with certificates, while nodes and links fail."""

import concurrent.futures
import itertools
import os
import random
import shutil
import ssl
import threading
import time
import unittest

from tests import harness
from tests.harness import cluster, network, ports, wait_until_none
from tests.harness.secure_network import SecureNetwork

CHECK_HISTORY = os.path.join(os.path.dirname(os.path.dirname(harness.SLIPSTREAMD)), "tests",
                             "linearizability", "check_history")
KEY = "serial:register"
SWAP = "return redis.call('get', KEYS[1]) == ARGV[1] and redis.call('set', KEYS[1], ARGV[2])"


def setUpModule():
  global net
  net = SecureNetwork(3)
  unittest.addModuleCleanup(net.close)


def tls_of(client: str = "") -> ssl.SSLContext:
  context = ssl.create_default_context(cafile=f"{net.folder}/admin/ca.crt")
  if client:
    context.load_cert_chain(f"{net.folder}/{client}/tls.crt", f"{net.folder}/{client}/tls.key")
  return context


def outcome_of(reply, is_get: bool) -> str:
  if isinstance(reply, str) and reply[0] == "-":
    return "unknown" if "OUTCOME_UNKNOWN" in reply else "refused"
  if reply is None:
    return "ok absent" if is_get else "failed"
  return "ok" if reply == "+OK" else f"ok {int(reply)}"


class ClusterTest(ports.RedisTestCase):

  def setUp(self):
    super().setUp()
    self.addCleanup(net.heal_packets)
    self.password = self.user("add", "web", "--role=writer")
    self.nodes = [self.member(number, ports.RULES) for number in (1, 2, 3)]
    cluster.wait_for_votes(self.nodes)
    self.a, self.b, self.c = map(self.log_in, self.nodes)

  def member(self, number: int, *flags: str) -> cluster.SecureNode:
    return net.start(self, number, f"--redis-listen={net.hosts[number - 1].address}:0", *flags,
                     ports.LOOPS, "--redis-scripts", f"--redis-users={self.path('users')}",
                     peers=(1, 2, 3))

  def log_in(self, node) -> ports.Client:
    return self.connect_when_ready(node, tls_of("admin"))

  def test_it_takes_tls_and_a_certificate_or_a_password(self):
    self.assertIn("speaks TLS", self.connect(self.nodes[0])("ping"))
    value = random.Random(1).randbytes(2**20)
    refusal, *replies = self.connect(self.nodes[0], tls_of()).pipeline(
        "get a", f"auth {self.password}", ("set", "a", value), *["get a"] * 8)
    self.assertRegex(refusal, "^-NOAUTH")
    self.assertTrue(replies == ["+OK", "+OK", *[value] * 8])
    self.assertRegex(self.connect(self.nodes[0], tls_of("n2"))("set", "a", 1), "^-NOPERM")

  def test_a_plain_port_on_loopback_takes_only_passwords(self):
    self.nodes[0].stop()
    node = self.member(1, ports.RULES, "--redis-plain-listen=127.0.0.1:0")
    self.log_in(node)("set", "a", "by TLS")
    place = node.report().redis.plain_endpoint.replace(":", "/")
    told = harness.run([*net.hosts[0].prefix, "/bin/bash", "-c",
                        f"exec 3<>/dev/tcp/{place}; cat >&3; cat <&3"],
                       stdin=f"get a\nauth {self.password}\nget a\nquit\n".encode())
    self.assertRegex(told.text, r"^-NOAUTH .*\s\+OK\s+\$6\s+by TLS\s")

  def test_across_a_partition_a_logout_wins_and_a_page_view_undoes_no_save(self):
    keys = ("session:out", "session:touched", "session:rewritten")
    self.a.pipeline(*(("setex", key, 600, "old") for key in keys))
    cluster.wait_for_agreement(self.nodes[0])
    net.cut_off(3)
    self.a.pipeline("del session:out", *(("setex", key, 600, "new") for key in keys[1:]))
    self.assertEqual(
        self.c.pipeline("setex session:out 600 late", "expire session:touched 90000",
                        "setex session:rewritten 900 old", "set session:new 1 nx", "set local 1"),
        ["+OK", 1, "+OK", "+OK", "+OK"])
    wait_until_none(lambda: "CLUSTERDOWN" not in self.c("get", "serial:a"))
    net.heal_packets()
    cluster.wait_for_agreement(self.nodes[0])
    for site in (self.a, self.c):
      self.assertEqual(site("mget", *keys, "session:new"), [None, b"new", b"new", b"1"])
      self.assertIsNone(site("get", "session:out"))
      self.assertGreater(site("ttl", "session:touched"), 80000)
    self.assertEqual(self.c.pipeline("set session:out again", "get session:out")[1], b"again")

  def test_a_login_is_found_at_a_node_that_has_not_got_it_and_at_one_with_a_new_disk(self):
    net.drop_packets(network.both_ways([0], [2]))
    keys = [f"session:{number}" for number in range(20)]
    for key in keys:
      self.a("setex", key, 600, "ada")
      self.assertEqual(self.c("get", key), b"ada")
    net.heal_packets()
    self.nodes[2].kill()
    shutil.rmtree(self.nodes[2].directory)
    self.assertEqual(self.log_in(self.nodes[2].start())("exists", *keys), len(keys))

  def test_watch_sees_a_save_that_is_older_than_a_page_view(self):
    self.a("setex", "session:a", 600, "old")
    cluster.wait_for_agreement(self.nodes[0])
    net.cut_off(3)
    self.a("setex", "session:a", 600, "new")
    self.c.pipeline("expire session:a 900", "watch session:a")
    net.heal_packets()
    cluster.wait_for_agreement(self.nodes[0])
    self.assertIsNone(self.c.pipeline("multi", "set session:a 1", "exec")[2])

  def test_a_removed_member_sends_its_clients_away(self):
    wait_until_none(lambda: self.nodes[0].slipctl("member", "remove", "n3", "--yes").code)
    wait_until_none(lambda: "LOADING NOT_A_MEMBER" not in self.c("set", "a", 1))
    self.assertRaises(EOFError, self.c.read)

  def test_a_scan_goes_on_at_any_node(self):
    keys = [b"%s%d" % (prefix, number) for prefix in (b"", b"session:") for number in range(200)]
    self.a("mset", *(word for key in keys for word in (key, 1)))
    cluster.wait_for_agreement(self.nodes[0])
    cursor, found = self.a("scan", 0)
    for site in itertools.takewhile(lambda _: int(cursor), [self.b, self.c] * 5):
      self.assertLess(int(cursor), 2**53)
      cursor, more = site("scan", cursor)
      found += more
    self.assertEqual(found, sorted(keys))

  def test_a_serial_key_keeps_its_exact_expiry_through_any_node(self):
    moment = time.time_ns() // 10**6 + 600_000
    self.a("set", KEY, "", "pxat", moment)
    for site in (self.a, self.b, self.c):
      self.assertEqual(site.pipeline(f"append {KEY} x", f"pexpiretime {KEY}")[1], moment)

  def test_other_rules_are_told_and_a_write_level_is_heeded(self):
    self.assertFalse(self.nodes[0].report().redis.problems)
    self.nodes[2].stop()
    self.nodes[2] = self.member(3, "--redis-keys=*=local", "--write-level=all")
    wait_until_none(lambda: "Give n3 and this node" not in self.nodes[0].slipctl("status").text)
    cluster.wait_for_votes(self.nodes)
    site = self.log_in(self.nodes[2])
    twice = ["sadd s 1"] * 2 + ["setex session:a 600 1"] * 2 + ["flushdb"] * 2
    self.assertEqual([site.pipeline(each)[0] for each in twice], [1, 0, *["+OK"] * 4])
    net.cut_off(1)
    self.b("sadd", "s", 1)
    wait_until_none(lambda: not site("exists", "s"))
    self.assertRegex(site("sadd", "s", 1), "^-(ERR OUTCOME_UNKNOWN|CLUSTERDOWN)")
    net.heal_packets()
    wait_until_none(lambda: site("set", "b", 1) != "+OK")
    net.cut_off(1)
    put, pong, increment, value = site.pipeline("set a 1", "ping", "incr a", "get a")
    self.assertEqual(pong, "+PONG")
    self.assertRegex(put, "^-ERR OUTCOME_UNKNOWN" if value else "^-CLUSTERDOWN")
    self.assertRegex(increment, "^-ERR OUTCOME_UNKNOWN" if value == b"2" else "^-CLUSTERDOWN")

  def call_serially(self, number: int, history: list, ends: threading.Event):
    chance, client, seen = random.Random(number), None, 0
    while not ends.wait(0.01):
      new = chance.randrange(10**12)
      request, *command = chance.choice([
          ("get", "get", KEY), (f"put {new}", "set", KEY, new), ("increment 1", "incr", KEY),
          (f"compare-and-set absent {new}", "set", KEY, new, "nx"),
          (f"compare-and-set {seen} {new}", "eval", SWAP, 1, KEY, seen, new),
          ("delete", "eval", "redis.call('del', KEYS[1]) return {ok='OK'}", 1, KEY)])
      begin = time.monotonic_ns()
      try:
        client = client or self.connect(chance.choice(self.nodes), tls_of("admin"))
        reply = client(*command)
        outcome = outcome_of(reply, request == "get")
        seen = int(reply) if isinstance(reply, (int, bytes)) else new
      except (OSError, EOFError):
        client, outcome = None, "unknown" if client else "refused"
      history.append(f"c{number} {begin} {time.monotonic_ns()} {request} -> {outcome}")

  def test_serial_keys_are_linearizable_while_nodes_are_killed(self):
    history, ends = [], threading.Event()

    def await_progress():
      first = len(history)
      wait_until_none(lambda: sum("-> ok" in call for call in history[first:]) < 60)

    with concurrent.futures.ThreadPoolExecutor(5) as pool:
      runs = [pool.submit(self.call_serially, number, history, ends) for number in range(5)]
      try:
        for node in self.nodes:
          await_progress()
          node.kill()
          await_progress()
          node.start()
          cluster.wait_for_votes(self.nodes)
      finally:
        ends.set()
    for run in runs:
      run.result()
    verdict = harness.run([CHECK_HISTORY], stdin="\n".join(history).encode())
    self.assertEqual(verdict.code, 0, verdict.text)


if __name__ == "__main__":
  network.become_router()
  harness.main()
