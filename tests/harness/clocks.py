"""Gives a node a wall clock of its own, and keys that a wrong one would drop."""

import os
import struct
import time
from pathlib import Path

from tests import harness
from tests.harness import wait_until_none
from tests.harness.cluster import Node, kv, outcome_of, wait_for_outcome

HOUR = 3600
# With these flags, a node drops and collects within seconds.
EAGER = ("--expired-grace=1s", "--segment-bytes=4280320", "--compression=none")
_LIBRARY = Path(harness.SLIPSTREAMD).parents[1] / "tests/faults/clock_offset.so"


def with_own_clock(clock: Path, command: tuple) -> tuple:
  """Returns a command whose wall clock is right until `write_clock` changes the file `clock`."""
  clock.touch()
  write_clock(clock, 0)
  return ("/usr/bin/env", f"LD_PRELOAD={_LIBRARY}", f"CLOCK_OFFSET_FILE={clock}",
          "ASAN_OPTIONS=verify_asan_link_order=0", *command)


def write_clock(clock: Path, ahead_seconds: int):
  with open(clock, "r+b") as file:
    file.write(struct.pack("q", ahead_seconds))


def set_clock(node: Node, ahead_seconds: int):
  """The first call for a node comes before its start."""
  clock = Path(node.directory + ".clock")
  if not clock.exists():
    node.program = with_own_clock(clock, node.program)
  write_clock(clock, ahead_seconds)


def set_clock_right(node: Node):
  """Waits until the running node has noticed: Abseil reads the clock only every two seconds."""
  set_clock(node, 0)
  wait_until_none(lambda: node.report().clock_ms / 1000 > time.time() + HOUR / 2)
  wait_for_outcome("OK", node.put, b"probe")


def put_sessions(node: Node, count: int = 400) -> dict:
  """Each lives for an hour. As many as by default fill the first segment."""
  sessions = {b"session %d" % number: os.urandom(16 << 10) for number in range(count)}
  for key, value in sessions.items():
    node.put(key, value, ttl={"seconds": HOUR}, level=kv.LEVEL_ALL)
  return sessions


def wait_until_dropped(node: Node, sessions: dict, due_in_seconds: int = 0):
  """Waits until one of the values is in no segment any more. The node may not drop it until due."""
  def has_all() -> bool:
    try:
      log = b"".join(path.read_bytes() for path in Path(node.directory).glob("*.log"))
    except FileNotFoundError:  # Compaction has just dropped that segment.
      return True
    return all(value in log for value in list(sessions.values())[::50])

  wait_until_none(has_all, 2 * due_in_seconds + harness.CONVERGE_SECONDS_MAX)


def count_missing(node: Node, values: dict) -> int:
  """Returns how many of `values` the node does not give, also by a refusal."""
  return sum(outcome_of(node.get, key) != "OK" or node.get(key).value != value
             for key, value in values.items())
