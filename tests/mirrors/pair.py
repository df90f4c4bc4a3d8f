"""A hub of one node and its edge, on the loopback and without certificates."""

import http.client
import os
import random

from tests import harness
from tests.harness import cluster, edges
from tests.harness.edges import SECONDS_MAX

PREFIXES = ("--download=config/", "--upload=shop/")
CLOCK_OFFSET = os.path.join(os.path.dirname(os.path.dirname(harness.SLIPSTREAMD)),
                            "tests", "faults", "clock_offset.so")


def ask(node, path: str) -> harness.Answer:
  connection = http.client.HTTPConnection(node.admin(), timeout=SECONDS_MAX)
  try:
    return harness.ask(connection, "GET", path)
  finally:
    connection.close()


def noise(size: int) -> bytes:
  return random.Random(size).randbytes(size)


class HubAndEdgeTestCase(edges.MirrorTestCase):

  def setUp(self):
    super().setUp()
    self.hub_address = f"127.0.0.1:{harness.free_ports(1)[0]}"
    self.hub = self.start_hub()
    self.ctl(self.hub, "mirror", "add", *PREFIXES)

  def start(self, name: str, *flags: str, **options) -> cluster.Node:
    node = cluster.Node(self.path(name), name=name, **options,
                        flags=("--admin-listen=127.0.0.1:0", "--segment-bytes=32MiB", *flags))
    self.addCleanup(node.discard)
    return node.start()

  def start_hub(self, name: str = "hub") -> cluster.Node:
    return self.start(name, "--value-bytes-max=4MiB", "--value-cache=0", listen=self.hub_address)

  def start_edge(self, *flags: str, name: str = "edge", **options) -> cluster.Node:
    return self.start(name, f"--hub={self.hub_address}", *PREFIXES, *flags, **options)
