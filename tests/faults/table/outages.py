"""The accidents in which a machine or its disk is away for a while, and comes back unchanged.

They are written as those of accidents.py. Most run a race of their own, at the moment when the
node cannot know yet what has happened to it.
"""

import concurrent.futures
import contextlib
import threading
import time
from typing import Callable, Iterator

from tests.faults.table.accidents import A_WHILE_SECONDS, SILENT, cause_of, needs
from tests.faults.table.client import SILENT_SECONDS, Refusal, refusal_of
from tests.faults.table.commands import Commands
from tests.faults.table.judge import Strike
from tests.faults.table.machine import Machine, wait_until_none
from tests.faults.table.races import CROWD
from tests.faults.table.sites import HOUR, SECONDS_MAX, Site, Struck
from tests.faults.table.workload import DATA, Workload
from tests.harness.cluster import kv, outcome_of

# A node that has compared its clock with nobody for so long serves as a cut-off one does.
_UNPROVEN_SECONDS = 2
# How much later than its clients a machine that comes back reaches its peers.
_HEAD_START_SECONDS = 0.4
# How long a client waits whose write is meant to get an answer.
_ANSWER_SECONDS = 4
# How long the reads of a disk go on failing after its node has started.
_MOMENT_SECONDS = 1
_BY_PREAD = ("--io-uring=off",)  # Else reads pass disk_trouble.cc by.


@needs(flags=_BY_PREAD)
def hanging_disk(site: Site, workload: Workload) -> Iterator[Strike]:
  """It hangs too briefly for the node to know, and then for long."""
  machine, = site.struck
  client = workload.clients[machine]

  def unrefused(call: Callable, *arguments, **options) -> str:
    try:
      with client.waiting(_ANSWER_SECONDS):
        call(*arguments, **options)
    except Refusal as refusal:
      return "" if refusal.is_unavailable else str(refusal)
    return f"{machine} serves {call.__name__}"

  def calls_are_refused(seconds: float):
    wait_until_none(lambda: unrefused(client.get, DATA + b"kept", "one")
                    or unrefused(client.put, DATA + b"refused", level=kv.LEVEL_ONE)
                    or unrefused(client.get_by_http, DATA + b"kept", "one")
                    or unrefused(client.put_by_http, DATA + b"refused"), seconds)

  brief, long = workload.races.prepare(CROWD), workload.races.prepare()
  for race in (brief, long):
    race.write_elsewhere()
  with machine.disk.hanging():
    brief.run()
  workload.serve([machine])
  with machine.disk.hanging():
    long.run()
    # A disk that nobody writes to is not tested.
    with client.waiting(SILENT_SECONDS):
      refusal_of(client.put, DATA + b"unanswered", level=kv.LEVEL_ONE)
    yield Strike("NAME.* hangs" if site.sound_voters else "hangs",
                 during=[calls_are_refused] if site.sound_voters else [])


@needs(flags=_BY_PREAD)
def passing_read_errors(site: Site, workload: Workload) -> Iterator[Strike]:
  """Half of each file cannot be read for a while. The keys must return without any command."""
  restarted = set()

  def missing_keys() -> str:
    # A node that cannot read its Sorted Log leaves, and its service manager starts it again.
    for machine in set(site.struck) - restarted:
      if "the next start builds it from the log" in machine.log():
        wait_until_none(lambda: machine.is_running, SECONDS_MAX)
        machine.boot()
        restarted.add(machine)
    return workload.broken_copies(site.struck, (workload.bulk_prefix,))

  def sound_keys_return(seconds: float):
    wait_until_none(missing_keys, seconds)

  def an_export_is_complete(seconds: float):
    wait_until_none(lambda: Commands(site, workload).export(site.struck[0]), seconds)

  for machine in site.struck:
    machine.disk.set_striped(True)
  keys = list(workload.promises.stock(workload.bulk_prefix))[::5]
  refusals = [refusal_of(workload.clients[machine].get, key, "one")
              for key in keys for machine in site.struck]
  assert any(refusals) or site.sound_voters, "no read has failed"
  words = "NAME has damaged keys|the disk of NAME reports errors|damaged"
  yield Strike(cause_of(site, words, "damage"),
               logged="event=damage" if site.sound_voters else None, may_hold_the_edge_up=True,
               over=[sound_keys_return, an_export_is_complete])
  for machine in site.struck:
    machine.disk.set_striped(False)


def start_while_reads_fail(site: Site):
  """The power fails. At the start half of each file cannot be read, though no byte has changed."""
  for machine in site.struck:
    machine.kill()
    machine.disk.set_striped(True)
  with concurrent.futures.ThreadPoolExecutor(len(site.struck)) as pool:
    list(pool.map(Machine.boot, site.struck))
  time.sleep(_MOMENT_SECONDS)  # This is the length of the accident.
  for machine in site.struck:
    machine.disk.set_striped(False)
  for machine in site.struck:
    if not machine.is_running:
      machine.boot()  # As its service manager does.


def read_errors_at_start(site: Site, workload: Workload) -> Iterator[Strike]:
  """So it is with shared storage that comes up late. The keys must return without any command."""
  def all_keys_return(seconds: float):
    wait_until_none(lambda: workload.broken_copies(site.struck), seconds)

  workload.settle()
  start_while_reads_fail(site)
  yield Strike(cause=None, over=[all_keys_return])


@contextlib.contextmanager
def _head_start(site: Site, machine: Machine) -> Iterator[None]:
  """Reconnects a machine that is cut off, a moment after its clients have begun."""
  timer = threading.Timer(_HEAD_START_SECONDS, site.reconnect, [machine])
  timer.start()
  yield
  timer.join()


def _wait_until_it_knows_of_its_clock(machine: Machine):
  wait_until_none(lambda: not machine.report().clock_problem, SECONDS_MAX)


def _pause(site: Site, workload: Workload, seconds: int):
  machine, = site.struck
  race = workload.races.prepare(CROWD)
  with site.cut_off(machine):
    with machine.standing_still(is_suspended=False):
      site.let_time_pass(seconds)
      workload.leave_backlog()
      race.write_elsewhere()
    with _head_start(site, machine):
      race.run(give_up_seconds=_ANSWER_SECONDS)


@needs(has_links=True)
def paused_machine(site: Site, workload: Workload) -> Iterator[Strike]:
  """A hypervisor stops the machine with all its clocks, so it notices nothing."""
  _pause(site, workload, A_WHILE_SECONDS)
  _wait_until_it_knows_of_its_clock(site.entry)
  yield Strike("the clock of NAME is .* behind")


@needs(has_links=True)
def briefly_paused_machine(site: Site, workload: Workload) -> Iterator[Strike]:
  """Its clock is too little behind for a refusal, until a time server sets it right."""
  _pause(site, workload, 40)
  site.set_clock_error(site.struck, 0)
  yield Strike(cause=None)


def _suspend(site: Site, workload: Workload):
  race = workload.races.prepare(CROWD)
  race.write_elsewhere()
  with site.struck[0].standing_still(is_suspended=True):
    workload.leave_backlog()
    race.run()
    site.let_time_pass(A_WHILE_SECONDS)


def suspended_machine(site: Site, workload: Workload) -> Iterator[Strike]:
  """It wakes with the right time, which its steady clock has not counted."""
  def it_serves(seconds: float):
    workload.serve(site.struck, seconds)

  _suspend(site, workload)
  yield Strike(cause=None, during=[it_serves])


def _partition(site: Site, workload: Workload) -> Strike:
  """Returns when the struck machine, which has been cut off, knows that."""
  machine, = site.struck
  client = workload.clients[machine]

  def it_serves_alone(seconds: float):
    wait_until_none(lambda: refusal_of(client.put, DATA + b"alone", level=kv.LEVEL_ONE)
                    or refusal_of(client.get, DATA + b"kept", "one"), seconds)

  def it_takes_uploads(seconds: float):
    workload.serve([machine], seconds)

  if site.kind == Struck.EDGE:
    return Strike(cause_of(site, ""), during=[it_takes_uploads])
  wait_until_none(lambda: {outcome_of(machine.multi_get, [b"none"], 2, level=kv.LEVEL_QUORUM)}
                  - {"LEVEL_UNREACHABLE"}, SECONDS_MAX)
  return Strike(SILENT, is_cut_off=True, during=[it_serves_alone])


@needs(has_links=True)
def partition(site: Site, workload: Workload) -> Iterator[Strike]:
  race = workload.races.prepare()
  race.write_elsewhere()
  with site.cut_off(site.struck[0]):
    race.run()
    yield _partition(site, workload)


@needs(has_links=True)
def suspended_while_cut_off(site: Site, workload: Workload) -> Iterator[Strike]:
  """Nobody can confirm its clock when it wakes."""
  with site.cut_off(site.struck[0]):
    strike = _partition(site, workload)
    _suspend(site, workload)
    yield strike


def _boot_with_a_wrong_clock(site: Site, workload: Workload, error_seconds: int,
                             direction: str) -> Iterator[Strike]:
  """Both peers are up, but clients reach the node first."""
  machine, = site.struck
  client, key = workload.clients[machine], DATA + b"kept"
  race = workload.races.prepare()
  machine.stop()
  workload.leave_backlog()
  race.write_elsewhere()
  site.set_clock_error([machine], error_seconds)

  def is_hidden_unproven() -> bool:
    with contextlib.suppress(Refusal):
      return not client.get(key, "one") and time.monotonic() < unproven_until
    return False

  def no_expiry_was_judged_unproven(_: float):
    assert not was_hidden.result(), f"{machine} has called {key.decode()} absent as it booted"

  with site.cut_off(machine), concurrent.futures.ThreadPoolExecutor(1) as pool:
    unproven_until = time.monotonic() + _UNPROVEN_SECONDS
    machine.start()
    with _head_start(site, machine):
      was_hidden = pool.submit(is_hidden_unproven)
      race.run(give_up_seconds=_ANSWER_SECONDS, may_win_from=unproven_until)
  _wait_until_it_knows_of_its_clock(machine)
  yield Strike(f"the clock of NAME is .* {direction}", during=[no_expiry_was_judged_unproven])
  site.set_clock_error([machine], 0)
  site.let_time_pass(max(error_seconds, 0))  # What it has dated in the future is due then.


@needs(has_links=True)
def boot_with_a_clock_ahead(site: Site, workload: Workload) -> Iterator[Strike]:
  return _boot_with_a_wrong_clock(site, workload, 2 * HOUR, "ahead")


@needs(has_links=True)
def boot_with_a_clock_behind(site: Site, workload: Workload) -> Iterator[Strike]:
  return _boot_with_a_wrong_clock(site, workload, -2 * HOUR, "behind")


@needs(has_names=True)
def silent_name_server(site: Site, _: Workload) -> Iterator[Strike]:
  """The node restarts, and gets no answer when it looks its peers up. They still find it."""
  machine, = site.struck
  server = site.name_servers[machine.name]
  server.is_silent = True
  machine.stop()
  machine.start()
  wait_until_none(lambda: not server.ignored_count and "it has asked for no name", SECONDS_MAX)
  yield Strike(cause=None, is_cut_off=True)
  server.is_silent = False
