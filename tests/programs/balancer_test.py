#!/usr/bin/python3
"""Two balancers with the file of examples/redis keep one order of commands.

The nodes are far apart, so a client that changes to the other one too early misses writes.
"""

import contextlib
import os
import socket
import ssl
import subprocess
import threading
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from tests import harness
from tests.harness import cluster, network, nodes, ports

ROOT = Path(os.path.abspath(__file__)).parents[2]
CONFIGURATION = (ROOT / "examples/redis/haproxy.cfg").read_text()
DELAY_SECONDS = 0.03
TCP_REPAIR = 19
# The example's ports are free, as this program has a network of its own.
BALANCERS = ("127.0.0.1", "127.0.0.2")


class BalancerTest(nodes.NetworkTestCase):

  @classmethod
  def setUpClass(cls):
    cls.network = network.Network(2)
    cls.addClassCleanup(cls.network.close)
    cls.network.delay_packets(network.both_ways([0], [1]), DELAY_SECONDS)

  def setUp(self):
    super().setUp()
    self.cert("init")
    self.cert("client", "admin", "--role=admin", f"--out={self.path('admin')}")
    self.tls = ssl.create_default_context(cafile=self.path("ca/ca.crt"))
    self.tls.load_cert_chain(self.path("admin/tls.crt"), self.path("admin/tls.key"))
    self.nodes = list(map(self.start_member, ("n1", "n2"), self.network.hosts))
    cluster.wait_for_votes(self.nodes)
    # For each balancer: the answers to INCR, and how many connections have brought one.
    self.counts = {address: [] for address in BALANCERS}
    self.connection_counts = dict.fromkeys(BALANCERS, 0)

  def start_member(self, name: str, host: network.Host) -> cluster.SecureNode:
    tls_dir = self.path(f"{name}.tls")
    self.cert("node", name, f"--host={host.address},{','.join(BALANCERS)}", f"--out={tls_dir}")
    node = cluster.SecureNode(self.path(name), self.path("admin"), name=name, listen=host.endpoint,
                              peers=",".join(nodes.endpoints_of(self.network.hosts)),
                              flags=(f"--tls-dir={tls_dir}", "--redis-listen=0.0.0.0:6379",
                                     "--redis-keys=*=local", "--redis-group=shop"))
    node.program = (*host.prefix, self.program)
    self.addCleanup(node.discard)
    return node.start()

  def start_balancers(self, configuration: str):
    Path(self.path("haproxy.cfg")).write_text(configuration)
    first, second = (host.address for host in self.network.hosts)
    for address in BALANCERS:
      balancer = subprocess.Popen(["/usr/sbin/haproxy", "-f", self.path("haproxy.cfg")],
                                  cwd=self.path("ca"),
                                  env=harness.environment(NODE1=first, NODE2=second, BIND=address))
      self.addCleanup(balancer.wait)
      self.addCleanup(balancer.kill)

  def count(self, address: str, is_over: threading.Event):
    """Keeps each connection for as long as it works, and then makes the next at once."""

    def increment(client: ports.Client):
      if not isinstance(reply := client("INCR", "count"), int):
        raise ConnectionError(reply)
      self.counts[address].append(reply)

    while not is_over.wait(DELAY_SECONDS / 10):
      with (contextlib.suppress(OSError, EOFError),
            contextlib.closing(ports.Client(f"{address}:6379", self.tls)) as client):
        increment(client)
        self.connection_counts[address] += 1
        while not is_over.wait(DELAY_SECONDS / 10):
          increment(client)

  @contextlib.contextmanager
  def counting(self):
    """Clients count during the block, and none may get a number that was given before."""
    is_over = threading.Event()
    with ThreadPoolExecutor() as pool:
      try:
        with self.connecting_anew():
          runs = [pool.submit(self.count, address, is_over) for address in BALANCERS]
        yield
      finally:
        is_over.set()
    for run in runs:
      run.result()
    given = sorted(sum(self.counts.values(), []))
    self.assertEqual([one for one, other in zip(given, given[1:]) if one == other], [])

  @contextlib.contextmanager
  def connecting_anew(self):
    """Ends when each client has counted for a while on a new connection."""
    before = dict(self.connection_counts)
    yield
    for address, counts in self.counts.items():
      harness.wait_until(lambda: self.connection_counts[address] > before[address],
                         harness.VOTE_SECONDS_MAX, f"{address} leads to another node")
      goal = len(counts) + 10
      harness.wait_until(lambda: len(counts) >= goal, nodes.SECONDS_MAX, "the client counts")

  def await_roles(self) -> cluster.SecureNode:
    """Returns the active node, once it knows the other as its standby."""

    def find_active():
      for node, other in (self.nodes, reversed(self.nodes)):
        text = node.slipctl("status").text
        if f"{node.name} (active)" in text and f"{other.name} (standby)" in text:
          return node

    return harness.wait_until(find_active, nodes.SECONDS_MAX, "one node is the other's standby")

  def test_no_write_is_lost_when_each_node_stops_while_it_is_active(self):
    self.await_roles()
    self.start_balancers(CONFIGURATION)
    with self.counting():
      for _ in self.nodes:
        active = self.await_roles()
        with self.connecting_anew():
          self.assertEqual(active.stop(), 0)
        active.start()
        cluster.wait_for_votes(self.nodes)

  def test_a_client_that_has_vanished_gives_its_place_back(self):
    self.start_balancers(CONFIGURATION.replace("CONNECTIONS_MAX-400", "CONNECTIONS_MAX-1"))

    def connect() -> ports.Client:
      with contextlib.suppress(OSError, EOFError):
        client = ports.Client(f"{BALANCERS[0]}:6379", self.tls)
        if client("PING") == "+PONG":
          return client

    gone = harness.wait_until(connect, what="the balancer leads to a node")
    # In this mode a socket ends without a word, as when its host loses power.
    gone.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_QUICKACK, 1)
    gone.socket.setsockopt(socket.IPPROTO_TCP, TCP_REPAIR, 1)
    gone.close()
    harness.wait_until(connect, what="the only place is free again").close()


if __name__ == "__main__":
  nodes.main()
