#!/usr/bin/python3
"""Unmodified clients of a Sentinel, and PHP's sessions behind HAProxy, follow the active node.

Each counts in a key of its own, on a host of their own, while that node stops, is killed, freezes
or is cut off.
"""

import argparse
import os
import shutil
import signal
import subprocess
import sys
import threading
import time
from pathlib import Path

from tests import harness
from tests.harness import cluster, network, nodes

HERE = Path(os.path.abspath(__file__)).parent
ROOT = HERE.parents[1]
PHP = ("/usr/bin/php", "-d", "openssl.cafile=ca.crt")
CLIENTS = {
    "redis-py": (sys.executable, HERE / "count_redis_py.py"),
    "ioredis": ("node", HERE / "count_node.js", "ioredis"),
    "node-redis": ("node", HERE / "count_node.js", "node-redis"),
    "Predis": (*PHP, HERE / "count_php.php", "predis"),
    "PHP's sessions": (*PHP, HERE / "count_php.php", "sessions"),
}


class Counter:
  """What one client has printed."""

  def __init__(self, process: subprocess.Popen):
    self.counts = []
    self.errors = []
    self.pause = 0
    self._last_at = time.monotonic()
    threading.Thread(target=self._read, args=(process.stdout,), daemon=True).start()

  def _read(self, lines):
    with lines:
      for line in lines:
        if not line.strip().isdigit():
          self.errors.append(line)
          continue
        self.pause = max(self.pause, time.monotonic() - self._last_at)
        self._last_at = time.monotonic()
        self.counts.append(int(line))


class SentinelTest(nodes.NetworkTestCase):

  def setUp(self):
    super().setUp()
    self.network = network.Network(4)
    self.addCleanup(self.network.close)
    # Sockets that were cut off keep their namespace, and so its link, beyond the test.
    for number in range(1, 5):
      self.addCleanup(subprocess.run, ["ip", "link", "delete", f"host{number}"], check=True)
    *self.hosts, self.application = self.network.hosts
    self.cert("init")
    self.cert("client", "admin", "--role=admin", f"--out={self.path('admin')}")
    self.cert("client", "app", "--role=writer", f"--out={self.path('app')}")
    shutil.copy(self.path("ca/ca.crt"), self.directory)
    self.password = harness.slipctl("user", "add", "web", "--write=redis/0/",
                                    f"--users-file={self.path('users')}").text.strip()
    self.nodes = list(map(self.start_member, ("n1", "n2", "n3"), self.hosts))
    self.await_group()
    self.run_program(("/usr/sbin/haproxy", "-f", ROOT / "examples/redis/haproxy.cfg"))
    self.counters = {name: Counter(self.run_program(command, subprocess.PIPE))
                     for name, command in CLIENTS.items()}
    self.await_counting()

  def start_member(self, name: str, host: network.Host) -> cluster.SecureNode:
    tls_dir = self.path(f"{name}.tls")
    self.cert("node", name, f"--host={host.address}", f"--out={tls_dir}")
    node = cluster.SecureNode(
        self.path(name), self.path("admin"), name=name, listen=host.endpoint,
        peers=",".join(nodes.endpoints_of(self.hosts)),
        flags=(f"--tls-dir={tls_dir}", "--redis-listen=0.0.0.0:6379", "--redis-group=shop",
               "--redis-keys=*PHPREDIS_SESSION:*=session,*=local",
               f"--redis-users={self.path('users')}"))
    node.program = (*host.prefix, self.program)
    self.addCleanup(node.discard)
    return node.start()

  def run_program(self, command: tuple, output=None) -> subprocess.Popen:
    addresses = [host.address for host in self.hosts]
    variables = {f"NODE{number}": address for number, address in enumerate(addresses, 1)}
    process = subprocess.Popen(
        [*self.application.prefix, *command], cwd=self.directory, stdout=output, text=True,
        env=harness.environment(NODES=",".join(addresses), REDIS_PASSWORD=self.password,
                                NODE_EXTRA_CA_CERTS="ca.crt", **variables))
    self.addCleanup(process.wait)
    self.addCleanup(process.kill)
    return process

  def await_group(self) -> cluster.Node:
    """Returns the active node, once all know it and each other as fit."""
    cluster.wait_for_votes(self.nodes)

    def find_active():
      views = [node.report().redis.group_nodes for node in self.nodes]
      names = {each.name.decode() for view in views for each in view if each.is_active}
      is_calm = all([each.is_fit for each in view] == [True] * 3 for view in views)
      return is_calm and len(names) == 1 and next(one for one in self.nodes if one.name in names)

    return harness.wait_until(find_active, harness.VOTE_SECONDS_MAX, "the group has settled")

  def await_counting(self):
    goals = {name: len(counter.counts) + 20 for name, counter in self.counters.items()}
    # Each request of Predis begins at the first Sentinel, and takes a second while that is silent.
    harness.wait_until_none(lambda: {name: counter.errors[-1:]
                                     for name, counter in self.counters.items()
                                     if len(counter.counts) < goals[name]}, seconds=120)

  def stop(self, node: cluster.Node):
    self.assertEqual(node.stop(), 0)
    self.await_counting()
    node.start()

  def kill(self, node: cluster.Node):
    node.kill()
    self.await_counting()
    node.start()

  def freeze(self, node: cluster.Node):
    node.signal(signal.SIGSTOP)
    self.await_counting()
    node.signal(signal.SIGCONT)

  def cut(self, node: cluster.Node):
    index = self.nodes.index(node)
    self.network.drop_packets(network.both_ways([index], set(range(4)) - {index}))
    self.await_counting()
    self.network.heal()

  def test_all_count_on_and_orderly_stops_lose_nothing(self):
    accidents = (self.stop, self.kill, self.freeze, self.cut)
    for number in range(FLAGS.accidents):
      accident, struck = accidents[number % len(accidents)], self.await_group()
      begins = {name: len(counter.counts) - 1 for name, counter in self.counters.items()}
      for counter in self.counters.values():
        counter.pause = 0
      accident(struck)
      self.assertIsNot(self.await_group(), struck)
      self.await_counting()
      print(accident.__name__, {name: round(counter.pause, 2)
                                for name, counter in self.counters.items()}, flush=True)
      for name, counter in self.counters.items():
        counts = counter.counts[begins[name]:]
        repeated = [(one, other) for one, other in zip(counts, counts[1:]) if other <= one]
        # A node that fails may take its last write along, but brings no old value back.
        self.assertLessEqual(len(repeated), 0 if accident == self.stop else 1, (name, repeated))
    self.assertNotIn("handshake", self.nodes[0].log())

  def test_haproxy_stays_with_its_node_when_a_standby_is_cut_off_from_its_peers(self):
    first, second, _ = self.nodes
    self.assertEqual(second.slipctl("failover", "--to=n2").code, 0)
    self.await_counting()
    counts = self.counters["PHP's sessions"].counts
    begin = len(counts)
    self.network.drop_packets(network.both_ways([0], [1, 2]))
    harness.wait_until_none(lambda: not any(each.is_self and each.is_active
                                            for each in first.report().redis.group_nodes))
    self.await_counting()
    self.assertEqual(counts[begin:], sorted(set(counts[begin:])))


if __name__ == "__main__":
  network.become_router()
  parser = argparse.ArgumentParser()
  parser.add_argument("--accidents", type=int, default=4)
  FLAGS = cluster.take_flags(parser)
  nodes.main()
