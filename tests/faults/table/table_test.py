#!/usr/bin/python3
"""The table of accidents: each one, at each kind of node. README.md says how to run a cell."""

import argparse
import os
import shutil
import subprocess
import sys
import unittest
from pathlib import Path
from typing import List, NamedTuple

from machine import harness
import network
from accidents import (Accident, clock_ahead, clock_ahead_unnoticed, clock_behind,
                       clock_beyond_the_certificates, death_beside_a_busy_node,
                       disk_filled_by_another, disk_full_of_expiring_keys,
                       disk_full_of_lasting_keys, disk_smaller_than_the_others, expired_certificate,
                       flipped_bit, flipped_bit_at_start, frozen_process, keys_on_a_slow_disk,
                       new_disk, old_copy, restored_snapshot, thin_link, thin_uplink,
                       unreadable_sector, value_too_large_for_the_link)
from judge import Judge
from promises import NO_LOSS, Loss, Phase
from sites import SECONDS_MAX, UPLOAD, Needs, Site, Struck
from workload import Workload

LONE, VOTER, LEADER, EDGE, ALL = Struck


class Cell(NamedTuple):
  accident: Accident
  struck: Struck
  may_lose: Loss = NO_LOSS
  release_only: bool = False

  @property
  def name(self) -> str:
    return f"{self.accident.__name__}-{self.struck.name.lower()}"


EXPIRED = Loss("the keys that have expired by the wrong clock", lambda key: key.expires)
DATED_EARLY = Loss("the keys whose time to live was counted from the wrong clock",
                   lambda key: key.expires and key.phase == Phase.DURING)
HIDDEN = Loss("nothing, but keys that have expired by its clock are absent there until it is set",
              lambda key: key.expires, is_lasting=False)
DAMAGED = Loss("the key whose only copy is damaged", lambda key: key.is_hit)
SET_ASIDE = Loss("the write from the future, which the node sets aside", lambda key: key.is_hit)
SINCE_THE_COPY = Loss("the writes since the copy was made", lambda key: key.phase == Phase.BEFORE,
                      instead=lambda key: key.earlier_values)
UNDONE = Loss("no key, but the resume undoes deletes and overwrites that were made at the edge",
              lambda key: key.key.startswith(UPLOAD) and key.phase != Phase.STOCK,
              instead=lambda key: key.earlier_values - {None})

TABLE = [
    Cell(clock_ahead, LONE, may_lose=EXPIRED),
    Cell(clock_ahead, VOTER),
    Cell(clock_ahead, LEADER),
    Cell(clock_ahead, EDGE, may_lose=HIDDEN),
    Cell(clock_ahead, ALL, may_lose=EXPIRED),
    Cell(clock_ahead_unnoticed, VOTER, may_lose=SET_ASIDE),
    Cell(clock_beyond_the_certificates, VOTER),

    Cell(clock_behind, LONE, may_lose=DATED_EARLY, release_only=True),
    Cell(clock_behind, VOTER, release_only=True),
    Cell(clock_behind, LEADER),
    Cell(clock_behind, EDGE, may_lose=DATED_EARLY, release_only=True),
    Cell(clock_behind, ALL, may_lose=DATED_EARLY, release_only=True),

    Cell(flipped_bit, LONE, may_lose=DAMAGED),
    Cell(flipped_bit, VOTER, release_only=True),
    Cell(flipped_bit, LEADER),
    Cell(flipped_bit, EDGE, release_only=True),

    Cell(flipped_bit_at_start, LONE, may_lose=DAMAGED),
    Cell(flipped_bit_at_start, VOTER),
    Cell(flipped_bit_at_start, LEADER, release_only=True),
    Cell(flipped_bit_at_start, EDGE),

    Cell(unreadable_sector, LONE, may_lose=DAMAGED),
    Cell(unreadable_sector, VOTER),
    Cell(unreadable_sector, LEADER, release_only=True),
    Cell(unreadable_sector, EDGE, release_only=True),

    Cell(disk_full_of_expiring_keys, LONE),
    Cell(disk_full_of_expiring_keys, VOTER, release_only=True),
    Cell(disk_full_of_expiring_keys, LEADER, release_only=True),
    Cell(disk_full_of_expiring_keys, EDGE, release_only=True),
    Cell(disk_full_of_expiring_keys, ALL),

    Cell(disk_full_of_lasting_keys, LONE, release_only=True),
    Cell(disk_full_of_lasting_keys, VOTER, release_only=True),
    Cell(disk_full_of_lasting_keys, EDGE, release_only=True),
    Cell(disk_full_of_lasting_keys, ALL, release_only=True),

    Cell(disk_smaller_than_the_others, VOTER, release_only=True),

    Cell(disk_filled_by_another, LONE, release_only=True),
    Cell(disk_filled_by_another, VOTER, release_only=True),
    Cell(disk_filled_by_another, LEADER),
    Cell(disk_filled_by_another, EDGE, release_only=True),
    Cell(disk_filled_by_another, ALL, release_only=True),

    Cell(keys_on_a_slow_disk, ALL, release_only=True),

    Cell(frozen_process, LONE, release_only=True),
    Cell(frozen_process, VOTER),
    Cell(frozen_process, LEADER, release_only=True),
    Cell(frozen_process, EDGE, release_only=True),

    Cell(death_beside_a_busy_node, VOTER),
    Cell(death_beside_a_busy_node, LEADER, release_only=True),

    Cell(thin_link, VOTER),
    Cell(thin_link, LEADER, release_only=True),
    Cell(value_too_large_for_the_link, VOTER),
    Cell(thin_uplink, EDGE, release_only=True),

    Cell(expired_certificate, LONE, release_only=True),
    Cell(expired_certificate, VOTER),
    Cell(expired_certificate, LEADER, release_only=True),
    Cell(expired_certificate, EDGE, release_only=True),

    Cell(new_disk, VOTER, release_only=True),
    Cell(new_disk, LEADER),
    Cell(new_disk, EDGE, may_lose=UNDONE),

    Cell(old_copy, LONE, may_lose=SINCE_THE_COPY, release_only=True),
    Cell(old_copy, VOTER),
    Cell(old_copy, LEADER, release_only=True),
    Cell(old_copy, EDGE, may_lose=UNDONE, release_only=True),

    Cell(restored_snapshot, LONE, may_lose=SINCE_THE_COPY, release_only=True),
    Cell(restored_snapshot, VOTER),
    Cell(restored_snapshot, LEADER, release_only=True),
    Cell(restored_snapshot, EDGE, may_lose=UNDONE, release_only=True),
]


class CellTest(harness.TestCase):

  def __init__(self, cell: Cell, patience_seconds: float):
    super().__init__()
    self._patience_seconds = patience_seconds
    self._cell = cell

  def __str__(self) -> str:
    return self._cell.name

  def runTest(self):
    cell = self._cell
    print(f"\n{cell.name} strikes {cell.struck.value}, and may lose {cell.may_lose.words}")
    self.addCleanup(self._keep_logs)
    with Site(Path(self.directory), cell.struck, getattr(cell.accident, "needs", Needs())) as site:
      site.start()
      workload = Workload(site, cell.may_lose)
      workload.lay_in_stock()
      judge = Judge(site, workload, self._patience_seconds)
      judge.judge(cell.accident(site, workload))
    if judge.failures:
      self.fail("\n".join(f"{check}: {failure}" for check, failure in judge.failures.items()))

  def _keep_logs(self):
    if outputs := os.environ.get("TEST_UNDECLARED_OUTPUTS_DIR"):
      for log in Path(self.directory).glob("*.log"):
        shutil.copy(log, Path(outputs, f"{self._cell.name}-{log.name}"))


def parse_flags() -> argparse.Namespace:
  parser = argparse.ArgumentParser(description=__doc__)
  parser.add_argument("names", nargs="*", metavar="CELL", help="the cells to run")
  parser.add_argument("--release", action="store_true", help="the cells that only a release runs")
  parser.add_argument("--list", action="store_true", help="print the table, and run nothing")
  parser.add_argument("--patience", type=float, default=SECONDS_MAX, metavar="SECONDS",
                      help="how long a check waits before it fails")
  flags = parser.parse_args()
  if unknown := set(flags.names) - {cell.name for cell in TABLE}:
    parser.error(f"--list has no cell {', '.join(unknown)}")
  return flags


def print_table():
  for cell in TABLE:
    print(f"{cell.name}{' (release)' * cell.release_only} may lose {cell.may_lose.words}")


def shard_of(cells: List[Cell]) -> List[Cell]:
  """Returns those that Bazel means this process to run."""
  if status_file := os.environ.get("TEST_SHARD_STATUS_FILE"):
    Path(status_file).touch()
  index, count = os.environ.get("TEST_SHARD_INDEX", 0), os.environ.get("TEST_TOTAL_SHARDS", 1)
  return cells[int(index)::int(count)]


def main() -> int:
  flags = parse_flags()
  if flags.list:
    print_table()
    return 0
  # There it may mount small disks, and no other program takes the port of a node that restarts.
  network.become_router()
  subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
  cells = [cell for cell in TABLE
           if (cell.name in flags.names if flags.names else cell.release_only == flags.release)]
  suite = unittest.TestSuite(CellTest(cell, flags.patience) for cell in shard_of(cells))
  return 0 if unittest.TextTestRunner(sys.stdout).run(suite).wasSuccessful() else 1


if __name__ == "__main__":
  sys.exit(main())
