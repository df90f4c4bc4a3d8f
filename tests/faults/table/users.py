"""The plain users of a cell, who call every voter by every interface, and the checks of that."""

import collections
import concurrent.futures
import contextlib
import dataclasses
import itertools
import math
import os
import random
import threading
import time
from typing import Dict, Iterator, List, Sequence, Tuple

from tests.clients import scenario
from tests.faults.table import rows
from tests.faults.table.client import Refusal, refusal_of
from tests.faults.table.interfaces import REDIS_ROOT, Grpc, Http, Interface, Library, Redis, Slipctl
from tests.faults.table.ledger import Ledger, Read
from tests.faults.table.machine import Machine, wait_until_none
from tests.faults.table.sites import DOWNLOAD, SECONDS_MAX, Site
from tests.faults.table.troubles import LOOK_SECONDS, Lookout, is_away
from tests.harness import edges, verdicts
from tests.harness.cluster import kv, outcome_of

LINK_BYTES_PER_SECOND = 500_000
_EDGE_ROOT = DOWNLOAD.decode() + "plain/"
_BALLAST, _BALLAST_VALUE_BYTES = "ballast/", 100_000
_STOCK_COUNT = 12
# A put that fails later than this has run out of time.
_PUT_SECONDS = 1.5
# A larger crowd would make calls run out of time.
_HURRIED_COUNT_MAX = 24


@dataclasses.dataclass
class _Job:
  """One row, by one interface at one machine. It has a thread of its own."""
  user: rows.User
  row: rows.Row
  pause_seconds: float
  is_hurried: threading.Event = dataclasses.field(default_factory=threading.Event)
  served_at: float = -math.inf  # When its last turn without a refusal began.
  refusal: str = "it has no answer yet"

  @property
  def machine(self) -> Machine:
    return self.user.at.machine

  def __str__(self) -> str:
    return f"{self.row.name} by {self.user.at.name} at {self.machine}"


class Users:
  """They work in the background, from `start` to `stop`. Each stays at its machine."""

  def __init__(self, site: Site, libraries: Sequence[str], pause_factor: float):
    self._site, self._libraries, self._pause_factor = site, libraries, pause_factor
    self._lookout = Lookout(site)
    self.timeline = self._lookout.timeline
    self._ledger = Ledger(self.timeline)
    self._travellers = rows.Travellers(self._ledger)
    self._jobs: List[_Job] = []
    self._threads: List[concurrent.futures.Future] = []
    self._stopping = threading.Event()
    self._gate = threading.Condition()  # Of the next two.
    self._writer_count, self._is_resting = 0, False
    self._refused_puts: List[Tuple[str, float]] = []  # With the seconds that each has taken.
    self._ballast_numbers = itertools.count()
    self._thin_links = []

  def lay_in_stock(self, has_ballast: bool = False) -> Dict[bytes, bytes]:
    """Returns the keys that it has put into the edge's download."""
    site, redis = self._site, Redis(self._site.entry)
    site.callback(redis.close)
    names = [rows.OWN + "stock", *(f"{rows.SHELF}stock{n}" for n in range(_STOCK_COUNT))]
    for name in names:
      self._insist(redis.put, REDIS_ROOT + name, "1")
      self._ledger.note_stock(REDIS_ROOT + name, "1")
      self._insist(Grpc(site.entry).put, Interface.root + name, "1")
      self._ledger.note_stock(Interface.root + name, "1")
      if has_ballast:  # So the stock lies all over the log.
        self._write_ballast(site.entry, 2 * _BALLAST_VALUE_BYTES)
    for number, voter in zip(range(2 * _STOCK_COUNT), itertools.cycle(site.voters)):
      self._insist(redis.put, key := f"{REDIS_ROOT}{rows.SESSIONS}stock{number}", "1")
      self._travellers.hand_on(Redis.name + rows.SESSIONS, voter.name, key,
                               self._ledger.note_stock(key, "1"))
    download = {(_EDGE_ROOT + name).encode(): b"1" for name in names if site.edge in site.struck}
    edges.put_all(site.entry, download)
    for key in download:
      self._ledger.note_stock(key.decode(), "1")
    self.nothing_is_lost(SECONDS_MAX)
    return download

  def start(self):
    site = self._site
    for machine in (*site.voters, *(set(site.struck) - set(site.voters))):
      self._add_jobs(machine)
    pool = site.enter_context(concurrent.futures.ThreadPoolExecutor(len(self._jobs) + 1))
    site.callback(self._end_jobs)
    self._threads = [pool.submit(self._look_out), *(pool.submit(self._work, job)
                                                    for job in self._jobs)]

  def stop(self):
    self._end_jobs()
    for thread in self._threads:
      thread.result()

  def summary(self) -> str:
    read_count = sum(len(job.user.reads) for job in self._jobs)
    return (f"the plain users have written {len(self._ledger.under(''))} keys and got {read_count} "
            f"answers to reads; this process has stood still for "
            f"{self._lookout.stalled_seconds:.1f} s")

  @contextlib.contextmanager
  def at_rest(self) -> Iterator[None]:
    """Nobody writes meanwhile, and each voter has all writes. This is for the loss of a disk.

    A plain write is acknowledged when it is on one disk, and reaches the others a moment later.
    """
    with self._gate:
      self._is_resting = True
      self._gate.wait_for(lambda: not self._writer_count)
    try:
      self.nothing_is_lost(SECONDS_MAX)
      yield
    finally:
      self._is_resting = False

  def leave_backlog(self, seconds: float):
    """Makes the links of the struck voter thin, and writes what fills one for so long.

    It does so once, and not where the accident has made them thin.
    """
    site = self._site
    links = site.peer_links_of(site.entry)
    if site.is_a_minority_struck and links and links[0].bytes_per_second == math.inf:
      self._thin_links = links
      for link in links:
        link.bytes_per_second = LINK_BYTES_PER_SECOND
      self._write_ballast(site.sound_voters[0], int(seconds * LINK_BYTES_PER_SECOND))

  def widen_links(self):
    for link in self._thin_links:
      link.bytes_per_second = math.inf

  def drop_ballast(self):
    self._insist(Grpc(self._site.voters[0]).delete_prefix, _BALLAST)

  def both_sides_are_served(self, seconds: float):
    """The sound voters serve all calls, and one whose links are cut serves puts and gets."""
    self._serve([job for job in self._jobs if job.machine in self._site.sound_voters
                 or self._lookout.has_no_links(job.machine) and job.row in (rows.PUTS, rows.GETS)],
                seconds)

  def every_call_is_served(self, seconds: float):
    self._serve([job for job in self._jobs if job.machine in self._site.machines], seconds)

  def puts_have_succeeded_in_the_cut(self, _: float):
    if refused := self._refused_puts:
      is_late = all(seconds > _PUT_SECONDS for _, seconds in refused)
      raise (verdicts.TimedOut if is_late else AssertionError)(
          f"{len(refused)} have failed, as {refused[0][0]}")

  def no_answer_was_wrong(self, _: float):
    """The users have stopped."""
    faults = collections.defaultdict(list)
    for job in self._jobs:
      for read in job.user.reads:
        if fault := self._ledger.fault(read):
          faults[str(job)].append(f"{time.monotonic() - read.began_at:.1f} s ago, {fault}")
    assert not faults, "".join(f"\n    {len(each)} {job}: {each[0]}"
                               for job, each in faults.items())

  def nothing_is_lost(self, seconds: float):
    """Nobody writes meanwhile."""
    wait_until_none(lambda: next(filter(None, map(self._loss_at, self._site.voters)), ""), seconds)

  def _loss_at(self, voter: Machine) -> str:
    with contextlib.closing(Grpc(voter)) as grpc, contextlib.closing(Redis(voter)) as redis:
      def carts(prefix: str) -> Dict[str, str]:
        return {item: value for cart in redis.keys(prefix)
                for item, value in redis.items(cart + "#").items()}

      reads = {Interface.root: grpc.list, _BALLAST: grpc.count, REDIS_ROOT + rows.CARTS: carts,
               **{REDIS_ROOT + prefix: redis.list
                  for prefix in (rows.OWN, rows.SHELF, rows.COUNTERS, rows.SESSIONS)}}
      try:
        faults = [self._ledger.fault(Read(voter.name, prefix, True, read(prefix), math.inf,
                                          math.inf), is_all_due=True)
                  for prefix, read in reads.items()]
      except Refusal as refusal:
        return str(refusal)
    return f"at {voter}, {' | '.join(filter(None, faults))}" if any(faults) else ""

  def _add_jobs(self, machine: Machine):
    site, is_edge = self._site, machine is self._site.edge
    makers = [Grpc, Http, Slipctl] + [Redis] * (not is_edge)
    for library in self._libraries:
      driver = scenario.Driver(library)
      site.callback(driver.discard)
      Library.open(machine, driver)
      makers.append(lambda machine, terms=(library, driver): Library(machine, *terms))
    # What moves goes to and fro between the struck voter and the others.
    next_nodes = site.others_than(machine) if machine is site.entry else [site.entry]
    pause_factor = self._pause_factor * (1 if machine in site.struck else 2)
    for make, row in itertools.product(makers, rows.ROWS):
      interface = make(machine)
      site.callback(interface.close)
      if (isinstance(interface, row.only_by) and hasattr(interface, row.method)
          and not (is_edge and row.writes)):
        user = rows.User(interface, self._ledger, self._travellers,
                         [each.name for each in next_nodes])
        user.root = _EDGE_ROOT if is_edge else user.root
        self._jobs.append(_Job(user, row, interface.pause_seconds * pause_factor))

  def _look_out(self):
    while not self._stopping.wait(LOOK_SECONDS):
      self._lookout.look()

  def _work(self, job: _Job):
    pause_seconds = random.uniform(0, job.pause_seconds)
    while not self._stopping.is_set():
      job.is_hurried.wait(pause_seconds)
      if self._stopping.is_set():
        return
      # So a machine that comes back is called at once.
      has_worked = not is_away(job.machine) and self._try_turn(job)
      job.is_hurried.clear()
      pause_seconds = job.pause_seconds * random.uniform(0.5, 1.5) if has_worked else 0.3

  def _try_turn(self, job: _Job) -> bool:
    with self._gate:
      if job.row.writes and self._is_resting:
        return False
      self._writer_count += job.row.writes
    began_at, was_cut_off = time.monotonic(), self._lookout.is_merely_cut_off(job.machine)
    try:
      job.row.do(job.user)
      job.served_at = began_at
    except Refusal as refusal:
      job.refusal = str(refusal)
      if job.row is rows.PUTS and was_cut_off and self._lookout.is_merely_cut_off(job.machine):
        self._refused_puts.append((f"{job}: {refusal}", time.monotonic() - began_at))
    finally:
      with self._gate:
        self._writer_count -= job.row.writes
        self._gate.notify_all()
    return True

  def _end_jobs(self):
    self._stopping.set()
    for job in self._jobs:
      job.is_hurried.set()

  def _serve(self, jobs: List[_Job], seconds: float):
    began_at = time.monotonic()

    def unserved() -> str:
      for thread in self._threads:
        if thread.done():
          thread.result()
      late = [job for job in jobs if job.served_at < began_at]
      for job in random.sample(late, min(len(late), _HURRIED_COUNT_MAX)):
        job.is_hurried.set()
      return late and f"{len(late)} are not served, as {late[0]}: {late[0].refusal}"

    wait_until_none(unserved, seconds)

  def _write_ballast(self, voter: Machine, size_bytes: int):
    """Its values cannot be compressed, and only its keys are judged."""
    for count in range(size_bytes // _BALLAST_VALUE_BYTES, 0, -20):
      keys = [f"{_BALLAST}{next(self._ballast_numbers)}" for _ in range(min(count, 20))]
      writes = [self._ledger.begin(key, "", voter.name) for key in keys]
      request = kv.BatchWriteRequest(operations=[
          kv.Operation(kind=kv.OPERATION_KIND_PUT, key=key.encode(),
                       value=os.urandom(_BALLAST_VALUE_BYTES)) for key in keys])
      wait_until_none(lambda: {outcome_of(voter.kv.BatchWrite, request, timeout=SECONDS_MAX)}
                      - {"OK"}, SECONDS_MAX)
      for write in writes:
        write.acknowledged_at = time.monotonic()

  @staticmethod
  def _insist(call, *arguments):
    wait_until_none(lambda: refusal_of(call, *arguments), SECONDS_MAX)
