#!/usr/bin/python3
"""A group has one active node, and tells of it as Redis and its Sentinel do."""

import os
import signal
import threading
from concurrent.futures import ThreadPoolExecutor

from tests import harness
from tests.harness import cluster, ports, wait_until_none
from tests.harness.ports import port_of

GROUP = ("--redis-group=shop", "--redis-down-after=2s")


def address_of(node: cluster.Node) -> list:
  return port_of(node).encode().split(b":")


def fields_of(words: list) -> dict:
  return dict(zip(words[::2], words[1::2]))


class GroupTest(ports.RedisTestCase):

  def start_members(self, *flags: tuple) -> list:
    endpoints = [f"127.0.0.1:{port}" for port in harness.free_ports(len(flags))]
    nodes = [self.start(*cluster.FLAGS, *own, name=f"n{number}", listen=endpoint,
                        peers=",".join(endpoints))
             for number, (endpoint, own) in enumerate(zip(endpoints, flags), 1)]
    cluster.wait_for_votes(nodes)
    return nodes

  def start_group(self) -> tuple:
    """Returns the active node, its standby, and a member outside the group."""
    *group, outsider = self.start_members(GROUP, GROUP, ())
    active = self.await_active(group)
    standby, = set(group) - {active}
    wait_until_none(lambda: "(standby)" not in active.slipctl("status").text)
    return active, standby, outsider

  def await_active(self, nodes: list) -> cluster.Node:
    clients = {node: self.connect(node) for node in nodes}
    return harness.wait_until(
        lambda: next((node for node, ask in clients.items() if ask("role")[0] == b"master"), None),
        ports.SECONDS_MAX, "a node is active")

  def test_every_member_names_the_active_node(self):
    active, standby, outsider = self.start_group()
    for node in (active, standby, outsider):
      ask = self.connect(node)
      wait_until_none(
          lambda: ask("sentinel", "get-master-addr-by-name", "shop") != address_of(active))
      master, = map(fields_of, ask("sentinel", "masters"))
      self.assertEqual([master[key] for key in (b"name", b"flags", b"ip", b"port")],
                       [b"shop", b"master", *address_of(active)])
      self.assertEqual(ask("sentinel", "replicas", "shop"), [])
      self.assertRegex(ask("sentinel", "master", "other"), "^-IDONTKNOW")
    other, = map(fields_of, self.connect(active)("sentinel", "sentinels", "shop"))
    self.assertEqual(other[b"port"], address_of(standby)[1])

  def test_a_standby_says_so_and_serves_only_serial_keys(self):
    active, standby, _ = self.start_group()
    ask = self.connect(standby)
    self.assertEqual(ask("role")[:3], [b"slave", b"127.0.0.1", int(address_of(active)[1])])
    self.assertIn(b"role:slave", ask("info", "replication"))
    self.assertEqual(fields_of(ask("hello"))[b"role"], b"replica")
    self.assertEqual(ask("incr", "serial:a"), 1)
    self.assertEqual(ask.pipeline("multi", "incr serial:a", "exec")[2], [2])
    for commands in (["get a"], ["set session:a 1"], ["dbsize"], ["multi", "del a"], ["watch a"]):
      ask = self.connect(standby)
      self.assertRegex(ask.pipeline(*commands)[-1], "^-READONLY You can't write", commands)
      self.assertRaises(EOFError, ask.read)
    self.assertIn("this node is a standby", standby.slipctl("status").text)

  def test_a_failover_is_published_and_closes_the_clients_of_the_earlier_node(self):
    active, standby, outsider = self.start_group()
    client = self.connect(active)
    client("set", "a", 1)
    listeners = [self.connect(node) for node in (active, outsider)]
    for listener in listeners:
      wait_until_none(lambda: not listener("sentinel", "masters"))
    self.assertEqual(listeners[0]("subscribe", "+switch-master"),
                     [b"subscribe", b"+switch-master", 1])
    self.assertEqual(listeners[1]("psubscribe", "[-+]sdown")[0], b"psubscribe")
    self.assertEqual(self.connect(standby)("sentinel", "failover", "shop"), "+OK")
    self.assertEqual(listeners[0].read()[2].split(),
                     [b"shop", *address_of(active), *address_of(standby)])
    self.assertEqual(listeners[1].read()[2:], [b"+sdown", b" ".join(
        [b"master", b"shop", *address_of(active)])])
    self.assertRaises(EOFError, client.read)
    self.assertEqual(listeners[0]("ping"), [b"pong", b""])
    self.assertEqual(self.connect(standby)("get", "a"), b"1")
    self.assertIn("no pub/sub", self.connect(standby)("subscribe", "news"))

  def test_no_count_is_lost_while_slipctl_moves_the_clients_back_and_forth(self):
    active, standby, outsider = self.start_group()
    is_over = threading.Event()

    def count() -> list:
      counts = []
      while not is_over.is_set():
        for node in (active, standby):
          client = ports.Client(port_of(node))
          try:
            while not is_over.is_set() and isinstance(reply := client("incr", "count"), int):
              counts.append(reply)
          except (OSError, EOFError):
            pass  # The node has closed the connection, as it is no longer active.
          finally:
            client.close()
      return counts

    with ThreadPoolExecutor() as pool:
      runs = [pool.submit(count) for _ in range(3)]
      try:
        for successor in (standby, active) * 5:
          done = standby.slipctl("failover", f"--to={successor.name}", "-o", "json")
          self.assertEqual((done.code, done.json["active"]), (0, successor.name))
      finally:
        is_over.set()
    given = sum((run.result() for run in runs), [])
    self.assertGreater(len(given), 10)
    self.assertEqual(len(set(given)), len(given))
    self.assertIn("no --redis-group", outsider.slipctl("failover").error)
    self.assertIn("no standby n3", active.slipctl("failover", "--to=n3").error)

  def test_the_earlier_node_closes_a_late_client_without_an_error(self):
    active, _, _ = self.start_group()
    self.assertEqual(active.slipctl("failover").code, 0)
    late = self.connect(active)
    self.assertEqual(late("incr", "serial:a"), 1)
    self.assertRaises(EOFError, late.pipeline, "get a", "incr serial:a")
    self.assertEqual(self.connect(active)("get", "serial:a"), b"1")

  def test_a_sentinel_waits_for_the_takeover_after_a_quick_restart(self):
    active, standby, _ = self.start_group()
    active.kill()
    active.start()
    for node in (active, standby):
      self.assertEqual(self.connect(node)("sentinel", "get-master-addr-by-name", "shop")[0],
                       b"127.0.0.1")

  def test_the_active_node_hands_over_before_it_is_removed(self):
    active, standby, outsider = self.start_group()
    done = outsider.slipctl("member", "remove", active.name, "--yes")
    self.assertEqual(done.code, 0, done)
    self.assertIn(f"{active.name} has handed its Redis clients over", done.error)
    self.assertEqual(self.connect(standby)("role")[0], b"master")

  def test_an_empty_node_that_is_to_join_is_no_master(self):
    absent, = harness.free_ports(1)
    node = self.start(*GROUP, f"--join=127.0.0.1:{absent}")
    self.assertEqual(self.connect(node)("role")[0], b"slave")

  def test_a_successor_takes_no_collection_for_a_shared_one(self):
    active, standby, _ = self.start_group()
    self.connect(active)("sadd", "tag", 1)
    self.assertEqual(active.slipctl("failover").code, 0)
    self.assertEqual(self.connect(standby).pipeline("sadd tag 2", "scard tag"), [1, 2])
    self.assertNotIn("writes the collection", standby.slipctl("status").text)

  def test_a_node_that_wakes_serves_no_old_value_and_stays_a_standby(self):
    active, standby, _ = self.start_group()
    early = self.connect(active)
    early("set", "a", "old")
    active.signal(signal.SIGSTOP)
    self.connect(self.await_active([standby]))("set", "a", "new")
    early.socket.sendall(ports.encode("get", "a"))
    active.signal(signal.SIGCONT)
    with self.assertRaises((EOFError, ConnectionError)):
      self.assertRegex(early.read(), "^-READONLY")
      early.read()
    self.assertEqual(self.connect(active)("role")[0], b"slave")

  def test_status_names_settings_that_differ_within_the_group(self):
    first, _ = self.start_members(GROUP, (*GROUP, "--redis-scripts"))
    wait_until_none(lambda: "the same --redis-scripts" not in first.slipctl("status").text)

  def test_status_names_a_collection_that_two_groups_write(self):
    sites = self.start_members(("--redis-group=a",), ("--redis-group=b",))
    first, second = (self.connect(self.await_active([node])) for node in sites)
    self.assertNotIn("writes the collection", sites[0].slipctl("status").text)

    def write_at_both() -> bool:
      first("sadd", "tag:prices", os.urandom(4))
      second("sadd", "tag:prices", os.urandom(4))
      return 'the collection "redis/0/tag:prices"' not in sites[0].slipctl("status").text

    wait_until_none(write_at_both)
    self.assertNotIn("tag:prices", sites[0].log())

  def test_a_node_alone_is_active_at_once_and_tells_a_stranger_only_that(self):
    self.user("add", "web", "--role=writer")
    ask = self.connect(self.start(*GROUP, f"--redis-users={self.path('users')}"))
    self.assertEqual(ask("info", "replication"), b"# Replication\r\nrole:master\r\n")
    for command in (["info"], ["role"], ["sentinel", "masters"]):
      self.assertRegex(ask(*command), "^-NOAUTH")


if __name__ == "__main__":
  harness.main()
