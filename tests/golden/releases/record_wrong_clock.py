#!/usr/bin/python3
"""Gives daemons of 0.4.0 clocks that are ahead, and packs what they leave on disk.

  bazel run //tests/golden/releases:record_wrong_clock -- RELEASED/slipstreamd \\
    "$PWD/tests/golden/releases/wrong_clock_0.4.0.tar.xz"

That version is commit 5998ed93. Later ones do not leave this state.
"""

import sys
import time

from tests import harness
from tests.golden.releases import recording, wrong_clock
from tests.golden.releases.hub_and_edge import DAY, HOUR, RECORDED
from tests.golden.releases.wrong_clock import SESSIONS
from tests.harness import clocks, cluster


def set_clock_right(node: cluster.Node, right_offset: int):
  """Waits until the node has noticed."""
  clocks.set_clock(node, right_offset)
  harness.wait_until_none(lambda: node.report().clock_ms / 1000 > RECORDED + HOUR)
  cluster.wait_for_outcome("OK", node.put, b"probe")


def drop_values(nodes: list, right_offset: int):
  struck = nodes[2]
  cluster.wait_for_votes([node.start() for node in nodes])
  wrong_clock.put_for_a_day(nodes[0], SESSIONS)
  clocks.set_clock(struck, right_offset + 2 * DAY)
  clocks.wait_until_dropped(struck, SESSIONS)
  set_clock_right(struck, right_offset)
  cluster.wait_for_votes(nodes)
  assert [clocks.count_missing(node, SESSIONS) > 0 for node in nodes] == [False, False, True]


def raise_horizon(node: cluster.Node, right_offset: int):
  clocks.set_clock(node, right_offset + 365 * DAY)
  wrong_clock.wait_for_a_new_floor(node.start())
  set_clock_right(node, right_offset)
  taken = {b"taken": b"1"}
  wrong_clock.put_for_a_day(node, taken)
  wrong_clock.wait_for_a_new_floor(node)
  assert clocks.count_missing(node, taken) == 1


def main(daemon: str, archive: str):
  with recording.into(archive, "alone", "n1", "n2", "n3") as directory:
    *members, alone = nodes = wrong_clock.nodes_in(directory)
    right_offset = RECORDED - int(time.time())
    for node in nodes:
      node.program = (daemon,)
      clocks.set_clock(node, right_offset)
    try:
      drop_values(members, right_offset)
      raise_horizon(alone, right_offset)
      assert [node.stop() for node in nodes] == [0] * len(nodes)
    finally:
      for node in nodes:
        node.discard()


if __name__ == "__main__":
  main(*sys.argv[1:])
