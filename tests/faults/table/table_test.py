#!/usr/bin/python3
"""The table of accidents: each one, at each kind of node. README.md says how to run a cell."""

import argparse
import concurrent.futures
import inspect
import os
import random
import subprocess
import sys
import time
import unittest
from pathlib import Path
from typing import Dict, List, NamedTuple, Optional, Union

from tests import harness
from tests.faults.table.accidents import (Accident, clock_ahead, clock_ahead_unnoticed,
                                          clock_behind, clock_beyond_the_certificates,
                                          death_beside_a_busy_node, disk_filled_by_another,
                                          disk_full_of_expiring_keys, disk_full_of_lasting_keys,
                                          disk_just_filled_by_another, disk_smaller_than_the_others,
                                          expired_certificate, flipped_bit, flipped_bit_at_start,
                                          frozen_process, keys_on_a_slow_disk, new_disk, old_copy,
                                          restored_snapshot, thin_link, thin_uplink,
                                          unreadable_sector, value_too_large_for_the_link)
from tests.faults.table.groups import in_a_group
from tests.faults.table.judge import Judge
from tests.faults.table.outages import (boot_with_a_clock_ahead, boot_with_a_clock_behind,
                                        briefly_paused_machine, hanging_disk, partition,
                                        passing_read_errors, paused_machine, read_errors_at_start,
                                        silent_name_server, suspended_machine,
                                        suspended_while_cut_off)
from tests.faults.table.plain import (PlainAccident, plain_new_disk, plain_partition,
                                      plain_read_errors_at_start, plain_reboot)
from tests.faults.table.promises import NO_LOSS, Loss, Phase
from tests.faults.table.routines import Routine, backup, export, replacement, restart, routines_for
from tests.faults.table.shops import (TILL_ACCIDENTS, at_a_till, till_gets_a_new_disk_offline,
                                      till_gets_an_old_copy)
from tests.faults.table.sites import SECONDS_MAX, UPLOAD, Needs, Site, Struck
from tests.faults.table.steps import Steps
from tests.faults.table.users import Users
from tests.faults.table.workload import Workload
from tests.harness import network, verdicts

LONE, VOTER, LEADER, EDGE, ALL = Struck


class Cell(NamedTuple):
  accident: Union[Accident, PlainAccident]
  struck: Struck
  may_lose: Loss = NO_LOSS
  release_only: bool = False
  routine: Optional[Routine] = None  # In the sample. A release draws one for each other cell.
  has_users: bool = False  # The plain users ride along. One cell of each accident has them.

  @property
  def needs(self) -> Needs:
    needs = getattr(self.accident, "needs", Needs())
    # A backlog takes its time on thin links, and a relay has no name.
    has_backlog = self.has_users and self.struck in (VOTER, LEADER) and not needs.has_names
    return needs._replace(has_links=needs.has_links or has_backlog)

  @property
  def name(self) -> str:
    routine = f"+{self.routine.__name__}" if self.routine else ""
    return f"{self.accident.__name__}-{self.struck.name.lower()}{routine}"


EXPIRED = Loss("the keys that have expired by the wrong clock", lambda key: key.expires)
DATED_EARLY = Loss("the keys whose time to live was counted from the wrong clock",
                   lambda key: key.expires and key.phase == Phase.DURING)
HIDDEN = Loss("nothing, but keys that have expired by its clock are absent there until it is set",
              lambda key: key.expires, is_lasting=False)
DAMAGED = Loss("the key whose only copy is damaged", lambda key: key.is_hit)
SET_ASIDE = Loss("the write from the future, which the node sets aside", lambda key: key.is_hit)
SINCE_THE_COPY = Loss("the writes since the copy was made", lambda key: key.phase == Phase.BEFORE,
                      instead=lambda key: key.earlier_values)
UNMERGED = Loss("nothing, but an old disk serves its own values of the upload until the resume",
                lambda key: key.key.startswith(UPLOAD) and key.phase == Phase.BEFORE,
                instead=lambda key: key.earlier_values - {None}, is_lasting=False)
SAMPLED_TILLS = {(till_gets_a_new_disk_offline, True), (till_gets_an_old_copy, False)}

TABLE = [
    Cell(clock_ahead, LONE, may_lose=EXPIRED),
    Cell(clock_ahead, VOTER, has_users=True),
    Cell(clock_ahead, LEADER),
    Cell(clock_ahead, EDGE, may_lose=HIDDEN),
    Cell(clock_ahead, ALL, may_lose=EXPIRED),
    Cell(clock_ahead_unnoticed, VOTER, may_lose=SET_ASIDE, has_users=True),
    Cell(clock_beyond_the_certificates, VOTER, has_users=True),

    Cell(clock_behind, LONE, may_lose=DATED_EARLY, release_only=True),
    Cell(clock_behind, VOTER, release_only=True),
    Cell(clock_behind, LEADER, has_users=True),
    Cell(clock_behind, EDGE, may_lose=DATED_EARLY, release_only=True),
    Cell(clock_behind, ALL, may_lose=DATED_EARLY, release_only=True),

    Cell(flipped_bit, LONE, may_lose=DAMAGED),
    Cell(flipped_bit, VOTER, release_only=True),
    Cell(flipped_bit, LEADER, has_users=True),
    Cell(flipped_bit, EDGE, release_only=True),

    Cell(flipped_bit_at_start, LONE, may_lose=DAMAGED),
    Cell(flipped_bit_at_start, VOTER, has_users=True),
    Cell(flipped_bit_at_start, LEADER, release_only=True),
    Cell(flipped_bit_at_start, EDGE),

    Cell(unreadable_sector, LONE, may_lose=DAMAGED),
    Cell(unreadable_sector, VOTER, has_users=True),
    Cell(unreadable_sector, LEADER, release_only=True),
    Cell(unreadable_sector, EDGE, release_only=True),

    Cell(disk_full_of_expiring_keys, LONE),
    Cell(disk_full_of_expiring_keys, VOTER, release_only=True, has_users=True),
    Cell(disk_full_of_expiring_keys, LEADER, release_only=True),
    Cell(disk_full_of_expiring_keys, EDGE, release_only=True),
    Cell(disk_full_of_expiring_keys, ALL),

    Cell(disk_full_of_lasting_keys, LONE, release_only=True),
    Cell(disk_full_of_lasting_keys, VOTER, release_only=True, has_users=True),
    Cell(disk_full_of_lasting_keys, EDGE, release_only=True),
    Cell(disk_full_of_lasting_keys, ALL, release_only=True),

    Cell(disk_smaller_than_the_others, VOTER, release_only=True, has_users=True),

    Cell(disk_filled_by_another, LONE, release_only=True),
    Cell(disk_filled_by_another, VOTER, release_only=True),
    Cell(disk_filled_by_another, LEADER, has_users=True),
    Cell(disk_filled_by_another, EDGE, release_only=True),
    Cell(disk_filled_by_another, ALL, release_only=True),

    Cell(disk_just_filled_by_another, VOTER, routine=restart),
    Cell(disk_just_filled_by_another, LEADER, release_only=True, has_users=True),

    Cell(keys_on_a_slow_disk, ALL, release_only=True, has_users=True),

    Cell(frozen_process, LONE, release_only=True),
    Cell(frozen_process, VOTER, has_users=True),
    Cell(frozen_process, LEADER, release_only=True),
    Cell(frozen_process, EDGE, release_only=True),

    Cell(death_beside_a_busy_node, VOTER),
    Cell(death_beside_a_busy_node, LEADER, release_only=True, has_users=True),

    Cell(thin_link, VOTER),
    Cell(thin_link, LEADER, release_only=True, has_users=True),
    Cell(value_too_large_for_the_link, VOTER, has_users=True),
    Cell(thin_uplink, EDGE, release_only=True, has_users=True),

    Cell(expired_certificate, LONE, release_only=True),
    Cell(expired_certificate, VOTER, has_users=True),
    Cell(expired_certificate, LEADER, release_only=True),
    Cell(expired_certificate, EDGE, release_only=True),

    Cell(new_disk, VOTER, release_only=True, has_users=True),
    Cell(new_disk, LEADER),
    Cell(new_disk, EDGE, release_only=True),

    Cell(old_copy, LONE, may_lose=SINCE_THE_COPY, release_only=True),
    Cell(old_copy, VOTER, has_users=True),
    Cell(old_copy, LEADER, release_only=True),
    Cell(old_copy, EDGE, may_lose=UNMERGED, release_only=True),

    Cell(restored_snapshot, LONE, may_lose=SINCE_THE_COPY, release_only=True),
    Cell(restored_snapshot, VOTER),
    Cell(restored_snapshot, LEADER, release_only=True, has_users=True),
    Cell(restored_snapshot, EDGE, may_lose=UNMERGED, release_only=True),

    *(Cell(at_a_till(blow, keeps), EDGE, UNMERGED if blow is till_gets_an_old_copy else NO_LOSS,
           release_only=(blow, keeps) not in SAMPLED_TILLS, has_users=not keeps)
      for blow in TILL_ACCIDENTS for keeps in (False, True)),

    Cell(hanging_disk, LONE, release_only=True),
    Cell(hanging_disk, VOTER, routine=backup),
    Cell(hanging_disk, LEADER, release_only=True, has_users=True),

    Cell(passing_read_errors, LONE, release_only=True),
    Cell(passing_read_errors, VOTER, release_only=True, has_users=True),
    Cell(passing_read_errors, LEADER, release_only=True),
    Cell(passing_read_errors, EDGE, release_only=True),
    Cell(passing_read_errors, ALL, routine=export),

    Cell(read_errors_at_start, LONE, release_only=True),
    Cell(read_errors_at_start, VOTER, release_only=True),
    Cell(read_errors_at_start, ALL, has_users=True),

    Cell(paused_machine, VOTER, routine=replacement),
    Cell(paused_machine, LEADER, release_only=True, has_users=True),
    Cell(briefly_paused_machine, VOTER, routine=restart, has_users=True),

    Cell(suspended_machine, LONE, release_only=True),
    Cell(suspended_machine, VOTER, release_only=True, has_users=True),
    Cell(suspended_machine, LEADER, release_only=True),
    Cell(suspended_machine, EDGE, release_only=True),
    Cell(suspended_while_cut_off, VOTER, routine=export, has_users=True),
    Cell(suspended_while_cut_off, EDGE, release_only=True),

    Cell(boot_with_a_clock_ahead, VOTER, routine=export),
    Cell(boot_with_a_clock_ahead, LEADER, release_only=True, has_users=True),
    Cell(boot_with_a_clock_behind, VOTER, release_only=True, has_users=True),

    Cell(silent_name_server, VOTER, release_only=True, has_users=True),
    Cell(silent_name_server, LEADER, release_only=True),

    Cell(partition, VOTER, release_only=True),
    Cell(partition, LEADER, release_only=True, has_users=True),
    Cell(partition, EDGE, release_only=True),

    *(Cell(in_a_group(blow), VOTER, release_only=blow not in (hanging_disk, partition))
      for blow in (disk_filled_by_another, expired_certificate, frozen_process, hanging_disk,
                   new_disk, old_copy, partition, passing_read_errors, suspended_machine)),
]
assert ({inspect.unwrap(cell.accident) for cell in TABLE if cell.has_users}
        == {inspect.unwrap(cell.accident) for cell in TABLE}), "an accident has no plain users"

PLAIN_CELLS = [
    Cell(plain_reboot, VOTER, has_users=True),
    Cell(plain_new_disk, LEADER, has_users=True),
    Cell(plain_partition, VOTER, has_users=True),
    Cell(plain_read_errors_at_start, ALL, has_users=True),
]
# Beside the workload, the plain users call so many times less often.
_RIDERS_PAUSE_FACTOR = 2


class CellTest(harness.TestCase):

  def __init__(self, cell: Cell, flags: argparse.Namespace):
    super().__init__()
    self._patience_seconds, self._libraries = flags.patience, flags.libraries.split(",")
    self._cell = cell

  def __str__(self) -> str:
    return self._cell.name

  def runTest(self):
    cell = self._cell
    print(f"\n{cell.name} strikes {cell.struck.value}, and may lose {cell.may_lose.words}")
    with Site(Path(self.directory), cell.struck, cell.needs) as site:
      site.start()
      judge = self._run_plain(site) if cell.needs.has_defaults else self._run_workload(site)
    if judge.failures:
      is_late = all(map(verdicts.is_time_out, judge.failures.values()))
      raise (verdicts.TimedOut if is_late else AssertionError)(
          "\n".join(f"{check}: {failure}" for check, failure in judge.failures.items()))

  def _run_workload(self, site: Site) -> Steps:
    cell = self._cell
    users = Users(site, self._libraries, _RIDERS_PAUSE_FACTOR) if cell.has_users else None
    workload = Workload(site, cell.may_lose, users)
    workload.lay_in_stock()
    judge = Judge(site, workload, self._patience_seconds)
    judge.judge(cell.accident(site, workload), cell.routine)
    return judge

  def _run_plain(self, site: Site) -> Steps:
    users, steps = Users(site, self._libraries, pause_factor=1), Steps(self._patience_seconds)
    users.lay_in_stock(has_ballast=True)
    users.start()
    steps.step("before", users.every_call_is_served)
    self._cell.accident(site, users, steps)
    steps.judge_users(users)
    return steps


def parse_flags() -> argparse.Namespace:
  parser = argparse.ArgumentParser(description=__doc__)
  parser.add_argument("names", nargs="*", metavar="CELL[+ROUTINE]", help="the cells to run")
  parser.add_argument("--release", action="store_true",
                      help="each cell that has no routine in the sample, with one by the seed")
  parser.add_argument("--plain", action="store_true", help="the cells with default settings")
  parser.add_argument("--libraries", default="python", metavar="NAME,...",
                      help="those that the plain users have, of python, node and go")
  parser.add_argument("--draw", type=int, metavar="COUNT",
                      help="so many combinations of a cell and a routine, drawn by the seed")
  parser.add_argument("--seed", type=int, default=0, help="of --draw, and of --release's routines")
  parser.add_argument("--jobs", type=int, metavar="COUNT",
                      help="how many cells run at a time; with --draw, three for each core")
  parser.add_argument("--list", action="store_true", help="print the cells, and run nothing")
  parser.add_argument("--patience", type=float, default=SECONDS_MAX, metavar="SECONDS",
                      help="how long a check waits before it fails")
  flags = parser.parse_args()
  if unknown := set(flags.names) - set(by_name()):
    parser.error(f"the table has no cell {', '.join(unknown)}")
  if flags.draw is not None and not 0 < flags.draw <= len(combinations()):
    parser.error(f"--draw takes from 1 to {len(combinations())}")
  return flags


def combinations() -> List[Cell]:
  return [cell._replace(routine=routine) for cell in TABLE for routine in routines_for(cell.struck)]


def by_name() -> Dict[str, Cell]:
  bare = [cell._replace(routine=None) for cell in TABLE]
  return {cell.name: cell for cell in combinations() + bare + PLAIN_CELLS}


def with_routine(cell: Cell, seed: int) -> Cell:
  """What a cell draws depends on no other cell."""
  chance = random.Random(f"{seed} {cell.name}")
  return cell._replace(routine=chance.choice(routines_for(cell.struck)))


def chosen_cells(flags: argparse.Namespace) -> List[Cell]:
  if flags.names:
    return [by_name()[name] for name in flags.names]
  if flags.plain:
    return PLAIN_CELLS
  if flags.draw:
    return random.Random(flags.seed).sample(combinations(), flags.draw)
  if flags.release:
    return [with_routine(cell, flags.seed) for cell in TABLE if not cell.routine]
  return [cell for cell in TABLE if flags.list or not cell.release_only]


def run_side_by_side(cells: List[Cell], job_count: int, flags: argparse.Namespace) -> bool:
  """Gives each cell a process, and so namespaces, of its own. Prints the output of failed ones."""
  def passes(cell: Cell) -> bool:
    began_at = time.monotonic()
    done = subprocess.run([sys.executable, __file__, cell.name, f"--patience={flags.patience}",
                           f"--libraries={flags.libraries}"],
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)
    output = done.stdout if done.returncode else ""
    print(f"{output}{'FAILED' if done.returncode else 'passed'} in "
          f"{time.monotonic() - began_at:3.0f} s: {cell.name}", flush=True)
    return done.returncode == 0

  with concurrent.futures.ThreadPoolExecutor(job_count) as pool:
    failed = [cell.name for cell, passed in zip(cells, pool.map(passes, cells)) if not passed]
  print(f"{len(cells) - len(failed)} passed, {len(failed)} failed", *failed)
  return not failed


def shard_of(cells: List[Cell]) -> List[Cell]:
  """Returns those that Bazel means this process to run."""
  if status_file := os.environ.get("TEST_SHARD_STATUS_FILE"):
    Path(status_file).touch()
  index, count = os.environ.get("TEST_SHARD_INDEX", 0), os.environ.get("TEST_TOTAL_SHARDS", 1)
  return cells[int(index)::int(count)]


def main() -> int:
  flags = parse_flags()
  cells = chosen_cells(flags)
  if flags.list:
    for cell in cells:
      marks = " (release)" * cell.release_only + " (plain users)" * cell.has_users
      print(f"{cell.name}{marks} may lose {cell.may_lose.words}")
    return 0
  if job_count := flags.jobs or flags.draw and 3 * len(os.sched_getaffinity(0)):
    return 0 if run_side_by_side(cells, job_count, flags) else 1
  # There it may mount small disks, and no other program takes the port of a node that restarts.
  network.become_router()
  subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
  suite = unittest.TestSuite(CellTest(cell, flags) for cell in shard_of(cells))
  return 0 if verdicts.Runner(sys.stdout).run(suite).wasSuccessful() else 1


if __name__ == "__main__":
  sys.exit(main())
