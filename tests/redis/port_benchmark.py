#!/usr/bin/python3
"""Runs redis-benchmark against the Redis port and against Redis, in turns. All sync each write.

The method is in docs/internals/benchmark_method.md.
"""

import os
import pathlib
import resource
import statistics
import subprocess
import time

from tests import harness
from tests.harness import cluster, ports, wait_until_none

ROUND_COUNT = int(os.environ.get("ROUND_COUNT", 5))
KEY_COUNT = 100_000
VALUE = os.urandom(50).hex()
SYNCING = ("--appendonly", "yes", "--appendfsync", "always")
KEY = "key:__rand_int__"


def rate_of(endpoint: str, depth: int, count: int, *command: str, keys: int = KEY_COUNT) -> float:
  """Returns commands a second. An error reply makes redis-benchmark fail."""
  table = subprocess.check_output(
      ["redis-benchmark", "--csv", "-u", f"redis://{endpoint}", "-c", "64", "-P", str(depth), "-n",
       str(count), "-r", str(keys), *command], text=True)
  return float(table.splitlines()[-1].split('","')[1])


def compare(name: str, ours: tuple, theirs: tuple):
  """Each side is the arguments of rate_of."""
  for side in (ours, theirs):
    rate_of(*side)  # Until then a server may still be busy with the load before.
  rounds = [(rate_of(*ours), rate_of(*theirs)) for _ in range(ROUND_COUNT)]
  ratios = sorted(one / other for one, other in rounds)
  one, other = map(statistics.median, zip(*rounds))
  print(f"{name}: {one:.0f} / {other:.0f} a second; ratio {statistics.median(ratios):.2f} "
        f"({ratios[0]:.2f} to {ratios[-1]:.2f})", flush=True)


def steady_rate_of(endpoint: str, await_copies) -> float:
  begin, count = time.monotonic(), 0
  while time.monotonic() - begin < 120:
    rate_of(endpoint, 32, 200_000, "set", KEY, VALUE, "ex", "20", keys=2 * 10**9)
    count += 200_000
    await_copies()
  return count / (time.monotonic() - begin)


def mebibytes_of(pid: int) -> float:
  pages = int(pathlib.Path(f"/proc/{pid}/statm").read_text().split()[1])
  return pages * resource.getpagesize() / 2**20


class Benchmark(ports.RedisTestCase):
  port_flags = ()

  def filled(self, endpoint: str) -> str:
    """Writes each key, and reads it once."""
    client = self.connect(endpoint)
    for first in range(0, KEY_COUNT, 1000):
      keys = [f"key:{number:012}" for number in range(first, first + 1000)]
      replies = client.pipeline(*(("setex", key, 3600, VALUE) for key in keys),
                                *(("get", key) for key in keys))
      self.assertEqual(set(replies), {"+OK", VALUE.encode()})
    return endpoint

  def start_filled(self, mode: str) -> str:
    return self.filled(ports.port_of(self.start(rules=f"--redis-keys=*={mode}", name=mode)))

  def test_one_node(self):
    ours, theirs = self.start_filled("local"), self.filled(self.start_redis(*SYNCING))
    get = (1, 150_000, "get", KEY)
    compare("get, session / local", (self.start_filled("session"), *get), (ours, *get))
    for load in (get, (32, 1_000_000, "get", KEY), (1, 60_000, "set", KEY, VALUE),
                 (32, 500_000, "set", KEY, VALUE)):
      compare(f"{load[2]}, pipelines of {load[0]}", (ours, *load), (theirs, *load))

  def test_three_copies(self):
    endpoints = [f"127.0.0.1:{port}" for port in harness.free_ports(3)]
    nodes = [self.start(rules="--redis-keys=*=local", name=f"n{number}", listen=endpoint,
                        peers=",".join(endpoints)) for number, endpoint in enumerate(endpoints)]
    cluster.wait_for_votes(nodes)
    ours = steady_rate_of(ports.port_of(nodes[0]),
                          lambda: nodes[0].put(b"last", level="LEVEL_ALL"))
    for node in nodes:
      node.kill()

    primary = self.start_redis(*SYNCING)
    for _ in range(2):
      self.start_redis(*SYNCING, "--replicaof", *primary.split(":"))
    client = self.connect(primary)

    def await_replicas():
      wait_until_none(lambda: client.pipeline("set last 1", "wait 2 1000")[1] < 2)

    await_replicas()
    theirs = steady_rate_of(primary, await_replicas)
    print(f"set with an expiry, three copies: {ours:.0f} / {theirs:.0f} a second; "
          f"ratio {ours / theirs:.2f}", flush=True)

  def test_idle_connections(self):
    _, count_max = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (count_max, count_max))
    node = self.start()
    endpoint, before = ports.port_of(node), mebibytes_of(node.pid)
    for _ in range(5000):
      self.assertIsNone(self.connect(endpoint)("get", "a"))
    print(f"5,000 idle connections: {mebibytes_of(node.pid):.0f} MiB, {before:.0f} without them")


if __name__ == "__main__":
  harness.main()
