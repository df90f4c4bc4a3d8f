"""The nodes that wrong_clock_0.4.0.tar.xz holds, and what was written to them.

The clock of n3 was two days ahead for a while, and it has dropped values that live for a day. That
of the node `alone` was a year ahead, and has left the horizon of its floor there. The archive never
changes, so neither may a line of these tables.
"""

import time
from pathlib import Path
from typing import List

from tests.golden.releases import small_cluster
from tests.golden.releases.hub_and_edge import DAY, HOUR, RECORDED
from tests.harness import clocks, cluster
from tests.harness.cluster import kv

OPENED = RECORDED + HOUR
# They fill the first segment.
SESSIONS = {b"session %02d" % number: b"<value %02d>" % number * 25_000 for number in range(20)}


def nodes_in(directory: Path) -> List[cluster.Node]:
  """Returns n1 to n3 and `alone`, which are not started yet."""
  nodes = small_cluster.nodes_in(directory)
  for node in nodes:
    node.flags = (*cluster.FLAGS, *clocks.EAGER)
  return [*nodes, cluster.Node(str(directory / "alone"), name="alone", listen="127.0.0.1:7404",
                               flags=clocks.EAGER)]


def set_clock(node: cluster.Node, now: int):
  """The first call for a node comes before its start."""
  clocks.set_clock(node, now - int(time.time()))


def put_for_a_day(node: cluster.Node, values: dict):
  for key, value in values.items():
    node.put(key, value, ttl={"seconds": DAY}, level=kv.LEVEL_ALL)


def wait_for_a_new_floor(node: cluster.Node):
  request = kv.WaitRequest(version=node.delete(b"doomed").version, level=kv.LEVEL_ALL)
  cluster.wait_for_outcome("WRITE_UNTRACEABLE", node.kv.Wait, request, timeout=cluster.SECONDS_MAX)
