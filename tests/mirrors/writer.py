"""A client that writes throughout a test."""

import itertools
import threading

from tests.harness import cluster, wait_until_none
from tests.harness.edges import kv


class Writer(threading.Thread):
  """Puts new keys through `nodes` in turn, and deletes every third again."""

  def __init__(self, nodes: list, prefix: bytes):
    super().__init__(daemon=True)
    self.nodes, self.prefix = nodes, prefix
    self.kept, self.deleted = set(), set()  # As far as that was acknowledged.
    self._ends = threading.Event()
    self.start()

  def run(self):
    for number in itertools.takewhile(lambda _: not self._ends.wait(0.03), itertools.count()):
      node, key = self.nodes[number % len(self.nodes)], b"%s%d" % (self.prefix, number)
      if cluster.outcome_of(node.put, key, key, seconds=2, level=kv.LEVEL_QUORUM) != "OK":
        continue
      if number % 3:
        self.kept.add(key)
      elif cluster.outcome_of(node.delete, key, seconds=2, level=kv.LEVEL_QUORUM) == "OK":
        self.deleted.add(key)

  def wait_for_progress(self):
    count = len(self.kept) + 5
    wait_until_none(lambda: len(self.kept) < count)

  def end(self):
    self._ends.set()
    self.join()
